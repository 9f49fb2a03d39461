/** Whether each timed kind of fault holds at this moment. These run at every judgement. */
import { isRowOf, isSpare } from '../../../model/facts/canary-topic.ts'
import { listLength } from '../../../model/helpers/int-lists.ts'
import { wallOf } from '../../../model/time/instant.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import { hasCopiesAt } from '../../../model/facts/service.ts'
import {
  receivesRecords,
  asProbed,
  isRunningUnreachable,
  probeFailureIfRunning,
} from '../../subjects/brokers/brokers.ts'
import type { CanaryCause } from '../../subjects/canary/canary.ts'
import type { Judgement } from '../../judgement.ts'
import { health as states, ifKnown, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { countMissing } from '../../subjects/partitions/reassignments.ts'
import { isSmallQuorum, seemsAvailable } from '../../subjects/quorum/quorum.ts'
import type { Measured, FaultReading } from './fault.ts'
import { isRejection } from '../../../model/helpers/result.ts'

type Readings = readonly FaultReading[]
type RowTest = (partitions: Partitions, row: number) => boolean

export function clusterUnreachable({ judgement }: Measured): Readings {
  return [{ holds: isNot(judgement.reachable) }]
}

/**
 * The wait of `quorum_lost` for a quorum of one or two voters. It is longer than usual, because such a quorum is
 * unavailable whenever a voter restarts.
 */
export const smallQuorumWaitSeconds = 30

/**
 * The wait of `quorum_lost` while a ZooKeeper server still serves, and the exporter may be losing packets. Without a
 * quorum, that server stops serving within `syncLimit` ticks, which is 4 to 15 s. The usual wait has passed by then, so
 * the alert fires at that moment.
 */
const stillServingWaitSeconds = 20

export function quorumLost(measured: Measured): Readings {
  const { judgement, isNeeded } = measured
  return [...judgement.quorums].map(([kind, verdict]) => {
    // Ignore a quorum that Kafka does not need, because ZooKeeper is stopped on purpose after a migration to KRaft.
    const holds = isNot(seemsAvailable(verdict)) && isNeeded(kind)
    if (isSmallQuorum(verdict)) return { kind, holds, waitSeconds: smallQuorumWaitSeconds }
    return { kind, holds, ...(kind === 'zookeeper' && holds !== false && ifOnlyUnanswered(measured, holds)) }
  })
}

/**
 * How to time a lost ZooKeeper quorum if only unanswered polls suggest it. The exporter's own packet loss hides one
 * server after the other for a few seconds, and those periods must not add up to a page.
 */
function ifOnlyUnanswered({ view, mayLosePackets }: Measured, holds: true | undefined): Partial<FaultReading> {
  const ensemble = view.zookeeper
  const servers = [...(ensemble?.value.servers.values() ?? [])]
  const unanswered = servers.filter(({ failure }) => failure?.reason === 'hung' || failure?.reason === 'timeout')
  const serving = servers.filter(
    ({ state, syncedFollowers }) => state === 'follower' || (state === 'leader' && syncedFollowers !== 0),
  )
  if (ensemble === undefined || unanswered.length === 0 || unanswered.length + serving.length < servers.length)
    return {}
  // Enough servers respond again, although the leader is not among them.
  if (holds === undefined) return serving.length > 0 ? { restartsTimer: true } : {}
  if (serving.length > 0) return mayLosePackets ? { waitSeconds: stillServingWaitSeconds, staysOverdue: true } : {}
  // No server responds. The wait begins when the last one stopped responding.
  const lastSilentAt = Math.max(...unanswered.map(({ silentSince = -Infinity }) => silentSince))
  return { from: wallOf(lastSilentAt, ensemble.at), staysOverdue: true }
}

export function controllerDown({ view, judgement: { reachable, controller } }: Measured): Readings {
  // If no broker has ever responded, the lack of a reported controller says nothing about the controller.
  const isNeverReached = reachable !== true && view.knownBrokers.size === 0 && controller?.id === -1
  return [{ holds: isNeverReached ? undefined : isNot(controller?.up) }]
}

export function brokerDown({ view, judgement: { brokers, replication } }: Measured): Readings {
  // A broker without replicas may have been decommissioned, so it raises no alert when it is down.
  const hasNoReplicas = (id: number): boolean => {
    const topology = view.topology?.value
    if (topology?.deniedTopics.length !== 0 || replication === undefined || replication.perBroker.size === 0)
      return false
    if (topology.partitions.observers?.values.includes(id) === true) return false
    if (view.knownBrokers.get(id)?.hasFailed === true) return false
    // A stateless broker matters without replicas, because clients are sent to every listed one.
    if (view.service.isStateless) return false
    return isSpare(topology, view.canaryTopic, id) || (replication.perBroker.get(id)?.replicas ?? 0) === 0
  }
  // Judge by the probes alone, so that a rule file without KafkaHaCannotConnect still alerts on a broker that is
  // running but unreachable.
  return [...brokers].map(([id, verdict]) => {
    const { state } = asProbed(verdict)
    return { broker: String(id), holds: state === 'unknown' ? undefined : state === 'down' && !hasNoReplicas(id) }
  })
}

/**
 * Whether each broker has lost its registration. True only after a broker has been missing from the metadata for a
 * minute. It is unknown until then, while there is no controller, and while the exporter cannot reach the broker. An
 * exporter restart starts that minute again.
 */
export function brokerUnregistered({ view, judgement: { brokers, controller, registrations } }: Measured): Readings {
  const listed = new Set(view.topology?.value.brokers.map(({ id }) => id))
  return [...brokers].map(([id, { state }]) => {
    const isRegistered = controller?.up === true && state === 'up' && listed.has(id)
    return { broker: String(id), holds: registrations.lost.includes(id) || (isRegistered ? false : undefined) }
  })
}

export function brokerDegraded({ judgement: { brokers, degradation, canary, hasIsr } }: Measured): Readings {
  return [...brokers].map(([id, { unanswered, slowness }]): FaultReading => {
    const broker = String(id)
    // Without real ISRs, slow responses are the only symptom, and the probes always show them.
    const isKnown = !hasIsr || (degradation !== undefined && degradation.isOnlyFromProbes !== true)
    const isDegraded = degradation?.brokers.has(id) === true || (isKnown ? false : undefined)
    const slow = slowness?.hasLasted === true ? { heldSince: slowness.since } : undefined
    if (isDegraded === true || unanswered?.isStuck === true)
      return { broker, holds: true, heldSince: firstObserved([unanswered, canary?.failing.get(id), slow]) }
    // Unknown instead of false while a symptom is unconfirmed, or its broker now fails the probes too, because neither
    // shows a recovery.
    const isUncertain =
      unanswered?.isLoneFetch === false || slow !== undefined || canary?.unconfirmed?.includes(id) === true
    return { broker, holds: isUncertain ? undefined : isDegraded }
  })
}

function firstObserved(symptoms: readonly (Pick<FaultReading, 'heldSince'> | undefined)[]): number | undefined {
  const times = symptoms.flatMap((sign) => sign?.heldSince ?? [])
  return times.length === 0 ? undefined : Math.min(...times)
}

/** The wait while the replicas' progress cannot be read. It allows for a long catch-up. */
export const catchUpUnknownSeconds = 900

/** Replicas that a reassignment is adding count only if they are known to make no progress. */
export function underReplicated({ judgement: { brokers, outOfSync, degradation } }: Measured): Readings {
  return [...brokers].map(([id, { state }]): FaultReading => {
    const broker = String(id)
    // A restart gives the broker the full time to catch up again.
    if (state === 'down') return { broker, holds: undefined, restartsTimer: true }
    if (state !== 'up' || outOfSync === undefined) return { broker, holds: undefined }
    const replicas = outOfSync.get(id)
    const catchUp = degradation?.catchUp.get(id)
    if (replicas === undefined || catchUp === 'shrinking') return { broker, holds: false }
    if (catchUp === 'not_shrinking') return { broker, holds: true }
    // Losing sight of the replicas' progress must not resolve the alert.
    return { broker, holds: replicas.dropped > 0, waitSeconds: catchUpUnknownSeconds, staysOverdue: true }
  })
}

export function leaderless({ view, judgement }: Measured): Readings {
  return longest(judgement, states.leaderless, view.topology && judgement.leaderless)
}

export function leaderlessRedundant(measured: Measured): Readings {
  const isRedundant: RowTest = ({ replicas, layout }, row) =>
    listLength(replicas, row) > 1 || !hasCopiesAt(measured.view.service, layout, row)
  return longestWhere(measured, states.leaderless, measured.judgement.leaderless, isRedundant)
}

/**
 * Whether partitions have a leader that does not respond. This includes a leader that is known to run, unless it
 * receives records, because a listener that is dead for every client looks the same as a failure of the exporter's
 * link. A leader that rejects the exporter's credentials has been reached, and does not count.
 */
export function unreachableLeader({ judgement }: Measured): Readings {
  const { health, brokers, replication } = judgement
  const unreached = [...brokers].filter(([id, broker]) => {
    const failure = probeFailureIfRunning(broker)
    return failure !== undefined && !isRejection(failure) && (replication?.perBroker.get(id)?.leaders ?? 0) > 0
  })
  // A leader that receives records starts no alert. But the records may arrive over another listener, so they do not
  // resolve the alert either.
  if (health?.unreachableLeader === 0 && unreached.length > 0)
    return [{ holds: unreached.some(([, broker]) => !receivesRecords(broker)) || undefined }]
  return longest(judgement, states.unreachableLeader, health && ifKnown(health.unreachableLeader, health))
}

export function unreachableIsr({ judgement: { health, brokers } }: Measured): Readings {
  if (health?.unreachableIsr !== undefined) return [{ holds: health.unreachableIsr > 0 }]
  // Restart the timer if a broker is running but unreachable, so that the time in which it wrongly seemed to be down
  // does not count toward the next failure.
  return [{ holds: undefined, ...([...brokers.values()].some(isRunningUnreachable) && { restartsTimer: true }) }]
}

/** The causes of a canary failure that count as stalled writes. Its other causes have their own kinds. */
const canaryStallCauses: ReadonlySet<CanaryCause> = new Set([
  'waiting_for_follower',
  'leader_not_writing',
  'not_read_back',
])

/**
 * Whether writes are stalled. Ignores partitions under min ISR, although their high watermark stops too from Kafka 3.7
 * on. They have their own kind, with its own waits and its own exemption during maintenance.
 */
export function writesStalled({ judgement: { stalls, canary, health, partitions } }: Measured): Readings {
  const canaryStalls = [...(canary?.failing.values() ?? [])].filter(
    ({ cause, isOwn }) => canaryStallCauses.has(cause) && isOwn !== true,
  )
  const counts = (row: number): boolean =>
    health?.state[row] !== states.underMinIsr &&
    !(isRowOf(partitions?.canary, row) && health?.writes[row] === writeStates.ok)
  const holds = canaryStalls.length > 0 || stalls?.rows.some(counts)
  if (holds === false && canary?.unconfirmed !== undefined) return [{ holds: undefined }]
  return [{ holds, heldSince: firstObserved(canaryStalls) }]
}

/**
 * Whether partitions are under min ISR. Leaves out partitions that never accepted writes with acks=all, which is a
 * configuration and not an outage.
 */
export function underMinIsr(measured: Measured): Readings {
  const { health, replication } = measured.judgement
  const isRejected: RowTest = (_, row) => health?.writes[row] === writeStates.rejected
  return longestWhere(measured, states.underMinIsr, replication?.underMinIsr, isRejected)
}

export function severalMissing(measured: Measured): Readings {
  const { minIsrRaised, replication } = measured.judgement
  const isRaised: RowTest = ({ layout }, row) =>
    minIsrRaised.size > 0 && minIsrRaised.has(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '')
  const includes: RowTest = (partitions, row) =>
    countMissing(partitions, row, measured.adding) > 1 || isRaised(partitions, row)
  return longestWhere(measured, states.underMinIsr, replication?.underMinIsr, includes)
}

export function stalledGroups({ judgement: { stalledGroups: groups } }: Measured): Readings {
  return [{ holds: groups === undefined ? undefined : groups.length > 0, from: groups?.[0]?.since }]
}

function longestWhere(
  { view, judgement }: Measured,
  state: number,
  count: number | undefined,
  includes: RowTest,
): Readings {
  const partitions = view.topology?.value.partitions
  // The topology and `health` must list the same partitions, because otherwise their rows differ.
  if (partitions === undefined || partitions.layout !== judgement.health?.layout) return [{ holds: undefined }]
  return longest(judgement, state, count, (row) => includes(partitions, row))
}

/**
 * The reading for the partitions in `state`, timed from the one that has been in it longest. `count` is their number,
 * if that is known.
 */
function longest(
  { health }: Judgement,
  state: number,
  count: number | undefined,
  includes?: (row: number) => boolean,
): Readings {
  if (count === undefined || health === undefined) return [{ holds: undefined }]
  const from = count === 0 ? undefined : oldest(health, state, includes)
  return [{ holds: from !== undefined, from }]
}

function isNot(known: boolean | undefined): boolean | undefined {
  return known === undefined ? undefined : !known
}

/**
 * Among the partitions that are in `state`, the earliest time (Unix ms) at which one entered that state. Returns
 * undefined if there are no such partitions.
 */
export function oldest(
  { state: stateOf, since: sinceOf }: PartitionHealth,
  state: number,
  includes?: (row: number) => boolean,
): number | undefined {
  let earliest = Infinity
  for (let row = 0; row < stateOf.length; row++) {
    if (stateOf[row] !== state) continue
    const since = sinceOf[row] ?? Infinity
    // This runs on every tick, so `includes` is asked only about a partition that would change the result.
    if (since < earliest && includes?.(row) !== false) earliest = since
  }
  return earliest === Infinity ? undefined : earliest
}
