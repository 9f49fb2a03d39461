/** A Kafka listener's side of one connection: frames, their order, and SASL/PLAIN. */
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import { frameOf } from '../../fake-kafka/protocol/replies.ts'
import { hasFlexibleResponse, parseRequest, type Request } from '../../fake-kafka/protocol/requests.ts'
import type { Accept, Peer } from './network.ts'

export type Versions = Readonly<Record<number, readonly [number, number]>>

export const saslVersions: Versions = { [apiKeys.SaslHandshake]: [0, 1], [apiKeys.SaslAuthenticate]: [0, 0] }

/** Handles one request. The connection's next request is read only after the call of `respond`. */
export type Handle = (request: Request, respond: (body: Buffer) => void, peer: Peer) => void

export function kafkaListener(handle: Handle, acceptsLogin: () => boolean = () => true): Accept {
  return (peer) => {
    let input = Buffer.alloc(0)
    let isMuted = false
    const readNext = (): void => {
      const end = input.length < 4 ? Infinity : 4 + input.readInt32BE()
      if (isMuted || !peer.isOpen || input.length < end) return
      const request = parseRequest(input.subarray(4, end))
      input = input.subarray(end)
      isMuted = true
      const respond = (body: Buffer): void => {
        peer.write(frameOf(request.correlationId, body, hasFlexibleResponse(request)))
        isMuted = false
        readNext()
      }
      if (request.api === 'SaslHandshake') respond(new Writer().int16(0).int32(1).string('PLAIN', false).finish())
      else if (request.api === 'SaslAuthenticate') {
        respond(authenticationBody(acceptsLogin()))
        if (!acceptsLogin()) peer.end()
      } else if (request.api === 'ApiVersions' || acceptsLogin()) handle(request, respond, peer)
      // A broker closes a connection whose SASL session has ended when its next request arrives (KIP-368).
      else peer.end()
    }
    return {
      onData(bytes) {
        input = Buffer.concat([input, bytes])
        readNext()
      },
    }
  }
}

const saslAuthenticationFailed = 58

function authenticationBody(isAccepted: boolean): Buffer {
  const message = isAccepted ? null : 'Authentication failed: Invalid username or password'
  return new Writer()
    .int16(isAccepted ? 0 : saslAuthenticationFailed)
    .string(message, false)
    .int32(0)
    .finish()
}
