/** Looks up what faulty servers keep logging (tracking/complaints.ts). */
import type { Situation } from '../../situation.ts'
import { complaintQuote } from '../../subjects/complaints.ts'
import { lifeKey, type Life } from '../../subjects/lives/life.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import { kraftVoters } from './controllers.ts'
import { lifeOf } from './exits.ts'

export function complaintOf({ complaints }: Situation, server: Pick<Life, 'kind' | 'id'>): string | undefined {
  const line = complaints?.get(lifeKey(server))?.line
  return line && complaintQuote(line)
}

export function votersOf(situation: Situation, quorum: QuorumKind): readonly Life[] {
  if (quorum === 'zookeeper') return [...situation.history.lives.values()].filter(({ kind }) => kind === 'zookeeper')
  return (kraftVoters(situation) ?? []).flatMap(({ id }) => lifeOf(situation, 'controller', id) ?? [])
}

export function absentVotersOf(situation: Situation, quorum: QuorumKind): readonly Life[] {
  const { absent = [] } = situation.judgement.quorums.get(quorum) ?? {}
  return votersOf(situation, quorum).filter(({ id, nodeId }) => absent.includes(id) || absent.includes(String(nodeId)))
}
