import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { apiKeys } from '../../src/collect/kafka/api.ts'
import { Reader } from '../../src/collect/net/reader.ts'
import { Writer } from '../../src/collect/net/writer.ts'
import type { FakeBroker } from './broker.ts'
import type { Request } from './protocol/requests.ts'

/** The server's response in one step of a SASL exchange: its bytes, or an error message. */
type Step = { readonly bytes: string } | { readonly error: string }

/** The server side of one connection's SASL exchange. It is called with each client message in order. */
export type SaslServer = (client: string) => Step

/**
 * Makes a fake broker require SASL. `servers` creates the server side for each connection, and `configuredKraftTimeoutMs` is the
 * session lifetime.
 */
export function requireSasl(broker: FakeBroker, mechanism: string, servers: () => SaslServer, sessionMs = 0): void {
  broker.versions = { ...broker.versions, [apiKeys.SaslAuthenticate]: [0, 2] }
  const sessions = new Map<number, SaslServer>()
  broker.bodyOf = (request, connection) => {
    if (request.api === 'SaslHandshake') {
      const requested = new Reader(request.body).string(false)
      sessions.set(connection, servers())
      return new Writer()
        .int16(requested === mechanism ? 0 : 33)
        .int32(1)
        .string(mechanism, false)
        .finish()
    }
    const step = sessions.get(connection)?.(bytesOf(request)) ?? { error: 'no handshake' }
    const lifetime = Buffer.alloc(request.version >= 1 ? 8 : 0)
    if (lifetime.length > 0) lifetime.writeBigInt64BE(BigInt(sessionMs))
    const reply =
      'error' in step
        ? new Writer().int16(58).string(step.error, false).int32(-1)
        : new Writer().int16(0).string(null, false).int32(Buffer.byteLength(step.bytes)).raw(Buffer.from(step.bytes))
    return reply.raw(lifetime).finish()
  }
}

function bytesOf({ body }: Request): string {
  return new Reader(body).bytes().toString()
}

export function plainServer(username: string, password: string): SaslServer {
  return (client) =>
    client === `\0${username}\0${password}`
      ? { bytes: '' }
      : { error: 'Authentication failed: Invalid username or password' }
}

export interface ScramOptions {
  readonly hash: 'sha256' | 'sha512'
  readonly username: string
  readonly password: string
  readonly iterations?: string
  /** Replaces the server's first message. */
  readonly first?: (correct: string) => string
  /** Replaces the server's last message. */
  readonly last?: (correct: string) => string
}

/** The server side of SCRAM (RFC 5802), to the extent that a client can observe it. */
export function scramServer({ hash, username, password, iterations = '4096', first, last }: ScramOptions): SaslServer {
  const salt = Buffer.from('some salt')
  const hmac = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest()
  let firstMessages: { readonly client: string; readonly server: string } | undefined
  return (client) => {
    if (firstMessages === undefined) {
      const bare = client.slice('n,,'.length)
      if (!bare.startsWith(`n=${username},`)) return { error: 'no such user' }
      const nonce = `${/,r=(.*)$/.exec(bare)?.[1] ?? ''}server`
      const correct = `r=${nonce},s=${salt.toString('base64')},i=${iterations}`
      firstMessages = { client: bare, server: first?.(correct) ?? correct }
      return { bytes: firstMessages.server }
    }
    const [withoutProof = '', proof = ''] = client.split(',p=')
    const salted = pbkdf2Sync(password, salt, Number(iterations), hash === 'sha256' ? 32 : 64, hash)
    const text = `${firstMessages.client},${firstMessages.server},${withoutProof}`
    const clientKey = hmac(salted, 'Client Key')
    const signature = hmac(createHash(hash).update(clientKey).digest(), text)
    const correct = Buffer.from(clientKey.map((byte, i) => byte ^ (signature[i] ?? 0))).toString('base64')
    if (proof !== correct) return { error: 'Authentication failed during authentication due to invalid credentials' }
    const verified = `v=${hmac(hmac(salted, 'Server Key'), text).toString('base64')}`
    return { bytes: last?.(verified) ?? verified }
  }
}

/** Like Kafka, rejects a token first with a message and no error code, and sends the error code one step later. */
export function bearerServer(token: string): SaslServer {
  return (client) => {
    if (client === '\x01') return { error: '{"status":"invalid_token"}' }
    return { bytes: client === `n,,\x01auth=Bearer ${token}\x01\x01` ? '' : '{"status":"invalid_token"}' }
  }
}
