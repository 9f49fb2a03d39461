/**
 * Finds the partitions that take no writes even if the brokers that the exporter cannot reach are working.
 *
 * Example: broker 1 has an unconfirmed failure from 0 s on, and broker 2 crashes at 10 s. A partition with the ISR [1,
 * 2] counts from 10 s, because the crash alone stops its writes. One with the ISR [1, 3] and leader 1 does not count.
 * With leader 3 it counts only if its writes are seen to stall, or fail for another reason than the wait for broker 1.
 */
import { listOf } from '../../model/helpers/int-lists.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { noLeader } from '../../model/facts/topology.ts'
import { nothingAffected, type AffectedByName, type OpenPeriod } from '../../engine/tracking/ledger/account.ts'
import { isUnusable, isUnwritable, writeStates, type PartitionHealth } from '../../engine/subjects/partitions/health.ts'
import type { PartitionTable } from '../../engine/subjects/partitions/table.ts'
import { unconfirmedBrokers, type UnconfirmedFailure } from './confirmation.ts'
import { isStillDown } from '../../engine/tracking/failovers/confirmation.ts'
import type { ServerFailure } from './record.ts'
import type { ObservedSituation, ImpactSample } from './sample.ts'

interface Share {
  readonly open: AffectedByName
  readonly count: number
}

export interface CertainImpact {
  readonly unwritable: Share
  readonly unreadable: Share
}

const none: Share = { open: nothingAffected, count: 0 }

export function certainImpactOf(
  unconfirmed: UnconfirmedFailure,
  failures: readonly ServerFailure[],
  sample: ImpactSample,
  state: ObservedSituation,
): CertainImpact {
  const { health, partitions, stalls } = state.judgement
  if (health === undefined || partitions === undefined) return { unwritable: none, unreadable: none }
  const unconfirmedIds = unconfirmedBrokers(unconfirmed, failures)
  const others = failures.filter(
    (failure) => failure.kind === 'broker' && isStillDown(failure) && !unconfirmedIds.has(Number(failure.id)),
  )
  const lostAt = new Map(others.map((failure) => [Number(failure.id), failure.lostAt]))
  const stalled = stalls?.layout === health.layout && stalls.rows.length > 0 ? stalls : undefined
  return sharesOf(
    health,
    sample.unwritable,
    partitions.leader,
    partitions.isr,
    stalled,
    unconfirmedIds,
    lostAt,
    unconfirmed.from,
  )
}

const sharesOf = memoize(
  (
    health: PartitionHealth,
    affected: AffectedByName,
    leaders: PartitionTable['leader'],
    isr: PartitionTable['isr'],
    stalls: ObservedSituation['judgement']['stalls'],
    unconfirmed: ReadonlySet<number>,
    lostAt: ReadonlyMap<number, number>,
    from: number,
  ): CertainImpact => {
    const stalledSince = new Map(Array.from(stalls?.rows ?? [], (row, i) => [row, stalls?.since[i]]))
    /**
     * The time from which the partition certainly takes no writes. Infinity means from now on. undefined means that
     * only the unconfirmed failures make the partition look unwritable.
     */
    const failingSince = (row: number): number | undefined => {
      const since = health.unwritableSince[row] ?? Infinity
      const members = listOf(isr, row)
      const otherFailedAt = Math.min(...Array.from(members, (id) => lostAt.get(id) ?? Infinity))
      if (since < from || !members.some((id) => unconfirmed.has(id))) return Math.min(since, otherFailedAt)
      if (otherFailedAt < Infinity) return otherFailedAt
      if (unconfirmed.has(leaders[row] ?? noLeader)) return undefined
      return stalledSince.get(row) ?? (health.writes[row] === writeStates.waiting ? undefined : Infinity)
    }
    const [unwritable, unreadable] = [new Tally(), new Tally()]
    for (const { name, first, count } of health.layout.topics) {
      const period = affected.get(name)
      for (let row = first; period !== undefined && row < first + count; row++) {
        const since = isUnwritable(health, row) ? failingSince(row) : undefined
        if (since === undefined) continue
        unwritable.add(name, period, since)
        if (isUnusable(health.known[row]) && !unconfirmed.has(leaders[row] ?? noLeader))
          unreadable.add(name, period, Math.max(since, health.unusableSince[row] ?? since))
      }
    }
    return { unwritable, unreadable }
  },
)

class Tally implements Share {
  readonly open = new Map<string, OpenPeriod>()
  count = 0

  add(topic: string, { isInternal }: OpenPeriod, from: number): void {
    const { since = from, partitions = 0 } = this.open.get(topic) ?? {}
    this.open.set(topic, { isInternal, since: Math.min(since, from), partitions: partitions + 1 })
    this.count++
  }
}
