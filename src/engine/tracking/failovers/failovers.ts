/**
 * Keeps the failover records: which servers failed together, how long each phase took, and the impact on clients. A
 * record opens when a server goes down, and closes when all its servers are back and in sync, or decommissioned.
 * server-loss.ts follows each failed server, and confirmation.ts decides whether its failure is real. costs.ts
 * finds the impact.
 */
import { newEvents } from '../../../model/records/data-loss.ts'
import { withoutLongGone } from '../../../model/facts/former-servers.ts'
import { emptyHistogram, observe, type Histogram } from '../../../model/helpers/histogram.ts'
import { wallOf } from '../../../model/time/instant.ts'
import type { FactName } from '../../../model/sources.ts'
import { eachOf, fieldsOf, fixed, time, type Shift } from '../../../model/time/time-shift.ts'
import { pendingCoordinators } from '../../subjects/groups/coordinators.ts'
import type { Server } from '../../subjects/quorum/metadata-mode.ts'
import { seemsAvailable } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'
import { maxJudgementGapMs, passedMs, type Ledger } from '../ledger/ledger.ts'
import {
  wasQuorumLostFirst,
  failureCausesOf,
  minOutageMs,
  followMember,
  failedServerShifts,
  serverKey,
  sourceOfKind,
  withCauseOfProcess,
} from './server-loss.ts'
import { awaitsEpoch, isUnconfirmedFailover, withConfirmations } from './confirmation.ts'
import { noCost, sumOfCosts } from './costs.ts'
import { endBeforeVerdictOf } from './ended-hang.ts'
import { isQuorumStillLost } from './recovery-proofs.ts'
import { allServers } from './servers.ts'
import { episodesOf } from '../../questions/servers/unstable.ts'
import { repeatWithinMs } from '../../subjects/episodes/recurrence.ts'
import {
  serverFailureCauses,
  type FailedServer,
  type FailoverRecords,
  type Failover,
  type FailoverDataLoss,
  type AllUnresponsivePeriod,
} from '../../records/failovers.ts'

const kinds = ['broker', 'zookeeper', 'controller'] as const satisfies readonly Server['kind'][]

interface FailoverTallies {
  /** The number of server failures for each kind of server and cause. */
  readonly losses: readonly FailureCount[]
  /** A histogram of durations for each kind of server, cause and phase that has occurred. */
  readonly phases: readonly PhaseDurations[]
}

type FailureClass = Pick<FailedServer, 'kind' | 'cause'>

interface FailureCount extends FailureClass {
  readonly count: number
}

interface PhaseDurations extends FailureClass {
  readonly phase: string
  readonly seconds: Histogram
}

export interface FailoverHistory extends FailoverRecords {
  /** The totals for the metrics, since the exporter started. */
  readonly tallies: FailoverTallies
  /**
   * Servers that have been up at some time. A quorum server that was never up gets no failover record, because its
   * configured address may be wrong.
   */
  readonly seen: ReadonlySet<string>
}

type Moment = Situation & { readonly ledger: Ledger }

const isSameClass = (a: FailureClass, b: FailureClass): boolean => a.kind === b.kind && a.cause === b.cause

export const noFailovers: FailoverHistory = {
  records: [],
  seen: new Set(),
  // The counters start at 0, because Prometheus would otherwise miss each counter's first increase.
  tallies: {
    losses: kinds.flatMap((kind) => serverFailureCauses.map((cause) => ({ kind, cause, count: 0 }))),
    phases: [],
  },
}

export const maxFailoverRecords = 50
const maxDataLossTopics = 20
/**
 * Data loss that is detected within this time after a failover is attributed to that failover. The time is long enough
 * for a failed data loss check to be retried.
 */
const dataLossFoundWithinMs = 120_000
/** An estimate of unwritten records is attributed to a failover if it arrives within this time after the failover. */
const estimatedWithinMs = 600_000
/** Servers that fail within this time of each other, as on one host or in one rack, share a failover record. */
const sameFailoverWithinMs = 10_000
/**
 * How long after the exporter's start a failover that has lost its quorum waits for a verdict on the quorum. That
 * verdict arrives within this time even through the brokers, but never if the quorum is not watched.
 */
