/**
 * Invariant 14: a healthy application raises no alert, and a broken one alerts in time, gets the diagnosis of its fault,
 * and recovers only on evidence. Kafka is blamed only for what it does. Every bound comes from the story. "From outside"
 * marks each rule that allows for two situations which look the same through Kafka's APIs.
 */
import { answerOn, type Answer } from '../applications/answers.ts'
import type { Application, Condition } from '../applications/application.ts'
import type { Limit } from '../applications/story.ts'
import type { ApplicationTruth, Fact } from '../applications/truth.ts'
import { bounds } from '../bounds.ts'
import { defaultOffsetsRetentionMinutes } from '../kafka/groups.ts'
import type { Moment, Objection } from './invariant.ts'

interface Sample extends Fact {
  readonly answer: Answer
  /** The exporter may not have read the group since its last trouble, or since its own start. */
  readonly isBlind: boolean
}

interface Look extends Sample {
  readonly application: Application
  readonly limit: Limit
  /** The samples so far, with this one. */
  readonly past: readonly Sample[]
  /** The truth of each second so far. */
  readonly facts: readonly Fact[]
  /** The seconds between two records of a partition. */
  readonly recordEvery: number
  /** The seconds by which a slow broker may delay a reading. */
  readonly delay: number
  /** offsets.retention.minutes, in seconds. */
  readonly retention: number
}

export const sampleEveryMs = 5_000
const poll = bounds.groupsPollMs / 1_000
/** A change is read at the next poll, and shows in the sample after that. */
export const notice = poll + sampleEveryMs / 1_000
const [lagAlert, lossAlert] = ['KafkaConsumerGroupBehind', 'KafkaRecordsLost']

const pasts = new WeakMap<ApplicationTruth, Sample[]>()

/**
 * Whether the clock was stepped while the exporter was down. From outside, the records' timestamps are then wrong, so a
 * lag counts only from the exporter's start.
 */
function startedWithWrongClock({ acts, unwatched }: Moment['truth']): boolean {
  return acts.some(
    ({ do: act, at }) => act === 'step-clock' && unwatched.some(({ from, until }) => from <= at && at <= until),
  )
}

export function* consumersAreJudgedRight({ truth, outputs }: Moment): Iterable<Objection> {
  const { now, watchedSince } = truth.cluster
  // A new process restores its alerts only after its first polls.
  if (now % sampleEveryMs !== 0 || now < watchedSince + bounds.silenceMs) return
  const retention = 60 * (truth.cluster.setup.offsetsRetentionMinutes ?? defaultOffsetsRetentionMinutes)
  for (const known of truth.applications) {
    const { application, facts } = known
    const fact = facts.at(-1)
    if (fact === undefined) continue
    const { name, traffic, limit = { maxLag: 7_200, wait: 300 } } = application.setup
    const answer = answerOn(outputs.exporter, application)
    const sample = { ...fact, answer, isBlind: fact.second <= Math.max(0, fact.troubledAt) + notice }
    const past = pasts.getOrInsert(known, [])
    // Without a state file, a new process knows nothing of the earlier alerts and skips.
    if (truth.lastWatchedBefore(1_000 * (past[0]?.second ?? Infinity)) === -Infinity) past.length = 0
    past.push(sample)
    const delay = (bounds.slowRoundTrips * truth.sight.responseMs()) / 1_000
    const look = { ...sample, application, limit, past, facts, recordEvery: traffic?.every ?? 1, delay, retention }
    const knowsAges = !startedWithWrongClock(truth) || now >= watchedSince + 1_000 * (limit.maxLag + notice)
    const checks = fact.isHealthy
      ? [leavesAlone, seesRhythm]
      : [...(knowsAges ? [alertsOnLag, namesTheFault] : []), alertsOnLoss, countsSkips, seesSkipAtStart, seesRecovery]
    for (const kind of [blamesKafkaRightly, ...checks].flatMap((check) => [...check(look)]))
      yield [kind, `${name} is ${fact.uncommittedAge} s behind. ${historyOf(past)}`]
  }
}

/** Each change of the truth or of the answer, with its second. */
function historyOf(past: readonly Sample[]): string {
  const texts = past.map(({ condition, isBlind, answer: { diagnosis, skipped, alerts } }) =>
    [`${condition}${isBlind ? ' (blind)' : ''}: ${diagnosis}`, skipped || [], alerts.map(({ name }) => name)]
      .flat()
      .join(' '),
  )
  return texts.flatMap((text, i) => (text === texts[i - 1] ? [] : `${past[i]?.second} s ${text}`)).join('; ')
}

