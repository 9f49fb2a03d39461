/** Orders the problems of slow brokers. A slow broker still works, so a server or a disk that is down is more urgent. */
import type { Situation } from '../../engine/situation.ts'
import type { Problem, ProblemKind } from './problem.ts'

const downKinds: ReadonlySet<ProblemKind> = new Set([
  'broker_unregistered',
  'broker_down',
  'log_dir_offline',
  'replicas_offline',
  'voters_missing',
])

/** Moves the problems of slow brokers behind the last problem about something that is down. */
export function downBeforeSlow({ judgement }: Situation, problems: readonly Problem[]): readonly Problem[] {
  const isSlow = ({ kind, brokers }: Problem): boolean =>
    kind === 'broker_degraded' && brokers.every((id) => judgement.degradation?.brokers.get(id)?.reason === 'slow')
  const end = problems.findLastIndex(({ kind }) => downKinds.has(kind)) + 1
  const head = problems.slice(0, end)
  return [...head.filter((problem) => !isSlow(problem)), ...head.filter(isSlow), ...problems.slice(end)]
}