const firstQuorumVerdictMs = 60_000

export function nextFailovers(last: FailoverHistory, previous: Moment, current: Moment): FailoverHistory {
  // Nothing is known before the first probe of the brokers.
  if (current.judgement.reachable === undefined) return last
  return withServers(withTruncations(last, previous, current), previous, current)
}

function nextSeen(before: ReadonlySet<string>, added: readonly Server[], all: readonly Server[]): ReadonlySet<string> {
  const current = new Set(all.map(serverKey))
  return new Set(withoutLongGone([...before, ...added.map(serverKey)], (key) => current.has(key)))
}

/** Opens, follows and closes the records. */
function withServers(before: FailoverHistory, previous: Moment, current: Moment): FailoverHistory {
  const servers = allServers(current)
  const newlySeen = servers.filter((server) => server.state === 'up' && !before.seen.has(serverKey(server)))
  const seen = newlySeen.length === 0 ? before.seen : nextSeen(before.seen, newlySeen, servers)
  const failed = servers.filter((server) => isNewlyDown(server, before, current))
  const unwritten = current.ledger.unwritten.records - previous.ledger.unwritten.records
  if (!before.records.some(isOpen) && failed.length === 0 && unwritten === 0)
    return seen === before.seen ? before : { ...before, seen }

  let records = advanceRecords(before.records, servers, unwritten, previous, current)
  for (const server of failed)
    records = withFailure(records, server, previous, current, wasFoundDown(server, before, current))
  records = records.filter((record) => !isBlip(record))
  const tallies = nextTallies(before, records)
  return { ...before, records: withoutOldest(joinRepeats(records, current)), seen, tallies }
}

const isOpen = ({ until }: Failover): boolean => until === undefined

/** Treats the failed servers of a disabled source as decommissioned, because their return would never be reported. */
export function withoutSource(history: FailoverHistory, name: FactName, now: number): FailoverHistory {
  const ended = (member: FailedServer): FailedServer =>
    member.overAt === undefined && sourceOfKind[member.kind] === name
      ? { ...member, isRemoved: true, overAt: now }
      : member
  return { ...history, records: history.records.map((record) => ({ ...record, members: record.members.map(ended) })) }
}

/** Updates the open failover records, and adds a new estimate of unwritten records to the right record. */
function advanceRecords(
  records: readonly Failover[],
  servers: readonly Server[],
  unwritten: number,
  previous: Moment,
  current: Moment,
): readonly Failover[] {
  const now = current.at.wall
  const byKey = new Map(servers.map((server) => [serverKey(server), server]))
  const causeOfUnwritten = records.findLast(
    ({ cost, until = now }) => cost.unwritable > 0 && distanceMs(until, now) <= estimatedWithinMs,
  )
  return records.map((record) => {
    const next = isOpen(record) ? follow(record, byKey, previous, current) : record
    if (record !== causeOfUnwritten || unwritten === 0) return next
    return { ...next, cost: { ...next.cost, unwrittenRecords: next.cost.unwrittenRecords + unwritten } }
  })
}

/** Limits the number of finished records. Open records are always kept. */
function withoutOldest(records: readonly Failover[]): readonly Failover[] {
  const kept = new Set(records.filter((record) => !isOpen(record)).slice(-maxFailoverRecords))
  return records.filter((record) => isOpen(record) || kept.has(record))
}

export const shiftFailovers: Shift<FailoverHistory> = (history, step) => ({
  ...history,
  records: history.records.map((record) => {
    const { from, until } = record.shifted ?? record
    if (until === undefined) return shiftFailover(record, step)
    return { ...record, shifted: { from: time(from, step), until: time(until, step) } }
  }),
})

/**
 * The time since a record finished. It is an absolute value, because a finished record keeps its date, and so lies in
 * the future after the system clock was set back.
 */
