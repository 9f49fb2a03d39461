import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import tls from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { failed, success } from '../../../src/model/helpers/result.ts'
import { blameOwnCertificate, ownChain, presentedChain } from '../../../src/collect/net/certificate-chain.ts'
import { sendWord } from '../../../src/collect/zookeeper/four-letter-words.ts'
import { bundle, dayMs, issue, type Issued } from '../../support/certificates.ts'

const expired = { untilMs: -dayMs }
const root = issue('root', { isCa: true })
const oldRoot = issue('old root', { isCa: true, ...expired })
const oldCopy = issue('root', { isCa: true, keys: root.keys, ...expired })
const crossSigned = issue('root', { isCa: true, keys: root.keys, by: oldRoot, untilMs: dayMs })
const intermediate = issue('intermediate', { isCa: true, by: root, ...expired })
const leaf = issue('leaf', { by: root })
const oldLeaf = issue('leaf', { by: root, ...expired })
const futureLeaf = issue('leaf', { by: root, fromMs: dayMs })
const belowIntermediate = issue('leaf', { by: intermediate })
const renewed = issue('intermediate', { isCa: true, by: root, keys: intermediate.keys })
const expiring = issue('intermediate', { isCa: true, by: root, keys: intermediate.keys, untilMs: dayMs })
const renewedChain = [belowIntermediate, renewed]
const selfSigned = issue('leaf', expired)

async function serve(chain: readonly Issued[], options: tls.TlsOptions = {}) {
  const server = tls.createServer({ cert: bundle(...chain), key: chain[0]?.key, ...options }, (socket) =>
    socket.on('error', () => undefined).resume(),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return { server, address: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } }
}

const reading = (chain: readonly Issued[], isRejected: boolean) => ({
  value: { chain: chain.map(({ name, notAfter }) => ({ name, notAfter })), isRejected },
})

it.each<[what: string, presented: Issued[], trusted: Issued[], chain: Issued[], isRejected: boolean]>([
  ['an expired CA that is only in the bundle', [leaf], [oldRoot, root], [leaf, root], false],
  ['an expired certificate', [oldLeaf, root], [root], [oldLeaf, root], true],
  ['one that is not valid yet', [futureLeaf], [root], [futureLeaf, root], true],
  ['an expired self-signed one', [selfSigned], [selfSigned], [selfSigned], true],
  ['an expired intermediate', [belowIntermediate, intermediate], [root], [belowIntermediate, intermediate, root], true],
  ['an expired root that is not presented', [leaf], [oldCopy], [leaf, oldCopy], true],
  ['a root that was renewed with its key', [leaf, oldCopy], [oldCopy, root], [leaf, root], false],
  ['a cross-signed root that is not used', [leaf, crossSigned, oldRoot], [oldRoot, root], [leaf, root], false],
  ['only the issuing CA', [...renewedChain, root], [renewed], renewedChain, false],
  ['an expired copy of the intermediate', renewedChain, [intermediate, root], [...renewedChain, root], false],
  ['an expiring copy that is not needed', renewedChain, [expiring, root], [...renewedChain, root], false],
  ['an expiring copy that is the only anchor', renewedChain, [expiring], [belowIntermediate, expiring], false],
  [
    'an expired copy that is needed',
    [belowIntermediate],
    [intermediate, root],
    [belowIntermediate, intermediate, root],
    true,
  ],
  ['an expired root that other clients may need', renewedChain, [renewed, oldCopy], [...renewedChain, oldCopy], false],
  ['an unknown CA', [leaf, root], [oldRoot], [leaf, root], false],
])('reads the chain with %s', async (_, presented, trusted, chain, isRejected) => {
  const { address } = await serve(presented)
  expect(await presentedChain(address, { ca: bundle(...trusted) }, 5_000)).toMatchObject(reading(chain, isRejected))
})

it('recognizes that only its own copy of the CA is outdated', async () => {
  const { address } = await serve([leaf, root])
  expect(await presentedChain(address, { ca: oldCopy.cert }, 5_000)).toMatchObject({
    value: { chain: [{ name: 'leaf' }, { isOutdatedCopy: true }] },
  })
})

it('does not blame its own expired certificate if a proxy without servers closes the connection', async () => {
  const proxy = createServer((socket) => socket.destroy())
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const address = { host: '127.0.0.1', port: (proxy.address() as AddressInfo).port }
  const own = { ca: root.cert, cert: oldLeaf.cert, key: oldLeaf.key }
  const closed = { failure: { reason: 'closed' } }
  expect(await sendWord({ address, word: 'srvr', tls: own, deadlineMs: 60_000 })).toMatchObject(closed)
  // A proxy that terminates TLS closes after the handshake.
  blameOwnCertificate(success('answered'), own)
  expect(blameOwnCertificate(failed('closed', ''), own)).toMatchObject(closed)
})

it('rejects nothing without verification, and sees a reloaded key store', async () => {
  const { server, address } = await serve([oldLeaf])
  const options = { rejectUnauthorized: false }
  expect(await presentedChain(address, options, 5_000)).toMatchObject(reading([oldLeaf], false))
  server.setSecureContext({ cert: leaf.cert, key: leaf.key })
  expect(await presentedChain(address, options, 5_000)).toMatchObject(reading([leaf], false))
})

it.each(['TLSv1.2', 'TLSv1.3'] as const)('blames its own expired certificate with %s', async (maxVersion) => {
  const { address } = await serve([leaf], { ca: root.cert, requestCert: true, maxVersion })
  const own = { ca: root.cert, cert: oldLeaf.cert, key: oldLeaf.key }
  const blamed = { failure: { reason: 'tls', sign: 'own_certificate', isExporterSide: true } }
  const options = { clientId: 'test', tls: own, authenticator: undefined }
  expect(await Connection.open(address, options, {}, 5_000)).toMatchObject(blamed)
  expect(await sendWord({ address, word: 'srvr', tls: own, deadlineMs: 60_000 })).toMatchObject(blamed)
  Object.assign(own, { cert: leaf.cert, key: leaf.key })
  expect(ownChain(own)[0]?.notAfter).toBe(leaf.notAfter)
})
