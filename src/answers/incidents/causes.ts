/**
 * Lists the faults of an incident in the order in which they were seen. The first one is its cause. No fault is said to
 * have led to another: the rules in cause-rules.ts only leave out candidates that are not independent faults.
 *
 * Example: broker 2 crashes at 0 s, broker 1 looks degraded from 3 s to 9 s, and a disk of broker 3 fails at 40 s. All
 * three are candidates. The second is only a symptom of the crash, so the roots are the crash and the disk.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import { sources } from '../../model/sources.ts'
import { causeKinds, type IncidentCause } from './cause-kinds.ts'
import { bystanderRuleOf, symptomRuleOf } from './cause-rules.ts'
import { distinct, serversByKindText } from './failure-text.ts'
import { briefMs, type RecordFacts } from './record.ts'
import { simultaneousWithinMs } from './story.ts'
import { candidateCausesOf, type CandidateCause } from './candidate-causes.ts'

export interface CauseAnalysis {
  readonly candidates: readonly CandidateCause[]
  /** The candidates that are independent faults, the earliest first. */
  readonly roots: readonly CandidateCause[]
  /** When clients began to suffer, if that was well before all of `roots`. */
  readonly unexplainedFrom: number | undefined
}

/**
 * How long after its effects a disk fault can first be seen (70 s), because disks are polled rarely while nothing
 * changes in the cluster.
 */
const slowPollMs = sources.disks.pace.calmMs + sources.disks.pace.deadlineMs

export const diagnose = memoize((record: RecordFacts): CauseAnalysis => {
  const candidates = withoutVagueThrottle(candidateCausesOf(record))
  const faults = unlessAll(candidates, (candidate) =>
    candidates.some((other) => symptomRuleOf(candidate, other) !== undefined),
  )
  const roots = unlessAll(faults, (fault) => bystanderRuleOf(fault, faults, record) !== undefined)
  return { candidates, roots, unexplainedFrom: unexplainedFrom(roots[0], record) }
})

/** Once a throttle is known to have stalled writes, the replicas that were out of sync under it are no second cause. */
function withoutVagueThrottle(candidates: readonly CandidateCause[]): readonly CandidateCause[] {
  const isBlamed = candidates.some(({ kind }) => kind === 'throttle_stall')
  return isBlamed ? candidates.filter(({ kind }) => kind !== 'throttled') : candidates
}

/**
 * Filters the candidates, but keeps all of them if none would remain: naming what was seen is better than naming no
 * cause.
 */
function unlessAll(
  candidates: readonly CandidateCause[],
  isLeftOut: (candidate: CandidateCause) => boolean,
): readonly CandidateCause[] {
  const kept = candidates.filter((candidate) => !isLeftOut(candidate))
  return kept.length > 0 ? kept : candidates
}

/**
 * The start of an impact that no root explains: one that had lasted at least 10 s before the first root was seen.
 * Example: writes stop at 0 s, and the first root is a crash at 40 s, so the first cause is unknown. A failed disk that
 * is found at 40 s does explain the impact, because its poll can be 70 s late.
 */
function unexplainedFrom(first: CandidateCause | undefined, { from, impact }: RecordFacts): number | undefined {
  const seenAt = first?.from ?? Infinity
  // Only the time of a server failure is exact. Any other fault may be older than its first symptom.
  if (first?.serverFailure === undefined && seenAt - from <= slowPollMs) return undefined
  return impact.periods?.find((period) => Math.min(period.until, seenAt) - period.from >= briefMs)?.from
}

export function causesOf(record: RecordFacts): readonly IncidentCause[] {
  const { roots, unexplainedFrom: at } = diagnose(record)
  const causes = withRepeatsJoined(grouped(roots))
    .map((group) => causeOf(group, record))
    .sort((a, b) => orderOf(a) - orderOf(b))
  if (at === undefined || causes.length === 0) return causes
  return [{ kind: 'unknown', at, servers: [], text: 'writes stopped (cause not known)' }, ...causes]
}

