/** Downloads the jars of a Kafka version with Maven. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { atExit } from '../helpers/at-exit.ts'
import { findProgram } from '../monitoring/programs.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import { isAlive } from '../helpers/process-identity.ts'
import { waitUntil } from '../helpers/wait.ts'
import { MAVEN_DEADLINES, runMaven } from './maven.ts'

const POM = fileURLToPath(new URL('../distribution/pom.xml', import.meta.url))
/**
 * The plugin's full name. With only the prefix `dependency`, Maven reports an unreachable repository as an unknown
 * plugin.
 */
const PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin'
const PROGRESS_MS = 10_000

/**
 * Fills the directory atomically. A concurrent caller waits for the first download. Returns false if Maven is not
 * installed. With `artifact`, fetches only that jar.
 */
export async function fetchWithMaven(version: string, libs: string, artifact?: string): Promise<boolean> {
  if (!hasMaven()) return false
  mkdirSync(dirname(libs), { recursive: true })
  const lock = `${libs}.lock`
  if (existsSync(lock)) console.error(`testbed: waiting for another download of Kafka ${version} (${lock})`)
  await waitUntil(`another download of Kafka ${version} (${lock})`, () => takeLock(lock), MAVEN_DEADLINES.totalMs, 500)
  const unlock = atExit(() => rmSync(lock, { force: true }))
  try {
    if (!existsSync(libs)) await download(version, libs, artifact)
    return true
  } finally {
    rmSync(lock, { force: true })
    unlock()
  }
}

/** The lock file holds its owner's pid, so that a lock left by a killed process can be removed. */
export function takeLock(file: string): boolean {
  try {
    writeFileSync(file, `${process.pid}`, { flag: 'wx' })
    return true
  } catch {
    const owner = Number(readFileSync(file, 'utf8'))
    if (owner > 0 && !isAlive(owner)) rmSync(file, { force: true })
    return false
  }
}

export function hasMaven(): boolean {
  return findProgram(['mvn']) !== undefined
}

async function download(version: string, libs: string, artifact: string | undefined): Promise<void> {
  const unfinished = `${libs}.unfinished-${process.pid}`
  const drop = (): void => rmSync(unfinished, { recursive: true, force: true })
  const undo = atExit(drop)
  const began = performance.now()
  const progress = setInterval(() => {
    console.error(`testbed: still downloading, ${Math.round((performance.now() - began) / 1_000)} s`)
  }, PROGRESS_MS)
  try {
    const profile = `kafka-${version.slice(0, 1)}`
    const what = artifact === undefined ? [`${PLUGIN}:copy-dependencies`] : [`${PLUGIN}:copy`, `-Dartifact=${artifact}`]
    const goal = [...what, `-DoutputDirectory=${unfinished}`]
    console.error(`testbed: downloading Kafka ${version} with Maven, once, into ${libs}`)
    const cause = await runMaven(['-f', POM, '-P', profile, `-Dkafka.version=${version}`, ...goal])
    if (cause !== undefined) {
      const instead = artifact === undefined ? `, or set KAFKA_HOME to an unpacked Kafka ${version}` : ''
      throw new MissingTool(
        `Maven could not download Kafka ${version}: ${cause}\nCheck the network and the proxy or mirror in ~/.m2/settings.xml${instead}.`,
      )
    }
    renameSync(unfinished, libs)
  } finally {
    clearInterval(progress)
    drop()
    undo()
  }
}
