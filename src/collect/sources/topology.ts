/**
 * The source `topology`: the metadata of all topics. While the probes show that all brokers agree, it queries one
 * broker. While they disagree, it queries all of them and merges the responses (merge-metadata.ts).
 */
import type { ApiVersions } from '../kafka/api.ts'
import type { Gate } from '../kafka/gate/gate.ts'
import { metadataCall } from '../kafka/metadata.ts'
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import {
  advertisersOf,
  probeResponsesOf,
  modeOf,
  prevailingCluster,
  sameView,
  type Liveness,
  type TargetState,
} from '../../model/facts/liveness.ts'
import { responseDeadlineMs, slowResponseMs, stretchedDeadlineMs } from '../../model/facts/response-times.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { hugePartitions, paceForSize } from '../../model/sources.ts'
import { mapRows, sameLayout, type ClusterMetadata, type Topology } from '../../model/facts/topology.ts'
import type { View } from '../../model/view.ts'
import { firstAnswer } from '../net/first-answer.ts'
import { runInSlice } from '../net/event-loop.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { singleCluster, type CapacityShare } from './capacity.ts'
import { HiddenTopics } from './hidden-topics.ts'
import { LeaderEpochGuard } from './leader-epoch-guard.ts'
import { mergeMetadata, topologyFrom, type MetadataResponse } from './merge-metadata.ts'
import { MetadataCache } from './metadata-cache.ts'
import { requestMarginMs, timed, type Poll, type Source } from './source.ts'

/** For this long after it comes back up, a broker may have outdated metadata or none. */
const recentReturnMs = 30_000

/** If a broker has not responded within this time, the next broker is tried too. */
const nextBrokerAfterMs = 750

/**
 * The lower limit for the wait before the next broker is tried. With many brokers the wait is shorter than
 * `nextBrokerAfterMs`, so that more brokers can be tried within the deadline.
 */
const minNextBrokerAfterMs = 250

/** The share of the deadline for the request for hidden topics, which follows the request for all topics. */
const hiddenTopicsShare = 1 / 6

/** A cluster that is too large is read again this rarely, because each attempt transfers all its metadata. */
const retryTooLargeAfterMs = 60_000

/**
 * The most brokers that one poll queries in a huge cluster. A response takes so long there that the responses of many
 * brokers would all miss the deadline.
 */
const maxAskedInHugeCluster = 3

interface TopologySetup extends TimedBrokerSetup {
  readonly bootstrapServers: readonly Address[]
  /** This cluster's part of the process's capacity. Default: the capacity of a single cluster. */
  readonly capacityShare?: CapacityShare | undefined
  readonly warn?: (message: string, fields: Readonly<Record<string, string>>) => void
}

export class TopologySource extends BrokerSource<TopologySetup> implements Source<Topology> {
  readonly apis = ['ApiVersions', 'Metadata']
  readonly #cache = new MetadataCache()
  readonly #hiddenTopics = new HiddenTopics()
  readonly #epochGuard = new LeaderEpochGuard()
  /** The newest accepted topology, regardless of its age. */
  #accepted: Topology | undefined
  /**
   * The brokers that listed all topics of `#accepted`, by address. The value is when the broker had last come back up
   * before that poll.
   */
  #completeFrom: ReadonlyMap<string, number | undefined> = new Map()
  readonly #capacityShare = this.setup.capacityShare ?? singleCluster
  /** When the cluster was last found too large. Undefined while it fits. */
  #refusedAt: number | undefined
  #runningNetworkTests = 0

  constructor(setup: TopologySetup) {
    super(setup)
    this.pool.gates.requestAllTopics = (text) => this.#testNetwork(text)
  }

