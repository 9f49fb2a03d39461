/**
 * Measures how long each timed kind of fault (a condition) has lasted, and decides when it is overdue, which fires its
 * alert. Readings and waits are in faults/kinds.ts. maintenance.ts then exempts the conditions that are expected during
 * maintenance.
 */
import type { Instant } from '../../../model/time/instant.ts'
import type { View } from '../../../model/view.ts'
import type { FaultReading, TimedRow } from './fault.ts'
import { conditionNames, faultKinds } from './kinds.ts'
import type { Judgement } from '../../judgement.ts'
import { isUnusable, unwritableBeforeUnusable } from '../../subjects/partitions/health.ts'
import { nothingAdded, type Adding } from '../../subjects/partitions/reassignments.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import type { ConditionName, ConditionState } from '../../records/faults.ts'
import { recurrenceOf, withoutOld } from '../../subjects/episodes/recurrence.ts'

const rowOf = (condition: ConditionName): TimedRow => faultKinds[condition]

/**
 * The window in which the durations of stalls are added up. A follower that keeps rejoining the ISR stalls writes again
 * and again, each time for less than the limit.
 */
const recurrenceWindowMs = 300_000
/** A broker that went down at most this long before a stall was detected is taken to be its cause. */
const stallDetectionMs = 15_000

/** Maps an urgent sub-condition to its general condition. */
export const urgentParts: ReadonlyMap<string, string> = new Map(
  conditionNames.flatMap((name) => {
    const { partOf } = rowOf(name)
    return partOf === undefined ? [] : [[name, partOf] as const]
  }),
)

export const groupStallCauses: ReadonlySet<ConditionName> = new Set(
  conditionNames.filter((name) => rowOf(name).stallsGroups),
)

/**
 * Updates the duration of each condition. The exporter tracks durations itself, because Prometheus scrapes too rarely
 * to distinguish two short failovers from one long outage.
 */
export function nextConditions(
  before: readonly ConditionState[],
  view: View,
  judgement: Judgement,
  now: Instant,
  isNeeded: (quorum: QuorumKind) => boolean,
  adding: Adding = nothingAdded,
  mayLosePackets = false,
): readonly ConditionState[] {
  // Index only the conditions that have a history. This runs for every fact, and on a healthy cluster there are none.
  const known = new Map(before.filter(hasHistory).map((entry) => [keyOf(entry), entry]))
  const previousOf = (entry: ConditionKey) => (known.size === 0 ? undefined : known.get(keyOf(entry)))
  const measured = { view, judgement, isNeeded, adding, mayLosePackets }
  const timed = (condition: ConditionName, reading: FaultReading): ConditionState => {
    const { broker = '', kind = '', from, waitSeconds = rowOf(condition).waitSeconds } = reading
    const previous = previousOf({ condition, broker, kind })
    const holds = reading.holds === false && isMaskedByLeaderLoss(previous, judgement) ? undefined : reading.holds
    const entry: ConditionState = {
      condition,
      broker,
      kind,
      holds,
      heldSince: undefined,
      since: undefined,
      isOverdue: holds,
    }
    if (reading.restartsTimer === true) return entry
    if (holds === undefined) return { ...entry, heldSince: previous?.heldSince, since: previous?.since }
    if (!holds) return entry
    const heldSince = Math.min(previous?.heldSince ?? now.mono, reading.heldSince ?? Infinity)
    // A partition's start time is on the wall clock, and that clock may have been adjusted since. So use the start time
    // only if it lies between `heldSince` and now.
    const began = from === undefined ? heldSince : from - now.wall + now.mono
    const isPossible = began >= heldSince && began <= now.mono
    const since = isPossible ? began : heldSince
    const staysOverdue = reading.staysOverdue === true && previous?.isOverdue === true
    return { ...entry, heldSince, since, isOverdue: staysOverdue || now.mono - since >= waitSeconds * 1_000 }
  }
  const conditions: ConditionState[] = []
  for (const name of conditionNames) {
    for (const reading of rowOf(name).read(measured)) conditions.push(timed(name, reading))
  }
  return withDependencies(
    conditions.map((entry) =>
      entry.condition === 'writes_stalled' ? withRecurrence(entry, previousOf(entry), conditions, now.mono) : entry,
    ),
  ).map((entry) => withHiddenTopics(entry, previousOf(entry), view))
}

/**
 * Reports an outage as unknown, and not as over, while ACLs hide more topics than before. A revoked ACL takes failing
 * partitions out of the metadata, which is no recovery.
 */
