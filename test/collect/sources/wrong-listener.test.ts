import { readFileSync } from 'node:fs'
import { afterAll, afterEach, expect, it } from 'vitest'
import { wrongListener } from '../../../src/collect/sources/wrong-listener.ts'
import * as fake from '../../support/fake-zookeeper.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const material = makeTlsMaterial()
const { cert, key } = material.issue('server')
const pair = { cert: readFileSync(cert), key: readFileSync(key) }
afterAll(() => material.remove())

let server: fake.FakeZooKeeper | undefined
afterEach(() => server?.kill())

/** Responds to ApiVersions, and closes the connection on any other request. */
const broker: fake.Behaviour = (socket, text) => {
  const request = Buffer.from(text, 'latin1')
  if (request.readInt16BE(4) === 18)
    socket.end(Buffer.concat([Buffer.from([0, 0, 0, 10]), request.subarray(8, 12), Buffer.alloc(6)]))
  else socket.end()
}
const zookeeper = fake.sends('Zookeeper version: 3.8.4\n')

it.each<[what: string, fake.Behaviour, isSecure: boolean, asksTls: boolean, expected: string | undefined]>([
  ['a broker', broker, false, false, 'a Kafka broker or controller listens here'],
  ['a broker with TLS', broker, true, false, 'a Kafka broker or controller listens here'],
  ['ZooKeeper with TLS, probed without TLS', fake.closes, true, false, 'this port requires TLS'],
  ['ZooKeeper without TLS, probed with TLS', zookeeper, false, true, "this is ZooKeeper's plain port"],
  ['a server with a certificate that is not trusted', zookeeper, true, true, undefined],
  ['a server that closes every connection', fake.closes, false, false, undefined],
  ['a server that resets the connection', fake.resets, false, true, undefined],
  ['a server that sends nothing', fake.silence, false, false, undefined],
  ['a server whose response never ends', fake.trickles, false, true, undefined],
])('%s', async (_, behaviour, isSecure, asksTls, expected) => {
  server = await fake.FakeZooKeeper.start({ every: behaviour }, isSecure ? pair : undefined)
  const signal = new AbortController().signal
  // If no result is expected, a short deadline only speeds up the test.
  const deadlineMs = expected === undefined ? 200 : 60_000
  const asking = { address: server.address, tls: asksTls ? {} : undefined, deadlineMs, signal }
  const detail = (await wrongListener(asking))?.detail
  if (expected === undefined) expect(detail).toBeUndefined()
  else expect(detail).toContain(expected)
})