  async observe({ view, signal }: Poll): Promise<Topology | undefined> {
    const startedAt = this.setup.clock().mono
    const { noRoom } = this.#capacityShare.limit()
    if (noRoom !== undefined) this.#refuse(noRoom)
    if (this.#isRefused()) return undefined
    const liveness = view.liveness?.value
    this.#accepted ??= view.lastTopology
    const candidates = this.#candidates(view)
    this.pool.retainOnly([...candidates].map(parseAddressText))
    const reported =
      liveness !== undefined && probesDiffer(liveness, candidates, startedAt)
        ? await this.#readFromAll(candidates, liveness, view)
        : await this.#readFromOne(candidates, view, signal)
    if (reported === undefined || !this.#admit(reported)) return undefined
    const isTrusted =
      this.#hasLoadedMetadata(reported.respondedFrom[0], liveness) ||
      isCredible(reported, this.#accepted, candidates, liveness, startedAt)
    if (!isTrusted) return undefined
    const { respondedFrom, topicDisagreements } = reported
    const complete = topicDisagreements === 0 ? respondedFrom : respondedFrom.slice(0, 1)
    this.#completeFrom = new Map(complete.map((address) => [address, returnedAtOf(address, liveness)]))
    const topology = this.#epochGuard.accept(reported, startedAt)
    this.#accepted = topology
    await this.#findHiddenTopics(topology, view, startedAt)
    this.pace = paceForSize(this.setup.pace, topology.partitions.leader.length)
    return { ...topology, deniedTopics: this.#hiddenTopics.hidden }
  }

  /**
   * Whether the cluster fits into its share of the capacity. The decoder has checked that too, but other clusters may
   * have grown since.
   */
  #admit({ brokers, partitions }: Topology): boolean {
    const limit = this.#capacityShare.limit()
    if (brokers.length > limit.brokers) {
      this.#refuse(`it has more than ${limit.brokers} brokers`)
    } else if (this.#capacityShare.take(partitions.leader.length)) {
      this.#refusedAt = undefined
    } else {
      this.#refuse(`it has more than ${limit.partitions.toLocaleString('en-US')} partitions`)
    }
    return this.#refusedAt === undefined
  }

  #refuse(detail: string): void {
    const { clock, counters, warn } = this.setup
    const { advice } = this.#capacityShare.limit()
    if (this.#refusedAt === undefined) warn?.('the cluster does not fit into this exporter', { detail, todo: advice })
    this.#refusedAt = clock().mono
    counters.overLimit?.({ detail, advice })
  }

  #isRefused(): boolean {
    return this.setup.clock().mono - (this.#refusedAt ?? -Infinity) < retryTooLargeAfterMs
  }

  get #isHuge(): boolean {
    return (this.#accepted?.partitions.leader.length ?? 0) > hugePartitions
  }

  /**
   * Whether this broker has listed all topics since its last restart. A topic that is missing from its later responses
   * was deleted, even right after a total outage.
   */
  #hasLoadedMetadata(address: string | undefined, liveness: Liveness | undefined): boolean {
    if (address === undefined) return false
    const returnedAt = returnedAtOf(address, liveness)
    return returnedAt !== undefined && this.#completeFrom.get(address) === returnedAt
  }

  /**
   * The addresses that may be queried: the brokers that respond to probes. If there are none, the bootstrap servers
   * that respond.
   *
   * Before the first probe result the list is normally empty. The bootstrap servers may belong to different clusters,
   * and the probes decide which cluster is watched. That wait is skipped if there is only one bootstrap server, or if a
   * topology is already known.
   */
  #candidates({ liveness, knownBrokers }: View): Candidates {
    const bootstrapServers = this.setup.bootstrapServers.map(addressText)
    if (liveness === undefined) return new Set(bootstrapServers.length === 1 || this.#accepted ? bootstrapServers : [])
    const answers = probeResponsesOf(liveness.value)
    const brokers = [...knownBrokers.values()].flatMap(({ address }) => (address ? addressText(address) : []))
    const up = brokers.filter((text) => answers.has(text))
    return new Set(up.length > 0 ? up : bootstrapServers.filter((text) => answers.has(text)))
  }

  /**
   * Sorts the brokers in the order in which to query them. The criteria are, most important first: being free for a
   * Metadata request (`Gate.isFree`), prompt probes, and having responded last.
   */
  #ordered(candidates: Iterable<string>, liveness: Liveness | undefined, last: string | undefined): readonly string[] {
    const rankOf = (text: string): number =>
      (this.#gateOf(text).isFree('metadata') ? 0 : 4) +
      (hasSlowProbes(text, liveness) ? 2 : 0) +
      (text === last ? 0 : 1)
    return [...candidates].sort((a, b) => rankOf(a) - rankOf(b))
  }

  #gateOf(text: string): Gate {
    return this.pool.gates.of(parseAddressText(text))
  }

  /** How long this broker has recently needed for a probe or for metadata, in ms. */
  #responseMs(text: string): number {
    const gate = this.#gateOf(text)
    return Math.max(gate.probeMs, gate.lane('metadata').ownResponseMs('Metadata'))
  }

