/**
 * Recognizes a controlled shutdown that is still in progress. The broker first hands over its partitions, then closes its
 * port, and with ZooKeeper deregisters only after it has closed its logs. A broker that crashes stays in its ISRs.
 */
import { listLength } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Partitions } from '../../../model/facts/topology.ts'

export interface Handovers {
  /** The brokers that share an ISR in the last topology. */
  readonly sharing: ReadonlySet<number>
  /** For each broker that has left every shared ISR, the time (`mono` ms) of the first topology that showed this. */
  readonly leftAt: ReadonlyMap<number, number>
}

export const noHandovers: Handovers = { sharing: new Set(), leftAt: new Map() }

/**
 * A broker counts as having handed over its partitions if it left its ISRs within this time of its last response. The
 * time allows for the normal poll interval. It is well below the 30 s that leaders need to remove a dead follower, so
 * such a removal is not mistaken for a handover.
 */
const maxHandoverGapMs = 10_000

/**
 * The brokers that share an ISR with another broker. ISRs of one are ignored, because Kafka never removes the last
 * member of an ISR.
 */
export const sharingAnIsr = memoize(({ isr: { starts, values } }: Partitions): ReadonlySet<number> => {
  const ids = new Set<number>()
  for (let row = 0; row < starts.length - 1; row++) {
    const from = starts[row] ?? 0
    const to = starts[row + 1] ?? 0
    if (to - from > 1) for (let i = from; i < to; i++) ids.add(values[i] ?? -1)
  }
  return ids
})

export function nextHandovers(before: Handovers, partitions: Partitions | undefined, now: number): Handovers {
  if (partitions === undefined) return before
  const sharing = sharingAnIsr(partitions)
  if (sharing === before.sharing) return before
  const left = [...before.leftAt, ...[...before.sharing].map((id) => [id, now] as const)]
  return { sharing, leftAt: new Map(left.filter(([id]) => !sharing.has(id) && !leadsReplicated(partitions, id))) }
}

/**
 * Whether the broker still leads a partition with several replicas. If so, it has not handed over its partitions, and
 * shares no ISR only because its followers have left.
 */
function leadsReplicated({ leader, replicas }: Partitions, id: number): boolean {
  for (let row = leader.indexOf(id); row >= 0; row = leader.indexOf(id, row + 1)) {
    if (listLength(replicas, row) > 1) return true
  }
  return false
}

/** Whether the broker left its ISRs at about the time of its last response (`mono` ms). */
export function hasJustHandedOver({ leftAt }: Handovers, id: number, answeredAt: number | undefined): boolean {
  const at = leftAt.get(id)
  return at !== undefined && answeredAt !== undefined && Math.abs(at - answeredAt) <= maxHandoverGapMs
}
