/** Invariant 13: a fault that comes and goes is one fault, and nothing else is called unstable. */
import { alertRules } from '../../../src/engine/tracking/faults/alerts.ts'
import type { Injection } from '../../judges/reports/truth.ts'
import { bounds } from '../bounds.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'

/** The quiet minute, less the uncertainty of when an interruption ended. */
const quietMs = 60_000 - bounds.calmPollMs
/** A pause that outlasts the session counts as a failure, and three of those as a crash loop. */
const unstableAlerts: readonly string[] = ['KafkaBrokerUnstable', 'KafkaBrokerCrashLooping']
const windowMs = 300_000
/** The warning holds for 2 minutes after the last episode, and must end within 3. */
const [holdsMs, endsWithinMs] = [110_000, 180_000]
/** Twice the window in which stops are counted, which bounds how long an episode can contribute to a warning. */
const longestMemoryMs = 1_200_000

const faultsOf = ({ chronicle }: Truth, id: number): readonly Injection[] =>
  chronicle.injections.filter(({ servers }) => servers.includes(`broker ${id}`))

/**
 * The start of the pauses that make this broker unstable beyond doubt: they are its only faults, the exporter has watched
 * all of them, and they exceed the threshold even if each was measured a second short.
 */
function unstableSince(truth: Truth, id: number): number | undefined {
  const { now } = truth.cluster
  // A broker without a free handler does not respond between its pauses, so they look like one failure.
  const { stalledUntil, handlersTakenAt } = truth.sight
  const watchedSince = Math.max(truth.cluster.watchedSince, stalledUntil, handlersTakenAt.get(id) ?? 0)
  const faults = faultsOf(truth, id)
  if (faults.length < truth.chronicle.injections.length || faults.some(({ type }) => type !== 'pause')) return undefined
  const seen = faults.filter(
    ({ from, until }) =>
      from > Math.max(watchedSince, now - windowMs) && until < now && until - from > bounds.silenceMs,
  )
  const totalMs = seen.reduce((sum, { from, until }) => sum + until - from - 1_000, 0)
  const isRecent = now - (seen.at(-1)?.until ?? -Infinity) < holdsMs
  return seen.length >= 3 && totalMs >= 30_000 && isRecent ? seen[0]?.from : undefined
}

export function* recurringFaultIsReported({ truth, outputs }: Moment): Iterable<Objection> {
  const { brokers } = truth.cluster
  for (const { id } of brokers) {
    const since = unstableSince(truth, id)
    if (since === undefined) continue
    const { level, summary } = outputs.status
    if (level === 'ok') yield ['OK between the pauses of an unstable broker', summary]
    // The pauses of a slow broker look like slower responses, and lasting slowness is one fault with its own alert.
    const names = truth.sight.responseMs(id) > 0 ? [...unstableAlerts, 'KafkaBrokerDegraded'] : unstableAlerts
    if (!outputs.exporter.firingAlerts().some(({ name }) => names.includes(name)))
      yield ['no alert for an unstable broker', summary]
    for (const other of brokers.filter((each) => each.id !== id && each.process === 'running'))
      if (outputs.mayStop(`broker=${other.id}`).answer === 'yes')
        yield ['yes beside an unstable broker', `broker ${other.id} beside broker ${id}`]
    const incidents = outputs.exporter
      .incidents()
      .filter(({ until }) => until === undefined || storyTimeOf(until) > since)
    if (incidents.length !== 1)
      yield ['a recurring fault is not one incident', incidents.map(({ title }) => title).join(' | ')]
  }
}

/** docs/reference/verdicts.md: after a crash or a pause has interrupted writes, only the broker at fault may stop for a minute. */
export function* yesNeedsQuietMinute({ truth, outputs }: Moment): Iterable<Objection> {
  const { cluster, chronicle, hiddenUntil } = truth
  for (const { partition, from, until } of chronicle.failures) {
    const isSeen =
      from > Math.max(cluster.watchedSince + bounds.silenceMs, hiddenUntil) && until - from > bounds.silenceMs
    // The minute begins when writes resume. Until then, invariant 1 judges a yes by its cost.
    const isInQuietMinute = until <= cluster.now && cluster.now - until <= quietMs
    if (!isSeen || partition.topic === canaryTopic || !isInQuietMinute) continue
    const faults = chronicle.injections.filter((fault) => fault.from <= until && fault.until >= from)
    if (!faults.some((fault) => fault.from === from) || faults.some(({ type }) => type !== 'pause' && type !== 'kill'))
      continue
    for (const { id, process } of cluster.brokers)
      if (process === 'running' && faultsOf(truth, id).length === 0 && outputs.mayStop(`broker=${id}`).answer === 'yes')
        yield ['yes just after an interruption', `broker ${id}, ${(cluster.now - until) / 1_000} s after it`]
  }
}

export function* onlyRepeatsAreUnstable({ truth, outputs }: Moment): Iterable<Objection> {
  const { now } = truth.cluster
  for (const { kind, reason, targets, text } of outputs.status.nextSteps) {
    if (kind !== 'broker' || (reason !== 'unstable' && reason !== 'restart_loop')) continue
    const faults = faultsOf(truth, Number(targets[0])).filter(({ until }) => now - until < longestMemoryMs)
    const [last] = faults.toSorted((a, b) => b.until - a.until)
    if (truth.isAllPlanned) yield ['planned work is unstable', text]
    else if (last === undefined || faults.length < 3) yield ['unstable after fewer than three faults', text]
    else if (now - last.until >= endsWithinMs) yield ['unstable long after the repair', text]
  }
}

export function* noOkWhilePaging({ outputs }: Moment): Iterable<Objection> {
  if (outputs.status.level !== 'ok') return
  for (const { name } of outputs.exporter.firingAlerts())
    if (alertRules[name].severity === 'critical') yield [`OK while ${name} fires`, outputs.status.summary]
}
