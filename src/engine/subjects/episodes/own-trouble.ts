/** Distinguishes a server's episodes from a fault of the exporter's own network or CPU, which affects all servers alike. */
import { lifecycleKey, type ServerLifecycle } from '../server-lifecycle/lifecycle.ts'
import { pauseRule, type EpisodeRecords } from './server-episodes.ts'

type ServerKey = Pick<ServerLifecycle, 'kind' | 'id'>

/**
 * Another server is affected alike if it has had at least this share of the server's episodes. Lost packets hit the
 * servers at random, while one pause of each other broker must not excuse a broker that has had ten.
 */
const alikeShare = 0.25

/**
 * Whether most other brokers, or most other servers of this server's kind, have recently had about as many episodes that
 * Kafka did not confirm. The server's own unconfirmed episodes are then no evidence against it.
 */
export function isOwnTrouble(
  server: ServerKey,
  servers: readonly ServerKey[],
  records: EpisodeRecords,
  now: number,
): boolean {
  const unconfirmedOf = (each: ServerKey): number =>
    (records.get(lifecycleKey(each))?.episodes ?? []).filter(
      ({ isConfirmed, until }) => !isConfirmed && now - until < pauseRule.windowMs,
    ).length
  const needed = Math.max(1, alikeShare * unconfirmedOf(server))
  return [...new Set(['broker', server.kind])].some((kind) => {
    const others = servers.filter((each) => each.kind === kind && lifecycleKey(each) !== lifecycleKey(server))
    return others.filter((each) => unconfirmedOf(each) >= needed).length > others.length / 2
  })
}
