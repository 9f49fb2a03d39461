/** Finds the brokers that a stop would cut off from their quorum, because their config lists only some of its servers. */
import { canHoldSessions } from '../../../model/facts/zookeeper.ts'
import type { Situation } from '../../situation.ts'
import { needsListedLeader, type BrokerServers } from '../../subjects/quorum/broker-servers.ts'

/** The servers that are to be stopped, as in a `Stop`. */
interface Stopping {
  readonly brokers: ReadonlySet<number>
  readonly controllers: ReadonlySet<string>
  readonly zookeepers: ReadonlySet<string>
}

/** The running brokers that this stop could cut off from their quorum. */
export function cutOffBrokers(situation: Situation, stop: Stopping): readonly BrokerServers[] {
  const { history, judgement } = situation
  return history.quorums.brokerServers.filter((limit) => {
    if (stop.brokers.has(limit.broker) || judgement.brokers.get(limit.broker)?.state !== 'up') return false
    return limit.kind === 'zookeeper' ? losesZookeeper(situation, limit, stop) : losesController(situation, limit, stop)
  })
}

function losesZookeeper({ view, history }: Situation, { servers }: BrokerServers, stop: Stopping): boolean {
  const ids = history.quorums.zookeeper?.voters.ids
  const isStopped = (name: string): boolean =>
    [...stop.zookeepers].some(
      (stopped) => stopped === name || (ids?.has(stopped) === true && ids.get(stopped) === ids.get(name)),
    )
  const serving = servers.filter((name) => canHoldSessions(view.zookeeper?.value.servers.get(name)?.state))
  return serving.length > 0 && serving.every(isStopped)
}

/**
 * Whether this stop could cut a broker off from the KRaft quorum. That is possible only if the quorum leader stops,
 * because a broker talks only to the leader.
 */
function losesController(
  { history, judgement }: Situation,
  { servers, setting }: BrokerServers,
  stop: Stopping,
): boolean {
  const description = history.quorums.kraft?.last
  if (description === undefined) return false
  const isStopped = (name: string): boolean => stop.controllers.has(name) || stop.brokers.has(Number(name))
  if (!isStopped(String(description.leaderId))) return false
  const absent = judgement.quorums.get('kraft')?.absent ?? []
  const remaining = description.voters
    .map(({ id }) => String(id))
    .filter((id) => !isStopped(id) && !absent.includes(id))
  const listedVoters = remaining.filter((id) => servers.includes(id))
  return needsListedLeader(setting, description.isDynamic)
    ? listedVoters.length < remaining.length
    : listedVoters.length === 0
}
