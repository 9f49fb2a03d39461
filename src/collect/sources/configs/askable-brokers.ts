/**
 * Decides which brokers may be asked for topic configs. If one broker waits for ZooKeeper, the others probably would
 * too, so they are not asked for a while. See contributing/decisions/0009.
 */
import type { Gates } from '../../kafka/gate/gates.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'

/**
 * After an unanswered request, how long no broker is asked for topic configs. Another broker is then tried, in case
 * only the first has lost ZooKeeper. The pause doubles with each unanswered request.
 */
const firstPauseMs = 5 * 60_000

/**
 * The brokers without an overdue request for topic configs, or none during the pause. The pause ends early when any
 * broker responds, or when the broker with the unanswered request goes down. There is no pause if ZooKeeper reports a
 * quorum (`hasQuorum`) and only one request is unanswered.
 */
export function askableBrokers(
  gates: Gates,
  brokers: readonly AnsweringBroker[],
  now: number,
  hasQuorum: boolean,
): readonly AnsweringBroker[] {
  const lanes = brokers.map(({ address }) => gates.of(address).lane('zookeeper'))
  const answeredAt = Math.max(...lanes.map((lane) => lane.answeredAt ?? -Infinity))
  const silentSince = lanes.flatMap(({ overdue }) =>
    overdue !== undefined && overdue.since >= answeredAt ? overdue.since : [],
  )
  const isPaused = now < Math.max(...silentSince) + firstPauseMs * 2 ** (silentSince.length - 1)
  if (isPaused && (!hasQuorum || silentSince.length > 1)) return []
  return brokers.filter((_, i) => lanes[i]?.overdue === undefined)
}
