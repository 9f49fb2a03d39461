/** Distinguishes a server's episodes from a fault of the exporter's own network or CPU, which affects all servers alike. */
import type { Liveness } from '../../../model/facts/liveness.ts'
import { lifecycleKey, type ServerLifecycle, type ServerLifecycles } from '../server-lifecycle/lifecycle.ts'
import { pauseRule, type EpisodeRecords, type ServerEpisode } from './server-episodes.ts'

type ServerKey = Pick<ServerLifecycle, 'kind' | 'id'>

/**
 * Another server is affected alike if its episodes add up to this share of the server's. Lost packets hit the servers
 * at random, while one slow response of each other broker must not excuse a broker that has hung for half a minute.
 */
const alikeShare = 0.15

/**
 * How many servers must have been late, and how recently, to suggest that the exporter loses packets. Such a loss delays
 * every connection again and again, while any busy server has a late response now and then.
 */
const packetLoss = { minServers: 2, windowMs: 60_000 }

/**
 * Whether most other brokers, most other servers of this server's kind, or most of all other servers are affected alike
 * by episodes that Kafka did not confirm. The server's own unconfirmed episodes are then no evidence against it. A
 * server with less than `minMs` of such episodes does not count as affected.
 */
export function isOwnTrouble(
  server: ServerKey,
  servers: readonly ServerKey[],
  records: EpisodeRecords,
  now: number,
  minMs = 1,
): boolean {
  const msOf = (each: ServerKey): number => unconfirmedMs(records.get(lifecycleKey(each))?.episodes ?? [], now)
  const neededMs = Math.max(minMs, alikeShare * msOf(server))
  const others = servers.filter((each) => lifecycleKey(each) !== lifecycleKey(server))
  const ofKinds = ['broker', server.kind].map((kind) => others.filter((each) => each.kind === kind))
  return [...ofKinds, others].some((group) => group.filter((each) => msOf(each) >= neededMs).length > group.length / 2)
}

/**
 * Whether the exporter may be losing packets: several servers have delayed probes, or have just had an episode that only
 * the exporter saw. The current episode of an unresponsive server does not count, because it is the one to be explained.
 * One ZooKeeper server is enough if it had such an episode and is unresponsive again. If another server's host is down,
 * that one lossy link looks like a lost quorum.
 */
export function mayLosePackets(
  lifecycles: ServerLifecycles,
  records: EpisodeRecords,
  delayed: Liveness['delayed'],
  now: number,
): boolean {
  const withEpisodes = [...records].filter(([key, { episodes }]) => {
    const ended = lifecycles.get(key)?.outage === undefined ? episodes : episodes.slice(0, -1)
    return unconfirmedMs(ended, now, packetLoss.windowMs) > 0
  })
  const isUnresponsiveAgain = withEpisodes.some(([key]) => {
    const server = lifecycles.get(key)
    return server?.kind === 'zookeeper' && server.outage !== undefined
  })
  return isUnresponsiveAgain || Math.max(withEpisodes.length, delayed?.size ?? 0) >= packetLoss.minServers
}

/** The length of the recent episodes that only the exporter saw. Exits are left out, because lost packets close no port. */
export function unconfirmedMs(episodes: readonly ServerEpisode[], now: number, windowMs = pauseRule.windowMs): number {
  return episodes
    .filter(({ isConfirmed, symptom, until }) => !isConfirmed && symptom !== 'exited' && now - until < windowMs)
    .reduce((sum, { from, until }) => sum + until - from, 0)
}
