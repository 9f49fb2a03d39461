/** Looks up what faulty servers keep logging (tracking/repeated-errors.ts). */
import type { Situation } from '../../situation.ts'
import { repeatedErrorQuote } from '../../subjects/repeated-errors.ts'
import { lifecycleKey, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import { kraftVoters } from './controllers.ts'
import { lifecycleOf } from './exits.ts'

export function repeatedErrorOf(
  { repeatedErrors }: Situation,
  server: Pick<ServerLifecycle, 'kind' | 'id'>,
): string | undefined {
  const line = repeatedErrors?.get(lifecycleKey(server))?.line
  return line && repeatedErrorQuote(line)
}

export function votersOf(situation: Situation, quorum: QuorumKind): readonly ServerLifecycle[] {
  if (quorum === 'zookeeper') return [...situation.history.lives.values()].filter(({ kind }) => kind === 'zookeeper')
  return (kraftVoters(situation) ?? []).flatMap(({ id }) => lifecycleOf(situation, 'controller', id) ?? [])
}

export function absentVotersOf(situation: Situation, quorum: QuorumKind): readonly ServerLifecycle[] {
  const { absent = [] } = situation.judgement.quorums.get(quorum) ?? {}
  return votersOf(situation, quorum).filter(({ id, nodeId }) => absent.includes(id) || absent.includes(String(nodeId)))
}
