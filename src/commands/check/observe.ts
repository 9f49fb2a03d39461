/**
 * Watches one cluster for a few seconds, as the exporter would, and returns the last state. It opens no port and no
 * file, and runs no source that writes. A source polls one kind of data, its result is a fact, and a verdict is a
 * conclusion that the engine draws from the facts.
 */
import { unmatchedLimitText } from '../../answers/advice/limit-text.ts'
import { RunningSources } from '../../server/running-sources.ts'
import { clientFilesOf } from '../../config/command-config/java-tools.ts'
import type { Config } from '../../config/config.ts'
import { addressText } from '../../model/helpers/address.ts'
import { systemClock as clock } from '../../model/time/instant.ts'
import { maxResponseMs, stretchedDeadlineMs } from '../../model/facts/response-times.ts'
import type { FactName } from '../../model/sources.ts'
import { deadline, unblockedNow } from '../../collect/net/deadline.ts'
import { Store, type State } from '../../engine/store.ts'
import { headlineOf } from '../../answers/status/findings.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { quorumSuspect } from '../../engine/tracking/faults/unknowns.ts'
import { longestResponseMs } from '../../engine/questions/brokers/response-times.ts'
import { awaitsSlowProbe, isHangUnconfirmed } from '../../engine/questions/late-responses.ts'
import { zookeeperOfBrokers } from '../../engine/questions/quorum/unlisted.ts'
import { probeFailureIfRunning } from '../../engine/subjects/brokers/brokers.ts'
import { unmatchedLimits } from '../../engine/questions/groups/unmatched-limits.ts'
import {
  areBrokersProbed,
  hasAllFacts,
  isRefusing,
  lateFacts,
  mayTurnOutAlive,
  unexplainedFollowers,
  unreadTopics,
  watchReplicasMs,
  type Baseline,
} from '../../engine/questions/readiness.ts'
import { isMisleading, mayBlockBroker, usesZookeeper, type FoundZookeeper } from './find-zookeeper.ts'
import { Paces } from './paces.ts'
import type { RequestSubject } from '../../model/facts/unanswered.ts'
import { configMistakesOf } from '../../checks/all.ts'

const stepMs = 100
const retryGrowth = 1.1
/** On a fast link, every verdict that needs several polls is decided within this time. */
export const settleMs = 8_000
/**
 * How long a check waits at least for the polls that begin once all brokers are probed. A hung broker can delay that
 * moment beyond `settleMs`, and every fact would then be reported as late.
 */
const promptPollMs = 200
/** Without --timeout, a check on a fast link stops waiting for late facts if none has arrived for this long. */
const maxIdleMs = 6_000
/** Without --timeout, a check ends after this time even if facts are still arriving. */
const defaultTimeoutMs = 60_000
/**
 * The usual deadline for a server's first response. After it, the check reads the other servers, which may confirm that
 * the server has failed.
 */
const usualFirstResponseWaitMs = 7_500
/** The wait for a first response under a short --timeout. With less, a long GC pause would be reported as a hang. */
const minFirstResponseWaitMs = 6_000
/** The time that a check needs after that wait to report a hung server. */
const reportHangMs = 2_500
/** How long a check waits for a hung server whose failure nothing confirms: a little longer than a client would. */
const unconfirmedHangMs = maxResponseMs + 2_000
/** That wait ends this long before the timeout, so that the hang is reported as a complete result. */
const hangSpareMs = 500
/**
 * How long a check watches a broker that has just become slow. A single pause makes a broker look slow until its next
 * three probes, so the check waits for those.
 */
const confirmSlowMs = 4_000
/**
 * With --timeout, the wait for a first response grows to the timeout divided by this number. A check needs more round
 * trips than this, so it could not finish over a slower link anyway.
 */
const minRoundTrips = 5
/** The part of --timeout that is reserved for finishing the check after it has watched the replicas. */
const spareMs = 2_000
/**
 * How long a check waits for its sources to close. The wait is short, because closing matters only for the ZooKeeper
 * session, which otherwise expires by itself.
 */
const closeMs = 200

/**
 * The sources that a check switches off. The canary writes to the cluster. Logs and leader epochs show only events
 * after the check's start. Consumer lag is expensive to read, and does not affect the verdict.
 */
