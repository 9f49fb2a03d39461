/**
 * Keeps the record of downtime (records/downtime.ts). The ledger decides when a partition's fault begins and ends, and
 * this file records that as periods. Nothing is taken back here: queries.ts leaves out what rests on a refuted failure.
 */
import { eachOf, fieldsOf, fixed, time } from '../../../model/time/time-shift.ts'
import type { SourceStatus } from '../../../model/source-status.ts'
import {
  keysPerSubject,
  subjectOf,
  type BrokerFailure,
  type Downtime,
  type DowntimePeriod,
  type ObservationGap,
} from '../../records/downtime.ts'
import type { FailoverRecords } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { isOutageOutOfSight } from '../failovers/recovery-proofs.ts'
import { maxJudgementGapMs, type Ledger } from '../ledger/ledger.ts'
import { affectedGroups, affectedPartitions, Doubts, type Present } from './affected.ts'
import { nextFailures } from './broker-failures.ts'
import { fingerprintOf, outlastsGap } from './gaps.ts'
import { regroup, Subjects, type Affected } from './grouping.ts'

export const noDowntime: Downtime = {
  keptFrom: 0,
  knownAt: 0,
  judgedAt: 0,
  fingerprint: 0,
  subjects: [],
  open: [],
  closed: [],
  failures: [],
  isKnown: false,
  lastGap: undefined,
  settledAt: 0,
  observedMs: 0,
}

/** How long a closed period is kept, which is as long as an incident. */
const retentionMs = 30 * 86_400_000
/** The most closed periods that are kept. */
export const maxPeriods = 2_000
/** The most keys in all closed periods together. A partition has one key of 8 bytes in each of its periods. */
const maxKeys = 2_000_000

interface Moment extends Situation {
  readonly ledger: Ledger
  readonly failovers: FailoverRecords
  readonly sources: ReadonlyMap<string, SourceStatus>
}

/** Advances the record by one judgement. It visits the partitions only after a gap, or if the ledger has a change. */
export function nextDowntime(last: Downtime, previous: Moment, current: Moment): Downtime {
  const { at, ledger, judgement, failovers } = current
  if (judgement.reachable === undefined) return last
  const now = Math.max(at.wall, last.judgedAt)
  const failures = nextFailures(last.failures, previous.failovers.records, failovers.records, now)
  const before = { ...withinLimits(last, now), failures, judgedAt: now }
  const { recorded } = ledger
  const isKnown = ledger.isKnown && (ledger.unwritable.count > 0 || !isOutageOutOfSight(current))
  if (!isKnown || recorded === undefined) return { ...before, isKnown: false }
  const isAfterGap = !last.isKnown || at.mono - previous.at.mono > maxJudgementGapMs
  const fingerprint = judgement.partitions ? fingerprintOf(judgement.partitions, recorded.down) : last.fingerprint
  const downtime = {
    ...(isAfterGap ? withGap(before, now) : before),
    isKnown,
    knownAt: now,
    fingerprint,
    settledAt: Math.max(last.settledAt, now - Math.round(ledger.now - ledger.settledUntil)),
    observedMs: last.observedMs + (isAfterGap ? 0 : at.mono - previous.at.mono),
  }
  if (downtime.open.length + ledger.unwritable.count + (ledger.blocked?.length ?? 0) === 0) return downtime

  const newlyDown = [...recorded.down].filter((id) => previous.ledger.recorded?.down.has(id) !== true)
  const lostAt = newlyDown.map((id) => failures.findLast(({ broker }) => broker === id)?.lostAt ?? now)
  const present = (): Present => ({
    ...current,
    doubts: new Doubts(failures, recorded.down),
    earliest: downtime.lastGap?.until ?? 0,
    settledAt: last.settledAt,
    failedAt: Math.min(now, ...lostAt),
  })
  const isNew = isAfterGap || recorded !== previous.ledger.recorded
  const next = (isNew ? (['unwritable', 'unreadable'] as const) : []).reduce(
    (each: Downtime, kind) =>
      withPeriods(each, affectedPartitions(kind, recorded.health, failovers.records, present())),
    downtime,
  )
  return isNew || ledger.blocked !== previous.ledger.blocked ? withGroups(next, downtime, present()) : next
}

/** Ends the open periods at the start of a gap in observation. */
function withGap(downtime: Downtime, now: number): Downtime {
  const { knownAt, fingerprint, open, closed } = downtime
  const cut = open.map((period) => ({ ...period, until: knownAt }))
  const lastGap = { from: knownAt, until: now, fingerprint, isBridged: false }
  return { ...downtime, open: [], closed: cut.length === 0 ? closed : [...closed, ...cut], lastGap }
}

