/** The controller's rules for one partition, and whether it takes writes. recordings.test.ts checks them against Kafka. */

/** What Kafka's metadata says about a partition. A change replaces the lists, so that copies can share them. */
export interface Leadership {
  replicas: readonly number[]
  /** -1 if the partition is offline. */
  leader: number
  isr: readonly number[]
  elr: readonly number[]
  /** With ELR: the leader that an offline partition had last. */
  lastLeader: number | undefined
  minIsr: number
}

/** From Kafka 3.7, min ISR counts at most as many replicas as there are. */
export function neededInSync({ minIsr, replicas }: Pick<Leadership, 'minIsr' | 'replicas'>): number {
  return Math.min(minIsr, replicas.length)
}

/** Replicas that leave an ISR which ends up under min ISR stay eligible, because the high watermark stalls. */
export function changeIsr(partition: Leadership, isr: readonly number[], hasElr: boolean): void {
  const candidates = hasElr && isr.length < neededInSync(partition) ? [...partition.elr, ...partition.isr] : []
  partition.elr = candidates.filter((id) => !isr.includes(id))
  partition.isr = isr
}

/**
 * Takes the replicas that are not active out of the ISR, and elects a leader if the partition needs one. A replica is
 * active if its broker is registered and not shutting down, and its log directory is online.
 */
export function reconcile(partition: Leadership, isActive: (id: number) => boolean, hasElr: boolean): void {
  const { replicas, leader } = partition
  if (!partition.isr.every(isActive)) {
    const remaining = partition.isr.filter(isActive)
    if (remaining.length > 0 || hasElr) changeIsr(partition, remaining, hasElr)
    // Without ELR, the last member stays, to record which replica is complete.
    else if (partition.isr.length > 1) partition.isr = [leader]
  }
  if (leader >= 0 && isActive(leader)) return
  const { isr, elr, lastLeader } = partition
  const candidates = isr.length > 0 ? isr : elr.length > 0 ? elr : [lastLeader]
  const elected = replicas.find((id) => candidates.includes(id) && isActive(id))
  partition.leader = elected ?? -1
  if (hasElr) partition.lastLeader = elected === undefined ? (leader >= 0 ? leader : lastLeader) : undefined
  if (elected !== undefined && isr.length === 0) changeIsr(partition, [elected], hasElr)
}

/** What happens to a write with acks=all. */
export type Write =
  | 'ok'
  | 'offline'
  /** The leader's process is gone or paused, or its log directory is offline. */
  | 'leader_down'
  /** The leader responds to other requests, but its disk hangs. */
  | 'leader_hung'
  | 'rejected'
  /** The leader appends the record, and waits for a member of the ISR that does not fetch. */
  | 'stalled'

export function writeTo(
  partition: Pick<Leadership, 'leader' | 'isr' | 'minIsr' | 'replicas'>,
  leaderIs: 'working' | 'down' | 'hung',
  fetches: (follower: number) => boolean,
): Write {
  const { leader, isr } = partition
  if (leader < 0) return 'offline'
  if (leaderIs === 'down') return 'leader_down'
  if (isr.length < neededInSync(partition)) return 'rejected'
  if (leaderIs === 'hung') return 'leader_hung'
  return isr.every((id) => id === leader || fetches(id)) ? 'ok' : 'stalled'
}
