/**
 * Follows the replicas that are too large beside their peers, which is how stopped compaction shows without logs. It
 * cannot see a stop on all replicas of a partition.
 */
import type { Configs } from '../../model/facts/configs.ts'
import type { ReplicaSizes } from '../../model/facts/disks.ts'
import {
  bytesOf,
  cleanerSettingsOf,
  dueBytesOf,
  hasShrunk,
  oversizedReplicas,
  type Comparison,
  type Replica,
} from './replica-sizes.ts'

/** How long a replica must be too large. A busy cleaner may take many minutes to get to a partition. */
export const minOversizedMs = 3_600_000
/** Time between two polls counts as watched up to this length, which allows for a few failed polls. */
const maxPollGapMs = 300_000
/** The most replicas that are followed. A dead cleaner can affect thousands, and the largest ones are kept. */
export const maxOversized = 1_000

/** The field names are keys of the state file. */
export interface Oversized extends Comparison {
  /** For how long the replica was seen to be too large without being compacted, and how much it grew in that time. */
  readonly watchedMs: number
  readonly grownBytes: number
  /** Its size shows more than a replica that waits for its dirty ratio (`isOverdue`). It stays true. */
  readonly isOverdue: boolean
}

export const isConfirmed = ({ watchedMs, isOverdue }: Oversized): boolean => isOverdue && watchedMs >= minOversizedMs

/**
 * After many keys were deleted, a healthy replica can be many times as large as a peer that was compacted since, and
 * stay so until it reaches its own dirty ratio. So the replica must have grown by enough to reach that.
 */
function isOverdue({ topic, bytes, grownBytes }: Oversized, configs: Configs): boolean {
  const settings = cleanerSettingsOf(configs.topics.get(topic))
  return settings !== undefined && bytes > dueBytesOf(bytes - grownBytes, settings)
}

export const replicaKey = ({ topic, partition, broker }: Replica): string => `${topic}-${partition} ${broker}`

/** `elapsedMs` is the time since the previous poll, or Infinity if this process has had none. */
export function nextOversized(
  before: readonly Oversized[],
  sizes: ReplicaSizes,
  configs: Configs,
  elapsedMs: number,
): readonly Oversized[] {
  const found = new Map(oversizedReplicas(sizes, configs).map((replica) => [replicaKey(replica), replica]))
  const kept = before.flatMap((last): Oversized | [] => {
    const now = found.get(replicaKey(last))
    const bytes = bytesOf(sizes, last)
    if (Number.isNaN(bytes) || !configs.topics.has(last.topic)) return last
    // Only its own shrinking clears a confirmed replica. Peers that fail or grow can make it look normal, which is no
    // proof.
    const isCleared = isConfirmed(last) ? hasShrunk(last.bytes, bytes) && !now : hasShrunk(last.bytes, bytes) || !now
    if (isCleared) return []
    const watched = elapsedMs <= maxPollGapMs && {
      watchedMs: last.watchedMs + elapsedMs,
      grownBytes: last.grownBytes + Math.max(0, bytes - last.bytes),
    }
    const next = { ...last, ...now, bytes, ...watched }
    return { ...next, isOverdue: last.isOverdue || isOverdue(next, configs) }
  })
  for (const replica of kept) found.delete(replicaKey(replica))
  const added = [...found.values()].sort((a, b) => b.bytes - a.bytes).slice(0, maxOversized - kept.length)
  return [...kept, ...added.map((replica) => ({ ...replica, watchedMs: 0, grownBytes: 0, isOverdue: false }))]
}
