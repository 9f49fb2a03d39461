/**
 * Invariant 9, the faults in a report: the first cause began first, each listed fault happened, and no evident fault is
 * missing. No check asks which fault led to which.
 */
import { maxResponseMs } from '../../../src/model/facts/response-times.ts'
import type { Cause, Incident } from '../../../src/model/records/incident.ts'
import { overlaps, type Period } from '../../judges/periods.ts'
import type { Injection } from '../../judges/reports/truth.ts'
import { bounds } from '../bounds.ts'
import type { GoodFact } from '../good-times.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import { hadFullHeap } from './heaps.ts'
import { hadRunOut } from './open-files.ts'
import type { Moment, Objection } from './invariant.ts'
import { faultsIn, faultsText, nameOf, periodOf, serversIn } from './report.ts'

const lost = ['down', 'unconfirmed']
const silent = [...lost, 'hung', 'unreachable']
const notReplicating = ['not_replicating', 'not_fetched_from', 'isolated', 'link_broken', 'isr_flapping']

/** The kinds of cause that name each fault. A report may say less than what happened, but nothing else. */
const namesOf: Readonly<Record<Injection['type'], readonly string[]>> = {
  kill: [...lost, 'crash'],
  stop: [...lost, 'clean_stop'],
  'unclean stop': [...lost, 'crash', 'clean_stop'],
  'failed start': [...lost, 'crash'],
  pause: silent,
  hidden: ['unconfirmed', 'unreachable', 'down'],
  'failed disk': ['disk_failed'],
  'hung disk': [...silent, ...notReplicating, 'not_writing'],
  slow: [...silent, ...notReplicating, 'not_writing', 'slow'],
  network: notReplicating,
  'min ISR': ['min_isr_raised'],
}

/**
 * The kinds of cause that any fault of a server can produce. Claiming one is true, but does not count as naming the
 * fault.
 */
const symptoms = [...notReplicating, 'not_writing', 'session_expired', 'unstable', 'restart_loop']

/** The kinds of cause that are about the whole cluster, and the fact that each one denies. */
const deniedBy: Readonly<Partial<Record<string, GoodFact>>> = {
  quorum_lost: 'the quorum has a leader',
  controller_down: 'failover works',
  throttled: 'no throttle is set',
}

/**
 * The kind of cause that a report must give for a broker failure, if the exporter had a clear view of it
 * (`wasInClearView`).
 */
const exactKindOf: Readonly<Partial<Record<Injection['type'], string>>> = {
  kill: 'crash',
  stop: 'clean_stop',
  pause: 'hung',
}

/** One fault as a report states it: of one server, of the two ends of a link, or of no server. */
interface Claim {
  readonly kind: string
  readonly servers: readonly string[]
  readonly text: string
}

function claimsOf({ kind, text, ...cause }: Cause): readonly Claim[] {
  const servers = cause.servers.map(nameOf)
  if (servers.length === 0 || kind === 'link_broken') return [{ kind, servers, text }]
  return servers.map((server) => ({ kind, servers: [server], text }))
}

/** Whether the claim concerns the fault's servers. A claim about a link also matches a fault of one of its ends. */
function isAbout({ servers }: Claim, fault: Injection): boolean {
  const isOfFault = (server: string): boolean => fault.servers.includes(server)
  if (servers.length === 0) return fault.servers.length === 0
  return fault.type === 'network' ? servers.every(isOfFault) : servers.some(isOfFault)
}

function names(claim: Claim, fault: Injection): boolean {
  // The kind `down` stands both for "went down" and for "stopped responding". A hidden broker did only the latter.
  if (fault.type === 'hidden' && claim.kind === 'down' && !claim.text.includes('respond')) return false
  return isAbout(claim, fault) && namesOf[fault.type].includes(claim.kind)
}

/** Whether the claim was true at some time in the period. */
function isTrue(truth: Truth, claim: Claim, period: Period): boolean {
  if (claim.kind === 'out_of_files') return hadRunOut(truth.cluster, period.until)
  if (claim.kind === 'out_of_heap') return hadFullHeap(truth.cluster, period.until)
  const denied = deniedBy[claim.kind]
  if (denied !== undefined) return !truth.goodTimes.lasted(denied, period.from - bounds.recoveryMs, period.until)
  const isSymptomOf = (fault: Injection): boolean =>
    symptoms.includes(claim.kind) && fault.type !== 'hidden' && isAbout(claim, fault)
  return faultsIn(truth, period).some((fault) => names(claim, fault) || isSymptomOf(fault))
}

/**
 * Whether the exporter had to see the fault in this period: it had a symptom for its detection time plus `togetherMs`.
 */
const isEvidentIn = ({ from, until }: Period, fault: Injection): boolean =>
  fault.shownBy >= from && fault.shownBy < Math.min(fault.until, until)

/**
 * Whether the stop is a restart that cost nothing and overlapped no failure. It shares an incident with a failure only
 * by chance.
 */
