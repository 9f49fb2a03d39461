import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openStore } from '../../../src/config/security/key-stores/open.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { kafkaOf, load, valid } from './support.ts'

let tls: TlsMaterial
let client: { cert: string; key: string }
let count = 0

beforeAll(() => {
  tls = makeTlsMaterial()
  client = tls.issue('client')
})
afterAll(() => tls.remove())

const text = (path: string): string => readFileSync(path, 'utf8')
const newPath = (): string => join(tls.directory, `${++count}.jks`)

function written(content: string | Uint8Array): string {
  const path = newPath()
  writeFileSync(path, content)
  return path
}

function openssl(...args: readonly string[]): string {
  const path = newPath()
  execFileSync('openssl', [...args, '-out', path], { stdio: 'pipe' })
  return path
}

const pkcs12 = (...args: readonly string[]): string => openssl('pkcs12', '-export', '-passout', 'pass:geheim', ...args)
const keyStore = (...args: readonly string[]): string =>
  pkcs12('-in', client.cert, '-inkey', client.key, '-certfile', tls.ca, ...args)
const encryptedKey = (...args: readonly string[]): string =>
  openssl('pkcs8', '-topk8', '-in', client.key, '-passout', 'pass:geheim', ...args)
const ssl = (...lines: readonly string[]): string => ['security.protocol=SSL', ...lines].join('\n')
const asKeyStore = (path: string, password = 'geheim'): string =>
  ssl(`ssl.keystore.location=${path}`, `ssl.keystore.password=${password}`)
const asTrustStore = (path: string): string => ssl(`ssl.truststore.location=${path}`, 'ssl.truststore.password=geheim')

describe('a PKCS#12 key store, whatever its name', () => {
  it.each<[ciphers: string, args: readonly string[], password?: string]>([
    ['AES and SHA-256', []],
    ['40-bit RC2, Triple DES and SHA-1', ['-legacy']],
    ['128-bit RC2 and two-key Triple DES', ['-legacy', '-certpbe', 'PBE-SHA1-RC2-128', '-keypbe', 'PBE-SHA1-2DES']],
    ['SHA-512', ['-macalg', 'sha512', '-keypbe', 'aes-128-cbc']],
    ['no encryption and no MAC', ['-certpbe', 'NONE', '-keypbe', 'NONE', '-nomac']],
    ['an empty password', ['-legacy', '-passout', 'pass:'], ''],
    ['a password beyond ASCII', ['-passout', 'pass:ä€'], '\\u00e4\\u20ac'],
  ])('is read with %s, and its CA is sent but not trusted', (_, args, password) => {
    const found = kafkaOf(asKeyStore(keyStore(...args), password)).tls
    expect(found?.client?.cert.pem).toBe(text(client.cert) + text(tls.ca))
    expect(found?.client?.key.reveal()).toBe(text(client.key))
    expect(found?.ca).toBeUndefined()
  })

  it('is read with an indefinite length', () => {
    const content = readFileSync(keyStore()).subarray(4)
    const path = written(Buffer.concat([Buffer.of(0x30, 0x80), content, Buffer.of(0, 0)]))
    expect(kafkaOf(asKeyStore(path)).tls?.client?.key.reveal()).toBe(text(client.key))
  })

  it('is refused or gives the same content if a byte has changed', async () => {
    const bytes = readFileSync(keyStore('-iter', '1'))
    const contentOf = (store: Uint8Array): string | undefined => {
      const opened = openStore(store, { store: 'geheim', keys: ['geheim'] })
      return 'failure' in opened ? undefined : opened.certificates.map(({ certificate }) => certificate).join('')
    }
    const property = fc.property(fc.nat(bytes.length - 1), fc.nat(255), (at, byte) => {
      expect([undefined, text(client.cert) + text(tls.ca)]).toContain(contentOf(Uint8Array.from(bytes).with(at, byte)))
    })
    expect(contentOf(bytes)).toBeDefined()
    await fc.assert(property, { seed: 35, numRuns: 200 })
  })
})