function* blamesKafkaRightly(look: Look): Iterable<string> {
  const { answer, second, troubledAt, blockedTroubledAt, past, limit } = look
  if (answer.blamesKafka && second > troubledAt + bounds.stallMs / 1_000)
    yield 'Kafka is blamed for a group that it serves'
  const stuckSince = heldSince(
    past,
    ({ condition, blockedAge }) => condition === 'poison-record' && blockedAge > limit.maxLag,
  )
  if (answer.diagnosis === 'waiting_for_kafka' && second > Math.max(stuckSince, blockedTroubledAt) + notice)
    yield "another partition's fault hides a stuck consumer"
}

function* leavesAlone(look: Look): Iterable<string> {
  const { answer, past, limit, lost } = look
  // The time for which Kafka holds a group up counts against its limit, as its lag does.
  const hadCause = past.some((each) => Math.max(each.uncommittedAge, each.troubledSeconds) >= limit.maxLag - notice)
  for (const { name } of answer.alerts) if (name === lagAlert ? !hadCause : lost === 0) yield `healthy: ${name} fires`
  if (lost > 0) return
  if (answer.skipped > 0 || answer.diagnosis === 'records_skipped') yield 'healthy: records count as skipped'
  if (offersSkip(look)) yield 'healthy: is offered a command that skips records'
}

/**
 * Checks the diagnosis of a healthy group with steady traffic. From outside, a first pause looks like a hang, so the
 * check begins after two commits, when the commit interval is known.
 */
function* seesRhythm({ application, second, condition, answer, troubledAt, recordEvery }: Look): Iterable<string> {
  if (recordEvery > 1 || condition !== 'working' || application.unassignedTopic !== undefined) return
  if (second - Math.max(application.actedAt / 1_000, troubledAt) < 2 * (application.setup.commitEvery + poll)) return
  // From outside, a consumer that assigns its partitions itself shows only by its progress. After 15 minutes without
  // records, it looks like one that has left.
  const quietFor = application.isTrafficPaused ? second - application.actedAt / 1_000 : 0
  if (answer.diagnosis === 'no_consumers' && application.setup.type === 'assign' && quietFor >= 15 * 60) return
  if (!['keeping_up', 'periodic', 'unknown'].includes(answer.diagnosis)) yield `healthy: is ${answer.diagnosis}`
}

/** Since when the application has been over its limit for long enough that the exporter must know. */
function overLimitSince({ past, limit, recordEvery, troubledSeconds, hasLostTopic }: Look): number {
  // From outside, a partition without a committed offset may hold records that predate the group. So its lag counts
  // only from its next records.
  const hasGrown = past.some(({ condition }) => condition === 'add-partition')
  const unseen = hasGrown ? recordEvery + 2 * poll + troubledSeconds : 0
  const { maxLag, maxRecords = Infinity } = limit
  // A record's age is known to within a poll.
  const since = heldSince(past, (each) => each.unreadAge > maxLag + poll + unseen || each.unreadRecords > maxRecords)
  // From outside, a topic that loses its consumers before it was seen over the limit looks dropped on purpose.
  const wasSeen = (each: Sample): boolean =>
    !each.hasLostTopic && (fires(lagAlert, each) || each.second >= Math.max(since, each.troubledAt + notice) + notice)
  return hasLostTopic && !past.some(wasSeen) ? Infinity : since
}

function* alertsOnLag(look: Look): Iterable<string> {
  const { past, isBlind, answer, second } = look
  yield* mustFire(lagAlert, overLimitSince(look), look)
  if (
    second > heldSince(past, ({ isExpired }) => isExpired) + notice &&
    !isBlind &&
    answer.diagnosis !== 'offsets_expired'
  )
    yield `broken: is ${answer.diagnosis} after its offsets have expired`
}

/** The diagnoses that fit the application's fault. Undefined if any may be right. */
function diagnosesOf({ application, condition, recordEvery }: Look): readonly Answer['diagnosis'][] | undefined {
  // From outside, a consumer that has stopped committing looks stuck if it has only one partition, and looks gone if it
  // assigns its partitions itself.
  const stopped = [
    'not_committing',
    'stuck',
    ...(application.setup.type === 'assign' ? ['consumers_gone' as const] : []),
  ] as const
  const table: Partial<Record<Condition, readonly Answer['diagnosis'][]>> = {
    'hang-consumers': stopped,
    'poison-record':
      application.partitions.length > 1 && application.unassignedTopic === undefined ? ['stuck'] : stopped,
    // From outside, the trend of a lag that grows in bursts depends on the polls that sample it.
    ...(recordEvery === 1 && { 'slow-consumers': ['too_slow'] }),
    'rebalance-endlessly': ['rebalancing'],
    'add-partition': ['unread_partitions'],
    crashed: ['consumers_gone', 'offsets_expired'],
  }
  return table[condition]
}

