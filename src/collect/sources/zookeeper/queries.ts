/**
 * Reads a ZooKeeper server's state and membership with whatever the server allows: `mntr`, `srvr`, `conf` and `ruok`,
 * or the equivalent AdminServer commands.
 */
import { failed, type Failure } from '../../../model/helpers/result.ts'
import { replyKind, type FourLetterWord } from '../../zookeeper/four-letter-words.ts'
import { parseConfiguration, parseMonitor, parseVotingView, parseZxid } from '../../zookeeper/admin-server.ts'
import type { ServerClient } from '../../zookeeper/server-client.ts'
import { parseMntr, parseSrvr, type ServerReport } from '../../zookeeper/server-report.ts'
import { parseConf } from '../../zookeeper/membership.ts'

/** The outcome of querying a server's state. */
export type StateResponse =
  | { readonly kind: 'serving'; readonly report: ServerReport; readonly by: FourLetterWord | 'monitor' }
  | { readonly kind: 'not_serving' }
  | { readonly kind: 'failed'; readonly failure: Failure }
  /** The server's state is unavailable: `mntr` and `srvr` are disallowed, and no AdminServer reports the state. */
  | { readonly kind: 'unknown' }

/** Sends the first four-letter command in `words` that the server allows. If none is allowed, uses the AdminServer. */
export async function queryState(client: ServerClient, words: readonly FourLetterWord[]): Promise<StateResponse> {
  let unreadable: Failure | undefined
  for (const word of words) {
    if (!client.allows(word)) continue
    const answer = await queryStateOrDisable(client, word)
    // If the response to one command (`mntr` or `srvr`) is too long or cannot be parsed, try the other command.
    if (answer.kind === 'failed' && answer.failure.reason === 'protocol') unreadable = answer.failure
    else if (answer.kind !== 'unknown') {
      if (unreadable !== undefined) client.failed(unreadable)
      return answer
    }
  }
  const admin = await queryMonitor(client)
  if (admin !== undefined)
    return admin === 'not_serving' ? { kind: 'not_serving' } : { kind: 'serving', report: admin, by: 'monitor' }
  return unreadable === undefined ? { kind: 'unknown' } : { kind: 'failed', failure: unreadable }
}

/**
 * Queries the server's state with one four-letter command. If the response is unusable, that command is not sent again
 * for a while.
 */
async function queryStateOrDisable(client: ServerClient, word: FourLetterWord): Promise<StateResponse> {
  const answer = await stateByWord(client, word)
  if (answer.kind === 'failed' && answer.failure.reason === 'protocol') client.markRefused(word)
  return answer
}

async function stateByWord(client: ServerClient, word: FourLetterWord): Promise<StateResponse> {
  const first = await client.word(word)
  // Retry once: a server that loses its quorum closes all its connections, but still responds on new ones.
  const reply = !first.ok && first.failure.reason === 'closed' ? await client.word(word) : first
  if (!reply.ok) return { kind: 'failed', failure: reply.failure }
  const kind = replyKind(word, reply.value)
  if (kind === 'not_serving') return { kind }
  if (kind === 'refused') return { kind: 'unknown' }
  const report = word === 'mntr' ? parseMntr(reply.value, client.setup) : parseSrvr(reply.value)
  if (report !== undefined) return { kind: 'serving', report, by: word }
  const start = JSON.stringify(reply.value.slice(0, 60))
  return { kind: 'failed', failure: failed('protocol', `${word}: not a ZooKeeper response: ${start}`).failure }
}

/**
 * Completes a `srvr` response by sending `mntr`, or the reverse. Both are needed, because only `srvr` has the zxid and
 * only `mntr` has most of the metrics. If the previous report (`before`) is given, the missing values are copied from
 * it instead.
 */
export async function addOtherWord(
  client: ServerClient,
  { report, by }: StateResponse & { kind: 'serving' },
  before: ServerReport | undefined,
  wantsZxid: boolean,
): Promise<ServerReport> {
  if (by === 'mntr') {
    const srvr = before ?? (await queryOtherWord(client, 'srvr'))
    return { ...report, zxid: srvr?.zxid }
  }
  if (by === 'monitor') return { ...report, zxid: before === undefined || wantsZxid ? await zxidOf(client) : undefined }
  const mntr = client.allows('mntr') ? (before ?? (await queryOtherWord(client, 'mntr'))) : undefined
  const rest = client.allows('mntr') ? mntr : await queryMonitor(client)
  if (rest === undefined || rest === 'not_serving') return report
  const { version, zxid } = report
  return { ...rest, state: report.state, version, zxid, metrics: new Map([...rest.metrics, ...report.metrics]) }
}

async function zxidOf(client: ServerClient): Promise<bigint | undefined> {
  const reply = await client.admin('srvr')
  const zxid = reply?.ok === true ? parseZxid(reply.value) : undefined
  return zxid === 'not_serving' ? undefined : zxid
}

async function queryOtherWord(client: ServerClient, word: FourLetterWord): Promise<ServerReport | undefined> {
  if (!client.allows(word)) return undefined
  const answer = await queryStateOrDisable(client, word)
  if (answer.kind === 'failed') client.failed(answer.failure)
  return answer.kind === 'serving' ? answer.report : undefined
}

/**
 * Sends the AdminServer's `monitor` command, the equivalent of `mntr`. Without a quorum, `monitor` fails with HTTP 500
 * and gives no reason. The command `configuration` is then sent, because its response does give the reason.
 */
async function queryMonitor(client: ServerClient): Promise<ServerReport | 'not_serving' | undefined> {
  const reply = await client.admin('monitor')
  if (reply === undefined || reply.ok) return reply && parseMonitor(reply.value, client.setup)
  const configuration = reply.failure.reason === 'protocol' ? await client.admin('configuration') : undefined
  const isLost = configuration?.ok === true && parseConfiguration(configuration.value) === 'not_serving'
  return isLost ? 'not_serving' : undefined
}

export async function queryConf(client: ServerClient): Promise<ReturnType<typeof parseConf>> {
  const text = await queryOptionalWord(client, 'conf')
  const conf = text === undefined ? undefined : parseConf(text)
  if (conf !== undefined) return conf
  const [configuration, view] = await Promise.all([client.admin('configuration'), client.admin('voting_view')])
  const known = configuration?.ok === true ? parseConfiguration(configuration.value) : undefined
  const members = view?.ok === true ? parseVotingView(view.value) : undefined
  return {
    id: known === 'not_serving' ? undefined : known?.id,
    membership: members === 'not_serving' ? undefined : members,
  }
}

/**
 * Sends a four-letter command that is not needed to determine the server's state. Resolves with undefined if the
 * command is disallowed or fails.
 */
export async function queryOptionalWord(client: ServerClient, word: FourLetterWord): Promise<string | undefined> {
  if (!client.allows(word)) return undefined
  const reply = await client.word(word)
  if (!reply.ok) return undefined
  return replyKind(word, reply.value) === 'text' ? reply.value : undefined
}