const distanceMs = (until: number, now: number): number => Math.abs(now - until)

/** Adds new data loss to the newest broker failover that is open or just finished. Does nothing if there is none. */
function withTruncations(history: FailoverHistory, previous: Moment, current: Moment): FailoverHistory {
  const truncations = newEvents(previous.history.dataLoss.truncations, current.history.dataLoss.truncations)
  if (truncations.length === 0) return history
  const now = current.at.wall
  const cause = history.records.findLast(
    ({ until = now, members }) =>
      distanceMs(until, now) <= dataLossFoundWithinMs && members.some(({ kind }) => kind === 'broker'),
  )
  if (cause === undefined) return history
  const found = truncations.map(({ at, topic, records }) => ({ at, records, topics: [{ topic, records }] }))
  const dataLoss = sumOfDataLosses([cause.dataLoss, ...found])
  return { ...history, records: history.records.map((record) => (record === cause ? { ...record, dataLoss } : record)) }
}

/** Adds up data losses, which must be sorted oldest first. */
function sumOfDataLosses(losses: readonly (FailoverDataLoss | undefined)[]): FailoverDataLoss | undefined {
  const known = losses.filter((loss) => loss !== undefined)
  const [first] = known
  if (first === undefined) return undefined
  const byTopic = new Map<string, number>()
  for (const { topic, records } of known.flatMap(({ topics }) => topics)) {
    byTopic.set(topic, (byTopic.get(topic) ?? 0) + records)
  }
  return {
    at: first.at,
    records: known.reduce((sum, { records }) => sum + records, 0),
    topics: [...byTopic].slice(0, maxDataLossTopics).map(([topic, records]) => ({ topic, records })),
  }
}

const shiftFailover = fieldsOf<Failover>({
  from: time,
  until: time,
  members: eachOf(fieldsOf<FailedServer>(failedServerShifts)),
  quorumElectedAt: time,
  controllerElectedAt: time,
  dataLoss: fieldsOf<FailoverDataLoss>({ at: time, records: fixed, topics: fixed }),
  totalSilence: fieldsOf<AllUnresponsivePeriod>({ epoch: fixed, until: time }),
  quorumLostMs: fixed,
  coordinatorLoadMs: fixed,
  cost: fixed,
  unrecordedCost: fixed,
  shifted: fixed,
  earlierImpactMs: fixed,
})

/** Whether a server is down, and this outage is not in any open failover record yet. */
function isNewlyDown(server: Server, { records, seen }: FailoverHistory, { judgement }: Situation): boolean {
  if (server.state !== 'down') return false
  const key = serverKey(server)
  // A new broker registers before it responds. Without replicas it has nothing that could fail over.
  const mayHaveReplicas =
    server.kind === 'broker' &&
    (judgement.hidesTopics || judgement.replication?.perBroker.has(Number(server.id)) !== false)
  if (!seen.has(key) && !mayHaveReplicas) return false
  return !records.some(({ until, members }) =>
    members.some((member) => serverKey(member) === key && until === undefined && member.backAt === undefined),
  )
}

/**
 * Whether the exporter missed the moment when the server went down, because the exporter was not running or was paused.
 */
function wasFoundDown({ kind, id, since }: Server, { seen }: FailoverHistory, { history, at }: Situation): boolean {
  if (kind !== 'broker') return !seen.has(serverKey({ kind, id }))
  const answeredAt = history.sessions.responses.get(Number(id))?.answeredAt
  if (answeredAt === undefined || answeredAt < history.startedAt) return true
  return (since ?? at.mono) - answeredAt > maxJudgementGapMs
}

/**
 * Whether a broker that counted as back never served: it registered without responding, or responded without
 * registering.
 */
function hasNotServedSince({ id, relistedAt, backAt = -Infinity }: FailedServer, { history, at }: Situation): boolean {
  const unlistedAt = history.deregistrations.unlistedAt.get(Number(id))
  return backAt === relistedAt || (unlistedAt !== undefined && wallOf(unlistedAt, at) < backAt)
}