/**
 * A group that has been over its limit is never called healthy, and a diagnosis that fits its fault survives a restart,
 * a reload and a failover.
 */
function* namesTheFault(look: Look): Iterable<string> {
  const { application, answer, second, condition, isBlind } = look
  const since = Math.max(overLimitSince(look), application.actedAt / 1_000)
  if (second <= since + notice + (isBlind ? look.delay : 0) || answer.diagnosis === 'records_skipped') return
  if (['keeping_up', 'periodic', 'no_consumers'].includes(answer.diagnosis)) yield `broken: is ${answer.diagnosis}`
  // From outside, a commit may fail. So a fault shows only after three missed commits, and in a lag of over a minute.
  const showsAfter = Math.max(60, 3 * (application.setup.commitEvery + look.recordEvery))
  if (isBlind || second <= application.actedAt / 1_000 + showsAfter + notice) return
  // From outside, the backlog that a stall or a partition's outage leaves may be what keeps the consumer busy.
  const heldUpAt = Math.max(look.stalledAt, look.partitionTroubledAt)
  if (answer.diagnosis === 'behind' && second <= heldUpAt + showsAfter + notice) return
  // From outside, a cause shows only while the group is watched. If none was found before a gap, that time starts again.
  const wasNamed = look.past.some((each) => !each.isBlind && diagnosesOf(look)?.includes(each.answer.diagnosis))
  if (!wasNamed && second <= look.troubledAt + showsAfter + notice) return
  if (diagnosesOf(look)?.includes(answer.diagnosis) === false) yield `${condition}: is ${answer.diagnosis}`
}

function* alertsOnLoss(look: Look): Iterable<string> {
  const { application, past, answer, lost, recordEvery } = look
  // From outside, deleted records may have been read, and a commit may fail. So the data loss is certain only after
  // three missed commits. A last commit that fell into a gap may be as late as the gap's end.
  const overdueAfter = 3 * application.setup.commitEvery + 2 * (recordEvery + poll)
  const shows = ({ isBlind, second, lostAge, troubledAt }: Sample): boolean =>
    !isBlind && Math.min(lostAge, second - troubledAt) > overdueAfter
  // The log's start is polled apart from the commits, so it can take two polls to see both.
  const samples = Math.ceil((2_000 * poll) / sampleEveryMs)
  const since = past.find((_, i) => i >= samples && past.slice(i - samples, i + 1).every(shows))?.second ?? Infinity
  // Lost records do not come back, so no fact in a story ends their alert.
  const firedAt = past.find((each) => each.lost > 0 && fires(lossAlert, each))?.second ?? Infinity
  yield* mustFire(lossAlert, Math.min(since, firedAt), look)
  // From outside, a broken consumer has lost records once the log start passes its commit. The exporter may compare
  // with a commit that is up to two polls old.
  const wasOvertaken = ({ lags }: Sample, i: number): boolean =>
    [...lags].some(
      ([partition, { logStart }]) =>
        logStart > (past[Math.max(0, i - samples)]?.lags.get(partition)?.offset ?? Infinity),
    )
  const isReported = fires(lossAlert, look) || answer.skipped > 0
  if (isReported && lost === 0 && !past.some(wasOvertaken) && !mayHaveSkippedAtStart(look))
    yield 'broken: a loss is reported without one'
}

function* countsSkips({ past, answer, isBlind }: Look): Iterable<string> {
  if (!isBlind && past.some((each) => each.answer.skipped > answer.skipped)) yield 'broken: the count of skips falls'
}

/**
 * Whether the consumer may have skipped records at its start. From outside, one that reads the whole log again before a
 * poll sees its commit looks as if it had started at the log end.
 */
function mayHaveSkippedAtStart(look: Look): boolean {
  const { skippedAtStart, past } = look
  if (isResetLikeStart(look)) return true
  if (skippedAtStart === undefined || skippedAtStart > 0) return skippedAtStart !== undefined
  const resumed = past.filter((each) => each.skippedAtStart !== undefined && each.hasCommits)
  return resumed.some((each, i) => (each.isBlind || i <= (1_000 * poll) / sampleEveryMs) && each.commitAge <= 60 + poll)
}

/**
 * Whether an operator's reset of expired offsets looks like a start at the log end. From outside, the two differ only
 * if a poll finds the new offsets before the members join, and a consumer that assigns its partitions never joins.
 */
function isResetLikeStart({ application: { resetAfterExpiryAt, setup }, past }: Look): boolean {
  if (resetAfterExpiryAt === undefined) return false
  const wasSeenEmpty = ({ second, condition, isBlind }: Sample): boolean =>
    second >= resetAfterExpiryAt / 1_000 + notice && condition === 'crashed' && !isBlind
  return setup.type === 'assign' || !past.some(wasSeenEmpty)
}

