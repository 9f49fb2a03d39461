/**
 * Decides which outage takes the headline if several kinds of partition outage coincide. By kind, offline partitions
 * come first, but one offline test topic must not hide that production rejects writes.
 */
import { listLength } from '../../model/helpers/int-lists.ts'
import { affectedRows } from '../../engine/tracking/faults/faults.ts'
import { isCanary } from '../../engine/subjects/partitions/table.ts'
import type { Situation } from '../../engine/situation.ts'
import type { TypedFinding } from './finding.ts'
import { subjectOf, type PartitionSubject } from './partitions.ts'

interface PartitionOutage {
  readonly finding: TypedFinding
  readonly subject: PartitionSubject
  /** Only partitions with a single replica, which are offline in every restart, or the canary's are affected. */
  readonly isExpendable: boolean
}

/**
 * Moves a larger outage to the front if the first finding affects only expendable partitions. Any other outage keeps
 * the headline, because its steps come first.
 */
export function largestOutageFirst(situation: Situation, all: readonly TypedFinding[]): readonly TypedFinding[] {
  const { partitions } = situation.judgement
  const measurable = all.flatMap((finding) => {
    const matches = finding.problem && affectedRows(situation, finding.problem.kind)
    return matches === undefined ? [] : [{ finding, matches }]
  })
  if (partitions === undefined || measurable.length < 2 || measurable[0]?.finding !== all[0]) return all
  const isNeeded = (row: number): boolean => listLength(partitions.replicas, row) > 1 && !isCanary(partitions, row)
  const outages = measurable.map(({ finding, matches }): PartitionOutage => {
    const isExpendable = !partitions.leader.some((_, row) => matches(row) && isNeeded(row))
    return { finding, subject: subjectOf(partitions, matches), isExpendable }
  })
  const [largest] = outages.toSorted((a, b) => b.subject.count - a.subject.count)
  const first = outages.find((outage) => !outage.isExpendable || outage === largest)
  if (largest === undefined || first === undefined) return all
  return [first.finding, ...all.filter((finding) => finding !== first.finding)]
}
