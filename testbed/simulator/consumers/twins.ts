/** Holds a disturbed exporter against its undisturbed twin: the same answer, or "unknown" until the next poll. */
import type { Violation } from './judge.ts'
import type { Poll } from './play.ts'
import { pollSeconds, type Story } from './story.ts'

export function* compareTwins(story: Story, calm: readonly Poll[], disturbed: readonly Poll[]): Iterable<Violation> {
  const { kind, at, seconds } = story.disturbance
  for (const { second, answer, isBlind } of disturbed) {
    // The calm twin's last answers have no later ones to be compared with.
    if (second < at || second + seconds > story.seconds - pollSeconds) continue
    // From outside, what happened in a gap has no exact time. An answer may come earlier or later by the gap's length.
    const near = calm.filter((poll) => Math.abs(poll.second - second) <= seconds).map((poll) => poll.answer)
    const allowed = near.map(({ diagnosis }) => diagnosis)
    if (second < at + seconds + pollSeconds) allowed.push('unknown')
    // A coordinator that is loading really takes no commits.
    if (isBlind && kind === 'failover') allowed.push('stalled')
    if (!allowed.includes(answer.diagnosis)) {
      const expected = calm.find((poll) => poll.second === second)?.answer.diagnosis
      yield { signature: `twin: ${answer.diagnosis} instead of ${expected}`, second }
    }
    if (!isBlind && near.every(({ skipped }) => skipped > 0 !== answer.skipped > 0))
      yield { signature: `twin: counts ${answer.skipped > 0 ? 'more' : 'no'} skipped records`, second }
  }
}