function withFailure(
  records: readonly Failover[],
  server: Server,
  previous: Situation,
  current: Situation,
  isFound: boolean,
): readonly Failover[] {
  const { kind, id, host, reason, since, isUnregistered } = server
  const { at } = current
  // The time at which the server went down. If it was already down when the exporter started, the real time is unknown
  // and this is the time of the first probe.
  const now = wallOf(since ?? at.mono, at)
  const isSame = (other: FailedServer): boolean => other.kind === kind && other.id === id
  const share = kind === 'broker' && !isFound ? previous.judgement.replication?.perBroker.get(Number(id)) : undefined
  const member: FailedServer = {
    kind,
    id,
    host,
    cause: 'unknown',
    losses: 1,
    isFoundLost: isFound,
    lostAt: now,
    hasEnded: false,
    lastReason: reason,
    ...(kind === 'broker' && current.judgement.brokers.size === 1 && { isOnlyBroker: true }),
    // The broker was running but unreachable until now, so Kafka has treated it as alive. Its failed probes alone must
    // not report it as found down.
    ...(kind === 'broker' &&
      isFound &&
      current.history.runningUnreachable.aliveAt.has(Number(id)) && { neededAt: now }),
    hadNoQuorum: wasQuorumLostFirst(previous),
    confirmation: 'probable',
    ...(share && { leadersBefore: share.leaders, inSyncBefore: share.inSync }),
    ...(isUnregistered === true && { isUnregistered }),
  }
  const ongoing = records.findLast(({ until, members }) => until === undefined && members.some(isSame))
  if (ongoing !== undefined) {
    // If a restarted broker exits before it has answered a probe, its probes have failed without a break, and `now` is
    // the time of the previous failure. So the new failure is dated no earlier than the return.
    const failedAgain = (earlier: FailedServer): FailedServer => ({
      ...member,
      lostAt: Math.max(now, earlier.backAt ?? now),
      losses: earlier.losses + 1,
      earlierCauses: failureCausesOf(earlier),
      ...(hasNotServedSince(earlier, current) && { hasNeverServed: true }),
    })
    const members = ongoing.members.map((other) => (isSame(other) ? failedAgain(other) : other))
    return records.map((record) => (record === ongoing ? { ...ongoing, members } : record))
  }
  const together = records.findLast(
    ({ until, members }) =>
      until === undefined &&
      members.every(({ backAt }) => backAt === undefined) &&
      members.some(({ lostAt }) => now - lostAt <= sameFailoverWithinMs),
  )
  if (together === undefined) return [...records, { from: now, members: [member], quorumLostMs: 0, cost: noCost }]
  return records.map((record) => (record === together ? { ...record, members: [...record.members, member] } : record))
}

function follow(record: Failover, servers: ReadonlyMap<string, Server>, previous: Moment, current: Moment): Failover {
  const known = record.members.map((member) => followMember(member, servers.get(serverKey(member)), current))
  const voters = current.history.quorums.kraft?.voters ?? []
  const caused = known.map((member) => withCauseOfProcess(member, known, voters))
  const judged = withConfirmations({ ...record, members: caused }, current)
  const { quorumLostMs, members } = judged
  const hasNoQuorum = isQuorumStillLost(current, current.history.coordinator ?? 'zookeeper')
  const isLoading =
    pendingCoordinators(current.view, current.judgement.brokers)?.some(({ state }) => state === 'loading') === true
  // A record that has lost the quorum stays open until the quorum is seen to work. The return of its servers is not
  // enough: a controller responds before the election, and a restarted exporter has no verdict on the quorum yet.
  const quorum = current.judgement.quorums.get(current.history.coordinator ?? 'zookeeper')
  const mayStillBeLost = quorum?.leaderId === -1 || current.at.mono - current.judgement.startedAt < firstQuorumVerdictMs
  const awaitsQuorum = quorumLostMs > 0 && (hasNoQuorum || (mayStillBeLost && seemsAvailable(quorum) !== true))
  const isOver =
    !isLoading && !awaitsQuorum && !awaitsEpoch(judged) && members.every(({ overAt }) => overAt !== undefined)
  const hasOnlyServerPhases = quorumLostMs === 0 && record.coordinatorLoadMs === undefined
  const endedAt = (hasOnlyServerPhases ? endBeforeVerdictOf(members) : undefined) ?? current.at.wall
  const controllerChanged = current.history.controllerChanges.count > previous.history.controllerChanges.count
  return {
    ...judged,
    members,
    ...(!current.ledger.isKnown && current.ledger.unwritable.count > 0 && { hasGap: true }),
    quorumLostMs: quorumLostMs + (hasNoQuorum ? passedMs(previous, current) : 0),
    ...(isLoading && { coordinatorLoadMs: (record.coordinatorLoadMs ?? 0) + passedMs(previous, current) }),
    quorumElectedAt: record.quorumElectedAt ?? electedSince(record.from, current),
    controllerElectedAt: record.controllerElectedAt ?? (controllerChanged ? current.at.wall : undefined),
    until: isOver ? endedAt : undefined,
  }
}

