/** Runs Kafka's Java producer and consumer, whose acknowledged writes and commits are the truth of the overload drill. */
import { join } from 'node:path'
import { startClient, type ClientProcess } from '../../clients/client-process.ts'
import { compileClient, WITNESS_SOURCE } from '../../clients/java-client.ts'
import { javaCommand } from '../../helpers/java.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'

export const TOPIC = 'orders'
export const PARTITIONS = [0, 1, 2]
export const READING_GROUP = 'billing'
/** This group stays at offset 0, so its lag equals the end offset. */
export const IDLE_GROUP = 'archive'

const SOURCE = join(import.meta.dirname, 'OverloadClients.java')
/** Longer than the producer's default `delivery.timeout.ms`. */
const END_DEADLINE_MS = 150_000

/** A write or a commit. A failed write has no offset. The times are those of `Date.now()`. */
interface Outcome {
  readonly type: 'write' | 'commit'
  readonly stream: string
  readonly sentAt: number
  readonly doneAt: number
  readonly offset?: number
}

type Report = Outcome | { readonly type: 'end'; readonly sent: number }

/** The end offset or the committed offset of a partition was at least `offset` at this time. */
export interface Progress {
  readonly offset: number
  readonly at: number
}

export interface Writes {
  readonly sent: number
  /** How long each acknowledged write took, in ascending order. */
  readonly latenciesMs: readonly number[]
}

export class Clients {
  readonly #process: ClientProcess
  readonly #outcomes: Outcome[] = []
  #sent: number | undefined

  private constructor(cluster: Cluster, jvm: readonly string[], logFile: string) {
    const args = [cluster.bootstrap.join(), TOPIC, `${PARTITIONS.length}`, READING_GROUP, IDLE_GROUP]
    this.#process = startClient(javaCommand(), [...jvm, ...args], {
      cluster,
      logFile,
      onReport: (report) => this.#take(report as Report),
      // The drill's waits for progress notice an early exit.
      onExit: () => undefined,
    })
  }

  static async start(cluster: Cluster, logFile: string): Promise<Clients> {
    return new Clients(cluster, await compileClient(SOURCE, { furtherSources: [WITNESS_SOURCE] }), logFile)
  }

  /** The acknowledged writes or commits of a partition, the oldest first. */
  progress(type: Outcome['type'], partition: number): Progress[] {
    return this.#outcomes
      .filter((outcome) => outcome.type === type && outcome.stream === `${TOPIC}-${partition}`)
      .flatMap(({ offset, doneAt: at }) =>
        offset === undefined ? [] : { offset: type === 'write' ? offset + 1 : offset, at },
      )
  }

  /** Stops writing, and waits for the outcome of every write. */
  async stop(): Promise<Writes> {
    this.#process.stdin.end()
    await waitUntil("the producer's last outcomes", () => this.#sent !== undefined, END_DEADLINE_MS)
    const acknowledged = this.#outcomes.filter(({ type, offset }) => type === 'write' && offset !== undefined)
    const latenciesMs = acknowledged.map(({ sentAt, doneAt }) => doneAt - sentAt).sort((a, b) => a - b)
    return { sent: this.#sent ?? 0, latenciesMs }
  }

  #take(report: Report): void {
    if (report.type === 'end') this.#sent = report.sent
    else this.#outcomes.push(report)
  }
}
