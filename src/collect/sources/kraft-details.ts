/**
 * Reads the fenced brokers and the metadata version from one broker. A broker responds to these requests even without a
 * quorum. A read from a slow broker outlives its poll, and the previous values are reported in the meantime.
 */
import { featuresCall } from '../kafka/api-versions.ts'
import type { ApiVersions } from '../kafka/api.ts'
import { describeClusterCall } from '../kafka/describe-cluster.ts'
import type { Pool } from '../kafka/pool.ts'
import { metadataVersionFeature, metadataVersionName, type KraftQuorum } from '../../model/facts/kraft.ts'
import { slowResponseMs, stretchedDeadlineMs } from '../../model/facts/response-times.ts'
import type { Clock } from '../../model/time/instant.ts'
import { deadline } from '../net/deadline.ts'
import type { AnsweringBroker } from './answering-brokers.ts'

/** How often the metadata version is read. It changes only when an operator finalizes an upgrade. */
const featuresIntervalMs = 60_000

export class KraftDetails {
  /** The ids of the fenced brokers. Undefined if the broker did not respond, or is older than Kafka 4.0. */
  fenced: ReadonlySet<number> | undefined
  metadataVersion: string | undefined
  newerMetadataVersion: KraftQuorum['newerMetadataVersion']
  readonly #pool: Pool
  readonly #clock: Clock
  /** When the metadata version was last read, in `mono` ms. */
  #versionReadAt = -Infinity
  /** The read that is under way. */
  #reading: { readonly broker: AnsweringBroker; readonly done: Promise<unknown> } | undefined

  constructor(pool: Pool, clock: Clock) {
    this.#pool = pool
    this.#clock = clock
  }

  /**
   * Reads from the first of `brokers`, unless a read from any of them is under way. Waits for the result only if the
   * broker is not slow.
   */
  async update(brokers: readonly AnsweringBroker[], waitMs: number): Promise<void> {
    const [first] = brokers
    if (!brokers.some(({ text }) => text === this.#reading?.broker.text)) this.#reading = undefined
    if (first === undefined) {
      this.fenced = undefined
      return
    }
    const { broker, done } = (this.#reading ??= { broker: first, done: this.#read(first, waitMs) })
    if (this.#probeMs(broker) > slowResponseMs) return
    if ((await deadline(done, waitMs)) === undefined) this.fenced = undefined
  }

  #probeMs({ address }: AnsweringBroker): number {
    return this.#pool.gates.of(address).probeMs
  }

  async #read(broker: AnsweringBroker, usualMs: number): Promise<true> {
    const deadlineMs = stretchedDeadlineMs(usualMs, this.#probeMs(broker))
    this.#pool.retainOnly([broker.address])
    await Promise.all([this.#readFenced(broker, deadlineMs), this.#readVersion(broker, deadlineMs)])
    if (this.#reading?.broker === broker) this.#reading = undefined
    return true
  }

  async #readFenced(broker: AnsweringBroker, deadlineMs: number): Promise<void> {
    const call = (versions: ApiVersions) => describeClusterCall(versions, 'brokers', 2)
    const described = await this.#pool.request(broker.address, call, deadlineMs, 'optional')
    if (this.#reading?.broker === broker) this.fenced = described.ok ? described.value.fenced : undefined
  }

  async #readVersion({ id, address }: AnsweringBroker, deadlineMs: number): Promise<void> {
    if (this.#clock().mono - this.#versionReadAt < featuresIntervalMs) return
    const features = await this.#pool.request(address, featuresCall, deadlineMs)
    if (!features.ok) return
    const level = features.value.finalized.get(metadataVersionFeature)
    if (level === undefined) return
    const supported = features.value.supported?.get(metadataVersionFeature) ?? level
    this.newerMetadataVersion = supported > level ? { broker: id, level: supported } : undefined
    this.metadataVersion = metadataVersionName(level)
    this.#versionReadAt = this.#clock().mono
  }
}
