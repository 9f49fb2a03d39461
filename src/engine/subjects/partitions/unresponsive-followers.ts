/**
 * Decides which brokers replicate although they do not answer the exporter. A restarted broker rejoins the ISRs a second
 * or more before it answers a probe, and a KRaft broker fetches for many seconds before it opens its listeners. Writes
 * do not wait for such a follower. This file has two proofs that it fetches, and commit-proofs.ts has a third:
 * - Kafka dropped the broker, and has added it to an ISR again. A leader adds only a replica that has just fetched.
 * - A stall has ended under the same leader, while the broker stayed in the ISR. This counts only in KRaft mode. With
 *   ZooKeeper the leader may have shrunk the ISR, which Metadata can show late.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import type { Partitions, Topology } from '../../../model/facts/topology.ts'
import type { BrokerVerdicts } from '../brokers/brokers.ts'
import type { Stalls } from './stalls.ts'

/**
 * - `silent`: the broker is down. If it appears in an ISR, it may have joined just before it went down.
 * - `dropped`: Kafka has since stopped listing the broker, or has removed it from an ISR.
 * - `fetching`: one of the proofs held at `provenAt` (`mono` ms).
 */
type Follower = { readonly stage: 'silent' | 'dropped' } | { readonly stage: 'fetching'; readonly provenAt: number }

/** Broker id -> what is known about each broker that is down. */
export type UnresponsiveFollowers = ReadonlyMap<number, Follower>

export const noUnresponsiveFollowers: UnresponsiveFollowers = new Map()

/**
 * How long a proof lasts while stalls cannot be seen or sessions cannot expire. At other times it lasts until a
 * stall refutes it, or until it expires into "not known" (`withExpiredProof` in commit-proofs.ts).
 */
const maxProofAgeMs = 3_000

interface Reading {
  readonly topology: Topology | undefined
  readonly stalls: Stalls | undefined
}

interface Inputs {
  readonly last: Reading
  readonly current: Reading
  /** Each partition's index in `last`, or -1 if it is new. undefined: nothing changed. */
  readonly rowsBefore: Int32Array | undefined
  readonly brokers: BrokerVerdicts
  readonly isKraft: boolean
  readonly failsOver: boolean
  /** `mono` ms. */
  readonly now: number
}

export function nextUnresponsiveFollowers(before: UnresponsiveFollowers, inputs: Inputs): UnresponsiveFollowers {
  const { current, brokers, now } = inputs
  const down = new Set([...brokers].flatMap(([id, { state }]) => (state === 'down' ? [id] : [])))
  if (down.size === 0 || current.topology === undefined) return noUnresponsiveFollowers
  const listed = new Set(current.topology.brokers.map(({ id }) => id))
  const { joined, removed } = isrChanges(inputs, down)
  const { resumed, blocking } = stallChanges(inputs, down)
  const next = (id: number, last: Follower | undefined): Follower => {
    if (!listed.has(id) || removed.has(id)) return { stage: 'dropped' }
    if (last === undefined) return { stage: 'silent' }
    if (last.stage === 'dropped' && joined.has(id)) return { stage: 'fetching', provenAt: now }
    if (blocking.has(id)) return last.stage === 'fetching' ? { stage: 'silent' } : last
    if (resumed.has(id)) return { stage: 'fetching', provenAt: now }
    const wouldNoticeFailure = current.stalls !== undefined && inputs.failsOver
    const hasExpired = last.stage === 'fetching' && !wouldNoticeFailure && now - last.provenAt >= maxProofAgeMs
    return hasExpired ? { stage: 'silent' } : last
  }
  return new Map([...down].map((id) => [id, next(id, before.get(id))]))
}

/** The brokers that are down, and for which writes do not wait. */
export function fetchingFollowers(followers: UnresponsiveFollowers): ReadonlySet<number> {
  return new Set([...followers].flatMap(([id, { stage }]) => (stage === 'fetching' ? [id] : [])))
}

/** Which of the brokers that are down have joined an ISR, and which have been removed from one. */
function isrChanges({ last, current, rowsBefore }: Inputs, down: ReadonlySet<number>) {
  const changes = { joined: new Set<number>(), removed: new Set<number>() }
  const [was, is] = [last.topology?.partitions, current.topology?.partitions]
  if (was === undefined || is === undefined || was === is) return changes
  const { starts, values } = is.replicas
  for (let row = 0; row < is.leader.length; row++) {
    const rowBefore = rowsBefore?.[row] ?? row
    if (rowBefore < 0) continue
    for (let i = starts[row] ?? 0; i < (starts[row + 1] ?? 0); i++) {
      const id = values[i] ?? -1
      if (!down.has(id)) continue
      const isInSync = listHas(is.isr, row, id)
      if (isInSync !== listHas(was.isr, rowBefore, id)) changes[isInSync ? 'joined' : 'removed'].add(id)
    }
  }
  return changes
}

/**
 * Classifies the brokers that are down. `resumed`: in the ISR of a partition whose stall has ended. `blocking`: the
 * only unresponsive member of an ISR whose stall has begun. Only changes from a poll of the offsets count, because a
 * stall also ends when its leader fails or changes.
 */
function stallChanges({ last, current, brokers, isKraft }: Inputs, down: ReadonlySet<number>) {
  const changes = { resumed: new Set<number>(), blocking: new Set<number>() }
  const partitions = current.topology?.partitions
  if (partitions === undefined || partitions !== last.topology?.partitions) return changes
  if (current.stalls === undefined || current.stalls === last.stalls) return changes
  const [was, is] = [new Set(last.stalls?.rows), new Set(current.stalls.rows)]
  for (const row of is) {
    const [only, other] = was.has(row) ? [] : unresponsiveInIsr(partitions, row, down)
    if (only !== undefined && other === undefined) changes.blocking.add(only)
  }
  for (const row of isKraft ? was : []) {
    if (is.has(row) || brokers.get(partitions.leader[row] ?? -1)?.state !== 'up') continue
    for (const id of unresponsiveInIsr(partitions, row, down)) changes.resumed.add(id)
  }
  return changes
}

function unresponsiveInIsr({ isr }: Partitions, row: number, down: ReadonlySet<number>): readonly number[] {
  return [...listOf(isr, row)].filter((id) => down.has(id))
}
