/**
 * Finds the partitions that a stopping broker shares with a replica that does not work. Each scrape asks may-stop about
 * every broker, so the partitions are searched once for all brokers.
 */
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { rowsLedBy } from '../../subjects/partitions/leader-rows.ts'
import { canaryFailures } from '../partitions/stalled-writes.ts'
import { isCanary, type PartitionTable } from '../../subjects/partitions/table.ts'
import { unexplainedStalls } from '../../subjects/partitions/unexplained-stalls.ts'
import type { Situation } from '../../situation.ts'
import type { Objection } from './objections.ts'
import { failsAfterElection, isFaultyMember, type Replicas } from '../../subjects/redundancy/replicas.ts'

/** The first partition and the number of partitions that a broker has in common with something else. */
type Share = NonNullable<Objection['partitions']>
/** By broker id. */
type Shares = ReadonlyMap<number, Share>

type OpenShares = Map<number, { first: number; count: number }>

function addRow(shares: OpenShares, id: number, row: number): void {
  shares.getOrInsert(id, { first: row, count: 0 }).count++
}

function addMembers(shares: OpenShares, { isr }: PartitionTable, row: number): void {
  for (let i = isr.starts[row] ?? 0; i < (isr.starts[row + 1] ?? 0); i++) addRow(shares, isr.values[i] ?? -1, row)
}

/** Broker id -> those of `rows` that have the broker in their ISR. */
const sharesOf = memoize((rows: Iterable<number>, table: PartitionTable): Shares => {
  const shares: OpenShares = new Map()
  for (const row of rows) if (!isCanary(table, row)) addMembers(shares, table, row)
  return shares
})

function firstShare(shares: Shares, ids: ReadonlySet<number>): Share | undefined {
  return [...ids].map((id) => shares.get(id)).find((share) => share !== undefined)
}

/**
 * The partitions among `rows` whose ISR contains one of these brokers, or else a broker that may have to become leader
 * in their place.
 */
function shareOfRows(
  table: PartitionTable,
  rows: ReadonlySet<number>,
  brokers: ReadonlySet<number>,
): Share | undefined {
  const shares = sharesOf(rows, table)
  if (shares.size === 0) return undefined
  const peersOf = (id: number): readonly number[] => [...(isrPeers(table).get(id) ?? [])]
  return firstShare(shares, brokers) ?? firstShare(shares, new Set([...brokers].flatMap(peersOf)))
}

/** The partitions that a broker leads and that have other members in their ISR. */
export const sharedLeadership = memoize((table: PartitionTable, broker: number): Share | undefined => {
  const rows = rowsLedBy(table, broker).filter((row) => listLength(table.isr, row) > 1)
  return sharesOf(rows, table).get(broker)
})

/**
 * For each faulty broker (one whose in-sync replicas do not work), the brokers that are unsafe to stop because of it.
 * Degraded brokers come first.
 */
const faultsOf = memoize((replicas: Replicas): ReadonlyMap<number, Shares> => {
  const { table, faultyBrokers, suspectLinks, stuckRows } = replicas
  const suspects = [...faultyBrokers, ...suspectLinks.keys(), ...stuckRows.keys()]
  const faults = new Map<number, OpenShares>(suspects.map((id) => [id, new Map()]))
  if (faults.size === 0) return faults
  for (let row = 0; row < table.leader.length; row++) {
    if (isCanary(table, row)) continue
    for (let i = table.isr.starts[row] ?? 0; i < (table.isr.starts[row + 1] ?? 0); i++) {
      const id = table.isr.values[i] ?? -1
      const shares = faults.get(id)
      if (shares === undefined) continue
      if (isFaultyMember(replicas, row, id)) addMembers(shares, table, row)
      else if (failsAfterElection(replicas, row, id)) addRow(shares, table.leader[row] ?? -1, row)
    }
  }
  return faults
})

/** Objects if a stopping broker shares an ISR with a remaining replica that does not work, and that Kafka may elect. */
export function faultyPeer(replicas: Replicas, stopping: ReadonlySet<number>): Objection | undefined {
  for (const [broker, shares] of faultsOf(replicas)) {
    const partitions = stopping.has(broker) ? undefined : firstShare(shares, stopping)
    if (partitions !== undefined) return { cause: 'faulty_replica', brokers: [broker], partitions }
  }
  return undefined
}

/** Whether one of these brokers has an in-sync replica that does not work. */
function includesFaultyBroker(replicas: Replicas, brokers: ReadonlySet<number>): boolean {
  return [...brokers].some((id) => faultsOf(replicas).get(id)?.has(id) === true)
}

/**
 * Objects while writes stall although every replica responds: one of them does not work, and it may be one that
 * remains. A stall hides every further fault in its ISR, so no member of that ISR is relied on, even after one faulty
 * member has been identified. Does not object if a stopping broker is known to be at fault.
 */
export function unnamedFaultyPeer(situation: Situation, stopping: ReadonlySet<number>): Objection | undefined {
  const { replicas, disks } = situation.judgement
  if (replicas === undefined || includesFaultyBroker(replicas, stopping)) return undefined
  const partitions = shareOfRows(replicas.table, unexplainedStalls(situation.judgement), stopping)
  if (partitions !== undefined) return { cause: 'stalled', partitions }
  const isAtFault = (id: number): boolean =>
    stopping.has(id) && disks.some(({ broker, state }) => broker === id && state !== 'filling')
  // On an idle cluster, only the canary shows that a broker does not work.
  const leaders = canaryFailures(situation, true).flatMap(([leader]) => (isAtFault(leader) ? [] : [leader]))
  return leaders.length === 0 ? undefined : { cause: 'canary_failing', brokers: leaders }
}

/** Broker id -> the brokers with which it shares an ISR, including itself. */
export const isrPeers = memoize((table: PartitionTable): ReadonlyMap<number, ReadonlySet<number>> => {
  const peers = new Map<number, Set<number>>()
  for (let row = 0; row < table.leader.length; row++) {
    const members = isCanary(table, row) ? [] : listOf(table.isr, row)
    for (const id of members) {
      const known = peers.getOrInsertComputed(id, () => new Set())
      for (const other of members) known.add(other)
    }
  }
  return peers
})
