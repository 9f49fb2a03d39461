/** Runs LoadClient.java, as the witness or as a workload, and collects what it reports. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { startClient } from '../clients/client-process.ts'
import { compileClient, WITNESS_SOURCE } from '../clients/java-client.ts'
import { javaCommand } from '../helpers/java.ts'
import type { Cluster } from '../types.ts'
import type { Write } from './record.ts'

const SOURCE = fileURLToPath(new URL('LoadClient.java', import.meta.url))

export type ClientRole = 'witness' | 'saturation' | 'bursts' | 'transactions' | 'reassignment'

const line = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('write'),
    stream: z.string(),
    sentAt: z.number(),
    doneAt: z.number(),
    error: z.string().optional(),
  }),
  z.object({ type: z.literal('progress'), what: z.string(), count: z.number() }),
])

export const prepareClients = (): Promise<string[]> => compileClient(SOURCE, { furtherSources: [WITNESS_SOURCE] })

/** The processes exit with the cluster. */
export class Clients {
  readonly writes: Write[] = []
  readonly progress: Record<string, number> = {}
  /** Set once a client has exited. */
  failure: string | undefined
  readonly #java: readonly string[]
  readonly #cluster: Cluster
  readonly #directory: string

  /** `java` is what `prepareClients` returned. The logs go into `directory`. */
  constructor(java: readonly string[], cluster: Cluster, directory: string) {
    this.#java = java
    this.#cluster = cluster
    this.#directory = directory
  }

  start(role: ClientRole, topic: string, partitions: number): void {
    const args = [...this.#java, this.#cluster.bootstrap.join(','), role, topic, `${partitions}`]
    const log = `${role}-${topic}.log`
    startClient(javaCommand(), args, {
      cluster: this.#cluster,
      logFile: join(this.#directory, log),
      onReport: (report) => this.#take(report),
      onExit: () => (this.failure ??= `the client for ${role} exited; see ${log}`),
    })
  }

  count(what: string, count = 1): void {
    this.progress[what] = (this.progress[what] ?? 0) + count
  }

  #take(report: unknown): void {
    const parsed = line.parse(report)
    if (parsed.type === 'progress') this.count(parsed.what, parsed.count)
    else {
      const { stream: partition, sentAt, doneAt, error } = parsed
      this.writes.push({ partition, sentAt, doneAt, error })
    }
  }
}