function isHarmlessRestart(truth: Truth, stop: Injection, faults: readonly Injection[]): boolean {
  const hadToShow = ({ shownBy, until }: Injection): boolean => shownBy < Math.min(until, stop.until)
  const failures = faults.filter((each) => each.type === 'kill' || (each.type !== 'stop' && hadToShow(each)))
  const isAlone = failures.every(({ from, until }) => from >= stop.until || until <= stop.from)
  return stop.type === 'stop' && isAlone && !truth.certainFailures.some((failure) => overlaps(failure, stop))
}

/**
 * Checks the report's first cause. Polls cannot order the faults that began before the first evident one had to show,
 * so any of them is accepted.
 */
function* checkFirstCause(truth: Truth, { causes: [cause], title }: Incident, period: Period): Iterable<Objection> {
  const faults = faultsIn(truth, period)
  const evident = faults.filter((fault) => isEvidentIn(period, fault) && !isHarmlessRestart(truth, fault, faults))
  const start = { from: period.from, until: Math.min(period.until, ...evident.map(({ shownBy }) => shownBy)) }
  const text = `"${title}" after ${faultsText(faults)}`
  if (cause === undefined || cause.kind === 'unknown') {
    // "Not known" is wrong only if every fault that may have come first was evident.
    const first = faultsIn(truth, start)
    if (first.length > 0 && first.every((fault) => isEvidentIn(period, fault))) yield ['no first cause', text]
  } else if (!claimsOf(cause).some((claim) => isTrue(truth, claim, start))) yield ['wrong first cause', text]
}

function* checkNoneInvented(truth: Truth, { causes }: Incident, period: Period): Iterable<Objection> {
  for (const claim of causes.filter(({ kind }) => kind !== 'unknown').flatMap(claimsOf))
    if (!isTrue(truth, claim, period))
      yield [`invented fault (${claim.kind})`, `"${claim.text}" after ${faultsText(faultsIn(truth, period))}`]
}

/**
 * Whether the exporter could watch Kafka react to this server failure, with no other fault of the same broker, until
 * the session had ended. Only then can it distinguish a crash, a clean stop and a hang.
 */
function wasInClearView({ cluster, chronicle, goodTimes, unwatched }: Truth, fault: Injection): boolean {
  const view = {
    from: fault.from - bounds.recoveryMs,
    until: fault.from + cluster.timeouts.sessionMs + bounds.silenceMs,
  }
  const lasted = (fact: GoodFact): boolean => goodTimes.lasted(fact, view.from, view.until)
  const isOfSameServer = (other: Injection): boolean =>
    other !== fault && overlaps(other, view) && other.servers.some((server) => fault.servers.includes(server))
  return (
    fault.until > view.until &&
    lasted('failover works') &&
    cluster.brokers.some(({ id }) => lasted(`broker ${id} gives metadata`)) &&
    !unwatched.some((gap) => overlaps(gap, view)) &&
    !chronicle.injections.some(isOfSameServer)
  )
}

const isLoss = ({ type }: Injection): boolean => namesOf[type].includes('down')

/**
 * Whether `fault` only continues an earlier failure from which the server has not recovered, as when a paused server is
 * killed.
 */
const continuesLoss = (fault: Injection, earlier: Injection): boolean =>
  isLoss(fault) &&
  isLoss(earlier) &&
  earlier.from < fault.from &&
  earlier.until + bounds.exitMs >= fault.from &&
  earlier.servers.some((server) => fault.servers.includes(server))

/**
 * Whether the fault looks like a broken link to one of the brokers `ends`. A hung disk looks like that if its broker
 * follows only leaders in `ends`, and leads no partition of the canary. Only the canary shows that a leader hangs.
 */
function looksLikeLinkOf({ cluster }: Truth, { type, servers }: Injection, ends: readonly string[]): boolean {
  if (type === 'network') return ends.some((end) => servers.includes(end))
  const isIn = (names: readonly string[]) => (id: number) => names.includes(`broker ${id}`)
  const followed = cluster.partitions.filter(
    ({ replicas, leader }) => replicas.some(isIn(servers)) && !isIn(servers)(leader),
  )
  const leadsCanary = cluster.partitions.some(({ topic, leader }) => topic === canaryTopic && isIn(servers)(leader))
  return (
    type === 'hung disk' && !leadsCanary && followed.length > 0 && followed.every(({ leader }) => isIn(ends)(leader))
  )
}

/**
 * Whether a failed disk may still account for this fault's symptoms. The disk also stalls the replication of its broker,
 * so a broken link is a second fault only once it has outlasted that stall, which may last until the disk's failure shows.
 */
const hidesBehindDisk = (truth: Truth, fault: Injection, other: Injection, period: Period): boolean =>
  other.type === 'failed disk' &&
  other.from < fault.until &&
  looksLikeLinkOf(truth, fault, other.servers) &&
  Math.min(fault.until, period.until) <= Math.min(other.shownBy, other.from + bounds.diskPollMs) + bounds.resumeMs