const unusedSources = { timestamps: false, canary: false, logs: false, epochs: false, groups: false } as const

/**
 * The sources whose facts add details to a verdict. The metadata also shows the replicas of an offline log directory,
 * and a coordinator that is loading is only a warning.
 */
const secondarySources: ReadonlySet<string> = new Set<FactName>(['disks', 'coordinators'])

export interface ObserveOptions {
  /** The end of --timeout, on the clock of `performance.now`. Without it, the check ends when facts stop arriving. */
  readonly until: number | undefined
  readonly onWait: (facts: readonly FactName[]) => void
  readonly assumesQuorum: boolean
  readonly warn: (text: string) => void
}

export interface CheckObservation {
  readonly state: State
  /** The ZooKeeper servers that were asked, as configured or as the brokers list them. */
  readonly zookeeperServers: readonly string[]
  /** Topic configs were not requested, because that could have blocked a broker. */
  readonly hasSparedBrokers: boolean
  /** The other requests that were not sent to some broker, because they could have blocked it. */
  readonly withheld: ReadonlySet<RequestSubject>
  /**
   * A request for topic configs is still unanswered, so it may hold a broker's thread. A check can end before the
   * source `configs` reports this.
   */
  readonly areTopicConfigsUnanswered?: boolean
  /** A request that needs a broker's disk is unanswered, but still within its deadline. It may hold a thread too. */
  readonly isAnyWaitingForDisk?: boolean
  /** The addresses in the brokers' zookeeper.connect did not lead to their ensemble. */
  readonly isZookeeperMisleading?: boolean
  /** The facts that did not arrive in time. See `lateFacts`. */
  readonly late: readonly FactName[]
  /** The facts whose requests the brokers keep refusing. See `isRefusing`. */
  readonly refused: readonly FactName[]
  /** The time ran out while a verdict was still open. Late facts of `secondarySources` alone do not count. */
  readonly isCutShort: boolean
  /** See `NetworkLink.slowMs`. */
  readonly slowLinkMs?: number | undefined
}

