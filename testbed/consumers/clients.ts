/** Performs the cases' acts: with one JVM for all Java clients, and with kcat for librdkafka. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { startClient, type ClientProcess } from '../clients/client-process.ts'
import { fetchWithMaven } from '../servers/distribution-fetch.ts'
import { cacheRoot } from '../servers/distribution.ts'
import { compileClient } from '../clients/java-client.ts'
import { javaCommand } from '../helpers/java.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import { findProgram } from '../monitoring/programs.ts'
import type { Cluster } from '../types.ts'
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'
import type { Act, Case } from './case.ts'
import { clientEvent, Truth } from './truth.ts'

const SOURCES = fileURLToPath(new URL('java', import.meta.url))
const MAIN = join(SOURCES, 'Applications.java')
const DEADLINE_MS = 180_000

const line = z.union([clientEvent, z.object({ type: z.literal('done'), id: z.number() })])

/** Checks for kcat, downloads Kafka Streams and compiles the clients. Returns the JVM's arguments. */
export async function prepareClients(version: string): Promise<string[]> {
  if (findProgram(['kcat']) === undefined) throw new MissingTool('Install kcat. On Debian: sudo apt install kcat')
  const libs = join(cacheRoot(), `streams-${version}`)
  if (!existsSync(libs) && !(await fetchWithMaven(version, libs, `org.apache.kafka:kafka-streams:${version}`)))
    throw new MissingTool('To download Kafka Streams, install Maven. On Debian: sudo apt install maven')
  const filesOf = (directory: string): string[] => readdirSync(directory).map((name) => join(directory, name))
  const furtherSources = filesOf(SOURCES).filter((file) => file !== MAIN)
  return compileClient(MAIN, { version, furtherSources, furtherJars: filesOf(libs) })
}

/** The processes exit with the cluster. */
export class Clients {
  readonly truth = new Truth()
  readonly #cluster: Cluster
  readonly #bootstrap: string
  readonly #directory: string
  readonly #java: ClientProcess
  readonly #kcats = new Map<string, ClientProcess>()
  readonly #done = new Set<number>()
  #lastId = 0
  #failure: string | undefined

  /** The logs go into `directory`. */
  constructor(java: readonly string[], cluster: Cluster, directory: string) {
    this.#cluster = cluster
    this.#bootstrap = cluster.bootstrap.join(',')
    this.#directory = directory
    this.#java = this.#spawn('java', javaCommand(), [...java, this.#bootstrap])
  }

  async perform({ group, client }: Case, act: Act): Promise<void> {
    if (client === 'librdkafka' && act.do === 'start') {
      this.#startKcat(group)
      return
    }
    if (client === 'librdkafka' && act.do === 'stop') {
      const kcat = this.#kcats.get(group)
      kcat?.kill('SIGTERM')
      return this.waitFor(`${group}: stop`, () => kcat?.exitCode !== null)
    }
    const id = ++this.#lastId
    this.#java.stdin.write(`${JSON.stringify({ ...act, group, client, id })}\n`)
    await this.waitFor(`${group}: ${act.do}`, () => this.#done.delete(id))
  }

  waitFor(what: string, condition: () => boolean): Promise<void> {
    const holds = (): boolean => {
      this.assertRunning()
      return condition()
    }
    return waitUntil(what, holds, DEADLINE_MS)
  }

  assertRunning(): void {
    if (this.#failure !== undefined) throw new PermanentFailure(this.#failure)
  }

  #startKcat(group: string): void {
    // -E: keep running when a broker is down.
    const options = ['-E', '-q', '-u', '-X', 'auto.offset.reset=earliest', '-f', '{"type":"read","id":%s}\n']
    this.#kcats.set(group, this.#spawn(group, 'kcat', ['-b', this.#bootstrap, ...options, '-G', group, `${group}-in`]))
  }

  #spawn(name: string, command: string, args: readonly string[]): ClientProcess {
    const logFile = join(this.#directory, `${name}.log`)
    const child = startClient(command, args, {
      cluster: this.#cluster,
      logFile,
      onReport: (report) => {
        const event = line.parse(report)
        if (event.type === 'done') this.#done.add(event.id)
        else this.truth.take(event, Date.now())
      },
      onExit: () => {
        if (!child.killed) this.#failure ??= `a client exited; see ${logFile}`
      },
    })
    return child
  }
}
