/**
 * The source `liveness`: probes every bootstrap server and every known broker, each on a separate connection. A poll
 * ends as soon as one target changes its state, and after `pace.alertMs` at the latest. An unresponsive broker
 * therefore delays neither the other probes nor their results, and its probe continues into the next poll.
 */
import { isDeepStrictEqual } from 'node:util'
import { apiKeys, type ApiVersions, type Call } from '../kafka/api.ts'
import type { Connection } from '../kafka/connection.ts'
import { hidesMode, isKraftBroker } from '../kafka/describe-quorum.ts'
import { metadataCall } from '../kafka/metadata.ts'
import { BrokerIdentity } from '../kafka/broker-identity.ts'
import { Prober } from '../kafka/prober.ts'
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import {
  advertisersOf,
  sameView,
  respondingAddresses,
  type BrokerView,
  type BrokerAddresses,
  type Liveness,
  type KnownBrokers,
  type TargetState,
} from '../../model/facts/liveness.ts'
import { slowResponses, type SlowResponses } from '../../model/facts/response-times.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import type { ClusterMetadata } from '../../model/facts/topology.ts'
import { deadline } from '../net/deadline.ts'
import type { TimedBrokerSetup } from './broker-source.ts'
import { MetadataCache } from './metadata-cache.ts'
import type { Poll, Triggers, Pace, Source } from './source.ts'
import { isFirstClusterCertain, ClusterIdentityGuard } from './watched-cluster.ts'
import { MigratingBrokers } from './migration/brokers.ts'

interface LivenessSetup extends TimedBrokerSetup, Triggers {
  readonly bootstrapServers: readonly Address[]
}

/** Every target is probed once in this many polls. */
const pollsPerRound = 2

/**
 * How long the first poll waits for the bootstrap servers. It waits so that the configured order of the servers, and
 * not the fastest response, decides which cluster is watched.
 */
const firstPollTimeoutMs = 1_000

/**
 * How often the result is renewed if only the response times have changed. They differ in every probe, and the engine
 * judges the cluster again for each new result.
 */
const responseTimesIntervalMs = 10_000

/** A smaller share of delayed probes is not reported, because a few garbage collections can cause it. */
const minDelayedPercent = 10

export class LivenessSource implements Source<Liveness> {
  readonly apis = ['ApiVersions', 'Metadata', 'DescribeConfigs']
  readonly pace: Pace
  readonly #options: LivenessSetup
  readonly #bootstrapServers: readonly string[]
  readonly #probers = new Map<string, Prober<BrokerView>>()
  readonly #onOwnHost = new Set<string>()
  readonly #identity: BrokerIdentity
  readonly #migrating = new MigratingBrokers(readBrokerView)
  readonly #cluster: ClusterIdentityGuard
  #poll = 0
  #isFirstPoll = true
  /** When the last poll began, in `mono` ms. */
  #polledAt = Infinity
  #knownBrokers: KnownBrokers = new Map()
  #advertisers = advertisersOf(new Map())
  #lastAddresses: BrokerAddresses = new Map()
  /** The values that replace those parts of a response that are random on this cluster. */
  #overrides: Partial<BrokerView> = {}
  /** The last result, which is returned again until a target's state or the known brokers change. */
  #cachedResult: Liveness | undefined
  #fromGates: Pick<Liveness, 'unanswered' | 'throttled' | 'oversized' | 'slow' | 'late' | 'delayed'> = {}
  /** The last new result, and when it was built (`mono` ms). */
  #last: { readonly result: Liveness; readonly at: number } | undefined
  /** Called when a target's state changes during a poll. */
  #onChange: (() => void) | undefined

  constructor(options: LivenessSetup) {
    this.#options = options
    this.#identity = new BrokerIdentity(options)
    this.#bootstrapServers = options.bootstrapServers.map(addressText)
    this.#cluster = new ClusterIdentityGuard(this.#bootstrapServers)
    this.pace = options.pace
  }

