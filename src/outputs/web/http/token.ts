/** Compares the token that a client has sent with the configured one. */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'

/** A configured token. It is not a plain string, so that it cannot reach a log or a page by mistake. */
export interface Token {
  reveal(): string
}

/** Compares digests, so that the response time reveals neither the token nor its length. */
export function isToken(sent: string | undefined, token: Token | undefined): boolean {
  if (sent === undefined || token === undefined) return false
  return timingSafeEqual(digestOf(sent), digestOf(token.reveal()))
}

export function bearerTokenOf({ headers }: IncomingMessage): string | undefined {
  return /^Bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1]
}

function digestOf(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