const isSettled = ({ cause, overAt }: FailedServer): boolean => cause !== 'unknown' || overAt !== undefined

/** The time of the first leader election since `from` in Kafka's quorum (ZooKeeper or KRaft). */
function electedSince(
  from: number,
  { history: { quorums, coordinator = 'zookeeper' }, at }: Situation,
): number | undefined {
  const elections = quorums[coordinator]?.elections.recent ?? []
  return elections.map((election) => wallOf(election.at, at)).find((electedAt) => electedAt >= from)
}

/**
 * Whether a finished failover record was a false alarm. That is the case if no server exited or lost its session, and
 * the servers were unresponsive only briefly or only to the exporter.
 */
function isBlip({ from, until, members, dataLoss, totalSilence }: Failover): boolean {
  return (
    totalSilence?.outcome !== 'new_epoch' &&
    until !== undefined &&
    dataLoss === undefined &&
    members.every(
      ({ hasEnded: hasExited, givenUpAt, losses }) => !hasExited && givenUpAt === undefined && losses === 1,
    ) &&
    (until - from < minOutageMs || members.every(({ cause }) => cause === 'unknown'))
  )
}

/** Merges the newest record into an earlier one if the same servers failed in the same way within `repeatWithinMs`. */
function joinRepeats(records: readonly Failover[], situation: Situation): readonly Failover[] {
  const last = records.at(-1)
  const first = last && earlierOccurrence(records, last, situation)
  if (last === undefined || first === undefined) return records
  const members = last.members.map((member) => {
    const earlier = first.members.find((other) => serverKey(other) === serverKey(member))
    if (earlier === undefined) return member
    return { ...member, losses: member.losses + earlier.losses, earlierCauses: failureCausesOf(earlier, member) }
  })
  const loadMs = (first.coordinatorLoadMs ?? 0) + (last.coordinatorLoadMs ?? 0)
  const joined = {
    ...last,
    from: (first.shifted ?? first).from,
    members,
    quorumLostMs: first.quorumLostMs + last.quorumLostMs,
    ...(loadMs > 0 && { coordinatorLoadMs: loadMs }),
    earlierImpactMs: first.earlierImpactMs,
    hasGap: first.hasGap ?? last.hasGap,
    // `earlierOccurrence` joins no unconfirmed failover.
    isConfirmed: true,
    dataLoss: sumOfDataLosses([first.dataLoss, last.dataLoss]),
    cost: sumOfCosts(first.cost, last.cost),
    unrecordedCost:
      (first.unrecordedCost ?? last.unrecordedCost) && sumOfCosts(first.unrecordedCost, last.unrecordedCost),
  }
  return [...records.filter((record) => record !== last && record !== first), joined]
}

