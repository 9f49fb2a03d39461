/** Sums up the periods in which partitions were unavailable: by topic, and for the whole cluster. */
import type { TopicImpact } from '../../../model/records/incident.ts'
import type { Unavailability } from '../timeline/types.ts'
import type { Context } from './context.ts'

type SpellInterval = Omit<Spell, 'steps'>

/** An interval in which at least one partition was unavailable. */
export interface Spell {
  readonly from: number
  readonly until: number
  /** The highest number of partitions at one time. */
  readonly partitions: number
  /** The parts of this interval in which the number of partitions did not change. */
  readonly steps: readonly SpellInterval[]
}

/** Joins overlapping periods. A period without an end lasts until `logsEndAt`. */
export function spellsOf(
  periods: readonly Pick<Unavailability, 'from' | 'until' | 'partition' | 'partitions' | 'topic'>[],
  logsEndAt: number,
): Spell[] {
  const edges = periods
    .flatMap((period) => [
      { at: period.from, step: 1, period },
      { at: Math.max(period.from, period.until ?? logsEndAt), step: -1, period },
    ])
    .sort((a, b) => a.at - b.at || b.step - a.step)
  const spells: Spell[] = []
  /** The number of open periods of each partition. A partition has two while it takes neither reads nor writes. */
  const open = new Map<string, number>()
  // The exporter's log counts the same partitions as the brokers' logs, but does not name them. So its counts are kept
  // apart, and the highest count is used instead of the sum.
  let perExporter = 0
  let withoutTopic = 0
  let current: { readonly from: number; partitions: number; steps: SpellInterval[] } | undefined
  for (const [index, { at, step, period }] of edges.entries()) {
    const { partition } = period
    if (partition === undefined && period.topic === undefined) withoutTopic += step * period.partitions
    else if (partition === undefined) perExporter += step * period.partitions
    else if (open.get(partition) === -step) open.delete(partition)
    else open.set(partition, (open.get(partition) ?? 0) + step)
    current ??= { from: at, partitions: 0, steps: [] }
    if (edges[index + 1]?.at === at) continue
    const partitions = Math.max(open.size, perExporter, withoutTopic)
    if (partitions > 0) current.steps.push({ from: at, until: edges[index + 1]?.at ?? at, partitions })
    current.partitions = Math.max(current.partitions, partitions)
    if (partitions > 0) continue
    spells.push({ ...current, until: at })
    current = undefined
  }
  return spells
}

const totalMs = (spells: readonly Spell[]): number => spells.reduce((sum, { from, until }) => sum + until - from, 0)

export const peakOf = (spells: readonly Spell[]): number =>
  spells.reduce((peak, { partitions }) => Math.max(peak, partitions), 0)

export const longestOf = <T extends { readonly from: number; readonly until: number | undefined }>(
  periods: readonly T[],
  logsEndAt: number,
): T | undefined =>
  periods.reduce<T | undefined>(
    (a, b) => (a !== undefined && (a.until ?? logsEndAt) - a.from >= (b.until ?? logsEndAt) - b.from ? a : b),
    undefined,
  )

/** User topics first, the longest outage first. */
export function topicImpactsOf(
  periods: readonly Unavailability[],
  { logsEndAt, isInternal, cite }: Context,
): TopicImpact[] {
  const impacts = [...Map.groupBy(periods, ({ topic }) => topic)].flatMap(([topic, ofTopic]): TopicImpact | [] => {
    if (topic === undefined) return []
    const unwritable = spellsOf(ofTopic, logsEndAt)
    const offline = ofTopic.filter(({ isOffline }) => isOffline)
    return {
      topic,
      isInternal: isInternal(topic),
      unwritableMs: totalMs(unwritable),
      unreadableMs: totalMs(spellsOf(offline, logsEndAt)),
      partitions: peakOf(unwritable),
      evidence: longestOf(ofTopic, logsEndAt)?.proof.map(cite),
    }
  })
  return impacts.sort(
    (a, b) =>
      Number(a.isInternal) - Number(b.isInternal) || b.unwritableMs - a.unwritableMs || (a.topic < b.topic ? -1 : 1),
  )
}