describe('a PKCS#12 file that would block the process', () => {
  const hex = (digits: string): Buffer => Buffer.from(digits, 'hex')
  const indefinite = (tag: number, ...content: readonly Buffer[]): Buffer =>
    Buffer.concat([Buffer.of(tag, 0x80), ...content, Buffer.of(0, 0)])
  const sequence = (...content: readonly Buffer[]): Buffer => indefinite(0x30, ...content)
  const nested = (levels: number, content: Buffer): Buffer =>
    Array.from({ length: levels }).reduce<Buffer>((inner) => indefinite(0x24, inner), content)
  const octets = (content: Buffer): Buffer =>
    Buffer.concat([hex(`0483${content.length.toString(16).padStart(6, '0')}`), content])
  const data = (content: Buffer): Buffer => sequence(hex('06092a864886f70d010701'), indefinite(0xa0, content))
  const file = (content: Buffer, ...mac: readonly Buffer[]): Buffer => sequence(hex('020103'), data(content), ...mac)
  const noParts = octets(sequence())
  const withBags = (bags: number): Buffer => {
    const bag = sequence(hex('06012a'), indefinite(0xa0, hex('0400')))
    return file(octets(sequence(data(octets(sequence(...Array<Buffer>(bags).fill(bag)))))))
  }
  const macOfBillions = sequence(
    sequence(sequence(hex('06052b0e03021a')), hex('0400')),
    hex('0400'),
    hex('02047fffffff'),
  )
  const [empty, malformed] = [{ certificates: [], keys: [] }, { failure: 'malformed' }]

  it.each<[shape: string, bytes: () => Buffer, result: object]>([
    ['a few levels are read', () => file(nested(5, noParts)), empty],
    ['thousands of levels are not', () => file(nested(2_000, noParts)), malformed],
    [
      'nor are very many pieces',
      () => file(nested(25, Buffer.concat([Buffer.alloc(200_000, hex('0400')), noParts]))),
      malformed,
    ],
    ['1,000 entries are read', () => withBags(1_000), empty],
    ['more are not', () => withBags(1_001), { failure: 'unsupported', what: 'more than 1000 entries' }],
    [
      'billions of iterations are not begun',
      () => file(noParts, macOfBillions),
      { failure: 'unsupported', what: 'more than 2000000 iterations for its password' },
    ],
  ])('%s', (_, bytes, result) => {
    expect(openStore(bytes(), { store: 'geheim', keys: [] })).toEqual(result)
  })
})

describe('the trusted certificates', () => {
  const inline = (path: string): string => text(path).trim().replaceAll('\n', ' \\\n  ')

  it.each<[from: string, properties: () => string, pem: () => string]>([
    ['a store without a key', () => asTrustStore(pkcs12('-nokeys', '-in', tls.ca)), () => text(tls.ca)],
    ['a key store, of which Java trusts no CA', () => asTrustStore(keyStore()), () => text(client.cert)],
    ['a PEM file', () => ssl('ssl.truststore.type=PEM', `ssl.truststore.location=${tls.ca}`), () => text(tls.ca)],
    ['continued lines', () => ssl(`ssl.truststore.certificates=${inline(tls.ca)}`), () => text(tls.ca)],
    ["librdkafka's key", () => ssl(`ssl.ca.location=${tls.ca}`), () => text(tls.ca)],
  ])('come from %s', (_, properties, pem) => {
    expect(kafkaOf(properties()).tls).toMatchObject({ ca: { pem: pem() } })
  })

  it('come from --tls.ca-file if it is set, and the store is not read', () => {
    expect(kafkaOf(asTrustStore('absent.jks'), { argv: [`--tls.ca-file=${tls.ca}`] }).tls?.ca?.path).toBe(tls.ca)
  })
})

it.each<[form: string, lines: () => readonly string[]]>([
  ['one file', () => [`ssl.keystore.location=${written(text(encryptedKey()) + text(client.cert))}`]],
  [
    'the properties',
    () => [
      `ssl.keystore.certificate.chain=${text(client.cert).replaceAll('\n', ' ')}`,
      `ssl.keystore.key=${text(encryptedKey('-v1', 'PBE-SHA1-3DES')).replaceAll('\n', '\\n')}`,
    ],
  ],
  ["librdkafka's two files", () => [`ssl.certificate.location=${client.cert}`, `ssl.key.location=${encryptedKey()}`]],
])('an encrypted PEM key is read from %s, and is not printed', (_, lines) => {
  const loaded = valid(load(ssl('ssl.keystore.type=PEM', 'ssl.key.password=geheim', ...lines())))
  expect(loaded.config.kafka.tls?.client?.cert.pem).toBe(text(client.cert))
  expect(loaded.config.kafka.tls?.client?.key.reveal()).toBe(text(client.key))
  expect(checkOutput(loaded)).not.toMatch(/geheim|BEGIN/)
})

it.each<[what: string, properties: () => string, message: string]>([
  ['a wrong password', () => asKeyStore(keyStore(), 'geheim2'), 'cannot be opened: ssl.keystore.password is wrong'],
  ['no password', () => asKeyStore(keyStore(), ''), 'cannot be opened: ssl.keystore.password is missing'],
  ['half a store', () => asKeyStore(written(readFileSync(keyStore()).subarray(0, 500))), 'damaged or truncated'],
  ['RC4', () => asKeyStore(keyStore('-legacy', '-certpbe', 'PBE-SHA1-RC4-128')), 'openssl pkcs12 -legacy -nodes -in'],
  ['DER', () => asTrustStore(openssl('x509', '-in', tls.ca, '-outform', 'der')), 'openssl x509 -inform der'],
  ['an empty trust store', () => asTrustStore(written('')), 'contains no PEM certificate'],
  ['a large file', () => asTrustStore(written(Buffer.alloc(1_048_577))), 'is larger than 1 MiB'],
  ['a certificate alone', () => ssl(`ssl.certificate.location=${client.cert}`), 'requires ssl.keystore.key or'],
  [
    'a key without its password',
    () => ssl(`ssl.certificate.location=${client.cert}`, `ssl.key.location=${encryptedKey()}`),
    'the private key is encrypted, and ssl.key.password is missing',
  ],
])('%s is an error', (_, properties, message) => {
  const loaded = load(properties())
  expect(loaded).toEqual({ ok: false, message: expect.stringContaining(message) as string })
  expect(JSON.stringify(loaded)).not.toContain('geheim')
})
