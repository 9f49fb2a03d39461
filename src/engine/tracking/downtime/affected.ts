/**
 * Reads from the ledger which partitions and groups are affected now, and decides on which broker failures that rests.
 *
 * Example: the exporter cannot reach broker 1, and nothing has confirmed its failure. A partition with broker 1 in its
 * ISR seems to take no writes, which rests on that failure. It rests on none if the partition is under min ISR, if its
 * writes are seen to stall, or if a broker of its ISR has a confirmed failure.
 */
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { truncate } from '../../../model/text/text.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import type { BlockedGroup } from '../../questions/groups/blocked.ts'
import type { BrokerFailure, DowntimePeriod } from '../../records/downtime.ts'
import type { Failover } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { health as states, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import { chronicMs, type Ledger } from '../ledger/ledger.ts'
import type { Affected } from './grouping.ts'

type Grounds = DowntimePeriod['restsOn']

const certain: Grounds = []

/**
 * With more unconfirmed failures at once, every fault rests on all of them. Telling them apart would take a period for
 * each ISR.
 */
const maxSeparateFailures = 4

/** The unconfirmed failures of the brokers that are down now. It tells on which of them a fault rests. */
export class Doubts {
  /** Broker id -> the id of its failure. */
  readonly #undecided = new Map<number, number>()
  readonly #confirmed: ReadonlySet<number>
  readonly #down: ReadonlySet<number>
  readonly #all: Grounds
  readonly #byMask: Grounds[] = [certain]

  constructor(failures: readonly BrokerFailure[], down: ReadonlySet<number>) {
    this.#down = down
    this.#confirmed = new Set(failures.flatMap(({ id, confirmation }) => (confirmation === 'confirmed' ? id : [])))
    for (const [broker, { id }] of new Map(failures.map((failure) => [failure.broker, failure])))
      if (down.has(broker) && !this.#confirmed.has(id)) this.#undecided.set(broker, id)
    this.#all = [...this.#undecided.values()].sort((a, b) => a - b)
  }

  get all(): Grounds {
    return this.#all
  }

  /**
   * The failures on which a fault rests, if any one of these brokers causes the fault by being down. Empty if the failure
   * of one of them is confirmed.
   */
  of(brokers: Iterable<number>): Grounds {
    let mask = 0
    for (const broker of brokers) {
      const id = this.#undecided.get(broker)
      if (id !== undefined) mask |= this.#all.length > maxSeparateFailures ? 1 : 1 << this.#all.indexOf(id)
      else if (this.#down.has(broker)) return certain
    }
    if (mask !== 0 && this.#all.length > maxSeparateFailures) return this.#all
    return (this.#byMask[mask] ??= this.#all.filter((_, bit) => (mask & (1 << bit)) !== 0))
  }

  isCertain(grounds: Grounds): boolean {
    return grounds.length === 0 || grounds.some((id) => this.#confirmed.has(id))
  }

  /**
   * What a fault rests on from now on, if its period rests on `before` and the present facts give `grounds`. Returns
   * `before` itself if the difference does not matter, so that the period is not split.
   */
  after(before: Grounds | undefined, grounds: Grounds): Grounds {
    if (before === undefined) return grounds
    if (this.isCertain(before)) return grounds.length === 0 ? before : grounds
    const areMany = Math.min(before.length, grounds.length) > maxSeparateFailures
    return areMany || (before.length === grounds.length && before.every((id, i) => id === grounds[i]))
      ? before
      : grounds
  }
}

export interface Present extends Situation {
  readonly ledger: Ledger
  readonly doubts: Doubts
  /** The end of the last gap in observation. */
  readonly earliest: number
  /** A confirmed period must not end before this time, because the counters have included it. */
  readonly settledAt: number
  /** When the brokers that the ledger has just found down failed. The present time if there are none. */
  readonly failedAt: number
}

export function affectedPartitions(
  kind: 'unwritable' | 'unreadable',
  health: PartitionHealth,
  failovers: readonly Failover[],
  { at, view, judgement, ledger, doubts, earliest, settledAt, failedAt }: Present,
): Affected {
  const { layout, known, writes } = health
  const { from, until } = kind === 'unwritable' ? ledger.unwritable : ledger.unavailable
  const wallOf = (time: number): number => Math.max(earliest, Math.round(at.wall - (ledger.now - time)))
  const table = judgement.partitions?.layout === layout ? judgement.partitions : undefined
  const stalls = kind === 'unwritable' && judgement.stalls?.layout === layout ? judgement.stalls : undefined
  const stalledSince = new Map(Array.from(stalls?.rows ?? [], (row, i) => [row, stalls?.since[i]]))
  const canary = topicsByName(layout).get(view.canaryTopic ?? '')
  const canaryFrom = canaryCountsFrom(failovers, at.wall)
  const groundsOf = (row: number): Grounds => {
    if (doubts.all.length === 0 || table === undefined || known[row] === states.leaderless) return certain
    if (kind === 'unreadable') return doubts.of([table.leader[row] ?? -1])
    const isRejected = listLength(table.isr, row) < neededInSync(table.minIsr, table, row)
    if (isRejected || writes[row] === writeStates.stalled || stalledSince.has(row)) return certain
    return doubts.of(listOf(table.isr, row))
  }
  return {
    kind,
    layout,
    replicas: table?.replicas,
    canaryTopic: view.canaryTopic,
    since(row) {
      const since = wallOf(from?.[row] ?? Number.NaN)
      return since < canaryFrom && layout.topics[layout.topicOf[row] ?? -1] === canary ? Number.NaN : since
    },
    endedAt: (row) => Math.max(settledAt, wallOf(until?.[row] ?? Number.NaN) || at.wall),
    restsOn: (row, before) =>
      before !== undefined && writes[row] === writeStates.unknown ? before : doubts.after(before, groundsOf(row)),
    changedAt: (row, before) => Math.max(doubts.isCertain(before) ? settledAt : 0, stalledSince.get(row) ?? failedAt),
  }
}

/**
 * A fault of the canary's topic counts only if it began after this time, which is the end of the last failover of a
 * broker. The canary is needed for faults that only a write shows, such as a hung disk in an idle cluster. After a crash
 * it would distort the figures: if user topics recover after 19 s and the canary's after 22 s, clients were affected for
 * 19 s.
 */
function canaryCountsFrom(failovers: readonly Failover[], now: number): number {
  const ends = failovers.flatMap(({ until = Infinity, members }) =>
    members.flatMap(({ kind, lostAt }) =>
      kind === 'broker' && lostAt <= now ? Math.min(until, lostAt + chronicMs) : [],
    ),
  )
  return Math.max(-Infinity, ...ends)
}

/**
 * A group that is blocked while failures are unconfirmed rests on all of them. `endedAt` is when the groups that are no
 * longer blocked recovered.
 */
export function affectedGroups(
  blocked: readonly BlockedGroup[],
  endedAt: number,
  { doubts, earliest, failedAt }: Present,
): Affected {
  const topics = blocked.map(({ id }, first) => ({ name: truncate(id), internal: false, first, count: 1 }))
  return {
    kind: 'blocked',
    layout: { topics, topicOf: Int32Array.from(topics.keys()), partition: new Int32Array(topics.length) },
    since: (row) => Math.max(earliest, Math.min(blocked[row]?.since ?? failedAt, failedAt)),
    endedAt: () => endedAt,
    restsOn: (_, before) =>
      before !== undefined && doubts.isCertain(before) ? before : doubts.after(before, doubts.all),
    changedAt: () => failedAt,
  }
}
