/**
 * Decides which brokers replicate although they are down for the exporter, as when only the exporter's listener hangs.
 * A leader commits a record only after each in-sync follower has fetched it. So a broker fetches, and writes do not wait
 * for it, if partitions keep committing new records while it stays in their ISRs. This says nothing about the
 * partitions that the broker leads.
 */
import { listHas } from '../../../model/helpers/int-lists.ts'
import type { Offsets, Partitions } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import type { Stalls } from './stalls.ts'
import type { UnresponsiveFollowers } from './unresponsive-followers.ts'

/** The evidence about one broker. Times are `mono` ms. */
interface CommitProof {
  /** When the broker went down, or the proof last started again. Earlier polls do not count. */
  readonly since: number
  /** One of the broker's ISRs has had a stall since the broker went down. */
  readonly hasStalled: boolean
  /** The last poll that began after `since`. */
  readonly offsets?: Offsets
  /** When a poll first and last showed a commit in one of the broker's ISRs. */
  readonly commits?: { readonly first: number; readonly last: number } | undefined
  readonly holds: boolean
}

/** By broker id. Only brokers that are down are listed. */
export type CommitProofs = ReadonlyMap<number, CommitProof>

export const noCommitProofs: CommitProofs = new Map()

/**
 * How long commits must go on, with the broker still in the ISRs. A leader also commits again after it has removed a
 * dead follower, and before Kafka 2.7, Metadata shows that removal up to this much later.
 */
const minCommittingMs = 7_500
/** How long the last commit counts while sessions cannot expire. After that, writes are taken to wait for the broker. */
const maxCommitAgeMs = 15_000
/**
 * After this time without new evidence, it is not known whether the broker still fetches. On idle partitions, a follower
 * that hangs causes no stall and stays in the ISR, and its heartbeats may keep its session alive.
 */
const maxEvidenceAgeMs = 60_000

interface Inputs {
  readonly view: Pick<View, 'offsets' | 'topology'>
  readonly partitions: Partitions | undefined
  readonly stalls: Stalls | undefined
  readonly followers: UnresponsiveFollowers
  readonly failsOver: boolean
  /** `mono` ms. */
  readonly now: number
}

export function nextCommitProofs(before: CommitProofs, inputs: Inputs): CommitProofs {
  if (inputs.followers.size === 0) return noCommitProofs
  const unproven = { since: inputs.now, hasStalled: false, holds: false }
  return new Map([...inputs.followers.keys()].map((id) => [id, nextProof(id, before.get(id) ?? unproven, inputs)]))
}

export function committingFollowers(proofs: CommitProofs): readonly number[] {
  return [...proofs].flatMap(([id, { holds }]) => (holds ? [id] : []))
}

/** The brokers whose newest evidence of fetching, from this file or from unresponsive-followers.ts, has expired. */
export function withExpiredProof(
  followers: UnresponsiveFollowers,
  proofs: CommitProofs,
  now: number,
): readonly number[] {
  return [...followers].flatMap(([id, follower]) => {
    const provenAt = follower.stage === 'fetching' ? follower.provenAt : -Infinity
    const newest = Math.max(provenAt, proofs.get(id)?.commits?.last ?? -Infinity)
    return newest > -Infinity && now - newest >= maxEvidenceAgeMs ? [id] : []
  })
}

/**
 * The proof starts again if one of the broker's ISRs has a stall, if the offsets or the metadata are stale, and while
 * Kafka has dropped the broker.
 */
function nextProof(id: number, last: CommitProof, inputs: Inputs): CommitProof {
  const { view, partitions, stalls, followers, failsOver, now } = inputs
  const { offsets, topology } = view
  const { since, hasStalled } = last
  const restarted = { since: now, hasStalled, holds: false }
  if (offsets === undefined || topology === undefined || partitions === undefined || stalls === undefined)
    return restarted
  if (followers.get(id)?.stage === 'dropped') return restarted
  if (stalls.rows.some((row) => listHas(partitions.isr, row, id))) return { ...restarted, hasStalled: true }
  // The stall may have ended by the broker's removal, which Metadata does not show without a working controller.
  if (hasStalled && !failsOver) return restarted
  if (offsets.at.mono <= since) return last

  const isNewPoll = last.offsets !== undefined && last.offsets !== offsets.value
  const hasCommitted = isNewPoll && hasCommittedWith(id, offsets.value, last.offsets, partitions)
  const commits = hasCommitted ? { first: last.commits?.first ?? now, last: now } : last.commits
  const holds =
    commits !== undefined &&
    Math.min(commits.last, topology.at.mono) - commits.first >= minCommittingMs &&
    (failsOver || now - commits.last < maxCommitAgeMs)
  return { since, hasStalled, offsets: offsets.value, commits, holds }
}

function hasCommittedWith(
  id: number,
  current: Offsets,
  earlier: Offsets,
  { layout, leader, isr }: Partitions,
): boolean {
  if (current.layout !== layout || earlier.layout !== layout) return false
  return leader.some((leaderId, row) => hasNewCommit(current, earlier, row, leaderId) && listHas(isr, row, id))
}

/** Whether `leader` has committed a record which it appended after `earlier` was read. Both polls need one layout. */
export function hasNewCommit(current: Offsets, earlier: Offsets, row: number, leader: number): boolean {
  const isSameLog = earlier.answeredBy[row] === leader && current.answeredBy[row] === leader
  // Take the higher of the two offsets. They come from separate requests, so either may be the newer one.
  const appended = Math.max(earlier.commits?.logEnd[row] ?? Infinity, earlier.latest[row] ?? Infinity)
  return isSameLog && (current.latest[row] ?? 0) > appended
}
