/**
 * Translates a service's metadata into what it would be on Kafka, so that no other verdict needs a special case:
 * - An observer outside the ISR is no replica.
 * - On shared or hidden storage, the leader is the only replica.
 * - A stateless broker stays the leader for as long as it serves the partition.
 * - A partition whose named leaders all refuse it, or whose Raft majority is down, has no leader.
 */
import { intLists, listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { observersAmong } from '../../../model/facts/observers.ts'
import { areReplicasCopies, namesFalseLeaders, type Service } from '../../../model/facts/service.ts'
import {
  mapRows,
  noLeader,
  type BrokerNode,
  type Layout,
  type Offsets,
  type Partitions,
  type Topology,
} from '../../../model/facts/topology.ts'
import type { Observed, View } from '../../../model/view.ts'
import { downReasonOf, isPortClosed, type BrokerVerdicts } from '../brokers/brokers.ts'
import type { Racks } from '../brokers/racks.ts'
import { majorityOf } from '../quorum/quorum.ts'

/**
 * How long the named leaders must refuse a partition before it counts as leaderless. A refusal triggers a poll of the
 * metadata, so a longer refusal is not a leader transfer.
 */
const minRefusedMs = 3_000

/**
 * A Raft leader without a majority steps down within this time. After this time the offset responses show that the
 * partition has no leader, so the majority is no longer inferred from the probes.
 */
const stepDownMs = 5_000

interface ServiceEvidence {
  readonly changedAt: { readonly liveness: number }
  readonly topology: Topology | undefined
  readonly brokerStates: BrokerVerdicts
  readonly racks: Racks
}

/** Translates the reported metadata. Returns `reported` itself on ordinary Kafka. */
export function interpret(
  reported: Topology,
  { service, offsets }: Pick<View, 'service' | 'offsets'>,
  known: ServiceEvidence,
): Topology {
  if (service.replication === 'isr' && service.disklessTopics.size + service.placements.size === 0) return reported
  const refused = (minMs: number) => (offsets ? refusedRows(offsets, reported.partitions.layout, minMs) : noRows)
  let { partitions } = reported
  const wereLeadersAsked = offsets !== undefined && offsets.at.mono >= known.changedAt.liveness + stepDownMs
  const outvoted =
    service.replication === 'raft' && !wereLeadersAsked ? rowsWithoutMajority(partitions, known.brokerStates) : noRows
  if (namesFalseLeaders(service)) partitions = withoutLeaders(partitions, refused(minRefusedMs), outvoted)
  if (service.isStateless && known.topology !== undefined)
    partitions = withSteadyLeaders(partitions, known.topology.partitions, known.brokerStates, refused(0))
  if (service.replication !== 'raft') partitions = withTrueReplicas(partitions, service, reported.brokers, known.racks)
  return partitions === reported.partitions ? reported : { ...reported, partitions, reported: reported.partitions }
}

const noRows: ReadonlySet<number> = new Set()

const refusedRows = memoize(({ value, at }: Observed<Offsets>, layout: Layout, minMs: number): ReadonlySet<number> => {
  const rows = [...(value.refusedSince ?? [])].filter(([, since]) => Math.max(0, at.mono - since) >= minMs)
  if (rows.length === 0) return noRows
  const rowsNow = mapRows(layout, value.layout)
  return new Set(rows.map(([row]) => rowsNow[row] ?? -1))
})

/**
 * The partitions whose Raft majority is down. Only closed ports count, and only if the leader responds, because the
 * exporter itself may be cut off.
 */
const rowsWithoutMajority = memoize(
  ({ leader, replicas }: Partitions, brokers: BrokerVerdicts): ReadonlySet<number> => {
    const isDown = (id: number): boolean => isPortClosed(downReasonOf({ brokers }, id))
    if (![...brokers.keys()].some(isDown)) return noRows
    const rows = new Set<number>()
    leader.forEach((id, row) => {
      const voters = listOf(replicas, row)
      if (brokers.get(id)?.state === 'up' && voters.length - voters.filter(isDown).length < majorityOf(voters.length))
        rows.add(row)
    })
    return rows
  },
)

const withoutLeaders = memoize(
  (partitions: Partitions, refused: ReadonlySet<number>, outvoted: ReadonlySet<number>): Partitions => {
    if (refused.size + outvoted.size === 0) return partitions
    return {
      ...partitions,
      leader: partitions.leader.map((id, row) => (refused.has(row) || outvoted.has(row) ? noLeader : id)),
    }
  },
)

const withSteadyLeaders = memoize(
  (partitions: Partitions, last: Partitions, brokers: BrokerVerdicts, refused: ReadonlySet<number>): Partitions => {
    const rowsBefore = mapRows(last.layout, partitions.layout)
    const leader = partitions.leader.map((named, row) => {
      const before = last.leader[rowsBefore[row] ?? -1] ?? noLeader
      return named >= 0 && brokers.get(before)?.state === 'up' && !refused.has(row) ? before : named
    })
    return { ...partitions, leader }
  },
)

const withTrueReplicas = memoize(
  (partitions: Partitions, service: Service, brokers: readonly BrokerNode[], racks: Racks): Partitions => {
    const rackById = new Map([...racks, ...brokers.map(({ id, rack }) => [id, rack] as const)])
    const rackOf = (id: number): string | undefined => rackById.get(id)
    const replicas = new Map<number, Int32Array>()
    const isr = new Map<number, Int32Array>()
    const observers = new Map<number, Int32Array>()
    for (const { name, first, count } of partitions.layout.topics) {
      const placement = service.placements.get(name)
      const areCopies = areReplicasCopies(service, name)
      if (areCopies && placement === undefined) continue
      for (let row = first; row < first + count; row++) {
        // An offline partition keeps its observers, because an unclean election may choose one of them.
        const leader = partitions.leader[row] ?? noLeader
        if (leader < 0) continue
        const ids = listOf(partitions.replicas, row)
        if (placement !== undefined) {
          const idle = observersAmong(ids, placement, rackOf).filter((id) => !listHas(partitions.isr, row, id))
          if (idle.length === 0) continue
          observers.set(row, idle)
          replicas.set(
            row,
            ids.filter((id) => !idle.includes(id)),
          )
        } else if (ids.length !== 1 || ids[0] !== leader || !listHas(partitions.isr, row, leader)) {
          replicas.set(row, Int32Array.of(leader))
          isr.set(row, Int32Array.of(leader))
        }
      }
    }
    if (replicas.size === 0) return partitions
    const column = (at: (row: number) => Int32Array | readonly number[]) =>
      intLists(Array.from(partitions.leader, (_, row) => at(row)))
    const { offline } = partitions
    return {
      ...partitions,
      replicas: column((row) => replicas.get(row) ?? listOf(partitions.replicas, row)),
      isr: isr.size === 0 ? partitions.isr : column((row) => isr.get(row) ?? listOf(partitions.isr, row)),
      offline:
        offline.values.length === 0
          ? offline
          : column((row) => listOf(offline, row).filter((id) => replicas.get(row)?.includes(id) !== false)),
      ...(observers.size > 0 && { observers: column((row) => observers.get(row) ?? []) }),
    }
  },
)
