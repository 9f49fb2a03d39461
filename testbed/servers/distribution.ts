/** Finds the jars of a Kafka version, and knows how the versions differ. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fetchWithMaven, hasMaven } from './distribution-fetch.ts'
import { javaCommand, javaVersion } from '../helpers/java.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import type { LogsBySize, Mode } from '../types.ts'

/** The jars of one Kafka version: broker, its ZooKeeper up to 3.x, command-line tools. */
export interface Distribution {
  readonly version: string
  /** Directory of the jars. */
  readonly libs: string
}

/** The newest tested Kafka version that supports each mode. */
export const DEFAULT_VERSIONS: Readonly<Record<Mode, string>> = { zookeeper: '3.9.1', kraft: '4.4.0' }

/** The version in KAFKA_HOME if it supports the mode, otherwise the default version. */
export function defaultVersion(mode: Mode = 'zookeeper'): string {
  const installed = kafkaHome()?.version
  if (installed === undefined || (mode === 'kraft' && installed.startsWith('2.'))) return DEFAULT_VERSIONS[mode]
  return installed
}

/**
 * Uses KAFKA_HOME if it has exactly this version, otherwise the cache, otherwise Maven. Another version in KAFKA_HOME
 * is ignored, so that a drill for 2.6.0 never runs on 3.9.1.
 */
export async function getDistribution(version: string): Promise<Distribution> {
  if (!/^[234]\.\d+\.\d+$/.test(version)) {
    throw new Error(`Kafka ${version}: this testbed runs versions 2.x.y to 4.x.y, such as 2.6.0, 3.9.1 or 4.4.0`)
  }
  const installed = kafkaHome()
  const home = process.env['KAFKA_HOME'] ?? ''
  if (home !== '' && installed === undefined)
    throw new MissingTool(`KAFKA_HOME=${home} is not a Kafka distribution: no libs/kafka_2.x-VERSION.jar there`)
  const missing = await missingTools(version)
  if (missing !== undefined) throw new MissingTool(missing)
  if (installed?.version === version) return installed
  const libs = join(cacheRoot(), version)
  if (!existsSync(libs)) await fetchWithMaven(version, libs)
  if (versionOf(readdirSync(libs)) !== version) throw new Error(`${libs} holds no kafka_2.x-${version}.jar: remove it`)
  return { version, libs }
}

/** Why this machine cannot run the version, or undefined if it can. Downloads the jars, because only that shows it. */
export async function whyUnavailable(version: string): Promise<string | undefined> {
  try {
    await getDistribution(version)
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

export function cacheRoot(): string {
  const xdg = process.env['XDG_CACHE_HOME']
  return join(xdg === undefined || xdg === '' ? join(homedir(), '.cache') : xdg, 'kafka-ha-exporter')
}

function kafkaHome(): Distribution | undefined {
  const directory = process.env['KAFKA_HOME']
  if (directory === undefined || directory === '') return undefined
  const libs = join(directory, 'libs')
  const version = versionOf(existsSync(libs) ? readdirSync(libs) : [])
  return version === undefined ? undefined : { version, libs }
}

/** The extra jars that ZooKeeper's AdminServer needs. Kafka 2.x from Maven lacks Jetty, so a later version supplies it. */
export async function jettyJars({ libs }: Distribution): Promise<readonly string[]> {
  const isJetty = (jar: string): boolean => /^(jetty-|javax\.servlet-api-)/.test(jar)
  if (readdirSync(libs).some(isJetty)) return []
  const later = await getDistribution(DEFAULT_VERSIONS.zookeeper)
  return readdirSync(later.libs)
    .filter(isJetty)
    .map((jar) => join(later.libs, jar))
}

/** Reads the Kafka version from the name of the broker's jar. */
export function versionOf(jars: readonly string[]): string | undefined {
  for (const jar of jars) {
    const version = /^kafka_2\.\d+-(\d+\.\d+\.\d+)\.jar$/.exec(jar)?.[1]
    if (version !== undefined) return version
  }
  return undefined
}

/** Whether a Kafka jar contains the class. Searches the raw bytes, because a jar lists its entries uncompressed. */
export function hasClass(distribution: Distribution, name: string): boolean {
  const entry = `${name.replaceAll('.', '/')}.class`
  return readdirSync(distribution.libs)
    .filter((jar) => jar.startsWith('kafka'))
    .some((jar) => readFileSync(join(distribution.libs, jar)).includes(entry))
}

/** The JVM options that select the log4j configuration. Kafka 4 uses log4j 2, which has a different option and syntax. */
export function loggingOf(
  { version }: Distribution,
  role: 'kafka' | 'zookeeper' | 'tools' | 'pod',
  logsBySize?: LogsBySize,
): string[] {
  const suffix = logsBySize === undefined ? '' : '-by-size'
  const url = (name: string): string => new URL(`log4j/${name}${suffix}.properties`, import.meta.url).href
  const limits = logsBySize === undefined ? [] : bySize(logsBySize)
  return supportsZookeeper(version)
    ? [`-Dlog4j.configuration=${url(role)}`, ...limits]
    : [`-Dlog4j2.configurationFile=${url(`${role}4`)}`, ...limits]
}

/** The system properties that the `*-by-size` log4j files refer to. */
function bySize({ size, keep, level = 'INFO' }: LogsBySize): string[] {
  return Object.entries({ size, keep, level }).map(([name, value]) => `-Dtestbed.logs.${name}=${value}`)
}

/** Kafka 4 has no ZooKeeper any more. */
export function supportsZookeeper(version: string): boolean {
  return Number(version.split('.')[0]) < 4
}

const minJavaVersion = 25

/** One line on what to install to run this version, or undefined if nothing is missing. Downloads nothing. */
async function missingTools(version: string): Promise<string | undefined> {
  const java = await javaVersion()
  const hasJars = kafkaHome()?.version === version || existsSync(join(cacheRoot(), version))
  const found = `found ${java ?? 'none'}${javaCommand() === 'java' ? '' : ' in JAVA_HOME'}`
  const needsJava = java === undefined || java < minJavaVersion
  const needsMaven = !hasJars && !hasMaven()
  const tools = [
    ...(needsJava
      ? [{ name: `Java ${minJavaVersion} or newer (${found})`, apt: `openjdk-${minJavaVersion}-jdk-headless` }]
      : []),
    ...(needsMaven ? [{ name: 'Maven', apt: 'maven' }] : []),
  ]
  if (tools.length === 0) return undefined
  const install = `To run Kafka ${version}, install ${tools.map(({ name }) => name).join(' and ')}`
  const instead = needsJava ? '' : ', or set KAFKA_HOME to an unpacked copy'
  return `${install}${instead}. On Debian 13: sudo apt install ${tools.map(({ apt }) => apt).join(' ')}`
}
