/** Finds and words an incident's worst moment: what cost clients most or, if they lost nothing, the gravest state. */
import { elapsedText } from '../../model/text/elapsed.ts'
import { allOf, capitalize, count, thousands } from '../../model/text/text.ts'
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import { extentText, peakOf, within } from './extent.ts'
import {
  costOf,
  lengthOf,
  minImpactMs,
  ofClients,
  type ImpactRecord,
  type RecordFacts,
  type ImpactRun,
  type ImpactSeverity,
} from './record.ts'

export function worstRun({ runs, stretches = [] }: ImpactRecord): ImpactRun | undefined {
  const real = runs.filter((run) => lengthOf(run) >= minImpactMs)
  const runOf = (severity: ImpactSeverity): ImpactRun | undefined => real.find((run) => run.severity === severity)
  const writes = costliest(stretches) ?? runOf('unwritable')
  if (writes === undefined)
    return real.find((run) => ofClients.has(run.severity) || lengthOf(run) >= minOutageMs) ?? real[0]
  const shareOf = ({ from, until }: ImpactRun): number =>
    (Math.min(until, writes.until) - Math.max(from, writes.from)) / lengthOf(writes)
  // A graver state names the moment only if it makes up most of it. Of 100 s without writes, all brokers must be down
  // for 50 s, or as many partitions be offline for 90 s. The shares are choices: with smaller ones, a brief state would
  // displace the long outage. With 100 %, the delay of one poll would hide the graver state.
  const [allDown, offline] = [runOf('all_brokers_down'), runOf('unreadable')]
  if (allDown !== undefined && shareOf(allDown) >= 0.5) return allDown
  const isOffline =
    offline !== undefined && shareOf(offline) >= 0.9 && offline.max >= writes.max && offline.min >= writes.min
  return isOffline
    ? {
        ...writes,
        severity: 'unreadable',
        from: Math.max(writes.from, offline.from),
        until: Math.min(writes.until, offline.until),
      }
    : writes
}

/**
 * Finds the sequence of adjacent intervals with the highest cost, which is the number of partitions times the square of
 * the duration. Only the partitions that were affected in all of these intervals count.
 *
 * Example: 40 partitions take no writes for 20 s, which costs 40 × 20² = 16,000. If 2 of them stay so until 60 s, the
 * whole costs 2 × 60² = 7,200, and the first 20 s are the worst. Until 100 s, the whole costs 20,000 and is the worst.
 */
function costliest(stretches: readonly ImpactRun[]): ImpactRun | undefined {
  let worst: { readonly run: ImpactRun; readonly cost: number } | undefined
  for (const [index, first] of stretches.entries()) {
    let run = { ...first, until: first.from }
    let partitions = Infinity
    for (const { from, until, min, max } of stretches.slice(index)) {
      if (from > run.until) break
      run = { ...run, until, min: Math.min(run.min, min), max: Math.max(run.max, max) }
      partitions = Math.min(partitions, max)
      const cost = costOf(run, partitions)
      if (lengthOf(run) >= minImpactMs && cost > (worst?.cost ?? 0)) worst = { run, cost }
    }
  }
  return worst?.run
}

const worstTexts: Readonly<Record<ImpactSeverity, (number: number) => string>> = {
  all_brokers_down: (number) => (number === 1 ? 'the only broker down' : `${allOf(number)} brokers down`),
  unreadable: (number) => `${count(number, 'partition')} offline`,
  unwritable: (number) => `${count(number, 'partition')} without writes`,
  quorum_lost: () => 'no quorum',
  stalled_groups: (number) => `${count(number, 'consumer group')} blocked`,
  servers_down: (number) => `${count(number, 'server')} down`,
  degraded: (number) => `${count(number, 'broker')} degraded`,
  under_replicated: (number) => `${count(number, 'partition')} under-replicated`,
}

export function worstText(run: ImpactRun, { from, gaps, isStartSeen, impact }: RecordFacts): string {
  const touchesGap = gaps.some((gap) => gap.from <= run.until && gap.until >= run.from)
  const isLowerBound = touchesGap || (!isStartSeen && run.from - from < minOutageMs)
  const duration = `${isLowerBound ? 'at least ' : ''}${elapsedText(lengthOf(run))}`
  const { severity } = run
  const textOf = worstTexts[severity]
  if (severity === 'quorum_lost' || severity === 'all_brokers_down')
    return capitalize(`${textOf(run.max)} for ${duration}`)
  if (run.min === run.max) return `${textOf(run.max)} for ${duration}`
  const isOfPartitions = severity === 'unwritable' || severity === 'unreadable'
  const peak = isOfPartitions ? peakOf(run, within(impact.stretches ?? [], run)) : undefined
  const most =
    peak === undefined
      ? `${thousands(run.max)} at the peak`
      : `${extentText(peak, (number) => count(number, 'partition'))} for ${elapsedText(peak.ms)} of that time`
  return `At least ${textOf(run.min)} for ${duration}, and ${most}`
}
