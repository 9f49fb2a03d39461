/** Distinguishes redundancy that is lost from redundancy that is only not confirmed yet. */
import type { Situation } from '../../situation.ts'

/**
 * The brokers that respond again after a gap, and whose ISRs have not been read since. The margins do not count them.
 * Empty if anything else lowers the margins, because a loss of redundancy has then really been seen.
 */
export function unconfirmedBrokers({ judgement }: Situation): readonly number[] {
  const { brokers, underReplicated, failsOver } = judgement
  const uncounted = [...brokers].filter(([, { canTakeOver }]) => !canTakeOver)
  const areAllBack = uncounted.every(([, { takeoverObstacle }]) => takeoverObstacle === 'restarted')
  return areAllBack && failsOver && (underReplicated ?? 0) === 0 ? uncounted.map(([id]) => id) : []
}
