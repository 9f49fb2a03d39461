/**
 * Asks ZooKeeper itself before the first request for topic configs. A new exporter does not know of its predecessors'
 * requests, so without a quorum each start would block one more thread of a broker. It is asked again while a request is
 * unanswered, which spares the other brokers.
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

/** A firewall often drops these connections, and the first configs then wait this long. */
const deadlineMs = 1_000
const nextServerAfterMs = 50
/** A sanity limit, because the list may come from a broker. */
const maxServers = 9

/**
 * Whether ZooKeeper shows that it has no quorum. A firewall can refuse connections too, and one server can be cut off from
 * the others. So such partial signs count only while the process is new, and silence never does. `refused` is the weaker sign:
 * no server has said anything.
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
