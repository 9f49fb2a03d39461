/**
 * Compares a disturbed exporter with its undisturbed twin: it must give the same answer, or "unknown" until the next
 * poll. "From outside" marks each rule that allows for what a gap in the polls really hides. None of these rules
 * applies to a disturbance without a gap.
 */
import type { Violation } from './judge.ts'
import type { Poll } from './play.ts'
import { pollSeconds, type Story } from './story.ts'

export function* compareTwins(story: Story, calm: readonly Poll[], disturbed: readonly Poll[]): Iterable<Violation> {
  const { at, seconds } = story.disturbance
  if (hidesOrderOfLoss(story, calm)) return
  // From outside, what happened between the two polls around a gap has no exact time. An answer may shift by that much.
  const shift = seconds === 0 ? 0 : seconds + pollSeconds
  for (const poll of disturbed) {
    const { second, answer, isBlind } = poll
    if (second < at || second + shift > story.seconds) continue
    const near = calm.filter((other) => Math.abs(other.second - second) <= shift).map((other) => other.answer)
    const allowed = [...near.map(({ diagnosis }) => diagnosis), ...withLessEvidence(story, calm, poll)]
    if (!allowed.includes(answer.diagnosis))
      yield { signature: `twin: ${answer.diagnosis} instead of ${diagnosesIn(calm, second, second).join()}`, second }
    if (isBlind) continue
    if (near.every(({ skipped }) => skipped < answer.skipped)) yield { signature: 'twin: counts more skips', second }
    if (near.every(({ skipped }) => skipped > answer.skipped)) yield { signature: 'twin: counts fewer skips', second }
  }
}

/**
 * Whether the gap hides the order of two events: the deletion of records, and a resumed consumer's read of them. The
 * disturbed exporter is then checked only against the truth, and not against its twin.
 */
function hidesOrderOfLoss({ disturbance: { at, seconds } }: Story, calm: readonly Poll[]): boolean {
  // The log's start may be one poll older than the commits.
  const before = calm.findLast(({ second }) => second < at - pollSeconds)?.truth
  const after = calm.find(({ second }) => second >= at + seconds)?.truth
  return seconds > 0 && after?.condition === 'working' && after.lost > (before?.lost ?? 0)
}

/** The further diagnoses that are right for an exporter that has seen less. */
function* withLessEvidence(story: Story, calm: readonly Poll[], { second, truth, isBlind }: Poll): Iterable<string> {
  const { kind, at, seconds } = story.disturbance
  const until = at + seconds
  if (second < until + pollSeconds) yield 'unknown'
  if (seconds === 0) return
  // A coordinator that is loading really takes no commits.
  if (isBlind && kind === 'failover') yield 'stalled'
  const firstSeenAt = calm.find((poll) => poll.truth.groupId === truth.groupId)?.second ?? 0
  if (isBlind && firstSeenAt >= at) yield 'absent'
  const [expected] = diagnosesIn(calm, second, second)
  const cycle = story.application.commitEvery + story.traffic.every
  // Evidence that the gap has hidden comes again only with the next commit. Until then, the exporter may name no cause.
  const isNew = diagnosesIn(calm, second - seconds - pollSeconds - cycle, second).some(
    (earlier) => earlier !== expected,
  )
  // A fault has no effect before the next record.
  const onsetSeconds = story.limit.maxLag + story.traffic.every
  const hidesOnset = story.acts.some((act) => act.at >= at - onsetSeconds && act.at < until + pollSeconds)
  if (hidesOnset && isNew && expected !== 'keeping_up') yield* ['behind', 'unknown']
  // From outside, an endless rebalance is a hang until several polls have seen its rounds.
  const hidesRounds = hidesOnset && truth.condition === 'rebalance_loop'
  if (hidesRounds && isNew) yield 'not_committing'
  if (hidesRounds && expected === 'unknown') yield 'keeping_up'
  // From outside, the commit interval shows only at the end of the first long pause. If the gap hid that end, the next
  // pause looks like the first.
  const ofFirstPause = ['behind', 'not_committing']
  const inGap = diagnosesIn(calm, at - pollSeconds, until)
  const hidesFirstPause = at < firstSeenAt + cycle || inGap.some((earlier) => ofFirstPause.includes(earlier))
  if (expected === 'periodic' && hidesFirstPause && second < until + 2 * cycle) yield* ofFirstPause
  // From outside, the lag at a commit that follows a failover is Kafka's doing. Only the next commit shows a slow consumer.
  const isExcused =
    kind === 'failover' && hidesOnset && inGap.includes('periodic') && second < until + pollSeconds + cycle
  if (expected === 'too_slow' && isExcused) yield* ['periodic', ...ofFirstPause]
  // From outside, a partition is stuck only once others are seen to commit without it.
  if (expected === 'stuck' && isNew && second < until + pollSeconds + cycle) yield 'not_committing'
  // A gap can also hide the short pauses that make a usual one look long. The disturbed exporter is then right.
  if (truth.condition === 'working' && ofFirstPause.includes(expected ?? '')) yield 'periodic'
  // With other samples, the disturbed exporter can be the first to see a stop or a repair.
  if (truth.condition === 'stopped' && expected === 'keeping_up') yield 'no_consumers'
  if (truth.condition === 'working' && expected === 'too_slow') yield 'catching_up'
  const trends = ['behind', 'too_slow', 'catching_up']
  if (truth.condition !== 'slow' || story.traffic.every === 1 || !trends.includes(expected ?? '')) return
  // From outside, the trend of a lag that grows in bursts depends on the polls that sample it.
  yield* trends
  // A consumer that has begun to take minutes for one record has first pauses, too.
  if (story.traffic.records === 1) yield* inGap.filter((earlier) => ['stuck', ...ofFirstPause].includes(earlier))
}

function diagnosesIn(polls: readonly Poll[], from: number, to: number): readonly string[] {
  return polls.filter(({ second }) => second >= from && second <= to).map(({ answer }) => answer.diagnosis)
}
