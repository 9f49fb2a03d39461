/** Finds a lost quorum that no failover needs, as ZooKeeper's is late in a migration to KRaft. */
import type { Situation } from '../../engine/situation.ts'
import { decidesFailover } from '../../engine/subjects/quorum/metadata-mode.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'

export function unneededQuorumLost(situation: Situation): readonly Detection<QuorumKind>[] {
  return [...situation.judgement.quorums].flatMap(([kind, { available }]) =>
    available === false && !decidesFailover(situation, kind) ? [{ subject: { kind }, holds: true, detail: kind }] : [],
  )
}