/** Rejects after an internal error, because the state may then lack the fact that caused it. */
export async function observe(given: Config, options: ObserveOptions): Promise<CheckObservation> {
  const { until = performance.now() + defaultTimeoutMs, assumesQuorum, warn, onWait } = options
  const timeoutMs = until - performance.now()
  const firstResponseWaitMs = Math.max(
    minFirstResponseWaitMs,
    Math.min(usualFirstResponseWaitMs, timeoutMs - reportHangMs),
    options.until === undefined ? 0 : timeoutMs / minRoundTrips,
  )
  const firstRequestAt = unblockedNow()
  const paces = await Paces.measure(given.kafka, firstResponseWaitMs, timeoutMs)
  const initial: Config = { ...given, sources: { ...given.sources, ...unusedSources } }
  const store = new Store({
    clock,
    clientFiles: clientFilesOf(given.kafka),
    bootstrapServers: given.kafka.servers.map(addressText),
    declaredService: given.kafka.service,
    brokerRetentionMs: given.kafka.brokerRetentionMs,
    canaryTopic: given.canary.topic === '' ? undefined : given.canary.topic,
    groupLimits: given.groups.limits,
    topicLimits: given.topicLimits,
    judgesAlways: true,
  })
  const errors: unknown[] = []
  let isDone = false
  const mayBlock = (state: State): boolean => mayBlockBroker(state, assumesQuorum)
  const running = new RunningSources(initial, store, {
    clock,
    warn: (message, fields) => warn([message, ...Object.values(fields)].join(': ')),
    onError: (_, error) => errors.push(error),
    paceOf: (name) => paces.of(name),
    isOneShot: true,
    onOtherCluster: () => undefined,
    // While the check only watches replicas, it reads no topic configs again: each read could block a thread.
    mayBlockBroker: (state) => isDone || mayBlock(state) || isZookeeperNew(state),
  })
  store.subscribe((after, before) => running.pollOnChanges(before, after))
  let found: FoundZookeeper | undefined
  let baseline: Baseline | undefined
  const isZookeeperNew = (state: State): boolean =>
    given.zookeeper.servers.length === 0 &&
    found === undefined &&
    usesZookeeper(state) &&
    zookeeperOfBrokers(state) !== undefined

  const startedAt = unblockedNow()
  // Watch out-of-sync replicas, to see whether they catch up, only if an explicit --timeout leaves enough time.
  const watchUntil = performance.now() + watchReplicasMs
  const watchesReplicas = options.until !== undefined && watchUntil + spareMs < until
  const stretched = (ms: number): number =>
    Math.max(ms * paces.link.slowness, stretchedDeadlineMs(ms, longestResponseMs(store.state)))
  const hasPassed = (ms: number, since: number): boolean => unblockedNow() - since >= stretched(ms)
  let arrival = { at: startedAt, late: Infinity, unreadTopics: Infinity }
  /**
   * Whether to stop waiting for late facts. An outage is reported without them, because the outage itself may be
   * delaying them.
   */
  const isWaitOver = (state: State, late: readonly FactName[]): boolean => {
    const owed = { late: late.length, unreadTopics: unreadTopics(state) }
    const hasArrived = owed.late < arrival.late || owed.unreadTopics < arrival.unreadTopics
    if (baseline !== undefined && hasArrived) arrival = { at: unblockedNow(), ...owed }
    if (!hasPassed(settleMs, startedAt) || awaitsProofOfLife(state)) return false
    if (baseline !== undefined && state.at.mono - baseline.at.mono < promptPollMs) return false
    // Slow brokers report the quorum late, which does not suggest an outage as long as that poll is still under way.
    const isQuorumOnlyLate = paces.link.slowMs !== undefined && late.includes('quorum')
    if (headlineOf(state).level === 'critical' || (quorumSuspect(state).length > 0 && !isQuorumOnlyLate)) return true
    const mayGiveUp = options.until === undefined || late.every((name) => isRefusing(state, name))
    return late.length === 0 || (mayGiveUp && hasPassed(maxIdleMs, arrival.at))
  }
  const awaitsLateResponse = (state: State): boolean => {
    // If even the measurement of the link is still unanswered, its wait counts too.
    const waitsSince = paces.link.isSilent && paces.link.slowMs === undefined ? firstRequestAt : startedAt
    const hasTime = unblockedNow() - waitsSince < unconfirmedHangMs && performance.now() + hangSpareMs < until
    return awaitsSlowProbe(state) || (hasTime && isHangUnconfirmed(state))
  }
  let lacksOnlyDetails = false
  let retryAfterMs = 0

  running.start()
  try {
    while (performance.now() < until) {
      await new Promise((resolve) => setTimeout(resolve, stepMs))
      paces.elapsedMs = unblockedNow() - startedAt
      store.tick()
      if (errors.length > 0) throw errors[0]
      const { state } = store
      if (isZookeeperNew(state)) {
        found = zookeeperOfBrokers(state)
        await running.reconfigure(withZookeeper(initial, found))
        continue
      }
      baseline ??= areBrokersProbed(state) ? state : undefined
      const progress = { baseline, mayReadTopicConfigs: !mayBlock(state), level: () => headlineOf(state).level }
      const late = lateFacts(state, progress)
      // Unanswered requests are reported with the probes' fact, which may be older than a late response. If no request
      // is unanswered any more, probe again before finishing.
      const isOutdated = faultsOf(state, ['request_unanswered']).length > 0 && !running.gates.isAnyUnanswered
      if (isOutdated) running.trigger('liveness')
      // If the first response of a bootstrap server was slow, an unanswered probe suggests an overload and not a hang.
      // So keep waiting for that probe until the check's timeout.
      const isOnlySlow = paces.link.slowMs !== undefined && seemsHung(state)
      const mayEnd = !isOutdated && !isOnlySlow && !isNewlySlow(state) && !awaitsLateResponse(state)
      isDone = mayEnd && (hasAllFacts(state, progress) || isWaitOver(state, late))
      lacksOnlyDetails = mayEnd && hasAllFacts(withoutSecondarySources(state), progress)
      const isWatching = watchesReplicas && performance.now() < watchUntil && unexplainedFollowers(state).length > 0
      if (isDone && !isWatching) break
      onWait(late)
      if (baseline === undefined || paces.elapsedMs < retryAfterMs) continue
      // Back off, because a request that fails at once would otherwise be repeated at every step.
      retryAfterMs = paces.elapsedMs * retryGrowth
      for (const name of late) running.trigger(name)
    }
    const hasSparedBrokers = mayBlock(store.state) && unreadTopics(store.state) > 0
    const { withheldSubjects: withheld, isAnyWaitingForZookeeper: areTopicConfigsUnanswered } = running.gates
    const { isAnyWaitingForDisk } = running.gates
    const isZookeeperMisleading = found !== undefined && isMisleading(store.state)
    // Stop using the discovered ZooKeeper addresses. The user did not configure them, so no finding may report them as
    // the user's mistake.
    if (isZookeeperMisleading) await deadline(running.reconfigure(initial), closeMs)
    const { state } = store
    const missing = lateFacts(state, { baseline, mayReadTopicConfigs: !hasSparedBrokers })
    const refused = isDone ? missing.filter((name) => isRefusing(state, name)) : []
    const prefix = given.name === undefined ? '' : `clusters.${given.name}: `
    for (const { text } of configMistakesOf(state)) warn(prefix + text)
    if (given.sources.groups && given.groups.limits.entries.length > 0) {
      // The groups are read after the verdict, so that they can neither change it nor delay the report of an outage.
      const mayRead = isDone && state.judgement.reachable === true && headlineOf(state).level !== 'critical'
      const readUntil = mayRead ? Math.min(until, performance.now() + stretched(maxIdleMs)) : 0
      const withGroups = { ...initial, sources: { ...initial.sources, configs: false, groups: true } }
      if (mayRead) await deadline(running.reconfigure(withGroups), closeMs)
      for (const text of await limitWarnings(store, readUntil)) warn(`${prefix}group.limits: ${text}`)
    }
    return {
      state,
      zookeeperServers: (found ?? given.zookeeper).servers.map(addressText),
      hasSparedBrokers,
      withheld,
      areTopicConfigsUnanswered,
      isAnyWaitingForDisk,
      isZookeeperMisleading,
      late: missing.filter((name) => !refused.includes(name)),
      refused,
      isCutShort: !isDone && !lacksOnlyDetails,
      slowLinkMs: paces.link.slowMs,
    }
  } finally {
    await deadline(running.stop(), closeMs)
  }
}