/** Updates the periods of one kind. The last gap counts as observed once a period has been continued through it. */
function withPeriods(downtime: Downtime, affected: Affected): Downtime {
  const { open, closed, lastGap, observedMs } = downtime
  const isOfKind = ({ kind }: DowntimePeriod): boolean => kind === affected.kind
  const subjects = new Subjects(downtime.subjects)
  const gap = lastGap ?? { from: 0, until: 0, fingerprint: 0, isBridged: true }
  const periods = regroup(open.filter(isOfKind), {
    affected,
    subjects,
    beforeGap: closed.filter((period) => isOfKind(period) && period.until === gap.from),
    startAcrossGap: (since) => (outlastsGap(downtime, since) ? gap.from : since),
  })
  const ended = periods.filter(({ until }) => until !== undefined)
  const isNewlyBridged = !gap.isBridged && periods.some(({ from }) => from === gap.from)
  return {
    ...downtime,
    subjects: subjects.all,
    open: [...open.filter((period) => !isOfKind(period)), ...periods.filter(({ until }) => until === undefined)],
    closed: ended.length === 0 ? closed : [...closed, ...ended],
    ...(isNewlyBridged && { lastGap: { ...gap, isBridged: true }, observedMs: observedMs + gap.until - gap.from }),
  }
}

/**
 * Updates the periods of blocked groups. If partitions have recovered since `before`, the groups that are no longer
 * blocked get the same end, because that time is more exact than the polls of the groups.
 */
function withGroups(downtime: Downtime, before: Downtime, present: Present): Downtime {
  const { closed, knownAt } = downtime
  const ends = closed.slice(before.closed.length).flatMap(({ kind, until = 0 }) => (kind === 'unwritable' ? until : []))
  const earliest = Math.max(present.earliest, closed.findLast(({ kind }) => kind === 'blocked')?.until ?? 0)
  const endedAt = ends.length === 0 ? knownAt : Math.max(...ends)
  return withPeriods(downtime, affectedGroups(present.ledger.blocked ?? [], endedAt, { ...present, earliest }))
}

/**
 * Drops the closed periods that have expired or exceed a limit, oldest first, and advances `keptFrom` to their end. When
 * a reader sees `keptFrom` advance, it queries the dropped time in the previous record and keeps the result. A quarter of
 * each limit is freed at once, so that the limits are seldom reached.
 */
function withinLimits(downtime: Downtime, now: number): Downtime {
  const { closed, open } = downtime
  let keys = closed.reduce((sum, period) => sum + period.keys.length, 0)
  const isExpired = (period?: DowntimePeriod): boolean => now - (period?.until ?? now) > retentionMs
  if (closed.length <= maxPeriods && keys <= maxKeys && !isExpired(closed[0])) return downtime
  let { keptFrom } = downtime
  for (const [i, period] of closed.toSorted((a, b) => (a.until ?? 0) - (b.until ?? 0)).entries()) {
    if (closed.length - i <= 0.75 * maxPeriods && keys <= 0.75 * maxKeys && !isExpired(period)) break
    keptFrom = Math.max(keptFrom, period.until ?? 0)
    keys -= period.keys.length
  }
  const kept = closed.filter(({ until = 0 }) => until > keptFrom)

  // Drop the subjects that no period has any more. That lowers the later subjects' indexes, and so their keys.
  const isUsed = new Uint8Array(downtime.subjects.length)
  for (const period of [...open, ...kept]) for (const key of period.keys) isUsed[subjectOf(key)] = 1
  let unused = 0
  const unusedBefore = Array.from(isUsed, (flag) => (unused += 1 - flag))
  const renumbered = (period: DowntimePeriod): DowntimePeriod => ({
    ...period,
    keys: period.keys.map((key) => key - (unusedBefore[subjectOf(key)] ?? 0) * keysPerSubject),
  })
  const subjects = downtime.subjects.filter((_, index) => isUsed[index] === 1)
  return { ...downtime, keptFrom, subjects, open: open.map(renumbered), closed: kept.map(renumbered) }
}

const periods = eachOf(
  fieldsOf<DowntimePeriod>({
    from: time,
    until: time,
    keys: fixed,
    brokers: fixed,
    restsOn: fixed,
    ofUsers: fixed,
    allOfUsers: fixed,
  }),
)

/** 0 stands for "never", and stays. */
const timeOrNever: typeof time = (value, step) => (value === 0 ? 0 : time(value, step))

export const shiftDowntime = fieldsOf<Downtime>({
  keptFrom: timeOrNever,
  knownAt: timeOrNever,
  judgedAt: timeOrNever,
  fingerprint: fixed,
  subjects: fixed,
  open: periods,
  closed: periods,
  failures: eachOf(fieldsOf<BrokerFailure>({ id: fixed, broker: fixed, from: time, lostAt: time, decidedAt: time })),
  lastGap: fieldsOf<ObservationGap>({ from: timeOrNever, until: time, fingerprint: fixed }),
  settledAt: timeOrNever,
  observedMs: fixed,
})
