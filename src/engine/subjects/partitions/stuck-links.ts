/** Counts the stuck replicas of each follower and leader, whether or not a degraded broker explains them. */
import type { Situation } from '../../situation.ts'

export interface StuckLink {
  readonly follower: number
  readonly leader: number
  readonly stuckCount: number
}

/** The pair with the most stuck replicas first. Empty unless the replicas' log ends are current. */
export function stuckLinks({ view, history, judgement }: Situation): readonly StuckLink[] {
  if (judgement.degradation === undefined || view.replicas === undefined) return []
  const links = history.degradation.progress?.links ?? []
  return links.filter(({ stuckCount }) => stuckCount > 0).sort((a, b) => b.stuckCount - a.stuckCount)
}
