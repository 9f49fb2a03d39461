/**
 * The source `zookeeper`: polls every server of the ensemble in parallel, normally with one four-letter command each.
 * It also keeps an idle connection to each server, so that it notices immediately when a server exits.
 *
 * If only one address is configured, that address may be a Kubernetes service, where each connection reaches a
 * different server. So the source switches to the members that the ensemble lists, as soon as they respond.
 */
import { addressText, type Address } from '../../../model/helpers/address.ts'
import {
  canHoldSessions,
  epochOf,
  newestMembership,
  type Ensemble,
  type EnsembleServer,
  type Membership,
} from '../../../model/facts/zookeeper.ts'
import { failed, type Failure } from '../../../model/helpers/result.ts'
import type { EnsembleSetup, Poll, Pace, Source } from '../source.ts'
import { adminServerOf } from '../../zookeeper/admin-server.ts'
import { clientAddresses } from '../../zookeeper/membership.ts'
import { usualTimeouts, type Timeouts, ServerWatch } from './server.ts'

interface ZooKeeperSetup extends EnsembleSetup {
  readonly perNamespace: boolean
  readonly timeouts?: Timeouts
}

/** Every third poll sends `srvr` instead of `mntr`, because only `srvr` reports the zxid. */
const pollsPerZxid = 3
/** The minimum time between two triggers, so that a flapping server cannot cause back-to-back polls. */
const triggerGapMs = 500
/** How often to test whether other addresses should be polled instead: see `#candidatesToTry`. */
const retryMembersMs = 30_000

export class ZooKeeperSource implements Source<Ensemble> {
  readonly apis: readonly string[]
  readonly pace: Pace
  readonly #options: ZooKeeperSetup
  readonly #watchOf: (server: Address, all: readonly Address[]) => ServerWatch
  /** `host:port` -> the object that polls that server and tracks its state. */
  #watches: ReadonlyMap<string, ServerWatch>
  /** The addresses that this poll tests as replacements for the current addresses: see `#candidatesToTry`. */
  #candidates: ReadonlyMap<string, ServerWatch> = new Map()
  #membersTriedAt = -Infinity
  readonly #shared = new SharedAddress()
  #polls = 0
  #hasPolled = false
  #triggeredAt = -Infinity
  /** A trigger that was deferred because it came too soon after the last one. */
  #deferredTimer: NodeJS.Timeout | undefined
  #deferredTrigger: () => void = () => undefined
  /** Set if a server's state changed in the last poll. */
  #needsFullRead = false

  constructor(options: ZooKeeperSetup) {
    this.#options = options
    const { servers, adminServers, pace, tls, perNamespace, clock, counters, timeouts = usualTimeouts } = options
    this.pace = pace
    const admin = adminServers.length === 0 ? [] : ['/commands/monitor', '/commands/srvr']
    this.apis = ['mntr', 'srvr', 'conf', 'ruok', 'connect', ...admin]
    const trigger = (): void => this.#trigger(options.trigger)
    this.#watchOf = (server, all) => {
      const name = addressText(server)
      // An address that is only being tested must not switch the exporter to the alert pace (its shorter poll
      // interval).
      const alert = (): void => (this.#watches.has(name) ? this.#trigger(options.alert) : undefined)
      const setup = { tls, perNamespace, clock, counters, timeouts, alert, trigger }
      return new ServerWatch(server, adminServerOf(server, all, adminServers), setup)
    }
    this.#watches = new Map(servers.map((server) => [addressText(server), this.#watchOf(server, servers)]))
  }

