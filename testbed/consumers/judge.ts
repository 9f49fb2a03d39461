/**
 * Compares what the exporter said about a group with the truth of its case. In the short trial, only the last diagnosis
 * counts, and an alert's delay does not.
 */
import { LIMIT_SECONDS, LOST, type Case } from './case.ts'
import { diagnosisOf, PATHS, teamOf, type Path, type Sample, type TrialRecord } from './record.ts'

/** The exporter reads the groups every 15 s, so it cannot place an event more exactly. */
const POLL_SECONDS = 15
/** After its start the exporter needs two polls to see progress. */
const WARM_UP_SECONDS = 2 * POLL_SECONDS + 5
/**
 * How long after broker 2's kill any group may be diagnosed as `stalled` or `unknown`. Kafka fences a killed broker
 * after 9 s. Then the new coordinator loads the groups, and the exporter polls it.
 */
const FAILOVER_SECONDS = 15 + POLL_SECONDS
const NO_DIAGNOSIS = ['unknown', 'absent']

/**
 * The kinds of failure. `silent`: the exporter omitted something true. `wrong`: it said something false. `not played`:
 * the clients did not produce the case.
 */
const FAILURES = ['not played', 'wrong', 'silent'] as const
export type Finding = readonly [kind: (typeof FAILURES)[number], text: string]

export interface Judgement {
  readonly result: Finding[0] | 'right'
  readonly findings: readonly Finding[]
}

export function judgeCase(played: Case, record: TrialRecord): Judgement {
  const samples = record.samples[played.group] ?? []
  const answered = samples.filter((sample) => !isExcusedGap(sample, record))
  const findings = [
    ...judgeClients(played, samples),
    ...judgeDiagnoses(played, answered, record),
    ...judgeAdvice(played, answered),
    ...judgeCounter(played, samples, record),
    ...judgeEvidence(played, samples, record),
    ...PATHS.flatMap((path) =>
      [...judgeAlert(played, samples, path, record)].map(([kind, text]): Finding => [kind, `${path}: ${text}`]),
    ),
  ]
  return { result: FAILURES.find((failure) => findings.some(([kind]) => kind === failure)) ?? 'right', findings }
}

/** When the case's alert became true. */
export function dueAtOf({ alert }: Case, samples: readonly Sample[]): number | undefined {
  if (alert === undefined) return undefined
  const isDue = ({ truth }: Sample): boolean =>
    alert.name === LOST ? truth.skipped > 0 : truth.lagSeconds > LIMIT_SECONDS
  return alert.dueAt ?? samples.find(isDue)?.at
}

function* judgeClients(played: Case, samples: readonly Sample[]): Generator<Finding> {
  if (samples.length === 0) yield ['not played', 'no samples']
  if (played.alert !== undefined && dueAtOf(played, samples) === undefined)
    yield ['not played', 'the clients gave no reason for the alert']
}

/** The exporter may lack a diagnosis just after its start, and while a coordinator fails over. */
function isExcusedGap(sample: Sample, { restartedAt, killedAt }: TrialRecord): boolean {
  const diagnosis = diagnosisOf(sample)
  const isWithin = (seconds: number, from = Infinity): boolean => sample.at >= from && sample.at < from + seconds
  // The groups of broker 1 stall too: their commits wait for broker 2 until it has left the ISR.
  if (isWithin(FAILOVER_SECONDS, killedAt)) return diagnosis === 'stalled' || diagnosis === 'unknown'
  return [0, restartedAt].some((start) => isWithin(WARM_UP_SECONDS, start)) && NO_DIAGNOSIS.includes(diagnosis)
}

/** Each phase's diagnosis must be reached with no other cause before it, and must then hold. */
function* judgeDiagnoses(played: Case, samples: readonly Sample[], record: TrialRecord): Generator<Finding> {
  const { phases = [], healthy = ['keeping_up'] } = played
  const between = (from: number, until = Infinity): Sample[] => samples.filter(({ at }) => at >= from && at < until)
  // On a busy machine a healthy consumer does fall behind for a while, so the short trial checks only the last sample.
  const whileHealthy = record.isShort ? samples.slice(-1).filter(() => phases.length === 0) : between(0, phases[0]?.[0])
  yield* judgeDepartures(whileHealthy, healthy)
  for (const [index, [from, ...expected]] of phases.entries()) {
    const during = between(from, phases[index + 1]?.[0])
    const reached = during.findIndex((sample) => expected.includes(diagnosisOf(sample)))
    if (during.length === 0) yield ['silent', `no diagnosis after ${from} s`]
    // Until it has the evidence, the exporter may keep its last diagnosis or name no cause, but not another cause.
    const [, ...previous] = phases[index - 1] ?? [0, ...healthy]
    const excused = [...previous, ...NO_DIAGNOSIS, 'behind', 'no_consumers']
    const early = during.slice(0, reached).filter((sample) => !excused.includes(diagnosisOf(sample)))
    yield* judgeDepartures(record.isShort ? during.slice(-1) : [...early, ...during.slice(reached)], expected)
  }
}

function* judgeDepartures(samples: readonly Sample[], expected: readonly string[]): Generator<Finding> {
  const seen = new Set(expected)
  for (const sample of samples) {
    const diagnosis = diagnosisOf(sample)
    if (seen.has(diagnosis)) continue
    seen.add(diagnosis)
    // `behind` names no cause, and is true of any group over its limit.
    const isVague =
      NO_DIAGNOSIS.includes(diagnosis) || (diagnosis === 'behind' && sample.truth.lagSeconds > LIMIT_SECONDS)
    yield [isVague ? 'silent' : 'wrong', `${diagnosis} at ${sample.at} s, instead of ${expected.join(' or ')}`]
  }
}

