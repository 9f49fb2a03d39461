/**
 * Decides how often the sources poll (the pace: calm or alert), and which sources a change triggers immediately. A
 * source polls one kind of data. Calm is its normal poll interval, and alert is a shorter one.
 */
import { factNames, sources, type PollTrigger, type FactName } from '../model/sources.ts'
import type { Topology } from '../model/facts/topology.ts'
import type { History } from './history.ts'

/**
 * How long the pace stays at `alert` after a change. This is also the quiet period for the trigger `first_topology`,
 * which fires when the topology changes after being stable for this long.
 */
const alertPaceDurationMs = 60_000

/** New leaders report their offsets, and their followers fetch again, within this time after a change. */
const settlesWithinMs = 5_000

/**
 * How long a change counts as recent, so that every poll is judged. The waits for an undecided broker
 * (subjects/brokers/undecided.ts) need those polls, and end within this time.
 */
const decidedWithinMs = 2_000

/** The sources whose facts show stalled writes. */
const stallSources: readonly FactName[] = ['offsets', 'replicas']

/** The pace depends on changes, not on health: a cluster that stays degraded for days without a change is calm. */
export function paceMode(history: History, alertedAt: number, now: number): 'calm' | 'alert' {
  return unchangedMs(history, alertedAt, now) < alertPaceDurationMs ? 'alert' : 'calm'
}

export function hasJustChanged(history: History, alertedAt: number, now: number): boolean {
  return unchangedMs(history, alertedAt, now) < decidedWithinMs
}

function unchangedMs(history: History, alertedAt: number, now: number): number {
  return now - Math.max(lastChangeAt(history, alertedAt), history.stalls.changedAt)
}

/**
 * The pace of a bulk source. Such a source sends several requests to every broker, just when the brokers have a
 * failover to handle. So it leaves the alert pace as soon as the change has settled. The probes and the topology watch
 * for the next change.
 */
export function bulkPaceMode(name: FactName, history: History, alertedAt: number, now: number): 'calm' | 'alert' {
  const isSettling = now - lastChangeAt(history, alertedAt) < settlesWithinMs
  // Just after the exporter's start, a bulk source keeps the pace of the other sources, because its polls are not yet
  // aligned with the scrapes.
  const isStarting = now - history.startedAt < alertPaceDurationMs
  const followsStalls = stallSources.includes(name) && areStallsChanging(history, now)
  return isSettling || isStarting || followsStalls ? paceMode(history, alertedAt, now) : 'calm'
}

function lastChangeAt({ changedAt, sessions }: History, alertedAt: number): number {
  const { liveness, topology, knownBrokers, quorum } = changedAt
  return Math.max(liveness, topology, knownBrokers, quorum, sessions.changedAt, alertedAt)
}

/**
 * Whether the stall sources must keep polling quickly. No trigger announces that a stall has ended, or that a leader
 * reports its offsets again.
 */
function areStallsChanging({ stalls: { stalls, unread, changedAt } }: History, now: number): boolean {
  return (stalls?.rows.length ?? 0) > 0 || unread.length > 0 || now - changedAt < settlesWithinMs
}

/** The sources that should poll immediately because of what changed between two histories. */
export function triggered(before: History, after: History): ReadonlySet<FactName> {
  const changed = (kind: keyof History['changedAt']): boolean => before.changedAt[kind] !== after.changedAt[kind]
  const due = after.epochHistory?.queries
  const changes: Readonly<Record<PollTrigger, boolean>> = {
    liveness: changed('liveness'),
    broker_back: changed('liveness') && isAnyBrokerBack(before, after),
    topology: changed('topology'),
    first_topology: after.changedAt.topology - before.changedAt.topology >= alertPaceDurationMs,
    offline_replicas: hasNewOfflineReplicas(before.topology, after.topology),
    knownBrokers: changed('knownBrokers'),
    quorum: changed('quorum'),
    sessions: before.sessions.changedAt !== after.sessions.changedAt,
    epoch_queries: due !== undefined && due.queries.length > 0 && due !== before.epochHistory?.queries,
  }
  const byTable = factNames.filter((name) => sources[name].triggeredBy.some((change) => changes[change]))
  // Poll the groups again when more brokers have been probed. After the exporter's start, scrapes wait until the groups
  // of those brokers have been read.
  const hasProbedMore = (after.liveness?.targets.size ?? 0) > (before.liveness?.targets.size ?? 0)
  if (hasProbedMore && after.topology !== undefined) byTable.push('groups')
  for (const [id, { isDue }] of after.undecidedBrokers)
    if (isDue === true && before.undecidedBrokers.get(id)?.isDue !== true) byTable.push('topology')
  return new Set([...byTable, ...triggeredByStalls(before, after)])
}

function isAnyBrokerBack(before: History, after: History): boolean {
  return [...after.brokers].some(([id, { state }]) => state === 'up' && before.brokers.get(id)?.state === 'down')
}

/**
 * Whether some broker has offline replicas now, and had none before. Only brokers that stay listed count, because the
 * replicas of a broker that has left the cluster are offline too.
 */
export function hasNewOfflineReplicas(before: Topology | undefined, after: Topology | undefined): boolean {
  if (before === undefined || after === undefined || before.partitions === after.partitions) return false
  const wasOffline = new Set(before.partitions.offline.values)
  const isOffline = new Set(after.partitions.offline.values)
  return after.brokers.some(({ id }) => isOffline.has(id) && !wasOffline.has(id))
}

/**
 * A suspected stall is read again at once, until it is confirmed or gone. It does not change the pace of the other
 * sources, because a pause of one second is common in a busy cluster.
 */
function triggeredByStalls({ stalls: before }: History, { stalls: after }: History): readonly FactName[] {
  if (after.changedAt > before.changedAt) return [...stallSources, 'topology']
  return after.suspectedAt > before.suspectedAt ? stallSources : []
}
