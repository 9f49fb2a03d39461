/** Runs Kafka's own command-line tools, which give drills their ground truth. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cacheRoot, hasClass, loggingOf, type Distribution } from '../servers/distribution.ts'
import { javaCommand } from '../helpers/java.ts'
import { run, type Finished, type RunOptions } from '../helpers/run.ts'
import { parseDescribe, parseOffsets } from './tool-output.ts'
import type { TruthOffset, TruthPartition } from '../types.ts'

const DEFAULT_DEADLINE_MS = 120_000

export class Tools {
  readonly #distribution: Distribution
  readonly #directory: string
  /** Tools for which this process has tried to write a class archive. */
  readonly #archived = new Set<string>()

  constructor(distribution: Distribution, directory: string) {
    this.#distribution = distribution
    this.#directory = directory
  }

  run(
    mainClass: string,
    args: readonly string[],
    deadlineMs = DEFAULT_DEADLINE_MS,
    jvm: readonly string[] = [],
  ): Promise<Finished> {
    return this.#java(mainClass, args, jvm, { deadlineMs })
  }

  #java(mainClass: string, args: readonly string[], jvm: readonly string[], options: RunOptions): Promise<Finished> {
    // A tool runs for about a second. The client compiler and the shared class archive halve that time.
    const java = [
      '-Xmx256m',
      '-XX:+UseSerialGC',
      '-XX:TieredStopAtLevel=1',
      '-Xshare:auto',
      ...jvm,
      ...loggingOf(this.#distribution, 'tools'),
    ]
    const command = [...java, '-cp', join(this.#distribution.libs, '*'), mainClass, ...args]
    return run(javaCommand(), command, { ...options, cwd: this.#directory })
  }

  async describeTopics(bootstrap: string): Promise<TruthPartition[]> {
    const args = ['--bootstrap-server', bootstrap, '--describe', '--command-config', this.#clientConfig()]
    const { code, stdout, stderr } = await this.#read(this.#either('TopicCommand', 'kafka.admin'), args)
    if (code !== 0) throw new Error(`kafka-topics --describe: exit code ${code}\n${stdout}${stderr}`)
    return parseDescribe(stdout)
  }

  async getOffsets(bootstrap: string, topic: string, time: -1 | -2): Promise<TruthOffset[]> {
    const isOld = this.#distribution.version.startsWith('2.')
    // 3.x retries a leaderless partition until the client's deadline, and only then prints the others.
    const servers = isOld
      ? ['--broker-list', bootstrap]
      : ['--bootstrap-server', bootstrap, '--command-config', this.#clientConfig()]
    const args = [...servers, '--topic', topic, '--time', `${time}`]
    const { code, stdout, stderr } = await this.#read(this.#either('GetOffsetShell', 'kafka.tools'), args)
    if (code !== 0) throw new Error(`GetOffsetShell: exit code ${code}\n${stdout}${stderr}`)
    return parseOffsets(stdout)
  }

  /**
   * Runs a tool that changes nothing. Drills do so at every stage, and an archive of the tool's classes (AppCDS) halves its processor
   * time. The first run writes the archive; a JVM that cannot do so runs the tool again without.
   */
  async #read(mainClass: string, args: readonly string[]): Promise<Finished> {
    const archive = join(cacheRoot(), 'class-archives', `${this.#distribution.version}-${mainClass}.jsa`)
    // Without -Xlog:disable the JVM's warnings about the archive would be mixed into the tool's output.
    const runWith = (...flags: readonly string[]): Promise<Finished> =>
      this.#java(mainClass, args, ['-Xlog:disable', ...flags], { deadlineMs: DEFAULT_DEADLINE_MS })
    if (existsSync(archive)) return runWith(`-XX:SharedArchiveFile=${archive}`)
    if (this.#archived.has(mainClass)) return runWith()
    this.#archived.add(mainClass)
    mkdirSync(dirname(archive), { recursive: true })
    const written = `${archive}.${process.pid}`
    try {
      const finished = await runWith(`-XX:ArchiveClassesAtExit=${written}`)
      if (finished.code !== 0) return await runWith()
      if (existsSync(written)) renameSync(written, archive)
      return finished
    } finally {
      rmSync(written, { force: true })
    }
  }

  #clientConfig(): string {
    const file = join(this.#directory, 'tools.properties')
    writeFileSync(file, 'request.timeout.ms=3000\ndefault.api.timeout.ms=5000\n')
    return file
  }

  #either(tool: string, oldPackage: string): string {
    const moved = `org.apache.kafka.tools.${tool}`
    return hasClass(this.#distribution, moved) ? moved : `${oldPackage}.${tool}`
  }
}