/** Checks that a start at the log end, after the offsets have expired, is not reported as a recovery. */
function* seesSkipAtStart(look: Look): Iterable<string> {
  const { skippedAtStart = 0, answer, isBlind, past } = look
  if (skippedAtStart === 0 || isBlind) return
  if (answer.diagnosis === 'keeping_up') yield 'broken: keeps up after it has skipped records at its start'
  if (past.some((each) => fires(lagAlert, each)) && !fires(lagAlert, look)) yield `broken: a skip resolves ${lagAlert}`
}

function* mustFire(name: string, since: number, look: Look): Iterable<string> {
  const { past, second, troubledAt, limit } = look
  // While no broker responds, a new process knows neither the group nor its alert.
  if (since === Infinity || fires(name, look) || (look.isBlind && look.answer.diagnosis === 'absent')) return
  if (past.some((each) => each.second >= since && fires(name, each))) yield `broken: ${name} resolves without a fact`
  // An alert needs its cause to be seen for the whole wait, so a wait begins again after a gap.
  else if (second >= Math.max(since, troubledAt + notice) + limit.wait + notice)
    yield `broken: ${name} does not fire in time`
}

function* seesRecovery(look: Look): Iterable<string> {
  const { application, second, condition, answer, limit, past } = look
  // A group that a `group.limits` entry names is expected to exist, so its deletion is not a recovery.
  if (condition === 'retired' && limit.namesGroup === true) return
  // From outside, a deletion just before the offsets would have expired looks like their expiry.
  const wasAboutToExpire = (each: Fact): boolean =>
    each.condition === 'crashed' && each.commitAge >= look.retention - 2 * notice
  if (condition === 'retired' && past.some(wasAboutToExpire)) return
  const hasHeld = (holds: (sample: Sample) => boolean): boolean =>
    second - heldSince(past, (each) => !each.isBlind && holds(each)) >= 2 * poll
  // From outside, only a commit shows that records were read.
  const isWithinLimit = ({ uncommittedAge, uncommittedRecords }: Fact): boolean =>
    uncommittedAge < limit.maxLag - poll && uncommittedRecords <= (limit.maxRecords ?? Infinity)
  const isAlerting = answer.alerts.some(({ name, holds }) => name === lagAlert && holds !== false)
  // From outside, a topic that was dropped while it was over the limit looks like one whose consumers have failed.
  const mayOweTopic = [...(past.find(({ hasDroppedTopic }) => hasDroppedTopic)?.lags ?? [])].some(
    ([{ topic }, { records, seconds }]) =>
      topic === application.unassignedTopic && (records > (limit.maxRecords ?? Infinity) || seconds > limit.maxLag),
  )
  // A poll can find the lag over its limit between two samples, just before a commit.
  const staysWithinLimit = (): boolean => hasHeld(isWithinLimit) && look.facts.slice(-2 * poll).every(isWithinLimit)
  if (isAlerting && staysWithinLimit() && !mayHaveSkippedAtStart(look) && !mayOweTopic)
    yield `broken: ${lagAlert} fires within the limit`
  const keepsUp = (each: Fact): boolean =>
    each.condition === 'working' && each.uncommittedAge <= application.setup.commitEvery
  // Until its next commit, a repaired consumer's offset is before the log start. A reset to there skips no record.
  const commands = answer.commands.filter((command) => !command.includes('--to-earliest'))
  if (offersSkip(look, commands) && hasHeld(keepsUp)) yield 'repaired: is offered a command that skips records'
}

/**
 * Whether a command would skip records. Deleting the offsets of a topic that the application has abandoned does not
 * count, and neither does a reset with `--from-file`, which restores expired offsets.
 */
function offersSkip({ answer, application }: Look, commands = answer.commands): boolean {
  const isCleanup = (command: string): boolean =>
    command.includes('--delete-offsets') && command.includes(`--topic=${application.unassignedTopic}`)
  return commands.some((each) => /--reset-offsets(?! --from-file)|--delete-offsets/.test(each) && !isCleanup(each))
}

function fires(name: string, { answer, groupId }: Sample): boolean {
  return answer.alerts.some((alert) => alert.name === name && alert.group === groupId && alert.holds !== false)
}

/** The second of the sample since which `holds` has been true without a break. Infinity if it is false now. */
function heldSince(samples: readonly Sample[], holds: (sample: Sample) => boolean): number {
  return samples[samples.findLastIndex((sample) => !holds(sample)) + 1]?.second ?? Infinity
}
