/** The responses to four-letter words, in the format of ZooKeeper 3.8 (test/fixtures/zookeeper). */
import { sessionText } from '../../../../src/model/facts/sessions.ts'
import type { FakeEnsemble } from '../../../fake-zookeeper/ensemble.ts'
import type { Cluster } from '../../kafka/cluster.ts'
import { instantAt } from '../addresses.ts'
import { membershipText } from './znodes.ts'

export const tickMs = 2_000
const version = '3.8.4-9316c2a7a97e1666d8f4593f34dd6fc36ecc436c, built on 2024-02-12 22:16 UTC'

export interface ListedSession {
  readonly id: bigint
  readonly timeoutMs: number
  /** In ms since the story began. */
  readonly expiresAt: number
  /** The server to which the client is connected. */
  readonly voterId: number | undefined
}

/** What one server knows when it receives a word. */
interface ServerView {
  readonly cluster: Cluster
  readonly ensemble: FakeEnsemble
  readonly voterId: number
  readonly packetsReceived: number
  readonly sessions: readonly ListedSession[]
}

const commands: Readonly<Record<string, (server: ServerView) => readonly string[]>> = { srvr, mntr, conf, cons, dump }

export function isWord(text: string): boolean {
  return text === 'ruok' || Object.hasOwn(commands, text)
}

export function wordResponse(word: string, server: ServerView): string {
  const { setup, quorumLeader } = server.cluster
  if (setup.allowsOnlySrvr === true && word !== 'srvr')
    return `${word} is not executed because it is not in the whitelist.\n`
  if (word === 'ruok') return 'imok'
  if (quorumLeader === undefined) return 'This ZooKeeper instance is not currently serving requests\n'
  return `${commands[word]?.(server).join('\n')}\n`
}

function modeOf({ cluster, voterId }: ServerView): 'standalone' | 'leader' | 'follower' {
  if (cluster.voters.length === 1) return 'standalone'
  return voterId === cluster.quorumLeader ? 'leader' : 'follower'
}

function connectedTo({ sessions, voterId }: ServerView): readonly ListedSession[] {
  return sessions.filter((session) => session.voterId === voterId)
}

function srvr(server: ServerView): readonly string[] {
  return [
    `Zookeeper version: ${version}`,
    'Latency min/avg/max: 0/1.0/11',
    `Received: ${server.packetsReceived}`,
    `Connections: ${connectedTo(server).length + 1}`,
    'Outstanding: 0',
    `Zxid: 0x${server.ensemble.zxid.toString(16)}`,
    `Mode: ${modeOf(server)}`,
    `Node count: ${server.ensemble.nodes.size}`,
  ]
}

function mntr(server: ServerView): readonly string[] {
  const { voters } = server.cluster
  const mode = modeOf(server)
  const followers = voters.filter(({ isUp }) => isUp).length - 1
  const values = {
    version,
    server_state: mode,
    avg_latency: '1.0',
    max_latency: 11,
    min_latency: 0,
    packets_received: server.packetsReceived,
    num_alive_connections: connectedTo(server).length + 1,
    outstanding_requests: 0,
    znode_count: server.ensemble.nodes.size,
    ...(mode !== 'standalone' && {
      peer_state: `${mode === 'leader' ? 'leading' : 'following'} - broadcast`,
      quorum_size: voters.length,
    }),
    ...(mode === 'leader' && { learners: followers, synced_followers: followers, synced_non_voting_followers: 0 }),
  }
  return Object.entries(values).map(([key, value]) => `zk_${key}\t${value}`)
}

function conf(server: ServerView): readonly string[] {
  const common = ['clientPort=2181', `tickTime=${tickMs}`]
  if (modeOf(server) === 'standalone') return [...common, 'serverId=0']
  return [...common, `serverId=${server.voterId}`, 'membership: ', membershipText(server.cluster)]
}

function cons(server: ServerView): readonly string[] {
  const clients = connectedTo(server).map(
    ({ id, timeoutMs }, i) => ` /192.0.2.1:${40_001 + i}[1](queued=0,sid=${sessionText(id)},lop=PING,to=${timeoutMs})`,
  )
  return [...clients, ' /192.0.2.1:40000[0](queued=0,recved=1,sent=0)', '']
}

function dump(server: ServerView): readonly string[] {
  const ephemerals = [...server.ensemble.nodes].filter(([, { owner }]) => owner !== 0n)
  const owners = Map.groupBy(ephemerals, ([, { owner }]) => owner)
  return [
    'SessionTracker dump:',
    ...(modeOf(server) === 'follower' ? timeoutLines(server.sessions) : expiryLines(server.sessions)),
    'ephemeral nodes dump:',
    `Sessions with Ephemerals (${owners.size}):`,
    ...[...owners].flatMap(([owner, nodes]) => [`${sessionText(owner)}:`, ...nodes.map(([path]) => `\t${path}`)]),
    'Connections dump:',
    'Connections Sets (0)/(0):',
  ]
}

function timeoutLines(sessions: readonly ListedSession[]): readonly string[] {
  const lines = sessions.map(({ id, timeoutMs }) => `${sessionText(id)}\t${timeoutMs}ms`)
  return [`Global Sessions(${sessions.length}):`, ...lines]
}

function expiryLines(sessions: readonly ListedSession[]): readonly string[] {
  const sorted = sessions.toSorted((a, b) => a.expiresAt - b.expiresAt)
  const buckets = Map.groupBy(sorted, ({ expiresAt }) => expiresAt)
  const lines = [...buckets].flatMap(([at, expiring]) => [
    `${expiring.length} expire at ${javaDate(instantAt(at).wall)}:`,
    ...expiring.map(({ id }) => `\t${sessionText(id)}`),
  ])
  return [`Session Sets (${buckets.size})/(${sessions.length}):`, ...lines]
}

/** Formats a time as java.util.Date does: `Sun Nov 22 14:13:24 UTC 2026`. */
function javaDate(wall: number): string {
  const [weekday, day, month, year, time] = new Date(wall).toUTCString().split(/,? /)
  return `${weekday} ${month} ${day} ${time} UTC ${year}`
}
