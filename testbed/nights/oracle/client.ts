/** Runs NightClient.java and LoadClient.java, and adds what they report to the night's record. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { startClient, type ClientProcess } from '../../clients/client-process.ts'
import { compileClient, WITNESS_SOURCE } from '../../clients/java-client.ts'
import { javaCommand } from '../../helpers/java.ts'
import type { Cluster } from '../../types.ts'
import { withDeadline } from '../../helpers/wait.ts'
import { partitionsOf, type MinIsrChange, type TopicPlan, type Workload } from './plan.ts'
import { COMMITS, type Recorder } from './record.ts'

const SOURCE = fileURLToPath(new URL('NightClient.java', import.meta.url))
const LOAD_SOURCE = fileURLToPath(new URL('LoadClient.java', import.meta.url))
const COMMAND_DEADLINE_MS = 40_000

const attempt = { sentAt: z.number(), doneAt: z.number(), error: z.string().optional() }
const write = { ...attempt, stream: z.string(), number: z.number(), offset: z.number().optional() }
const answer = z.object({
  type: z.literal('answer'),
  id: z.number(),
  error: z.string().optional(),
  numbers: z.array(z.number()).default([]),
})
const line = z.discriminatedUnion('type', [
  z.object({ type: z.literal('write'), ...write }),
  z.object({ type: z.literal('burst'), ...write }),
  z.object({ type: z.literal('commit'), ...attempt }),
  z.object({ type: z.literal('consumed'), numbers: z.array(z.number()) }),
  z.object({ type: z.literal('progress'), what: z.string(), count: z.number() }),
  answer,
])
type CommandAnswer = z.infer<typeof answer>

export const prepareClient = (): Promise<string[]> => compileClient(SOURCE, { furtherSources: [WITNESS_SOURCE] })
export const prepareLoadClient = (): Promise<string[]> =>
  compileClient(LOAD_SOURCE, { furtherSources: [SOURCE, WITNESS_SOURCE] })

export class Client {
  readonly #child: ClientProcess
  readonly #cluster: Cluster
  readonly #directory: string
  readonly #record: Recorder
  readonly #waiting = new Map<number, (answer: CommandAnswer) => void>()
  /** The streams that have had an acknowledgement. Errors before it come from the client's own start. */
  readonly #started = new Set<string>()
  #commands = 0
  #failure: string | undefined

  /** `java` is the JVM arguments that `prepareClient` returned. The logs go into `directory`. */
  constructor(java: readonly string[], cluster: Cluster, record: Recorder, directory: string) {
    this.#cluster = cluster
    this.#directory = directory
    this.#record = record
    const partitions = partitionsOf(record.plan.setup).map(({ name }) => name)
    this.#child = this.#start(java, partitions, 'client.log')
  }

  /** Set once a JVM has exited. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** `java` is the JVM arguments that `prepareLoadClient` returned. The workload runs until the cluster is destroyed. */
  startWorkload(java: readonly string[], workload: Workload, { name, assignment }: TopicPlan): void {
    this.#start(java, [workload, name, `${assignment.length}`], `${workload}.log`)
  }

  async startProducers(): Promise<void> {
    await this.#command(this.#record.plan.setup.load === undefined ? 'produce' : 'produce-with-retries')
  }

  async startGroup(): Promise<void> {
    await this.#command('consume')
  }

  /** Commits one transaction, with one record that has no sequence number. */
  async transact(): Promise<void> {
    await this.#command('transact')
  }

  /** Writes 3 MB of records that have no sequence numbers. */
  async fill(partition: string): Promise<void> {
    await this.#command('fill', partition)
  }

  /** `targets` has the new replicas by partition. */
  async reassign(targets: ReadonlyMap<string, readonly number[]>): Promise<void> {
    await this.#command('reassign', ...[...targets].map(([partition, replicas]) => `${partition}=${replicas.join()}`))
  }

  async isReassigning(): Promise<boolean> {
    return (await this.#command('reassigning')).numbers[0] !== 0
  }

  async throttle(topic: string, brokers: readonly number[], bytesPerSecond: number | 'none'): Promise<void> {
    await this.#command('throttle', topic, brokers.join(), bytesPerSecond)
  }

  async unregister(broker: number): Promise<void> {
    await this.#command('unregister', broker)
  }

  /** Reads all partitions, and returns the sequence number of every record. Rejects if a partition cannot be read. */
  async readFromBeginning(): Promise<readonly number[]> {
    return (await this.#command('read')).numbers
  }

  /** Writes records with acks=1. `leader` is the leader's `host:port`. */
  async burst(partition: string, records: number, leader: string): Promise<void> {
    await this.#command('burst', partition, records, leader)
  }

  async setMinIsr({ scope, name, value }: MinIsrChange): Promise<void> {
    await this.#command('min-isr', scope, name, value)
  }

  async elect(type: 'PREFERRED' | 'UNCLEAN', partition: string): Promise<void> {
    await this.#command('elect', type, partition)
  }

  stop(): void {
    this.#child.kill('SIGKILL')
  }

  #start(java: readonly string[], args: readonly string[], log: string): ClientProcess {
    return startClient(javaCommand(), [...java, this.#cluster.bootstrap.join(','), ...args], {
      cluster: this.#cluster,
      logFile: join(this.#directory, log),
      onReport: (report) => this.#take(report),
      onExit: () => (this.#failure ??= `a Java client exited; see ${log}`),
    })
  }

  async #command(...words: readonly (string | number)[]): Promise<CommandAnswer> {
    const id = ++this.#commands
    const answered = new Promise<CommandAnswer>((resolve) => this.#waiting.set(id, resolve))
    this.#child.stdin.write(`${[id, ...words].join(' ')}\n`)
    const result = await withDeadline(words.join(' '), answered, COMMAND_DEADLINE_MS)
    if (result.error !== undefined) throw new Error(`${words.join(' ')}: ${result.error}`)
    return result
  }

  #take(report: unknown): void {
    const parsed = line.parse(report)
    if (parsed.type === 'answer') this.#waiting.get(parsed.id)?.(parsed)
    else if (parsed.type === 'consumed') this.#record.consumed.push(...parsed.numbers)
    else if (parsed.type === 'progress') this.#record.add({ kind: 'progress', what: parsed.what, count: parsed.count })
    else {
      const { type, ...fields } = parsed
      const result = { stream: COMMITS, ...fields, ...(type === 'burst' && { isBurst: true }) }
      if (result.error === undefined) this.#started.add(result.stream)
      if (this.#started.has(result.stream)) this.#record.attempts.push(result)
    }
  }
}