/**
 * Whether a pause may still be a fault of the exporter's own network. While no broker can witness the pause, only a hang
 * for as long as a client waits confirms it.
 */
const lacksWitness = ({ cluster }: Truth, { type, from }: Injection): boolean =>
  type === 'pause' && cluster.now - from < maxResponseMs && cluster.brokers.every(({ process }) => process === 'paused')

function* checkNoneMissing(truth: Truth, incident: Incident, period: Period): Iterable<Objection> {
  const listed = incident.causes.flatMap(claimsOf)
  const episodes = incident.servers.map((episode): Claim => ({
    kind: episode.cause === 'unknown' ? 'down' : episode.cause,
    servers: [nameOf(episode)],
    text: episode.causeText,
  }))
  const faults = faultsIn(truth, period)
  // The exporter may see a server failure before it has to, so the listed faults count as seen too.
  const seen = faults.filter((each) => isEvidentIn(period, each) || listed.some((claim) => names(claim, each)))
  for (const fault of faults.filter((each) => isEvidentIn(period, each) && !lacksWitness(truth, each))) {
    // Once an end of a broken link has gone down, that explains the missing replication too.
    const isLossOfEnd = (other: Injection): boolean =>
      isLoss(other) && other.from > fault.from && other.servers.some((server) => fault.servers.includes(server))
    const alone = { ...period, until: Math.min(period.until, ...faults.filter(isLossOfEnd).map(({ from }) => from)) }
    if (seen.some((other) => continuesLoss(fault, other) || hidesBehindDisk(truth, fault, other, alone))) continue
    // A stop is no fault, and neither is the kill that repairs a listed one. The server's own episode is enough.
    const mayBeWork = fault.type.endsWith('stop') || (fault.type === 'kill' && listed.some((c) => isAbout(c, fault)))
    const claims = (mayBeWork ? [...listed, ...episodes] : listed).filter((claim) => names(claim, fault))
    const text = `${faultsText([fault])} in "${incident.causes.map((cause) => cause.text).join('; ')}"`
    const exact = fault.servers[0]?.startsWith('broker') === true ? exactKindOf[fault.type] : undefined
    if (claims.length === 0) yield [`missing fault (${fault.type})`, text]
    else if (exact !== undefined && wasInClearView(truth, fault) && !claims.some(({ kind }) => kind === exact))
      yield [`vague kind of loss (${fault.type})`, text]
  }
}

/**
 * Restates an untrue "the leader was not serving followers" as broken links to those followers, if the disks of several
 * of them hung at the same time. Both faults show the same offsets. Only the canary, or later a disk poll,
 * distinguishes them.
 */
function withHungFollowers(truth: Truth, cause: Cause, period: Period): Cause {
  const { brokers, partitions, isCanaryWriting, now } = truth.cluster
  if (cause.kind !== 'not_fetched_from' || claimsOf(cause).every((claim) => isTrue(truth, claim, period))) return cause
  const unseen = faultsIn(truth, period).filter(
    ({ type, from, until }) =>
      type === 'hung disk' &&
      !(isCanaryWriting && truth.canarySince <= from) &&
      Math.min(until, now) <= from + bounds.diskPollMs + bounds.resumeMs,
  )
  const together = unseen.filter((a) => unseen.some((b) => a !== b && a.from < b.until && b.from < a.until))
  const isBlamed = (id: number): boolean => cause.servers.some((server) => server.id === String(id))
  const followers = brokers
    .filter(({ id }) => together.some(({ servers }) => servers.includes(`broker ${id}`)))
    .filter(({ id }) => partitions.some(({ replicas }) => replicas.includes(id) && replicas.some(isBlamed)))
    .map(({ id }) => ({ kind: 'broker' as const, id: String(id) }))
  return followers.length < 2 ? cause : { ...cause, kind: 'link_broken', servers: [...cause.servers, ...followers] }
}

export function* checkFaults(truth: Truth, reported: Incident): Iterable<Objection> {
  const period = periodOf(truth, reported)
  const incident = { ...reported, causes: reported.causes.map((cause) => withHungFollowers(truth, cause, period)) }
  yield* checkFirstCause(truth, incident, period)
  yield* checkNoneInvented(truth, incident, period)
  yield* checkNoneMissing(truth, incident, period)
}

export function* reportsNameTheFaults({ truth, outputs }: Moment): Iterable<Objection> {
  for (const incident of outputs.exporter.incidents()) yield* checkFaults(truth, incident)
}

/**
 * Checks that each "could not start" really happened. No typed field reports a failed start, so this reads the titles.
 */
export function* failedStartsHappened({ truth, outputs: { exporter } }: Moment): Iterable<Objection> {
  const titles = [...exporter.incidents().map(({ title }) => title), ...exporter.failovers().map(({ text }) => text)]
  for (const title of titles)
    for (const [clause] of title.matchAll(/[^;]* could not start/g))
      if (!serversIn(clause).every((server) => truth.chronicle.failedStarts.has(nameOf(server))))
        yield ['invented fault (failed start)', `"${title}"`]
}
