import { describe, expect, it } from 'vitest'
import { Secret } from '../../../../src/config/values/secret.ts'
import { onlyPermittedCallers } from '../../../../src/outputs/web/evictions/eviction-callers.ts'
import type { WebhookAccess } from '../../../../src/outputs/web/http/access.ts'
import { serve } from '../../../support/serve.ts'

const route = '/api/v1/evictions'
const forwarded = { 'X-Forwarded-For': '192.0.2.1' }

/** Returns the URL that reached the webhook, or the refusal. */
async function call(access: Partial<WebhookAccess>, path: string, headers: object = {}): Promise<unknown> {
  const guarded = onlyPermittedCallers(
    ({ url }, response) => response.end(JSON.stringify({ response: url })),
    () => ({
      token: undefined,
      verifiesCertificates: false,
      allowsRemoteChanges: false,
      trustsLoopback: true,
      ...access,
    }),
  )
  const reply = await fetch(`${await serve(guarded)}${path}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...headers },
    body: JSON.stringify({ request: { uid: 'u' } }),
  })
  return ((await reply.json()) as { response: unknown }).response
}

describe('without credentials', () => {
  it('a local client passes', async () => {
    expect(await call({}, route)).toBe(route)
  })

  it('a local client is refused if it may be a proxy', async () => {
    expect(await call({ trustsLoopback: false }, route)).toMatchObject({ allowed: false, status: { code: 403 } })
  })

  it('a remote client is refused in an AdmissionReview, unless the port was opened', async () => {
    expect(await call({}, route, forwarded)).toMatchObject({ uid: 'u', allowed: false, status: { code: 403 } })
    expect(await call({ allowsRemoteChanges: true }, route, forwarded)).toBe(route)
  })
})

describe('with a token', () => {
  const text = 'a-token-of-enough-letters'
  const token = new Secret(text)

  it.each([
    [`${route}/${text}?timeout=8s`, `${route}?timeout=8s`],
    [`${route}/single-replica.moving.${text}`, `${route}/single-replica.moving`],
    [`${route}/exporter/name.${text}?timeout=1.5s`, `${route}/exporter/name?timeout=1.5s`],
  ])('%s reaches the webhook as %s', async (path, expected) => {
    expect(await call({ token }, path, forwarded)).toBe(expected)
  })

  it.each([route, `${route}/`, `${route}/${text}s`, `${route}/${text}/moving`, `${route}?a=/${text}`])(
    '%s is refused so that a drain retries, also from this host and at an open port',
    async (path) => {
      const refusal = await call({ token, allowsRemoteChanges: true }, path)
      expect(refusal).toMatchObject({ uid: 'u', allowed: false, status: { code: 429 } })
      expect(JSON.stringify(refusal)).not.toContain(text)
    },
  )
})
