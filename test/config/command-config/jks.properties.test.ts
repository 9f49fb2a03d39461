import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { openStore } from '../../../src/config/security/key-stores/open.ts'
import { runs } from '../../support/property-runs.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { jks } from './jks-writer.ts'
import { load, valid } from './support.ts'

const tls = makeTlsMaterial()
afterAll(() => tls.remove())
const text = (...paths: readonly string[]): string => paths.map((path) => readFileSync(path, 'utf8')).join('')
const [client, stranger] = [tls.issue('client'), tls.issue('stranger', 'otherCa')]
const own = { key: client.key, chain: [client.cert, tls.ca] }
const whole = jks([tls.otherCa, own])

const as = (kind: string, store: Uint8Array, ...lines: readonly string[]) =>
  load(['security.protocol=SSL', `ssl.${kind}.location=store`, ...lines].join('\n'), { files: { store } })
const password = 'ssl.keystore.password=geheim'

describe('a JKS store', () => {
  it.each(['', 'ssl.truststore.password=geheim', 'ssl.truststore.type=PKCS12'])(
    'is trusted as Java trusts it, with %j',
    (line) => {
      expect(valid(as('truststore', whole, line)).config.kafka.tls?.ca?.pem).toBe(text(tls.otherCa, client.cert))
    },
  )

  it.each<[what: string, store: Buffer, line: string]>([
    ['one password', whole, password],
    ['a password for the key', jks([{ ...own, password: 'other' }]), `${password}\nssl.key.password=other`],
    ['a password beyond ASCII', jks([own], 'ä€'), 'ssl.keystore.password=\\u00e4\\u20ac'],
    ['an added line break', Buffer.concat([whole, Buffer.from('\r\n')]), password],
  ])('gives the key and its chain, with %s', (_, store, line) => {
    const found = valid(as('keystore', store, line)).config.kafka.tls?.client
    expect([found?.cert.pem, found?.key.reveal()]).toEqual([text(...own.chain), text(client.key)])
  })

  it('explains why a password in UTF-8 is wrong', () => {
    expect(JSON.stringify(as('keystore', jks([own], 'ä'), 'ssl.keystore.password=ä'))).toContain('ISO 8859-1')
  })

  it('with several keys gives the one that a trusted CA has certified, and says so', () => {
    const authority = { key: tls.ca.replace(/pem$/, 'key'), chain: [tls.ca] }
    const store = jks([authority, { key: stranger.key, chain: [stranger.cert] }, own])
    const { config, warnings } = valid(as('keystore', store, password, `ssl.truststore.location=${tls.ca}`))
    expect(config.kafka.tls?.client?.key.reveal()).toBe(text(client.key))
    expect(warnings).toEqual([expect.stringMatching(/has 3 private keys, and that of .CN=client. is used/)])
  })

  it.each<[cause: string, store: Buffer]>([
    ['ssl.keystore.password is wrong', jks([own], 'other')],
    ['neither ssl.key.password nor ssl.keystore.password opens', jks([{ ...own, password: 'other' }])],
    ['no certificate for its private key', jks([{ ...own, chain: [] }])],
    ['a damaged or truncated Java key store', whole.subarray(0, 500)],
    ['damaged by copying it as text', Buffer.from(whole.toString())],
    ['base64 -d', Buffer.from(whole.toString('base64'))],
    ['a secret key entry', Buffer.from('cececece000000020000000100000003', 'hex')],
    [
      'more than 1000 entries',
      Buffer.from(`feedfeed00000002ffffffff${`00000002${'00'.repeat(16)}`.repeat(1_001)}`, 'hex'),
    ],
  ])('is refused with the cause: %s', (cause, store) => {
    expect(as('keystore', store, password)).toEqual({ ok: false, message: expect.stringContaining(cause) as string })
  })
})

describe('a damaged JKS store', () => {
  const position = fc.integer({ min: 4, max: whole.length - 5 })
  const replaced = (at: number, length: number, by: Uint8Array): Buffer =>
    Buffer.concat([whole.subarray(0, at), by, whole.subarray(at + length)])
  const damaged = fc
    .oneof(
      fc.tuple(position, fc.nat(255)).map(([at, byte]) => replaced(at, 1, Buffer.of(byte))),
      position.map((at) => replaced(at, 4, Buffer.alloc(4, 0xff))),
      fc.tuple(position, fc.nat(40), fc.uint8Array()).map((change) => replaced(...change)),
    )
    .filter((bytes) => !bytes.subarray(0, whole.length).equals(whole))

  it('is refused as damaged, whatever has changed', async () => {
    const property = fc.property(damaged, (store) => {
      expect(as('keystore', store, password)).toEqual({
        ok: false,
        message: expect.stringContaining('damaged') as string,
      })
    })
    await fc.assert(property, runs(100))
  })

  it('is refused even without a password, wherever it ends', async () => {
    const property = fc.property(position, (length) => {
      expect(openStore(whole.subarray(0, length), { store: undefined, keys: [] })).toEqual({ failure: 'malformed' })
    })
    await fc.assert(property, runs(200))
  })

  it('is handled quickly and never yields a wrong key, even if its checksum is skipped', async () => {
    const property = fc.property(damaged, (store) => {
      const before = process.cpuUsage()
      const opened = openStore(store, { store: undefined, keys: ['geheim'] })
      expect(process.cpuUsage(before).user).toBeLessThan(1_000_000)
      if ('keys' in opened)
        expect(opened.keys.map((key) => key.export({ type: 'pkcs8', format: 'pem' }))).toEqual([text(client.key)])
    })
    await fc.assert(property, runs(100))
  })
})
