/**
 * The impact of each failover, as a query on the record of downtime. A failover explains a period that overlaps it, if it
 * cost the quorum or a broker with a replica of the period's partitions. Each moment goes to one failover only, so the
 * costs of overlapping failovers add up to the time of their incident.
 *
 * Example: broker 1 crashes at 0 s and broker 2 at 10 s, and a partition of both takes no writes until 40 s. The first
 * failover costs 10 s, and the second 30 s.
 */
import { subjectOf, type Downtime } from '../../records/downtime.ts'
import type { Failover, FailoverCost } from '../../records/failovers.ts'
import {
  disbelievedFailures,
  periodsIn,
  sizeOf,
  stepsOf,
  type FoundPeriod,
  type Interval,
} from '../downtime/queries.ts'
import { isFinal } from './confirmation.ts'
import { chronicMs } from '../ledger/ledger.ts'
import { minOutageMs } from './server-loss.ts'

export const noCost: FailoverCost = { unwritable: 0, unwritableMs: 0, unwrittenRecords: 0, groups: [] }

const maxGroups = 20

export function sumOfCosts(a = noCost, b = noCost): FailoverCost {
  return {
    unwritable: Math.max(a.unwritable, b.unwritable),
    unwritableMs: a.unwritableMs + b.unwritableMs,
    unwrittenRecords: a.unwrittenRecords + b.unwrittenRecords,
    groups: [...new Set([...a.groups, ...b.groups])].slice(0, maxGroups),
  }
}

/** The part of a period of downtime that a failover explains, and that may therefore count towards its cost. */
interface Claim extends Interval {
  readonly failover: Failover
  readonly period: FoundPeriod
  /** The failover's start, and the time of each failure of its brokers. All claims of a failover share the list. */
  readonly failedAt: readonly number[]
}

function claimsOf(failover: Failover, periods: readonly FoundPeriod[], downtime: Downtime): readonly Claim[] {
  const { from, until = Infinity, members, quorumLostMs } = failover
  const overlapping = periods.filter((period) => period.from < until && period.until >= from)
  if (overlapping.length === 0) return []
  const disbelieved = new Set(disbelievedFailures(downtime))
  const failures = downtime.failures.filter(
    (failure) =>
      failure.lostAt >= from - minOutageMs &&
      failure.from < until &&
      members.some(({ kind, id }) => kind === 'broker' && id === String(failure.broker)) &&
      !disbelieved.has(failure),
  )
  const failedAt = [from, ...failures.map((failure) => failure.from)]
  const brokers = new Set(failures.map(({ broker }) => broker))
  return overlapping.flatMap((period) => {
    // Groups also stall while their coordinator loads, so a failover explains any group that is blocked during it.
    const isOfGroups = period.kind === 'blocked'
    if (!isOfGroups && quorumLostMs === 0 && !period.brokers.some((id) => brokers.has(id))) return []
    // A stall can begin before the broker that causes it goes down, and outlast its return. So a claim reaches up to
    // `chronicMs` beyond each end of the failover, unless the period was already chronic when the failover began.
    const reachMs = isOfGroups || from - period.from > chronicMs ? 0 : chronicMs
    const claim = { from: Math.max(period.from, from - reachMs), until: Math.min(period.until, until + reachMs) }
    return { ...claim, failover, period, failedAt }
  })
}

/**
 * The failover that gets the moment `at`. The first choice is one that is in progress then, the second one that is over,
 * and the last one that has yet to begin. Among equals it is the one whose server failed last, and then the one
 * that began last.
 */
function ownerAt(at: number, claims: readonly Claim[]): Failover | undefined {
  const rankOf = ({ failover: { from, until = Infinity } }: Claim): number => (at < from ? 0 : at < until ? 2 : 1)
  const lastFailure = ({ failedAt, failover }: Claim): number =>
    failedAt.findLast((time) => time <= at) ?? -failover.from
  return claims
    .toSorted((a, b) => rankOf(a) - rankOf(b) || lastFailure(a) - lastFailure(b) || a.failover.from - b.failover.from)
    .at(-1)?.failover
}

/** The failover with its start and end at the times at which the record of downtime has them. */
const onPresentClock = (failover: Failover): Failover => ({ ...failover, ...failover.shifted })

