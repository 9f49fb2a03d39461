/** Issues JSON Web Tokens (RFC 7519), and reads when one expires. */
import { randomUUID, sign } from 'node:crypto'
import type { JwtTemplate } from '../../model/settings/jwt-template.ts'

export function issueJwt(
  { header, claims, lifeSeconds, earlySeconds, hasId, key }: JwtTemplate,
  nowMs: number,
): string {
  const iat = Math.floor(nowMs / 1_000)
  const payload = {
    ...claims,
    iat,
    exp: iat + lifeSeconds,
    ...(earlySeconds !== undefined && { nbf: iat - earlySeconds }),
    ...(hasId === true && { jti: randomUUID() }),
  }
  const content = [header, payload].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  const signature = key && sign('sha256', Buffer.from(content), { key: key.reveal(), dsaEncoding: 'ieee-p1363' })
  return `${content}.${signature?.toString('base64url') ?? ''}`
}

/** The token's expiry time, in seconds since the epoch. Undefined if the token is no JWT, or has no `exp`. */
export function expiryOf(token: string): number | undefined {
  try {
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { exp?: unknown }
    return typeof exp === 'number' ? exp : undefined
  } catch {
    return undefined
  }
}