function earlierOccurrence(records: readonly Failover[], last: Failover, situation: Situation): Failover | undefined {
  if (last.members.some(({ cause }) => cause === 'unknown')) return undefined
  const isUndecided = last.members.some(({ kind, confirmation }) => kind === 'broker' && confirmation !== 'confirmed')
  if (isUndecided || isUnconfirmedFailover(last)) return undefined
  // Clean stops are separate operations, unless the record of episodes shows a loop.
  const isOperation = (member: FailedServer): boolean =>
    member.cause === 'clean_stop' && episodesOf(situation, member).instability?.pattern !== 'restarts'
  if (last.members.every(isOperation)) return undefined
  const signatureOf = ({ members }: Failover): string =>
    members
      .map((member) => `${serverKey(member)} ${member.cause} ${member.reason ?? ''}`)
      .sort()
      .join()
  return records.findLast(
    (record) =>
      record !== last &&
      record.until !== undefined &&
      !isUnconfirmedFailover(record) &&
      last.from >= record.from &&
      last.from - record.until < repeatWithinMs &&
      signatureOf(record) === signatureOf(last),
  )
}

/** Removes the impact and the time without a quorum from a failover that is not confirmed. */
export function withoutUnconfirmedImpact(record: Failover): Failover {
  if (!isUnconfirmedFailover(record)) return record
  return { ...record, cost: noCost, quorumLostMs: 0, coordinatorLoadMs: undefined, earlierImpactMs: undefined }
}

/** The duration of each phase of a server's failover, in seconds. undefined if the start or end was not observed. */
export function phasesOf({ kind, lostAt, givenUpAt, electedAt, overAt, isRemoved }: FailedServer) {
  const between = (from: number | undefined, to: number | undefined): number | undefined =>
    from !== undefined && to !== undefined && to >= from ? (to - from) / 1_000 : undefined
  const recoversFrom = kind === 'broker' ? givenUpAt && Math.max(givenUpAt, electedAt ?? 0) : lostAt
  return {
    detect: between(lostAt, givenUpAt),
    elect: between(givenUpAt, electedAt),
    recover: isRemoved === true ? undefined : between(recoversFrom, overAt),
  }
}

const phaseBounds = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 20, 30, 60, 120, 300, 900, 3_600, 14_400]

/**
 * The failed servers whose state changed between two lists of failover records.
 * - `settled`: the cause of the server's failure has become final.
 * - `over`: the server's failover has finished.
 */
export function changedFailures(
  before: readonly Failover[],
  now: readonly Failover[],
): { readonly settled: readonly FailedServer[]; readonly over: readonly FailedServer[] } {
  const keyOf = ({ kind, id, lostAt }: FailedServer): string => `${kind} ${id} ${lostAt}`
  const newly = (holds: (member: FailedServer) => boolean): readonly FailedServer[] => {
    const matching = (all: readonly Failover[]): readonly FailedServer[] =>
      all.flatMap(({ members }) => members.filter(holds))
    const known = new Set(matching(before).map(keyOf))
    return matching(now).filter((member) => !known.has(keyOf(member)))
  }
  return {
    settled: newly(isSettled),
    over: newly(({ overAt }) => overAt !== undefined),
  }
}

function nextTallies({ records: before, tallies }: FailoverHistory, records: readonly Failover[]): FailoverTallies {
  const { settled, over } = changedFailures(before, records)
  if (settled.length === 0 && over.length === 0) return tallies
  const losses = tallies.losses.map((loss) => {
    return { ...loss, count: loss.count + settled.filter((member) => isSameClass(member, loss)).length }
  })
  const phases = [...tallies.phases]
  for (const member of over) {
    for (const [phase, seconds] of Object.entries(phasesOf(member))) {
      if (seconds === undefined) continue
      const found = phases.findIndex((other) => isSameClass(other, member) && other.phase === phase)
      const observed = observe(phases[found]?.seconds ?? emptyHistogram(phaseBounds), [seconds])
      phases[found < 0 ? phases.length : found] = { kind: member.kind, cause: member.cause, phase, seconds: observed }
    }
  }
  return { losses, phases }
}
