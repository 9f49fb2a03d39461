/** The simulated ZooKeeper servers and controllers, read by the exporter's own parsers. */
import { describe, expect, it } from 'vitest'
import { decodeDescribeQuorum } from '../../../src/collect/kafka/describe-quorum.ts'
import { Reader } from '../../../src/collect/net/reader.ts'
import { parseCons, readDump } from '../../../src/collect/zookeeper/dump.ts'
import { replyKind } from '../../../src/collect/zookeeper/four-letter-words.ts'
import { parseConf } from '../../../src/collect/zookeeper/membership.ts'
import * as protocol from '../../../src/collect/zookeeper/protocol.ts'
import { parseMntr, parseSrvr } from '../../../src/collect/zookeeper/server-report.ts'
import { createCluster } from '../../../testbed/simulator/kafka/cluster.ts'
import { actOnBroker, setVoter } from '../../../testbed/simulator/kafka/faults.ts'
import { step } from '../../../testbed/simulator/kafka/step.ts'
import type { Setup } from '../../../testbed/simulator/story.ts'
import { instantAt } from '../../../testbed/simulator/wire/addresses.ts'
import { controllerResponse } from '../../../testbed/simulator/wire/controllers.ts'
import { ZookeeperServers } from '../../../testbed/simulator/wire/zookeeper/servers.ts'
import { valueOf } from '../../support/results.ts'

function start(setup: Partial<Setup> = {}) {
  const topics = [{ name: 'orders', replicas: '123', minIsr: 2 }]
  const cluster = createCluster({ setup: { mode: 'zookeeper', brokers: 3, topics, ...setup }, acts: [] })
  const servers = new ZookeeperServers(cluster)
  const send = (voterId: number, bytes: Buffer) => {
    const received: Buffer[] = []
    const close = (): void => void (peer.isOpen = false)
    const peer = { write: (sent: Buffer) => void received.push(sent), end: close, reset: close, isOpen: true }
    const server = servers.accept(voterId)(peer)
    server.onData(bytes)
    return { peer, server, received, last: () => (received.at(-1) ?? Buffer.alloc(4)).subarray(4) }
  }
  return {
    cluster,
    word: (voterId: number, word: string) => send(voterId, Buffer.from(word)).received.join(''),
    connect: (voterId: number, session = protocol.noSession) =>
      send(voterId, protocol.connectFrame(session, 9_001, 0n)),
    pass: (seconds: number) => {
      for (let i = 0; i < seconds; i++) {
        step(cluster)
        servers.update()
      }
    },
  }
}

describe('the simulated ZooKeeper', () => {
  it('reports its roles, and a new epoch after an election', () => {
    const { cluster, word, pass } = start()
    expect(parseMntr(word(2, 'mntr'), { perNamespace: false })).toMatchObject({ state: 'leader', syncedFollowers: 2 })
    expect(parseConf(word(1, 'conf'))).toMatchObject({ id: 1, membership: { members: { length: 3 } } })
    setVoter(cluster, 2, false)
    pass(1)
    expect(replyKind('srvr', word(1, 'srvr'))).toBe('not_serving')
    pass(1)
    expect(parseSrvr(word(1, 'srvr'))).toMatchObject({ state: 'follower', zxid: 2n << 32n })
  })

  it('can be standalone, and allow only srvr', () => {
    const { word } = start({ singleVoter: true, allowsOnlySrvr: true })
    expect(parseSrvr(word(1, 'srvr'))?.state).toBe('standalone')
    expect(replyKind('dump', word(1, 'dump'))).toBe('refused')
  })

  it("lists a killed broker's session without a connection, and fires a watch when the session expires", () => {
    const { cluster, word, connect, pass } = start({ shortTimeouts: true })
    const client = connect(1)
    client.server.onData(protocol.queryFrame(protocol.getChildren('/brokers/ids', true), 1))
    actOnBroker(cluster, 'kill', 3)
    pass(5)
    const at = instantAt(cluster.now)
    const context = { chroot: '/', sentAt: at, receivedAt: at, timeoutOf: () => 9_001, ownSession: undefined }
    const { sessions } = valueOf(readDump(word(2, 'dump'), context))
    const connected = [1, 2, 3].flatMap((id) => [...valueOf(parseCons(word(id, 'cons'))).keys()])
    const unconnected = [...sessions].filter(([id]) => !connected.includes(id)).map(([, session]) => session)
    expect(unconnected).toEqual([{ broker: 3, expiresAt: instantAt(6_500).wall }])
    expect(client.received).toHaveLength(2)
    pass(1)
    const event = new Reader(client.last())
    expect(protocol.readHeader(event).xid).toBe(protocol.watcherEventXid)
    expect(protocol.readWatcherEvent(event)).toBe('/brokers/ids')
  })

  it("keeps a client's session while it has no quorum, and expires a silent one afterwards", () => {
    const { cluster, connect, pass } = start()
    const first = connect(1)
    const grant = valueOf(protocol.readConnectResponse(first.last()))
    for (const voter of [2, 3]) setVoter(cluster, voter, false)
    pass(60)
    expect(first.peer.isOpen).toBe(false)
    expect(connect(1, grant)).toMatchObject({ received: [], peer: { isOpen: false } })
    setVoter(cluster, 2, true)
    pass(5)
    expect(valueOf(protocol.readConnectResponse(connect(2, grant).last()))).toEqual(grant)
    pass(12)
    expect(valueOf(protocol.readConnectResponse(connect(2, grant).last()))).toBeUndefined()
  })
})

it('lets only the active controller describe the quorum', () => {
  const { cluster, pass } = start({ mode: 'kraft' })
  const request = { api: 'DescribeQuorum', version: 2, correlationId: 1, clientId: '', flexible: true } as const
  const ask = (id: number) => {
    const body = controllerResponse(cluster, id, { ...request, body: Buffer.alloc(0) })
    return body && valueOf(decodeDescribeQuorum(body, 2))
  }
  setVoter(cluster, 2, false)
  pass(3)
  expect(ask(101)).toEqual({ errorCode: 6, quorum: undefined })
  expect(ask(102)).toBeUndefined()
  expect(ask(103)?.quorum).toMatchObject({
    leaderId: 103,
    leaderEpoch: 2,
    voters: [{ lastFetchMs: instantAt(3_000).wall }, { logEndOffset: -1, lastFetchMs: undefined }, { id: 103 }],
    observers: { length: 3 },
  })
})
