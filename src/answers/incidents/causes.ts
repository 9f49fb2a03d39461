/**
 * Lists the faults of an incident in the order in which they were seen. The first one is its cause. No fault is said to
 * have led to another: the rules in cause-rules.ts only leave out what is no fault of its own.
 *
 * Example: broker 2 crashes at 0 s, broker 1 looks degraded from 3 s to 9 s, and a disk of broker 3 fails at 40 s. All
 * three are suspects. The second is only a sign of the crash, so the roots are the crash and the disk.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import { sources } from '../../model/sources.ts'
import { causeKinds, type Cause } from './cause-kinds.ts'
import { bystanderRuleOf, signRuleOf } from './cause-rules.ts'
import { distinct, serversByKindText } from './loss-text.ts'
import { briefMs, type RecordFacts } from './record.ts'
import { simultaneousWithinMs } from './story.ts'
import { suspectsOf, type Suspect } from './suspects.ts'

export interface Diagnosis {
  readonly suspects: readonly Suspect[]
  /** The suspects that are faults of their own, the earliest first. */
  readonly roots: readonly Suspect[]
  /** When clients began to suffer, if that was well before all of `roots`. */
  readonly unexplainedFrom: number | undefined
}

/** In a calm cluster, disks are polled so rarely that a fault shows up to this long (70 s) after its effects. */
const slowPollMs = sources.disks.pace.calmMs + sources.disks.pace.deadlineMs

export const diagnose = memoize((record: RecordFacts): Diagnosis => {
  const suspects = suspectsOf(record)
  const faults = unlessAll(suspects, (suspect) => suspects.some((other) => signRuleOf(suspect, other) !== undefined))
  const roots = unlessAll(faults, (fault) => bystanderRuleOf(fault, faults, record) !== undefined)
  return { suspects, roots, unexplainedFrom: unexplainedFrom(roots[0], record) }
})

/** If the rules would leave nothing, what was seen is better than no cause. */
function unlessAll(suspects: readonly Suspect[], isLeftOut: (suspect: Suspect) => boolean): readonly Suspect[] {
  const kept = suspects.filter((suspect) => !isLeftOut(suspect))
  return kept.length > 0 ? kept : suspects
}

/**
 * Writes stop at 0 s, and the first root is a crash at 40 s. At least 10 s of impact precede the crash, so the first
 * cause is unknown. A failed disk that is found at 40 s does explain the impact, because its poll can be 70 s late.
 */
function unexplainedFrom(first: Suspect | undefined, { from, impact }: RecordFacts): number | undefined {
  const seenAt = first?.from ?? Infinity
  // Only the time of a loss is exact. Any other fault may be older than its first sign.
  if (first?.loss === undefined && seenAt - from <= slowPollMs) return undefined
  return impact.periods?.find((period) => Math.min(period.until, seenAt) - period.from >= briefMs)?.from
}

export function causesOf(record: RecordFacts): readonly Cause[] {
  const { roots, unexplainedFrom: at } = diagnose(record)
  const causes = grouped(roots)
    .map((group) => causeOf(group, record))
    .sort((a, b) => orderOf(a) - orderOf(b))
  if (at === undefined || causes.length === 0) return causes
  return [{ kind: 'unknown', at, servers: [], text: 'writes stopped (cause not known)' }, ...causes]
}

/** Of faults that begin together, the loss of a broker comes first: clients notice it, and it was seen directly. */
function orderOf({ kind, at, servers }: Cause): number {
  const isPlain = causeKinds[kind].evidence === 'observed' && servers.every((server) => server.kind === 'broker')
  return isPlain ? at : at + simultaneousWithinMs
}

type Group = readonly [Suspect, ...Suspect[]]

/**
 * Servers that fail alike at the same time share a clause, and so do the repeats of one fault. Crashes of brokers 1 and
 * 2 that are 1 s apart give "brokers 1 and 2 crashed". Crashes of brokers 1, 1 and 2, each a minute apart, give "broker
 * 1 crashed 2 times" and "broker 2 crashed". In the order 1, 2, 1 they give three clauses.
 */
function grouped(roots: readonly Suspect[]): readonly Group[] {
  const groups: Group[] = []
  for (const root of roots) {
    const isRepeat = (group: Group): boolean =>
      group.every(({ servers }) => serversByKindText(servers) === serversByKindText(root.servers)) &&
      // A count of losses must not hide what happened between them.
      (root.loss === undefined || group === groups.at(-1))
    const group = groups.find(
      (each) =>
        each[0].textFor([]) === root.textFor([]) && (root.from - each[0].from < simultaneousWithinMs || isRepeat(each)),
    )
    if (group === undefined) groups.push([root])
    else groups[groups.indexOf(group)] = [...group, root]
  }
  return groups
}

/** The host must not hide more that is known of a loss, such as a failed start, or that only the exporter saw it. */
function lostHostOf({ kind, loss }: Suspect): string | undefined {
  return (kind === 'unreachable' || kind === 'down') && loss?.reason === undefined ? loss?.lostHost : undefined
}

function causeOf(group: Group, record: RecordFacts): Cause {
  const [{ kind, from, earliest, textFor, loss }] = group
  const servers = distinct(group.flatMap((root) => root.servers))
  const times = loss !== undefined && servers.length === 1 ? group.length : 1
  const isStartUnseen = loss?.isFoundLost ?? (!record.isStartSeen && from - record.from < briefMs)
  const hosts = group.flatMap((root) => lostHostOf(root) ?? [])
  return {
    kind: group.every((root) => root.kind === kind) ? kind : 'down',
    at: from,
    servers: servers.map((server) => ({ kind: server.kind, id: server.id })),
    text: textFor(servers, times),
    ...(loss === undefined && { earliest }),
    ...(times === 1 && hosts.length === group.length && { hosts: [...new Set(hosts)] }),
    ...(times > 1 && { isRepeated: true }),
    ...(isStartUnseen && { isStartUnseen }),
  }
}
