/**
 * Connects restarted probes to the history of a cluster, after a reload has changed how the brokers are reached.
 *
 * - The first results cover only the fastest brokers. They are held back, or a broker that is down would become unknown
 *   and then go down a second time.
 * - New bootstrap servers may belong to another cluster, while the old brokers still respond at their known addresses.
 */
import type { Config } from '../config/config.ts'
import { addressText } from '../model/helpers/address.ts'
import type { Clock } from '../model/time/instant.ts'
import type { KnownBrokers, Liveness } from '../model/facts/liveness.ts'
import { memoize } from '../model/helpers/memoize.ts'
import type { View } from '../model/view.ts'
import type { State } from '../engine/store.ts'

/**
 * How long incomplete results are held back. It is long enough for a first probe to time out, which takes 3 s with TLS,
 * and shorter than the time after which the last result goes stale.
 */
const maxHoldBackMs = 4_000

export type HandoverOutcome =
  | { readonly kind: 'held_back' }
  | { readonly kind: 'fact'; readonly fact: Liveness }
  | { readonly kind: 'other_cluster'; readonly before: string; readonly now: string }

export class ProbeHandover {
  isOver = false
  readonly #clock: Clock
  readonly #holdsBackUntil: number
  readonly #clusterId: string | undefined
  readonly #bootstrapServers: readonly string[]
  /** Whether a bootstrap server is known to belong to the cluster of the history. */
  readonly #isSameCluster: boolean
  readonly #lastAddresses: Liveness['lastAddresses']
  #knownBrokers: KnownBrokers

  /** `previous` is the handover of an earlier reload, which may not be over. */
  constructor({ view, history }: State, before: Config, config: Config, clock: Clock, previous?: ProbeHandover) {
    this.#clock = clock
    this.#holdsBackUntil = clock().mono + maxHoldBackMs
    const unfinished = previous?.isOver === false ? previous : undefined
    this.#clusterId = (unfinished && unfinished.#clusterId) ?? history.liveness?.cluster ?? history.topology?.clusterId
    this.#bootstrapServers = config.kafka.servers.map(addressText)
    this.#knownBrokers = view.knownBrokers
    const wasSameCluster = unfinished === undefined || unfinished.#isSameCluster
    const ofCluster = [...(wasSameCluster ? before.kafka.servers.map(addressText) : []), ...this.#brokerAddresses()]
    this.#isSameCluster =
      this.#clusterId === undefined || this.#bootstrapServers.some((server) => ofCluster.includes(server))
    this.#lastAddresses = history.liveness?.lastAddresses
  }

  /** Tells the new probes where each broker last responded, so that a broker that is down is not called misconfigured. */
  viewFor(view: View): View {
    this.#knownBrokers = view.knownBrokers
    return { ...view, knownBrokers: withLastAddresses(view.knownBrokers, this.#lastAddresses) }
  }

  take(fact: Liveness): HandoverOutcome {
    const { cluster, targets } = fact
    if (cluster !== undefined && this.#clusterId !== undefined && cluster !== this.#clusterId)
      return { kind: 'other_cluster', before: this.#clusterId, now: cluster }
    const isComplete = [...this.#bootstrapServers, ...this.#brokerAddresses()].every((address) => targets.has(address))
    if (!isComplete && this.#clock().mono < this.#holdsBackUntil) return { kind: 'held_back' }
    this.isOver = this.#isSameCluster || cluster !== undefined
    if (this.isOver) return { kind: 'fact', fact }
    // No new bootstrap server has responded, so pass on only the failed probes. A response from an old broker says
    // nothing about the configured cluster.
    return { kind: 'fact', fact: { ...fact, targets: new Map([...targets].filter(([, state]) => !state.up)) } }
  }

  #brokerAddresses(): readonly string[] {
    return [...this.#knownBrokers.values()].flatMap(({ address }) => (address ? addressText(address) : []))
  }
}

const withLastAddresses = memoize(
  (brokers: KnownBrokers, lastAddresses: Liveness['lastAddresses']): KnownBrokers =>
    new Map([...brokers].map(([id, broker]) => [id, { ...broker, lastAddress: lastAddresses?.get(id) }])),
)
