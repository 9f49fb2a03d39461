/**
 * Asks ZooKeeper whether it has a quorum, before the first request for topic configs. A new exporter does not know of
 * its predecessors' requests, so without a quorum each start would block one more thread of a broker. ZooKeeper is
 * asked again while a request is unanswered, so that no thread of another broker is blocked too.
 */
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Result } from '../../../model/helpers/result.ts'
import { firstAnswer } from '../../net/first-answer.ts'
import { replyKind, sendWord, type WordRequest } from '../../zookeeper/four-letter-words.ts'
import { parseSrvr } from '../../zookeeper/server-report.ts'
import type { Counters } from '../source.ts'

export interface EnsembleAccess extends Pick<WordRequest, 'tls'> {
  readonly servers: readonly Address[]
}

/**
 * The deadline for `srvr`. It is short, because a firewall often drops these connections, and the first read of the
 * configs then waits this long.
 */
const deadlineMs = 1_000
const nextServerAfterMs = 50
/** The most servers that are asked. A sanity limit, because the list may come from a broker. */
const maxServers = 9

/**
 * Returns the evidence that ZooKeeper has no quorum, or false if any server is serving or the evidence is too weak.
 * Unresponsive servers are never evidence.
 *
 * - `not_serving`: a server reports that it is not serving. One server can be cut off from the others, so this counts
 *   only while the exporter's process is new, or if a majority is not serving or refuses connections.
 * - `refused`: a majority refuses connections, and no server has reported its state. A firewall can refuse connections
 *   too, so this counts only while the process is new.
 */
export async function showsNoQuorum(
  { servers, tls }: EnsembleAccess,
  isNewProcess: boolean,
  counters: Counters,
): Promise<'not_serving' | 'refused' | false> {
  const asked = servers.slice(0, maxServers)
  let [notServing, refused] = [0, 0]
  const ask = async (address: Address): Promise<Result<unknown>> => {
    counters.sent('srvr')
    const reply = await sendWord({ address, word: 'srvr', tls, deadlineMs })
    if (!reply.ok) {
      if (reply.failure.reason === 'refused') refused++
      return reply
    }
    const state = parseSrvr(reply.value)?.state
    if (state !== undefined && state !== 'read_only') return reply
    if (state === 'read_only' || replyKind('srvr', reply.value) === 'not_serving') notServing++
    return failed('protocol', 'not serving')
  }
  if ((await firstAnswer(asked, nextServerAfterMs, ask)) !== undefined) return false
  const isMajorityDown = 2 * (notServing + refused) > asked.length
  if (notServing > 0) return (isNewProcess || isMajorityDown) && 'not_serving'
  return isNewProcess && isMajorityDown && 'refused'
}
