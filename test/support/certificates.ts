/** Issues X.509 certificates (RFC 5280) whose validity is exact to the second, which openssl before 3.4 makes hard. */
import { generateKeyPairSync, randomBytes, sign, X509Certificate, type KeyObject } from 'node:crypto'

interface KeyPair {
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}

export const dayMs = 86_400_000

export interface Issued {
  readonly name: string
  readonly keys: KeyPair
  /** PEM. */
  readonly cert: string
  readonly key: string
  /** Unix ms. */
  readonly notAfter: number
}

interface Request {
  /** The issuer. Without one, the certificate is self-signed. */
  readonly by?: Issued
  readonly isCa?: boolean
  /** Whether the certificate is also valid for the name localhost. */
  readonly hasLocalhost?: boolean
  /** The start of the validity, relative to now. `untilMs` is its end. */
  readonly fromMs?: number
  readonly untilMs?: number
  readonly keys?: KeyPair
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const { length } = Buffer.concat(parts)
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.from([tag, ...size]), ...parts])
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts)
const oid = (text: string): Buffer => der(0x06, hex(text))
const commonName = (name: string): Buffer => sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from(name)))))
const utcTime = (ms: number): Buffer =>
  der(0x17, Buffer.from(`${new Date(ms).toISOString().replaceAll(/\D/g, '').slice(2, 14)}Z`))

const version3 = hex('a003020102')
const ecdsaWithSha256 = sequence(oid('2a8648ce3d040302'))
const caConstraint = sequence(oid('551d13'), hex('0101ff'), der(0x04, sequence(hex('0101ff'))))
const localhost = der(0x82, Buffer.from('localhost'))
const loopbackNames = (...further: readonly Buffer[]): Buffer =>
  sequence(oid('551d11'), der(0x04, sequence(...further, der(0x87, hex('7f000001')))))

/** Issues a certificate. Unless it is a CA certificate, it is valid for 127.0.0.1. */
export function issue(name: string, request: Request = {}): Issued {
  const { by, isCa = false, hasLocalhost = false, fromMs = -365 * dayMs, untilMs = 365 * dayMs } = request
  const keys = request.keys ?? generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const now = Math.floor(Date.now() / 1_000) * 1_000
  const body = sequence(
    version3,
    der(0x02, hex('01'), randomBytes(8)),
    ecdsaWithSha256,
    commonName(by?.name ?? name),
    sequence(utcTime(now + fromMs), utcTime(now + untilMs)),
    commonName(name),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(isCa ? caConstraint : loopbackNames(...(hasLocalhost ? [localhost] : [])))),
  )
  const signature = der(0x03, hex('00'), sign('sha256', body, (by?.keys ?? keys).privateKey))
  const cert = new X509Certificate(sequence(body, ecdsaWithSha256, signature)).toString()
  const key = keys.privateKey.export({ type: 'pkcs8', format: 'pem' })
  return { name, keys, cert, key, notAfter: now + untilMs }
}

export const bundle = (...all: readonly Issued[]): string => all.map(({ cert }) => cert).join('')