  /** Returns the same object as long as all targets respond as before. */
  async observe({ view }: Poll): Promise<Liveness> {
    this.#overrides = {
      // During a migration to KRaft, and on some services, a broker reports a random live broker as the controller.
      ...((view.hasKraftTakenOver || !view.service.hasController) && { controllerId: -1 }),
      ...(view.service.isStateless && { mayListSome: true }),
    }
    if (view.knownBrokers !== this.#knownBrokers) this.#updateTargets(view.knownBrokers)
    this.#forgetAfterPause()
    const isChoosing = this.#isFirstPoll && this.#bootstrapServers.length > 1
    this.#isFirstPoll = false
    const ended = new Promise<unknown>((resolve, reject) => {
      this.#onChange = () => {
        if (isChoosing ? isFirstClusterCertain(this.#bootstrapServers, this.#targets()) : this.#hasSeenCluster())
          resolve(undefined)
      }
      Promise.all(this.#dueProbers().map((prober) => prober.probe())).then(resolve, reject)
    })
    await deadline(ended, isChoosing ? firstPollTimeoutMs : this.pace.alertMs)
    this.#onChange = undefined
    // Rebuild the result while a target is down, because the detail of a failure can change while its reason stays the
    // same.
    if ([...this.#probers.values()].some(({ state }) => state?.up === false)) this.#cachedResult = undefined
    const unanswered = this.#options.gates?.review()
    const throttled = this.#options.gates?.throttled ?? []
    const oversized = this.#options.gates?.sizes.oversized ?? []
    const slow = this.#slowTargets()
    const late = [...this.#probers].flatMap(([text, { isLate }]) => (isLate ? [text] : []))
    const delayed = this.#delayedTargets()
    const fromGates = {
      ...(unanswered && { unanswered }),
      ...(throttled.length > 0 && { throttled }),
      ...(oversized.length > 0 && { oversized }),
      ...(slow.size > 0 && { slow }),
      ...(late.length > 0 && { late }),
      ...(delayed.size > 0 && { delayed }),
    }
    if (!isDeepStrictEqual(fromGates, this.#fromGates) || this.#areResponseTimesDue) this.#cachedResult = undefined
    this.#fromGates = fromGates
    return (this.#cachedResult ??= this.#result())
  }

  /**
   * Makes the responding targets unknown after a pause of the exporter. Otherwise a broker that crashed during the pause
   * would seem to have responded a moment before it left the cluster, which is the timing of a clean stop.
   */
  #forgetAfterPause(): void {
    const now = this.#options.clock().mono
    if (now - this.#polledAt > this.pace.maxAgeMs) {
      for (const prober of this.#probers.values()) prober.forgetResponse()
      this.#cachedResult = undefined
    }
    this.#polledAt = now
  }

  /**
   * Whether any server has responded yet. Before the first response, a refused connection does not end the poll early,
   * because the whole cluster would then look down.
   */
  #hasSeenCluster(): boolean {
    return this.#cluster.id !== undefined || [...this.#probers.values()].some(({ state }) => state?.up === true)
  }

  #slowTargets(): ReadonlyMap<string, SlowResponses> {
    const slow = new Map<string, SlowResponses>()
    for (const [text, { state, responseMs }] of this.#probers) {
      const offsetsMs = this.#options.gates?.offsetsResponseMs(text) ?? 0
      const times = state?.up === false ? undefined : slowResponses(responseMs, offsetsMs)
      if (times !== undefined) slow.set(text, times)
    }
    return slow
  }

  #delayedTargets(): ReadonlyMap<string, number> {
    const all = Array.from(this.#probers, ([text, { delayedPercent }]) => [text, delayedPercent] as const)
    return new Map(all.filter(([, percent]) => percent >= minDelayedPercent))
  }

  get #areResponseTimesDue(): boolean {
    return this.#options.clock().mono - (this.#last?.at ?? -Infinity) >= responseTimesIntervalMs
  }

  #responseTimes(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#probers, ([text, { responseMs }]) => [text, responseMs]))
  }

  #targets(): Liveness['targets'] {
    const targets = new Map<string, TargetState>()
    for (const [address, { state }] of this.#probers) if (state !== undefined) targets.set(address, state)
    return targets
  }

  #result(): Liveness {
    const targets = this.#targets()
    const before = this.#cluster.id
    this.#cluster.update(targets)
    const cluster = this.#cluster.id
    if (cluster !== before) this.#lastAddresses = new Map()
    this.#lastAddresses = nextLastAddresses(this.#lastAddresses, this.#knownBrokers, { targets, cluster })
    const own = this.#onOwnHost.size > 0 && { onOwnHost: [...this.#onOwnHost].sort() }
    const result = { targets, cluster, lastAddresses: this.#lastAddresses, ...this.#fromGates, ...own }
    // Return the previous object if the result is unchanged. Each topology brings a new list of known brokers, which
    // rarely changes the result.
    const last = this.#areResponseTimesDue ? undefined : this.#last?.result
    if (last !== undefined && isDeepStrictEqual({ ...result, responseTimes: last.responseTimes }, last)) return last
    this.#last = { result: { ...result, responseTimes: this.#responseTimes() }, at: this.#options.clock().mono }
    return this.#last.result
  }

  close(): void {
    for (const prober of this.#probers.values()) prober.close()
  }

  /**
   * The ids of the brokers that may be listening at an address, in groups with the likeliest group first.
   * - If brokers advertise this address: first those brokers, then all brokers.
   * - Otherwise: the brokers that have never responded at their own advertised address, or have none because they are
   *   not registered.
   */
  #candidateIds(text: string, { clusterId, brokerIds }: BrokerView): readonly (readonly number[])[] {
    if (clusterId !== this.#cluster.id) return []
    const advertisers = this.#advertisers.get(text)
    if (advertisers !== undefined) return [advertisers, brokerIds]
    const missing = [...this.#knownBrokers].filter(([id, { address, isHidden }]) => {
      if (address === undefined) return isHidden !== true
      const advertised = addressText(address)
      return this.#lastAddresses.get(id) !== advertised && this.#probers.get(advertised)?.state !== undefined
    })
    return [missing.map(([id]) => id)]
  }

  /**
   * The targets to probe in this poll: half of all targets, plus the urgent ones. The other half is probed in the next
   * poll. Any broker can reveal an election, because all brokers learn of it at the same time. So staggering the probes
   * detects an election twice as fast, without more requests.
   */
  #dueProbers(): readonly Prober<BrokerView>[] {
    this.#poll = (this.#poll + 1) % pollsPerRound
    return [...this.#probers.values()].filter((prober, i) => prober.urgent || i % pollsPerRound === this.#poll)
  }

  #updateTargets(knownBrokers: KnownBrokers): void {
    this.#cachedResult = undefined
    this.#knownBrokers = knownBrokers
    this.#advertisers = advertisersOf(knownBrokers)
    const brokers = [...knownBrokers.values()].flatMap(({ address }) => (address ? addressText(address) : []))
    const wanted = new Set([...this.#bootstrapServers, ...brokers])
    for (const [text, prober] of this.#probers) {
      if (wanted.has(text)) continue
      prober.close()
      this.#probers.delete(text)
      this.#onOwnHost.delete(text)
    }
    this.#options.gates?.retainOnly(wanted)
    for (const text of wanted) if (!this.#probers.has(text)) this.#probers.set(text, this.#prober(text))
  }

  #prober(text: string): Prober<BrokerView> {
    const { pace, trigger, counters, gates } = this.#options
    const address = parseAddressText(text)
    const gate = gates?.of(address)
    return new Prober(address, {
      ...this.#options,
      probe: async (connection, deadlineMs) => {
        const read = await readBrokerView(connection, deadlineMs)
        const answer = read.ok ? await this.#migrating.addTo(read.value, connection, deadlineMs) : read
        if (!answer.ok) return answer
        gate?.probeAnswered(connection)
        if (connection.isOnOwnHost) this.#onOwnHost.add(text)
        else this.#onOwnHost.delete(text)
        const view = { ...answer.value, ...this.#overrides }
        // Give this request a full deadline, because a slow Metadata response may have used up the probe's time.
        const brokerId = await this.#identity.identify(connection, text, this.#candidateIds(text, view), deadlineMs)
        return success(brokerId === undefined ? view : { ...view, brokerId })
      },
      same: (a, b) => a.brokerId === b.brokerId && sameView(a, b),
      deadlineMs: pace.deadlineMs,
      triesNewConnections: true,
      changed: () => {
        this.#cachedResult = undefined
        const notify = this.#onChange ?? trigger
        notify()
      },
      expectedMs: () => Math.max(0, ...Array.from(this.#probers.values(), ({ responseMs }) => responseMs)),
      measured: (nextResponseMs) => {
        if (gate !== undefined) gate.probeMs = nextResponseMs
      },
      sent: (api) => counters.sent(api),
      failed: (failure) => {
        gate?.probeFailed(failure)
        counters.failed(text, failure)
      },
    })
  }
}

/**
 * Updates the address at which each broker last responded.
 *
 * One exception: if a broker's advertised address used to work and is now down, that address is kept, even if the
 * broker responds at another address. A failure of an advertised address that used to work is an outage, and not a
 * misconfiguration.
 */
export function nextLastAddresses(
  before: BrokerAddresses,
  knownBrokers: KnownBrokers,
  liveness: Liveness,
): BrokerAddresses {
  const found = respondingAddresses(knownBrokers, liveness)
  const lastAddresses = new Map<number, string>()
  for (const [id, { address, lastAddress: restored }] of knownBrokers) {
    const last = before.get(id) ?? restored
    const isKept = address !== undefined && last === addressText(address) && liveness.targets.get(last)?.up === false
    const next = isKept ? last : (found.get(id) ?? last)
    if (next !== undefined) lastAddresses.set(id, next)
  }
  return lastAddresses
}

/** Each connection encodes its probe once, and decodes a response only if it has changed. */
const probeOf = memoize((versions: ApiVersions): { readonly call?: Call<ClusterMetadata> } => {
  const call = metadataCall(versions, 'none')
  if (call === undefined) return {}
  const cache = new MetadataCache()
  const decode = (reply: Buffer): Result<ClusterMetadata> => call.decode(reply)
  return { call: { ...call, decode: (reply) => cache.decode(reply, call.version, decode) } }
})

/** Reads one broker's view of the cluster, with a Metadata request for no topics. */
export async function readBrokerView(connection: Connection, deadlineMs: number): Promise<Result<BrokerView>> {
  const { call } = probeOf(connection.versions)
  if (call === undefined) {
    const isController = !connection.versions.has(apiKeys.Metadata) && connection.versions.has(apiKeys.DescribeQuorum)
    return isController
      ? failed('protocol', "this is a KRaft controller's port, not a broker's", 'kraft_controller')
      : failed('protocol', 'the broker supports no Metadata version from v2 to v12')
  }
  const answer = await connection.request(call, deadlineMs)
  if (!answer.ok) return answer
  const { clusterId, controllerId, brokers } = answer.value
  const kraft = isKraftBroker(connection.versions)
  const view = { clusterId, controllerId, brokerIds: brokers.map((broker) => broker.id), kraft }
  if (!hidesMode(connection.versions)) return success(view)
  const lacksReassignments = !connection.versions.has(apiKeys.ListPartitionReassignments)
  return success({ ...view, hidesMode: true, lacksReassignments })
}
