/**
 * Checks an exporter's answers against the truth: a healthy application raises no alert, and a broken one alerts in
 * time and resolves only on evidence. Every bound comes from the story. "From outside" marks each rule that allows for
 * two situations which look the same through Kafka's APIs.
 */
import type { Poll } from './play.ts'
import { pollSeconds, type Disturbance, type Story } from './story.ts'
import type { Truth } from './world.ts'

export interface Violation {
  readonly signature: string
  readonly second: number
}

interface Moment extends Poll {
  readonly story: Story
  /** The polls so far, with this one. */
  readonly past: readonly Poll[]
  readonly gapSeconds: number
  /** Whether an alert whose cause was first seen at that second has had its wait. */
  readonly isDue: (since: number) => boolean
}

const lagAlert = 'KafkaConsumerGroupBehind'
const lossAlert = 'KafkaRecordsLost'

export function judge(story: Story, polls: readonly Poll[], disturbance?: Disturbance): readonly Violation[] {
  const { at = Infinity, seconds = 0 } = disturbance ?? {}
  return polls.flatMap((poll, i) => {
    const { second } = poll
    // An alert needs its cause to be seen for the whole wait, so a wait begins again after a gap.
    const seesSince = second < at ? 0 : at + seconds + pollSeconds
    const isDue = (since: number): boolean => second >= Math.max(since, seesSince) + story.limit.wait + pollSeconds
    const moment = { ...poll, story, past: polls.slice(0, i + 1), gapSeconds: seconds, isDue }
    const checks = poll.truth.isHealthy
      ? [leavesAlone, seesRhythm]
      : [alertsOnLag, alertsOnLoss, seesSkipAtStart, seesRecovery]
    return checks.flatMap((check) => [...check(moment)]).map((signature) => ({ signature, second }))
  })
}

function* leavesAlone(moment: Moment): Iterable<string> {
  const { alerts, skipped, diagnosis } = moment.answer
  for (const { name } of alerts) yield `healthy: ${name} fires`
  if (skipped > 0 || diagnosis === 'records_skipped') yield 'healthy: records count as skipped'
  if (offersSkip(moment)) yield 'healthy: is offered a command that skips records'
}

/**
 * Checks the diagnosis of a healthy group with steady traffic. From outside, a first pause looks like a hang, so the
 * check begins after two commits, when the commit interval is known.
 */
function* seesRhythm({ story, second, truth, answer, isBlind, gapSeconds }: Moment): Iterable<string> {
  if (isBlind || story.traffic.every > 1 || truth.condition !== 'working' || truth.unassignedTopic !== undefined) return
  const changes = story.acts.filter(({ at }) => at <= second)
  const steadySince = Math.max(0, ...changes.map((act) => act.at + (act.do === 'pause_traffic' ? act.seconds : 0)))
  // The exporter does not see commits within a gap, so the gap does not count.
  if (second - steadySince - gapSeconds < 2 * (story.application.commitEvery + pollSeconds)) return
  if (!['keeping_up', 'periodic', 'unknown'].includes(answer.diagnosis)) yield `healthy: is ${answer.diagnosis}`
}

function* alertsOnLag(moment: Moment): Iterable<string> {
  const { story, past } = moment
  // From outside, a partition without a committed offset may hold records that predate the group. So its lag counts
  // only from its next records.
  const untilSeen = story.traffic.every + 2 * pollSeconds + moment.gapSeconds
  const unseen = story.acts.some((act) => act.do === 'new_partition') ? untilSeen : 0
  const { maxLag, maxRecords = Infinity } = story.limit
  // A record's age is known to within a poll.
  const isOver = ({ unreadAge, unreadRecords }: Truth): boolean =>
    unreadAge > maxLag + pollSeconds + unseen || unreadRecords > maxRecords
  yield* mustFire(lagAlert, heldSince(past, isOver), moment)
  if (moment.truth.isExpired && !moment.isBlind && moment.answer.diagnosis !== 'offsets_expired')
    yield `broken: is ${moment.answer.diagnosis} after its offsets have expired`
}