/**
 * The sort key of a cause. Of faults that begin together, a broker's failure comes first: clients notice it, and it was
 * seen directly.
 */
function orderOf({ kind, at, servers }: IncidentCause): number {
  const isPlain = causeKinds[kind].evidence === 'observed' && servers.every((server) => server.kind === 'broker')
  return isPlain ? at : at + simultaneousWithinMs
}

type CandidateGroup = readonly [CandidateCause, ...CandidateCause[]]

/**
 * Servers that fail alike at the same time share a clause, and so do the repeats of one fault. Crashes of brokers 1 and
 * 2 that are 1 s apart give "brokers 1 and 2 crashed". Crashes of brokers 1, 1 and 2, each a minute apart, give "broker
 * 1 crashed 2 times" and "broker 2 crashed". In the order 1, 2, 1 they give three clauses.
 */
function grouped(roots: readonly CandidateCause[]): readonly CandidateGroup[] {
  const groups: CandidateGroup[] = []
  for (const root of roots) {
    const isRepeat = (group: CandidateGroup): boolean =>
      group.every(({ servers }) => serversByKindText(servers) === serversByKindText(root.servers)) &&
      // Repeated failures are merged only if they are consecutive, or their count would hide what happened between
      // them.
      (root.serverFailure === undefined || group === groups.at(-1))
    const group = groups.find(
      (each) =>
        each[0].textFor([]) === root.textFor([]) && (root.from - each[0].from < simultaneousWithinMs || isRepeat(each)),
    )
    if (group === undefined) groups.push([root])
    else groups[groups.indexOf(group)] = [...group, root]
  }
  return groups
}

/** Joins consecutive groups in which the same servers failed alike, as when the link of their host flaps. */
function withRepeatsJoined(groups: readonly CandidateGroup[]): readonly CandidateGroup[] {
  const keyOf = (group: CandidateGroup): string => {
    const servers = distinct(group.flatMap((root) => root.servers)).map(({ kind, id }) => `${kind} ${id}`)
    return [group[0].textFor([]), ...servers.sort()].join()
  }
  return groups.reduce<readonly CandidateGroup[]>((joined, group) => {
    const last = joined.at(-1)
    const isRepeat = last !== undefined && group[0].serverFailure !== undefined && keyOf(last) === keyOf(group)
    return isRepeat ? joined.with(-1, [...last, ...group]) : [...joined, group]
  }, [])
}

/**
 * The failed host to report in place of this server. undefined if that would hide more specific knowledge, such as a
 * failed start, or that only the exporter saw the failure.
 */
function failedHostOf({ kind, serverFailure }: CandidateCause): string | undefined {
  return (kind === 'unreachable' || kind === 'down') && serverFailure?.reason === undefined
    ? serverFailure?.lostHost
    : undefined
}

function causeOf(group: CandidateGroup, record: RecordFacts): IncidentCause {
  const [{ kind, from, earliest, textFor, serverFailure }] = group
  const servers = distinct(group.flatMap((root) => root.servers))
  const times = serverFailure === undefined ? 1 : Math.max(1, Math.floor(group.length / Math.max(1, servers.length)))
  const isStartUnseen = serverFailure?.isFoundLost ?? (!record.isStartSeen && from - record.from < briefMs)
  const hosts = group.flatMap((root) => failedHostOf(root) ?? [])
  return {
    kind: group.every((root) => root.kind === kind) ? kind : 'down',
    at: from,
    servers: servers.map((server) => ({ kind: server.kind, id: server.id })),
    text: textFor(servers, times),
    ...(serverFailure === undefined && { earliest }),
    ...(times === 1 && hosts.length === group.length && { hosts: [...new Set(hosts)] }),
    ...(times > 1 && { isRepeated: true }),
    ...(isStartUnseen && { isStartUnseen }),
  }
}