const CAUSES: Readonly<Record<string, string>> = {
  stalled: 'kafka',
  waiting_for_kafka: 'kafka',
  open_transaction: 'producer',
}

/**
 * Where two real states look the same from outside, such as a hang and a rare commit, the text must name both. No page
 * may offer a command that skips a record. Only a diagnosis that is evidence of a cause may name one.
 */
function* judgeAdvice({ says = {} }: Case, samples: readonly Sample[]): Generator<Finding> {
  const textOf = ({ answer }: Sample): string => `${answer?.text ?? ''} ${answer?.advice ?? ''}`
  const lacking = samples.find((sample) => says[diagnosisOf(sample)]?.test(textOf(sample)) === false)
  if (lacking !== undefined)
    yield ['silent', `the text at ${lacking.at} s lacks ${String(says[diagnosisOf(lacking)])}: ${textOf(lacking)}`]
  const blaming = samples.find((sample) => sample.answer?.cause !== CAUSES[diagnosisOf(sample)])
  if (blaming !== undefined)
    yield ['wrong', `${diagnosisOf(blaming)} has the cause ${blaming.answer?.cause ?? 'none'} at ${blaming.at} s`]
  const offered = samples.find(({ offersSkip }) => offersSkip)
  if (offered !== undefined) yield ['wrong', `offers to skip a record at ${offered.at} s`]
}

/**
 * Checks the counter of skipped records. It must not fall, because Prometheus takes that as a reset and would count the
 * same records again.
 */
function* judgeCounter(
  { alert, mayAlert }: Case,
  samples: readonly Sample[],
  { restartedAt }: TrialRecord,
): Generator<Finding> {
  let previous = 0
  for (const { at, skippedTotal = previous } of samples) {
    if (skippedTotal < previous) yield ['wrong', `the counter falls from ${previous} to ${skippedTotal} at ${at} s`]
    previous = at === restartedAt ? 0 : skippedTotal
  }
  const counted = samples.find(({ skippedTotal = 0 }) => skippedTotal > 0)
  const loses = alert?.name === LOST || mayAlert === LOST
  if (loses && counted === undefined) yield ['silent', 'the counter of skipped records stays at 0']
  if (!loses && counted !== undefined) yield ['wrong', `counts skipped records at ${counted.at} s`]
}

function* judgeEvidence(
  { group, partition, alert }: Case,
  samples: readonly Sample[],
  { isShort }: TrialRecord,
): Generator<Finding> {
  const last = samples.at(-1)
  if (last?.answer === undefined) return
  const { answer, truth } = last
  const counted = answer.skippedRecords ?? 0
  const text = `counts ${counted} skipped records of ${truth.skipped}`
  // The count is inferred from polls, so a factor of two passes.
  if (counted > 2 * truth.skipped) yield ['wrong', text]
  if (alert?.name === LOST && counted < (isShort ? 1 : truth.skipped / 2)) yield ['silent', text]
  if (partition === undefined) return
  const { committed } = truth.offsets[`${group}-in-${partition}`] ?? {}
  const named = answer.partition
  if (!named) yield ['silent', 'names no partition']
  else if (named.partition !== partition || named.offset !== committed || !named.member?.includes(`${group}-a`))
    yield ['wrong', `names ${JSON.stringify(named)}, instead of partition ${partition} at ${committed} with ${group}-a`]
}

/**
 * The case's alert must fire with the team's label, at most one poll before it is true, and may resolve only after a
 * recovery. No other alert may fire for the group, except `mayAlert`.
 */
function* judgeAlert(
  played: Case,
  samples: readonly Sample[],
  path: Path,
  { isShort }: TrialRecord,
): Generator<Finding> {
  const { group, alert, mayAlert, phases } = played
  const fired = samples.flatMap((sample) =>
    sample[path].map(({ alertname, team }) => ({ alertname, team, at: sample.at })),
  )
  const unfounded = fired.find(({ alertname }) => alertname !== alert?.name && alertname !== mayAlert)
  if (unfounded !== undefined) yield ['wrong', `false ${unfounded.alertname} at ${unfounded.at} s`]
  if (alert === undefined) return
  const { name, within = Infinity, resolvesAfter = Infinity } = alert
  const firing = fired.filter(({ alertname }) => alertname === name)
  const firedAt = firing[0]?.at
  if (firedAt === undefined) {
    yield ['silent', `no ${name}`]
    return
  }
  if (firing.some(({ team }) => team !== teamOf(group))) yield ['wrong', "lacks the entry's label"]
  const dueAt = dueAtOf(played, samples) ?? 0
  const delay = firedAt - (phases?.[0]?.[0] ?? 0)
  if (!isShort && firedAt < dueAt - POLL_SECONDS) yield ['wrong', `fired at ${firedAt} s, and was true from ${dueAt} s`]
  if (!isShort && delay > within) yield ['silent', `fired after ${delay} s, not within ${within} s`]
  const times = new Set(firing.map(({ at }) => at))
  const resolved = samples.find(({ at }) => at > firedAt && at < resolvesAfter && !times.has(at))
  if (resolved !== undefined) yield ['wrong', `resolved at ${resolved.at} s, without a recovery`]
  const endAt = samples.at(-1)?.at ?? 0
  if (endAt > resolvesAfter && times.has(endAt)) yield ['wrong', 'still fires after the recovery']
}