function* alertsOnLoss(moment: Moment): Iterable<string> {
  const { story, past, truth, answer } = moment
  // From outside, deleted records may have been read, and a commit may fail. So the data loss is certain only after
  // three missed commits.
  const overdueAfter = 3 * story.application.commitEvery + 2 * (story.traffic.every + pollSeconds)
  // From outside, a last commit that fell into a gap may be as late as the gap's end.
  const unseen = ({ second, truth }: Poll): number =>
    second - truth.lostAge >= story.disturbance.at - pollSeconds ? moment.gapSeconds : 0
  const shows = (poll: Poll | undefined): boolean =>
    poll?.isBlind === false && poll.truth.lostAge > overdueAfter + unseen(poll)
  // The log's start is polled apart from the commits, so it can take two polls to see both.
  const since = past.find((poll, i) => shows(poll) && shows(past[i - 1]))?.second ?? Infinity
  // Lost records do not come back, so no fact in a story ends their alert.
  const firedAt = past.find((poll) => poll.truth.lost > 0 && fires(lossAlert, poll))?.second ?? Infinity
  yield* mustFire(lossAlert, Math.min(since, firedAt), moment)
  // From outside, a broken consumer has lost whatever was deleted ahead of its commit.
  const mayHaveLost =
    truth.lost > 0 || past.some((poll) => poll.truth.deletedAhead > 0) || mayHaveSkippedAtStart(moment)
  if (!mayHaveLost && (fires(lossAlert, moment) || answer.skipped > 0)) yield 'broken: a loss is reported without one'
}

/**
 * Whether the consumer may have skipped records at its start. From outside, one that reads the whole log again before a
 * poll sees its commit looks as if it had started at the log end.
 */
function mayHaveSkippedAtStart({ truth, past }: Moment): boolean {
  if (truth.skippedAtStart > 0) return true
  const [first] = past.filter((poll) => poll.truth.hasOutlivedOffsets && poll.truth.hasCommits && !poll.isBlind)
  return first !== undefined && !first.truth.hasOldCommit
}

/** Checks that a start at the log end, after the offsets have expired, is not reported as a recovery. */
function* seesSkipAtStart(moment: Moment): Iterable<string> {
  const { truth, answer, isBlind, past } = moment
  if (truth.skippedAtStart === 0 || isBlind) return
  if (answer.diagnosis === 'keeping_up') yield 'broken: keeps up after it has skipped records at its start'
  if (past.some((poll) => fires(lagAlert, poll)) && !fires(lagAlert, moment))
    yield `broken: a skip resolves ${lagAlert}`
}

function* mustFire(name: string, since: number, moment: Moment): Iterable<string> {
  if (since === Infinity || fires(name, moment)) return
  const hasFired = moment.past.some((poll) => poll.second >= since && fires(name, poll))
  if (hasFired) yield `broken: ${name} resolves without a fact`
  else if (moment.isDue(since)) yield `broken: ${name} does not fire in time`
}

function* seesRecovery(moment: Moment): Iterable<string> {
  const { story, second, truth, answer, isBlind } = moment
  // A group that a `group.limits` entry names is expected to exist, so its deletion is not a recovery.
  if (isBlind || (truth.condition === 'retired' && story.limit.selects === 'name')) return
  const seen = moment.past.filter((poll) => !poll.isBlind)
  const hasHeld = (holds: (truth: Truth) => boolean): boolean =>
    second - Math.max(heldSince(seen, holds), heldSince(moment.past, holds)) >= 2 * pollSeconds
  // From outside, only a commit shows that records were read.
  const isWithinLimit = ({ uncommittedAge, uncommittedRecords }: Truth): boolean =>
    uncommittedAge < story.limit.maxLag - pollSeconds && uncommittedRecords <= (story.limit.maxRecords ?? Infinity)
  if (
    answer.alerts.some(({ name, holds }) => name === lagAlert && holds !== false) &&
    hasHeld(isWithinLimit) &&
    !mayHaveSkippedAtStart(moment)
  )
    yield `broken: ${lagAlert} fires within the limit`
  const keepsUp = ({ condition, uncommittedAge }: Truth): boolean =>
    condition === 'working' && uncommittedAge <= story.application.commitEvery
  // Until its next commit, a repaired consumer's offset is before the log start. A reset to there skips no record.
  const commands = moment.answer.commands.filter((command) => !command.includes('--to-earliest'))
  if (offersSkip(moment, commands) && hasHeld(keepsUp)) yield 'repaired: is offered a command that skips records'
}

/**
 * Whether a command would skip records. Deleting the offsets of a topic that the application has abandoned does not
 * count, because it would not read that topic.
 */
function offersSkip({ answer, truth }: Poll, commands = answer.commands): boolean {
  const isCleanup = (command: string): boolean =>
    command.includes('--delete-offsets') && command.includes(`--topic=${truth.unassignedTopic}`)
  // A reset with `--from-file` restores the expired offsets, so it moves back and skips nothing.
  return commands.some(
    (command) => /--reset-offsets(?! --from-file)|--delete-offsets/.test(command) && !isCleanup(command),
  )
}

function fires(name: string, { answer, truth }: Poll): boolean {
  return answer.alerts.some((alert) => alert.name === name && alert.group === truth.groupId && alert.holds !== false)
}

/** The second of the poll since which `holds` has been true without a break. Infinity if it is false now. */
function heldSince(polls: readonly Poll[], holds: (truth: Truth) => boolean): number {
  return polls[polls.findLastIndex(({ truth }) => !holds(truth)) + 1]?.second ?? Infinity
}
