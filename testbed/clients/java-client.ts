/** Compiles a program that uses Kafka's Java client. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { cacheRoot, getDistribution, loggingOf } from '../servers/distribution.ts'
import { javaCommand } from '../helpers/java.ts'
import { runOrThrow } from '../helpers/run.ts'

/**
 * One client version for all clusters. It supports brokers from 2.1 on, and bootstraps again after all brokers were
 * down.
 */
export const CLIENT_VERSION = '3.9.1'
export const WITNESS_SOURCE = join(import.meta.dirname, 'witness/Witness.java')
const COMPILE_DEADLINE_MS = 120_000

interface ClientOptions {
  readonly version?: string
  /** Source files that the main class uses. */
  readonly furtherSources?: readonly string[]
  /** Jars that the distribution lacks. */
  readonly furtherJars?: readonly string[]
}

/** Compiles the source file once, and returns the JVM's arguments. */
export async function compileClient(source: string, options: ClientOptions = {}): Promise<string[]> {
  const { distribution, jars, classes } = await compileClasses(source, options)
  const jvm = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', ...loggingOf(distribution, 'tools')]
  return [...jvm, '-cp', `${jars}:${classes}`, basename(source, '.java')]
}

/**
 * Compiles the source file once into the directory `classes`. This works without `javac`, because a JRE includes the
 * compiler as a module.
 */
export async function compileClasses(source: string, options: ClientOptions = {}) {
  const { version = CLIENT_VERSION, furtherSources = [], furtherJars = [] } = options
  const distribution = await getDistribution(version)
  // The compiler's module does not expand `*` in a class path.
  const libs = readdirSync(distribution.libs).filter((name) => name.endsWith('.jar'))
  const jars = [...libs.map((name) => join(distribution.libs, name)), ...furtherJars].join(':')
  const sources = [source, ...furtherSources]
  const texts = sources.map((file) => readFileSync(file, 'utf8'))
  const hash = createHash('sha256').update(version).update(texts.join()).digest('hex').slice(0, 12)
  const classes = join(cacheRoot(), 'night-clients', hash)
  if (!existsSync(classes)) {
    mkdirSync(dirname(classes), { recursive: true })
    const temporary = mkdtempSync(`${classes}-`)
    const compiler = ['-XX:TieredStopAtLevel=1', '-m', 'jdk.compiler/com.sun.tools.javac.Main', '-proc:none']
    try {
      await runOrThrow(javaCommand(), [...compiler, '-cp', jars, '-d', temporary, ...sources], COMPILE_DEADLINE_MS)
      if (!existsSync(classes)) renameSync(temporary, classes)
    } finally {
      rmSync(temporary, { recursive: true, force: true })
    }
  }
  return { distribution, jars, classes }
}
