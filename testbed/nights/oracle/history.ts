/**
 * Looks up the cluster's real state at any moment of a night, from the night's record. Used both while a night is
 * played and when it is checked.
 */
import {
  blockedLinks,
  brokerProcess,
  partitionsOf,
  processesOf,
  topicOf,
  votersOf,
  type Impairment,
  type Process,
} from './plan.ts'
import { COMMITS, type Attempt, type Event, type EventOf, type NightRecord, type PartitionView } from './record.ts'

export function eventsOf<Kind extends Event['kind']>(
  { events }: NightRecord,
  kind: Kind,
  from = 0,
  until = Number.MAX_SAFE_INTEGER,
): EventOf<Kind>[] {
  return events.filter((event): event is EventOf<Kind> => event.kind === kind && event.at >= from && event.at <= until)
}

export function latest<Kind extends Event['kind']>(
  { events }: NightRecord,
  kind: Kind,
  at: number,
): EventOf<Kind> | undefined {
  return events.findLast((event): event is EventOf<Kind> => event.kind === kind && event.at <= at)
}

export type ProcessState = 'up' | 'stopping' | 'down' | 'starting' | 'paused' | 'absent'

const stateAfter = {
  stop: 'stopping',
  kill: 'down',
  exited: 'down',
  died: 'down',
  'empty-disk': 'down',
  pause: 'paused',
  resume: 'up',
  start: 'starting',
  up: 'up',
  absent: 'absent',
} as const

export function stateOf({ events }: NightRecord, process: Process, at: number): ProcessState {
  const act = events.findLast(
    (event): event is EventOf<'act'> => event.kind === 'act' && event.process === process && event.at <= at,
  )
  return act === undefined ? 'up' : stateAfter[act.verb]
}

/** Whether the process is down, paused or absent. A process that is starting or stopping may still respond. */
export function isSilent(record: NightRecord, process: Process, at: number): boolean {
  return ['down', 'paused', 'absent'].includes(stateOf(record, process, at))
}

export function isBrokerUp(record: NightRecord, id: number, at: number): boolean {
  return stateOf(record, brokerProcess(id), at) === 'up'
}

/** The ids of the brokers that belong to the cluster, whether or not they run. */
export function membersAt(record: NightRecord, at: number): number[] {
  return record.plan.setup.brokers
    .map(({ id }) => id)
    .filter((id) => stateOf(record, brokerProcess(id), at) !== 'absent')
}

/** Whether the process should be up and is not. A quorum counts its voters even before their first start. */
export function isMissing(record: NightRecord, process: Process, at: number): boolean {
  const state = stateOf(record, process, at)
  const isJoining =
    state === 'starting' &&
    eventsOf(record, 'act', 0, at).findLast((act) => act.process === process && act.verb !== 'start')?.verb === 'absent'
  return state === 'absent' || isJoining ? votersOf(record.plan.setup).includes(process) : state !== 'up'
}

/** An episode has at most one impairment. */
export function impairmentAt(record: NightRecord, at: number): Impairment | undefined {
  const change = latest(record, 'impairment', at)
  return change?.isActive === true ? change.impairment : undefined
}

export function hasFrozenDisk(record: NightRecord, broker: number, at: number): boolean {
  const impairment = impairmentAt(record, at)
  return impairment?.type === 'frozen disk' && impairment.broker === broker
}

/** Whether no impairment keeps the follower from copying new records of the leader. */
export function canReplicate(record: NightRecord, follower: number, leader: number, at: number): boolean {
  const impairment = impairmentAt(record, at)
  if (impairment === undefined) return true
  if (hasFrozenDisk(record, follower, at) || hasFrozenDisk(record, leader, at)) return false
  return !blockedLinks(record.plan.setup, impairment).some(([from, to]) => from === follower && to === leader)
}

export function votersUp(record: NightRecord, at: number): Process[] {
  return votersOf(record.plan.setup).filter((voter) => stateOf(record, voter, at) === 'up')
}

export const MAJORITY = 2

