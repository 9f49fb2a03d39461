/** Checks an incident's worst moment and the duration of its impact against what the client suffered. */
import { coveredMs, overlaps, union, widened, type Period } from '../periods.ts'
import { verdictOf, type StoryTruth, type Told, type Verdict } from './truth.ts'

/** The tolerance for each period, the same as for a topic's time without writes. */
const TOLERANCE_MS = 3_000
/**
 * The share of the highest cost that the stated worst moment must reach. Two intervals of similar cost may be ranked
 * either way, for example if one of them also stopped reads.
 */
const WORST_SHARE = 0.5

/** A summary calls this share of the impact the whole time. */
const WHOLE_SHARE = 0.9

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

/** The interval with the greatest product of its length and the partitions that failed throughout it. */
function costliest(failures: readonly Period[]): { partitions: number; ms: number } {
  let worst = { partitions: 0, ms: 0 }
  for (const { from } of failures) {
    const lengths = failures.filter((each) => each.from <= from).map(({ until }) => until - from)
    for (const [index, ms] of lengths.sort((a, b) => b - a).entries())
      if ((index + 1) * ms > worst.partitions * worst.ms) worst = { partitions: index + 1, ms }
  }
  return worst
}

export function checkWorstMoment(told: Told, { certain, possible }: StoryTruth): Verdict | undefined {
  const own = certain
    .map(({ from, until }) => ({ from: Math.max(from, told.from), until: Math.min(until, told.until) }))
    .filter(({ from, until }) => until - from > TOLERANCE_MS)
  if (own.length === 0) return undefined
  const { partitions, ms } = costliest(own)
  const real = `the client's worst was ${partitions} partitions for ${seconds(ms)}`
  const { worst } = told
  if (worst === undefined) return { outcome: 'violated', text: `no worst moment; ${real}` }
  const cost = possible.reduce((sum, failure) => sum + coveredMs([failure], widened(worst, TOLERANCE_MS / 2)), 0)
  const suffered = union(possible.map((failure) => widened(failure, TOLERANCE_MS)))
  const liesWithin = suffered.some(({ from, until }) => from <= worst.from && worst.until <= until)
  return verdictOf(
    liesWithin && cost >= WORST_SHARE * partitions * ms,
    `"${worst.text}" ${liesWithin ? `cost ${seconds(cost)} over all partitions` : 'includes time without failures'}; ${real}`,
  )
}

const amountOf = (text = ''): number => Number(text.replaceAll(',', ''))

function msOf(duration: string): number {
  const [minutes, rest] = [/(\d+) min/, /([\d.]+) s/].map((unit) => amountOf(unit.exec(duration)?.[1]))
  return (60 * (minutes ?? 0) + (rest ?? 0)) * 1_000
}

/** For how long at least `partitions` of the failures overlapped. */
function msWithAtLeast(partitions: number, failures: readonly Period[]): number {
  const edges = failures.flatMap(({ from, until }) => [from, until]).sort((a, b) => a - b)
  return edges.reduce((sum, at, index) => {
    const failing = failures.filter(({ from, until }) => from <= at && at < until)
    return failing.length >= partitions ? sum + (edges[index + 1] ?? at) - at : sum
  }, 0)
}

/**
 * Reads each number of partitions with the duration beside it, as a person does: "up to 8" is read as 8, and "1 to 8"
 * as 1. It needs a client on every partition.
 */
export function checkExtents(told: Told, impactSentence: string, { possible }: StoryTruth): Verdict | undefined {
  const failures = possible.filter((each) => overlaps(each, told)).map((each) => widened(each, TOLERANCE_MS))
  const text = `${told.worst?.text ?? ''}. ${impactSentence}`
  const claims = [
    /(?<least>[\d,]+)(?: to [\d,]+)? (?:partitions? (?:offline|without writes)|of them|partitions(?= for [^,]* of that time)) for (?<duration>(?:at least |[\d.]+ (?:min|s) ?)+)/g,
    /Clients [a-z ]+ for (?<duration>[^:]+): (?:up to )?(?<least>[\d,]+) [^;]*acks=all(?! for)/g,
    /\((?<least>1) partition\)(?: took no writes with acks=all)? for (?<duration>(?:at least |[\d.]+ (?:min|s) ?)+)/g,
  ].flatMap((pattern) => [...text.matchAll(pattern)])
  const verdicts = claims.map(({ 0: claim, groups = {} }) => {
    const [least, duration = ''] = [groups['least'], groups['duration']]
    const realMs = msWithAtLeast(amountOf(least), failures)
    return verdictOf(
      WHOLE_SHARE * msOf(duration) <= realMs + TOLERANCE_MS,
      `"${claim}", at the client for at most ${seconds(realMs)}`,
    )
  })
  return verdicts.find(({ outcome }) => outcome === 'violated') ?? verdicts[0]
}

export function checkImpactSum(told: Told, { certain, possible }: StoryTruth): Verdict | undefined {
  const totalOf = (failures: readonly Period[], toleranceMs: number): number =>
    union(failures)
      .filter((period) => overlaps(period, told))
      .reduce((sum, period) => sum + Math.max(0, coveredMs([period], told) + toleranceMs), 0)
  const [leastMs, mostMs] = [totalOf(certain, -TOLERANCE_MS), Math.max(TOLERANCE_MS, totalOf(possible, TOLERANCE_MS))]
  if (told.impactMs === 0 && leastMs === 0) return undefined
  return verdictOf(
    leastMs <= told.impactMs && told.impactMs <= mostMs,
    `${seconds(told.impactMs)} stated, ${seconds(totalOf(certain, 0))} to ${seconds(totalOf(possible, 0))} at the client`,
  )
}