/** What each failover cost in the interval, and how much of its time without writes came before its start. */
function costsIn(downtime: Downtime, interval: Interval, records: readonly Failover[]) {
  const failovers = records.map(onPresentClock)
  const periods = [...periodsIn(downtime, 'unwritable', interval), ...periodsIn(downtime, 'blocked', interval)]
  const claims = failovers.flatMap((failover) => claimsOf(failover, periods, downtime))
  // The owner can change at each failure and at each end. A crash loop has hundreds of claims and of failures, so the
  // times are collected once for each failover.
  const failedAtOf = new Map(claims.map(({ failover, failedAt }) => [failover, failedAt]))
  const cuts = [...failedAtOf].flatMap(([{ from, until = from }, failedAt]) => [...failedAt, until])
  const sums = new Map(
    failovers.map((each) => [each, { ms: 0, earlierMs: 0, peak: 0, blocked: new Set<FoundPeriod>() }]),
  )
  for (const { from, until, active } of stepsOf(claims, cuts)) {
    const { unwritable = [], blocked = [] } = Object.groupBy(active, ({ period }) => period.kind)
    const owner = ownerAt(from, unwritable.length > 0 ? unwritable : blocked)
    const sum = owner && sums.get(owner)
    if (owner === undefined || sum === undefined) continue
    for (const { period } of blocked) sum.blocked.add(period)
    if (unwritable.length === 0) continue
    sum.ms += until - from
    if (from < owner.from) sum.earlierMs += until - from
    sum.peak = Math.max(sum.peak, sizeOf(new Set(unwritable.map(({ period }) => period))))
  }
  return [...sums.values()].map(({ ms, earlierMs, peak, blocked }) => {
    const keys = [...blocked].flatMap((period) => [...period.keys.subarray(0, maxGroups)])
    const groups = keys.flatMap((key) => downtime.subjects[subjectOf(key)]?.name ?? [])
    return { cost: { ...noCost, unwritable: peak, unwritableMs: ms, groups }, earlierMs }
  })
}

/** Brings the costs up to date. Returns the same list if none can have changed. */
export function withCosts(failovers: readonly Failover[], before: Downtime, now: Downtime): readonly Failover[] {
  const records = now.keptFrom === before.keptFrom ? failovers : withDroppedCosts(failovers, before, now.keptFrom)
  if (now.open.length === 0 && now.closed === before.closed && now.failures === before.failures) return records
  // A finished failover keeps its cost once all that it overlaps is over and decided.
  // A period that was continued through a gap begins before the failure on which it rests.
  const pending = before.failures.filter((failure) => !isFinal(failure))
  const inDoubt = pending.flatMap(({ id }) => before.closed.filter(({ restsOn }) => restsOn.includes(id)))
  const undecided = [...before.open, ...now.open, ...pending, ...inDoubt]
  const finalUntil = Math.min(now.knownAt, ...undecided.map(({ from }) => from))
  const endsAfter = (at: number) => (record: Failover) => {
    const { until } = onPresentClock(record)
    return until === undefined || (until >= at && until <= now.knownAt)
  }
  const startOf = (some: readonly Failover[]): number => Math.min(...some.map((each) => onPresentClock(each).from))
  const unfinished = records.filter(endsAfter(finalUntil))
  if (unfinished.length === 0) return records
  // A record of repeated failures begins with the first failure, so it overlaps the failovers between the repeats. Their
  // costs are computed again too, so that no time is counted twice.
  const mayChange = endsAfter(Math.min(finalUntil, startOf(unfinished)))
  const costs = costsIn(now, { from: startOf(records.filter(mayChange)) - chronicMs, until: Infinity }, records)
  return records.map((record, i) => {
    const { cost, earlierMs = 0 } = costs[i] ?? {}
    if (!mayChange(record)) return record
    return {
      ...record,
      cost: { ...sumOfCosts(record.unrecordedCost, cost), unwrittenRecords: record.cost.unwrittenRecords },
      // Impact from before the failure is reported only from `minOutageMs` on. Less can come from the order of the polls.
      ...(record.unrecordedCost === undefined && { earlierImpactMs: earlierMs >= minOutageMs ? earlierMs : undefined }),
    }
  })
}

/** Adds to `unrecordedCost` what each failover cost before `until`, because the record of downtime drops that time. */
function withDroppedCosts(records: readonly Failover[], before: Downtime, until: number): readonly Failover[] {
  const costs = costsIn(before, { from: 0, until }, records)
  return records.map((record, i) => {
    const { cost = noCost } = costs[i] ?? {}
    const isFree = cost.unwritableMs === 0 && cost.groups.length === 0
    return isFree ? record : { ...record, unrecordedCost: sumOfCosts(record.unrecordedCost, cost) }
  })
}
