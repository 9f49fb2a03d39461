/** Finds a quorum that failover needs, and that one failure would lose. */
import { decidesFailover } from '../../engine/subjects/quorum/metadata-mode.ts'
import { isSmallQuorum, type QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Affected } from '../../engine/questions/risks/affected.ts'

export interface SmallQuorum extends Affected {
  readonly voters: number
  readonly isManaged: boolean
}

export function smallQuorumOf(kind: QuorumKind) {
  return (situation: Situation): SmallQuorum | undefined => {
    const quorum = situation.judgement.quorums.get(kind)
    if (quorum === undefined || !decidesFailover(situation, kind) || !isSmallQuorum(quorum)) return undefined
    return { names: [], voters: quorum.configuredVoters ?? 0, isManaged: situation.judgement.service.isManaged }
  }
}
