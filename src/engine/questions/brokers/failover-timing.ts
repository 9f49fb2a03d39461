/** Decides whether Kafka is still reacting to a faulty broker by itself: expiring its session, or shrinking ISRs. */
import { hasLastedAMinute, type Situation } from '../../situation.ts'

/**
 * How long Kafka has been able to react to faults: the time since the quorum was last lost. Without a quorum Kafka
 * reacts to nothing, so only this time can make a reaction overdue.
 */
export function timeToReactMs({ at, history: { quorumLostAt = -Infinity } }: Situation): number {
  return at.mono - quorumLostAt
}

/**
 * Whether Kafka has had a minute to replace an unresponsive leader or to drop an unresponsive follower, and has not
 * done so. Only the time that this process has watched counts, because it cannot know whether there was a quorum during
 * a condition from the state file.
 */
export function isFailoverOverdue(situation: Situation, name: 'unreachable_leader' | 'unreachable_isr'): boolean {
  const { at, history } = situation
  const watchedMs = at.mono - (history.topologyAt?.first ?? history.startedAt)
  return hasLastedAMinute(situation, name) && Math.min(watchedMs, timeToReactMs(situation)) >= 60_000
}

/** Whether the broker's session is running out, or has ended although Metadata does not show the failover yet. */
export function isSessionEnding({ judgement, history, view }: Situation, id: number): boolean {
  if (history.coordinator === 'kraft') return view.quorum?.value.fenced?.has(id) === true
  const { alive, isQuorumOfCluster } = history.elections
  const isUnregistered = isQuorumOfCluster && alive?.has(id) === false
  const isMissing = history.sessions.brokers.get(id)?.missingSince !== undefined
  return isUnregistered || isMissing || judgement.sessions.get(id)?.isRunningOut === true
}

/** Kafka's default for replica.lag.time.max.ms. */
export const defaultReplicaLagMs = 30_000
/** With ZooKeeper, a new ISR takes several seconds to appear in the metadata. */
const isrPropagationMs = 15_000

/**
 * How long a leader may take to shrink its ISR. It removes followers that do not fetch within 1.5 times
 * replica.lag.time.max.ms. A leader that has not shrunk its ISR by this time is unable to shrink it: its disk hangs, or
 * it cannot reach the controller. Its writes then stall indefinitely.
 */
export function maxIsrShrinkMs({ view }: Situation, leader: number): number {
  const configured = Number(view.configs?.value.brokers.get(leader)?.values.get('replica.lag.time.max.ms'))
  return 1.5 * (configured > defaultReplicaLagMs ? configured : defaultReplicaLagMs) + isrPropagationMs
}

/**
 * The longest time for which any leader keeps a follower in the ISR after its last fetch. undefined unless the configs
 * of all running brokers are known.
 */
export function configuredIsrShrinkMs({ view, judgement }: Situation): number | undefined {
  const lags = [...judgement.brokers]
    .filter(([, { state }]) => state !== 'down')
    .map(([id]) => Number(view.configs?.value.brokers.get(id)?.values.get('replica.lag.time.max.ms')))
  return lags.length > 0 && lags.every((ms) => ms > 0) ? 1.5 * Math.max(...lags) : undefined
}

/** After a failover, followers need time to find the new leaders, and the canary to complete a write through them. */
const afterFailoverMs = 4_000

/**
 * Whether a broker is down and the topology changed within `afterFailoverMs`. A canary failure in that time is an
 * effect of the failover, and proves nothing about the other brokers.
 */
export function hasJustFailedOver({ at, history, judgement }: Situation): boolean {
  const isAnyDown = [...judgement.brokers.values()].some(({ state }) => state === 'down')
  return isAnyDown && at.mono - history.changedAt.topology < afterFailoverMs
}
