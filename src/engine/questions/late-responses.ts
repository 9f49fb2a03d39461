/**
 * Tells `check` whether a late response could still change its verdict. An overloaded server looks hung until its first
 * response. The exporter corrects its verdict when that arrives, but the verdict of a check is final.
 */
import { awaitsFirstProbe } from '../../model/facts/liveness.ts'
import type { Failure } from '../../model/helpers/result.ts'
import { brokerFailure, type Situation } from '../situation.ts'
import { isProbeLate } from '../subjects/brokers/brokers.ts'
import { serversOf } from '../subjects/quorum/metadata-mode.ts'
import { isClusterSeen } from './freshness.ts'

/** Whether a server accepts connections without responding, and no other server confirms that it has failed. */
export function isHangUnconfirmed(situation: Situation): boolean {
  const { view, history, judgement } = situation
  const hangs = (failure: Failure | undefined): boolean => failure?.reason === 'hung' && failure.found === undefined
  if (!isClusterSeen(situation))
    return [...(history.liveness?.targets.values() ?? [])].some((target) => !target.up && hangs(target.failure))
  return (
    [...judgement.brokers].some(([id, { presence }]) => presence !== 'down' && hangs(brokerFailure(situation, id))) ||
    [...judgement.quorums].some(
      ([kind, { available }]) => available === false && serversOf(view, kind).some(({ reason }) => reason === 'hung'),
    )
  )
}

/** Whether a broker is known to be slow, and its state depends on a probe that is under way. */
export function awaitsSlowProbe({ history: { liveness }, judgement }: Situation): boolean {
  return (liveness !== undefined && awaitsFirstProbe(liveness)) || [...judgement.brokers.values()].some(isProbeLate)
}