  async #readFromOne(candidates: Candidates, view: View, signal: AbortSignal): Promise<Topology | undefined> {
    const cluster = view.liveness ? prevailingCluster(view.liveness.value) : this.#accepted?.clusterId
    const last = view.topology?.value.respondedFrom[0]
    const ordered = this.#ordered(candidates, view.liveness?.value, last)
    const shareMs = this.pace.deadlineMs / ((this.#isHuge ? maxAskedInHugeCluster : candidates.size) + 1)
    const timeoutMs = this.#isHuge ? shareMs : Math.min(nextBrokerAfterMs, Math.max(minNextBrokerAfterMs, shareMs))
    // If all brokers are slow, asking the next one early would only add to their load.
    const staggerMs = responseDeadlineMs(timeoutMs, Math.min(...ordered.map((text) => this.#responseMs(text))))
    const first = await firstAnswer(ordered, staggerMs, (text) => this.#requestAllTopics(text, cluster), signal)
    return first && topologyFrom({ from: first.from, metadata: first.answer })
  }

  /**
   * Queries all brokers, or a few in a huge cluster, and merges their responses. The timeout is half of the usual one,
   * so that a hung broker does not hold back the responses of the others. A huge cluster gets the full timeout, because
   * its responses need it. Slow brokers are awaited only if no prompt broker responds, or if the prompt ones seem
   * to be isolated.
   */
  async #readFromAll(
    candidates: Candidates,
    liveness: Liveness,
    { hasKraftTakenOver, knownBrokers, topology: last }: View,
  ): Promise<Topology | undefined> {
    const deadlineMs = this.#isHuge ? undefined : this.pace.deadlineMs / 2
    // A broker that is still busy with an earlier request is not asked again, unless all are.
    const free = [...candidates].filter((text) => this.#gateOf(text).isFree('metadata'))
    const available = free.length > 0 ? free : [...candidates]
    // In a huge cluster only the probes count, because the size of a Metadata response makes it slow on every broker.
    const prompt = available.filter(
      (text) => !hasSlowProbes(text, liveness) && (this.#isHuge || this.#responseMs(text) <= slowResponseMs),
    )
    const promptIds = prompt.flatMap((text) => advertisersOf(knownBrokers).get(text) ?? [])
    // A broker that is cut off from the controller is often the only prompt one, because it has lost its clients. Its
    // metadata is outdated. So a slow or busy broker is awaited too if its probe lists none of the prompt brokers.
    const needed = new Set([...prompt, ...[...candidates].filter((text) => listsNoneOf(promptIds, text, liveness))])
    const askable = [...candidates].filter((text) => available.includes(text) || needed.has(text))
    const asked = this.#isHuge
      ? representatives(this.#ordered(askable, liveness, last?.value.respondedFrom[0]), liveness)
      : askable
    const cluster = prevailingCluster(liveness)
    const isKraft = hasKraftTakenOver || modeOf(liveness) === 'kraft'
    const responses: (MetadataResponse | undefined)[] = asked.map(() => undefined)
    const requests = asked.map(async (from, i) => {
      const answer = await this.#requestAllTopics(from, cluster, deadlineMs)
      if (answer.ok) responses[i] = { from, metadata: answer.value }
    })
    const all = Promise.all(requests)
    await Promise.race([all, Promise.all(requests.filter((_, i) => needed.has(asked[i] ?? '')))])
    if (!responses.some((response) => response !== undefined)) await all
    const [first, ...rest] = responses.filter((response) => response !== undefined)
    if (first === undefined || rest.length === 0) return first && topologyFrom(first)
    const { counters } = this.setup
    const merge = (): Topology => mergeMetadata([first, ...rest], isKraft, last?.value.respondedFrom[0])
    return runInSlice(() => timed(counters, merge), counters)
  }

  /**
   * Requests the metadata of all topics. Fails if the response is from another cluster: the address may have been
   * reassigned since the last probe.
   */
  async #requestAllTopics(
    text: string,
    cluster: string | undefined,
    deadlineMs?: number,
  ): Promise<Result<ClusterMetadata>> {
    // Once the cluster was found too large, ask no other broker. It would send the same response.
    if (this.#isRefused()) return failed('protocol', 'the cluster is too large')
    const answer = await this.#request(text, 'all', deadlineMs)
    if (!answer.ok && answer.failure.isTooLarge) this.#refuse(answer.failure.detail)
    if (!answer.ok) return answer
    if (cluster !== undefined && answer.value.clusterId !== cluster) {
      const foreign = failed('protocol', `it is a broker of cluster ${answer.value.clusterId ?? 'unknown'}`)
      this.setup.counters.failed(text, foreign.failure)
      return foreign
    }
    // A broker that has just started lists no brokers and no topics.
    return answer.value.brokers.length === 0 ? failed('protocol', 'its metadata lists no brokers yet') : answer
  }

  /**
   * See `Gates.requestAllTopics`. Only the response's arrival matters, so it is not decoded. All brokers need a test at
   * once if a NAT forgets its connections, so the limit for a huge cluster's polls applies.
   */
  #testNetwork(text: string): boolean {
    if (this.#refusedAt !== undefined || this.#runningNetworkTests >= maxAskedInHugeCluster) return false
    const undecoded = (versions: ApiVersions) => {
      const call = metadataCall(versions, 'all')
      return call && { ...call, decode: () => success(undefined) }
    }
    this.#runningNetworkTests++
    void this.pool
      .request(parseAddressText(text), undecoded, this.pace.deadlineMs - requestMarginMs)
      .finally(() => this.#runningNetworkTests--)
    return true
  }

  async #findHiddenTopics(topology: Topology, view: View, startedAt: number): Promise<void> {
    const now = this.setup.clock().mono
    const before = view.topology?.value.partitions.layout
    const names = this.#hiddenTopics.due(topology.partitions.layout, before, now, view.znodes?.value.topics)
    if (names.length === 0) return
    const [from] = this.#ordered(topology.respondedFrom, view.liveness?.value, topology.respondedFrom[0])
    if (from === undefined) return
    const pollMs = stretchedDeadlineMs(this.pace.deadlineMs, this.#responseMs(from))
    const remainingMs = pollMs - requestMarginMs - (now - startedAt)
    const deadlineMs = Math.min(this.setup.pace.deadlineMs * hiddenTopicsShare, remainingMs)
    if (deadlineMs <= 0) return
    const checked = this.#request(from, names, deadlineMs).then((answer) => {
      if (answer.ok) this.#hiddenTopics.take(names, answer.value.deniedTopics, now)
    })
    // While the topics are unchanged, do not wait for a slow broker's response, because the wait would hold back new
    // leaders and ISRs for several round trips. A later poll reports the hidden topics.
    const isRoutine = before !== undefined && sameLayout(before, topology.partitions.layout)
    if (!isRoutine || !hasSlowProbes(from, view.liveness?.value)) await checked
  }

  async #request(
    text: string,
    topics: 'all' | readonly string[],
    deadlineMs?: number,
  ): Promise<Result<ClusterMetadata>> {
    const { counters } = this.setup
    return this.pool.request(
      parseAddressText(text),
      (versions) => {
        const call = metadataCall(versions, topics, this.#capacityShare.limit().partitions)
        // Only responses with all topics are large enough to be worth caching.
        if (call === undefined || topics !== 'all') return call
        const decode = (reply: Buffer) => this.#cache.decode(reply, call.version, (bytes) => call.decode(bytes))
        return { ...call, decode: (reply) => timed(counters, () => decode(reply)) }
      },
      deadlineMs ?? this.pace.deadlineMs - requestMarginMs,
      topics === 'all' ? 'needed' : 'optional',
    )
  }
}

/** The `host:port` of each broker that may be queried. */
type Candidates = ReadonlySet<string>

function hasSlowProbes(text: string, liveness: Liveness | undefined): boolean {
  return liveness?.slow?.get(text)?.probeMs !== undefined
}

/** Whether the probe of the broker at `text` lists other brokers, but none of `ids`. False if `ids` is empty. */
function listsNoneOf(ids: readonly number[], text: string, liveness: Liveness): boolean {
  const state = liveness.targets.get(text)
  const listed = state?.up === true && state.view.mayListSome !== true ? state.view.brokerIds : []
  return ids.length > 0 && listed.length > 0 && !ids.some((id) => listed.includes(id))
}

/** A few brokers, with as many different views as possible. Of those that agree, the earlier in `ordered` is preferred. */
function representatives(ordered: readonly string[], liveness: Liveness): readonly string[] {
  const agree = (a: string, b: string): boolean => {
    const [first, second] = answeringOf(liveness, new Set([a, b]))
    return first === undefined || second === undefined || sameView(first.view, second.view)
  }
  const distinct = ordered.filter((text, i) => !ordered.slice(0, i).some((earlier) => agree(earlier, text)))
  return [...new Set([...distinct, ...ordered])].slice(0, maxAskedInHugeCluster)
}

/** Whether all brokers must be queried, because their probes disagree or one of them has just returned. */
function probesDiffer(liveness: Liveness, candidates: Candidates, now: number): boolean {
  const answering = answeringOf(liveness, candidates)
  const first = answering[0]
  return answering.some(
    (state) => (first !== undefined && !sameView(state.view, first.view)) || hasJustReturned(state, now),
  )
}

/**
 * Whether to accept a topology. After a total outage, the first brokers to return have incomplete metadata. So if all
 * responding brokers have just come back up, a topology with missing partitions is rejected.
 */
function isCredible(
  { clusterId, partitions }: Topology,
  last: Topology | undefined,
  candidates: Candidates,
  liveness: Liveness | undefined,
  now: number,
): boolean {
  if (last === undefined || liveness === undefined || last.clusterId !== clusterId) return true
  const answering = answeringOf(liveness, candidates)
  const haveAllJustReturned =
    answering.length === candidates.size && answering.every((state) => hasJustReturned(state, now))
  const [current, previous] = [partitions.layout, last.partitions.layout]
  return !haveAllJustReturned || sameLayout(previous, current) || !mapRows(current, previous).includes(-1)
}

function answeringOf(liveness: Liveness, candidates: Candidates): readonly (TargetState & { up: true })[] {
  return [...candidates].flatMap((text) => {
    const state = liveness.targets.get(text)
    return state?.up === true ? [state] : []
  })
}

function returnedAtOf(address: string, liveness: Liveness | undefined): number | undefined {
  const state = liveness?.targets.get(address)
  return state?.up === true ? state.returnedAt : undefined
}

function hasJustReturned({ returnedAt }: TargetState & { up: true }, now: number): boolean {
  return returnedAt !== undefined && now - returnedAt < recentReturnMs
}