/** These events are frequent, and change nothing in the cluster. */
const OBSERVATIONS: readonly Event['kind'][] = [
  'scrape',
  'status',
  'serving',
  'critical',
  'appended',
  'signals',
  'snapshot',
]

/** Whether the condition is true at `from`, and after every event up to `until`. */
export function holdsThroughout(
  { events }: NightRecord,
  from: number,
  until: number,
  condition: (at: number) => boolean,
): boolean {
  const changes = events.filter(({ kind, at }) => at > from && at <= until && !OBSERVATIONS.includes(kind))
  return condition(from) && changes.every(({ at }) => condition(at))
}

/**
 * The partition's latest non-empty ISR. The current ISR can be empty: with eligible leader replicas, a leaderless
 * partition has an empty ISR.
 */
export function lastIsr(record: NightRecord, partition: string, at: number): readonly number[] {
  const isrs = eventsOf(record, 'view', 0, at).map(({ partitions }) => partitions[partition]?.isr ?? [])
  return isrs.findLast((isr) => isr.length > 0) ?? []
}

export function viewOf(record: NightRecord, partition: string, at: number): PartitionView | undefined {
  return latest(record, 'view', at)?.partitions[partition]
}

/** The min ISR that applies while this broker leads the partition. */
export function minIsrOf(record: NightRecord, partition: string, leader: number, at: number): number {
  const { topics, brokers } = record.plan.setup
  const topic = topicOf(partition)
  const changes = eventsOf(record, 'min-isr', 0, at)
  const changed = (scope: string, name: string): number | undefined =>
    changes.findLast((change) => change.scope === scope && change.name === name)?.value
  const ofTopic = changed('topic', topic) ?? topics.find(({ name }) => name === topic)?.minIsr
  const ofBroker = changed('broker', `${leader}`) ?? changed('cluster', 'all')
  return ofTopic ?? ofBroker ?? brokers.find(({ id }) => id === leader)?.minIsr ?? 1
}

/** Every server is up and unimpaired, and every replica is in sync. */
export function isHealthy(record: NightRecord, at: number): boolean {
  const { setup } = record.plan
  const view = latest(record, 'view', at)
  return (
    impairmentAt(record, at) === undefined &&
    !processesOf(setup).some((process) => isMissing(record, process, at)) &&
    view?.brokers.length === membersAt(record, at).length &&
    Object.values(view.partitions).every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length)
  )
}

export function streamsOf({ plan }: NightRecord): string[] {
  const writes = partitionsOf(plan.setup).map(({ name }) => name)
  return plan.setup.load === undefined ? [...writes, COMMITS] : writes
}

export function lastAttempt({ attempts }: NightRecord, stream: string, at: number): Attempt | undefined {
  return attempts.findLast((attempt) => attempt.stream === stream && attempt.doneAt <= at && attempt.isBurst !== true)
}

/**
 * Whether the stream (a partition's writes, or the group's commits) works at `at`. Its last request must have
 * succeeded, and must have been sent at `since` or later.
 */
export function works(record: NightRecord, stream: string, since: number, at: number): boolean {
  const attempt = lastAttempt(record, stream, at)
  return attempt !== undefined && attempt.error === undefined && attempt.sentAt >= since
}

/**
 * Writes to a partition, or offset commits, are considered failing after this long without a success. A client sends
 * three or four requests a second.
 */
const RECENT_MS = 1_200

export function workingStreams(record: NightRecord, at: number): string[] {
  return streamsOf(record).filter((stream) => works(record, stream, at - RECENT_MS, at))
}

export function failingStreams(record: NightRecord, at: number): string[] {
  const working = workingStreams(record, at)
  return streamsOf(record).filter((stream) => !working.includes(stream))
}

const MAX_STALLED_MS = 2_000

/**
 * Whether the test machine stalled for so long that sessions may have expired. If so, a missed deadline is not blamed
 * on the exporter.
 */
export function wasStarved(record: NightRecord, from: number, until: number): boolean {
  return eventsOf(record, 'stall', from, until).reduce((sum, { ms }) => sum + ms, 0) > MAX_STALLED_MS
}