  /** Resolves with undefined if no server's state is known. */
  async observe({ view }: Pick<Poll, 'view'>): Promise<Ensemble | undefined> {
    this.#candidates = this.#candidatesToTry(view.znodes?.value.membership)
    const watches = new Map([...this.#watches, ...this.#candidates])
    const before = new Map([...watches].map(([name, { state }]) => [name, state?.state]))
    const wantsZxid = this.#polls++ % pollsPerZxid === 0
    const pollOptions = { wantsZxid, isFullRead: this.#needsFullRead }
    this.#needsFullRead = false
    await Promise.all([...watches.values()].map((watch) => watch.poll(pollOptions)))
    this.#adoptCandidates()
    const ensemble = this.#ensemble()
    const hasChanged = [...ensemble.servers].some(([name, { state }]) => (before.get(name) ?? state) !== state)
    if (hasChanged && ensemble.loadBalancedAddress === undefined) {
      // Make the next poll read everything from all servers, so that their zxids are comparable.
      this.#polls = 0
      this.#needsFullRead = true
      this.#trigger(this.#options.alert)
    } else if (
      !this.#hasPolled &&
      [...ensemble.servers.values()].filter(({ state }) => state === 'standalone').length > 1
    ) {
      // It takes two polls to distinguish several standalone servers from one with several names.
      this.#trigger(this.#options.trigger)
    }
    this.#hasPolled = true
    // If every server rejects all four-letter commands, return no result. The source's status then reports why.
    return ensemble.servers.size === 0 && ensemble.loadBalancedAddress === undefined ? undefined : ensemble
  }

  close(): void {
    clearTimeout(this.#deferredTimer)
    for (const watch of [...this.#watches.values(), ...this.#candidates.values()]) watch.close()
  }

  #ensemble(): Ensemble {
    const servers = new Map<string, EnsembleServer>()
    const whyUnknown = new Map<string, Failure>()
    const memberships = this.#memberships()
    const given = [...this.#watches.keys()]
    for (const [name, { state, silentSince, slowMs, whyUnknown: why }] of this.#watches) {
      if (given.length === 1 && state !== undefined && this.#shared.isServing(state, this.#options.clock().mono)) {
        return {
          addresses: given,
          servers,
          memberships,
          loadBalancedAddress: name,
          whyUnknown: new Map([[name, severalServers]]),
        }
      }
      if (state !== undefined)
        servers.set(name, {
          ...state,
          ...(silentSince !== undefined && { silentSince }),
          ...(slowMs !== undefined && { slowMs }),
        })
      else if (why !== undefined) whyUnknown.set(name, why)
    }
    const missingWords = [...new Set([...this.#watches.values()].flatMap((watch) => watch.missingWords))]
    return {
      addresses: given,
      servers,
      memberships,
      ...(whyUnknown.size > 0 && { whyUnknown }),
      ...(missingWords.length > 0 && { missingWords }),
    }
  }

  /**
   * The addresses to test as replacements for the polled addresses. Empty if several addresses are configured.
   * - Normally the result is the members that the ensemble lists.
   * - If those members are already polled and none responds, the result is the configured address. That address may be
   *   a Kubernetes service that still reaches the members.
   */
  #candidatesToTry(byZnodes: Membership | undefined): ReadonlyMap<string, ServerWatch> {
    const { servers, tls, clock } = this.#options
    const [given, ...others] = servers
    const now = clock().mono
    if (given === undefined || others.length > 0 || now - this.#membersTriedAt < retryMembersMs) return new Map()
    const membership = newestMembership([...(byZnodes ? [byZnodes] : []), ...this.#memberships().values()])
    const members = membership === undefined ? [] : clientAddresses(membership, given, tls !== undefined)
    const isAnswered = [...this.#watches.values()].some(({ isAnswering }) => isAnswering)
    const addresses = isAnswered || this.#watches.has(addressText(given)) ? members : [given]
    const names = addresses.map(addressText)
    const areWatched = names.length === this.#watches.size && names.every((name) => this.#watches.has(name))
    if (areWatched || names.length === 0) return new Map()
    this.#membersTriedAt = now
    return new Map(
      addresses.map((address) => {
        const name = addressText(address)
        return [name, this.#watches.get(name) ?? this.#watchOf(address, addresses)]
      }),
    )
  }

  /**
   * Starts polling the ensemble's listed members instead of the configured address, if at least two members respond. A
   * single responding member may just be the configured server under another name. In that case the exporter may be
   * unable to resolve or reach the other members, and would wrongly report them as down.
   */
  #adoptCandidates(): void {
    const members = this.#candidates
    const answering = [...members.values()].filter(({ isAnswering }) => isAnswering).length
    // A single candidate is the configured address, to which the source switches back when no member responds. One
    // response is enough in that case.
    const isReached = answering > 1 || (answering === 1 && members.size === 1)
    const [used, unused] = isReached ? [members, this.#watches] : [this.#watches, members]
    for (const [name, watch] of unused) if (!used.has(name)) watch.close()
    this.#watches = used
    this.#candidates = new Map()
  }

  /** The member list that each serving server reports. If no server is serving, the last known list of every server. */
  #memberships(): ReadonlyMap<string, Membership> {
    const known = [...this.#watches].flatMap(([name, { membership, state }]) =>
      membership === undefined
        ? []
        : [{ name, membership, isServing: state !== undefined && canHoldSessions(state.state) }],
    )
    const serving = known.filter(({ isServing }) => isServing)
    return new Map((serving.length > 0 ? serving : known).map(({ name, membership }) => [name, membership]))
  }

  /** Calls the trigger immediately, or defers it if the last trigger was less than `triggerGapMs` ago. */
  #trigger(callback: () => void): void {
    const waitMs = this.#triggeredAt + triggerGapMs - performance.now()
    if (waitMs > 0) {
      // Only one deferred callback is kept. `alert` takes priority, because it also switches to alert pace.
      if (this.#deferredTimer === undefined || callback === this.#options.alert) this.#deferredTrigger = callback
      this.#deferredTimer ??= setTimeout(() => {
        this.#deferredTimer = undefined
        this.#trigger(this.#deferredTrigger)
      }, waitMs)
      return
    }
    this.#triggeredAt = performance.now()
    callback()
  }
}

const severalServers = failed(
  'protocol',
  'a different server responds each time: list every server in --zookeeper.server',
).failure

/**
 * How often an address may go from leader to follower and back within one epoch. If it does so more often, it is
 * considered load-balanced.
 */
const maxSameEpochReturns = 1
/**
 * A load-balanced address is still reported as serving for this long after its last serving response. A "not serving"
 * response may come from just one isolated server behind the address.
 */
const servedMs = 15_000

/**
 * Detects a load-balanced address, whose state would otherwise change with every poll. A server that has stopped
 * leading can lead again only in a newer epoch. So if an address reports leader, follower and leader again within one
 * epoch, several servers are behind it.
 */
class SharedAddress {
  #ledInEpoch: number | undefined
  #resignedInEpoch: number | undefined
  #returns = 0
  #servedAt = -Infinity

  /** Records the newest response. Returns whether the address is load-balanced and some server behind it is serving. */
  isServing({ state, zxid }: EnsembleServer, now: number): boolean {
    if (canHoldSessions(state)) this.#servedAt = now
    if (state === 'leader' && zxid !== undefined) {
      const epoch = epochOf(zxid)
      if (epoch === this.#resignedInEpoch) this.#returns++
      this.#ledInEpoch = epoch
      this.#resignedInEpoch = undefined
    } else if (state === 'follower') {
      this.#resignedInEpoch = this.#ledInEpoch
    }
    return this.#returns > maxSameEpochReturns && now - this.#servedAt < servedMs
  }
}