/** Whether no broker has answered a probe yet, and a bootstrap server accepts connections without responding in time. */
export function seemsHung(state: State): boolean {
  return faultsOf(state, ['no_access']).some(({ detail }) => detail.worst?.cause === 'hung')
}

function withoutSecondarySources(state: State): State {
  return { ...state, sources: new Map([...state.sources].filter(([name]) => !secondarySources.has(name))) }
}

/**
 * Whether evidence that an unresponsive broker runs may still arrive, and would change the verdict. It changes nothing
 * for a broker that already counts as running, such as one that accepts connections and still has its session.
 */
export function awaitsProofOfLife(state: State): boolean {
  const brokers = [...state.judgement.brokers.values()]
  return mayTurnOutAlive(state) && brokers.some((broker) => broker.state !== 'up' && !probeFailureIfRunning(broker))
}

function isNewlySlow({ judgement, at }: State): boolean {
  return [...judgement.brokers.values()].some(
    ({ slowness }) => slowness !== undefined && at.mono - slowness.since < confirmSlowMs,
  )
}

async function limitWarnings(store: Store, until: number): Promise<readonly string[]> {
  while (performance.now() + stepMs < until) {
    await new Promise((resolve) => setTimeout(resolve, stepMs))
    store.tick()
    const unmatched = unmatchedLimits(store.state)
    if (unmatched !== undefined) return unmatched.map((limit) => `entry ${limit.entry}: ${unmatchedLimitText(limit)}`)
  }
  return ['the names were not compared with the cluster, because not all groups were read']
}

function withZookeeper(config: Config, found: FoundZookeeper | undefined): Config {
  return {
    ...config,
    // Credentials go only to servers that the user has named.
    zookeeper: { ...config.zookeeper, ...found, kerberosService: undefined, tls: undefined },
    sources: { ...config.sources, zookeeper: true, sessions: true, znodes: true },
  }
}