function withHiddenTopics(entry: ConditionState, previous: ConditionState | undefined, view: View): ConditionState {
  const hidden = view.topology?.value.deniedTopics.length
  const isOutage = entry.isOverdue === true && rowOf(entry.condition).rows !== undefined
  const hiddenBefore = previous?.hiddenBefore ?? (isOutage ? hidden : undefined)
  if (hiddenBefore === undefined) return entry
  if (entry.holds !== false) return { ...entry, hiddenBefore }
  const isAllVisible = hidden !== undefined && hidden <= hiddenBefore
  return isAllVisible ? entry : { ...entry, holds: undefined, isOverdue: undefined, hiddenBefore }
}

function hasHistory({ heldSince, since, isOverdue, periods, hiddenBefore }: ConditionState): boolean {
  return isOverdue === true || (heldSince ?? since ?? periods ?? hiddenBefore) !== undefined
}

/** Makes a stall overdue once it and the recent stalls together have lasted as long as the limit. */
function withRecurrence(
  entry: ConditionState,
  previous: ConditionState | undefined,
  conditions: readonly ConditionState[],
  now: number,
): ConditionState {
  const { holds, heldSince } = entry
  const recent = withoutOld(previous?.periods ?? [], now)
  const began = heldSince ?? previous?.heldSince
  const earlier = recent.filter(({ from }) => from < (began ?? Infinity))
  if (holds === true && heldSince !== undefined) {
    const periods = [...earlier, { from: heldSince, until: now }]
    const thresholds = [{ count: 1, totalMs: faultKinds.writes_stalled.waitSeconds * 1_000 }]
    const recurrence = recurrenceOf(periods, { windowMs: recurrenceWindowMs, thresholds }, now)
    return { ...entry, periods, isOverdue: recurrence !== undefined }
  }
  // Forget a stall that ended with the failover of a broker, so that a series of ordinary failovers sends no page.
  const periods = holds === false && began !== undefined && hasBrokerFailedSince(conditions, began) ? earlier : recent
  return periods.length === 0 ? entry : { ...entry, periods }
}

function hasBrokerFailedSince(conditions: readonly ConditionState[], stallBegan: number): boolean {
  return conditions.some(
    ({ condition, heldSince }) =>
      condition === 'broker_down' && heldSince !== undefined && heldSince >= stallBegan - stallDetectionMs,
  )
}

/**
 * Whether a condition cleared only because its partitions got worse. A partition that rejected or stalled writes and
 * then lost its leader is no longer counted by the condition, although it has not recovered.
 *
 * `under_min_isr` is masked even before it is overdue, because a leader that keeps pausing would otherwise restart the
 * wait and prevent the page. A stall is masked only once it is overdue, because `withRecurrence` adds up short stalls.
 */
function isMaskedByLeaderLoss(previous: ConditionState | undefined, { health }: Judgement): boolean {
  if (previous === undefined || health === undefined || rowOf(previous.condition).needsLeader !== true) return false
  const isPendingStall = previous.isOverdue === false && previous.condition !== 'under_min_isr'
  if (previous.heldSince === undefined || isPendingStall) return false
  return health.state.some((state, row) => isUnusable(state) && unwritableBeforeUnusable(health, row) !== undefined)
}

/** Applies the rules by which one condition makes another overdue, or keeps it from becoming overdue. */
function withDependencies(conditions: readonly ConditionState[]): readonly ConditionState[] {
  if (!conditions.some(({ holds }) => holds === true)) return conditions
  const overdue = new Set<string>(
    conditions.flatMap(({ condition, isOverdue }) => (isOverdue === true ? [condition] : [])),
  )
  for (const [part, whole] of urgentParts) if (overdue.has(part)) overdue.add(whole)
  const reasons = conditions.filter(({ condition, holds }) => holds === true && groupStallCauses.has(condition))
  if (reasons.length > 0 && !reasons.some(({ condition }) => overdue.has(condition))) overdue.delete('stalled_groups')
  const isClusterWide = ({ broker, kind }: ConditionState): boolean => broker === '' && kind === ''
  return conditions.map((entry) =>
    entry.holds === true && isClusterWide(entry) ? { ...entry, isOverdue: overdue.has(entry.condition) } : entry,
  )
}

export function isSameCondition(a: ConditionState, b: ConditionState): boolean {
  return keyOf(a) === keyOf(b)
}

type ConditionKey = Pick<ConditionState, 'condition' | 'broker' | 'kind'>

function keyOf({ condition, broker, kind }: ConditionKey): string {
  return `${condition} ${broker} ${kind}`
}
