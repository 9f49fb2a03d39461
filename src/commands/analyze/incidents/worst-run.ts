/**
 * Converts the periods of unavailability from the logs into `ImpactRun`s. The running exporter ranks the same type, so
 * `analyze` and the exporter choose the same worst moment.
 */
import { costOf, lengthOf, type ImpactRun } from '../../../answers/incidents/record.ts'
import { worstRun } from '../../../answers/incidents/worst.ts'
import { lastUntil } from '../timeline/by-time.ts'
import type { TotalOutage, Unavailability } from '../timeline/types.ts'
import { spellsOf, type Spell } from './impact.ts'

/**
 * The most spells (intervals in which any partition was unavailable) that are compared, because the comparison takes
 * quadratic time.
 */
const maxSpells = 20
/**
 * The number of points at which a spell's partition count is sampled. Kafka logs one change partition by partition, so
 * using every step would split the change into many tiny intervals.
 */
const slices = 50

function intervalsOf(spell: Spell): ImpactRun[] {
  const runs: ImpactRun[] = []
  for (let slice = 0; slice < slices; slice++) {
    const step = lastUntil(spell.steps, spell.from + (lengthOf(spell) * (slice + 0.5)) / slices)
    const last = runs.at(-1)
    if (step === undefined || step.partitions === last?.max) continue
    const from = last === undefined ? spell.from : step.from
    if (last !== undefined) runs[runs.length - 1] = { ...last, until: from }
    runs.push({ severity: 'unwritable', from, until: spell.until, min: step.partitions, max: step.partitions })
  }
  return runs
}

export function worstRunOf(
  periods: readonly Unavailability[],
  total: TotalOutage | undefined,
  logsEndAt: number,
): ImpactRun | undefined {
  const costliest = (some: readonly Unavailability[], limit: number): Spell[] =>
    spellsOf(some, logsEndAt)
      .sort((a, b) => costOf(b, b.partitions) - costOf(a, a.partitions))
      .slice(0, limit)
      .sort((a, b) => a.from - b.from)
  const runs = costliest(
    periods.filter(({ isOffline }) => isOffline),
    1,
  ).map((spell): ImpactRun => {
    const min = Math.min(...intervalsOf(spell).map((run) => run.min))
    return { severity: 'unreadable', from: spell.from, until: spell.until, min, max: spell.partitions }
  })
  if (total !== undefined)
    runs.unshift({ severity: 'all_brokers_down', from: total.from, until: total.until ?? logsEndAt, min: 1, max: 1 })
  const intervals = costliest(periods, maxSpells).flatMap(intervalsOf)
  return worstRun({ runs, stretches: intervals, topics: [], moreTopics: 0, moreGroups: 0, events: [] })
}

export function allIntervalsOf(periods: readonly Unavailability[], logsEndAt: number): readonly ImpactRun[] {
  return spellsOf(periods, logsEndAt).flatMap(({ steps }) =>
    steps.map(({ from, until, partitions }): ImpactRun => ({
      severity: 'unwritable',
      from,
      until,
      min: partitions,
      max: partitions,
    })),
  )
}

/** For how long the run had its highest number of partitions. */
export function peakMsOf(
  { from, until, max }: ImpactRun,
  periods: readonly Unavailability[],
  logsEndAt: number,
): number {
  return spellsOf(periods, logsEndAt)
    .flatMap(({ steps }) => steps)
    .filter(({ partitions }) => partitions >= max)
    .reduce((sum, step) => sum + Math.max(0, Math.min(until, step.until) - Math.max(from, step.from)), 0)
}
