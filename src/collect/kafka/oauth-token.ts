/** Fetches the token for SASL/OAUTHBEARER from an OAuth 2.0 token endpoint, and caches it. */
import type { ConnectionOptions } from 'node:tls'
import { deadline } from '../net/deadline.ts'
import { httpText } from '../net/http-text.ts'
import { lookupOptions } from '../net/lookup.ts'
import { networkFailure } from '../net/network-failure.ts'
import { expiryOf } from './jwt.ts'

type Fields = Readonly<Record<string, string>>

export interface TokenEndpoint {
  readonly url: string
  /** CA certificates (PEM) to trust in addition to Node's default ones. */
  readonly ca?: () => string | undefined
  /** The endpoint's own TLS settings. If they have CA certificates, no others are trusted. */
  readonly tls?: ConnectionOptions | undefined
  /** The client's id and secret. Both may be empty if `parameters` identify the client. */
  readonly clientId: string
  readonly clientSecret: string
  readonly scopes: readonly string[]
  /** Further fields of a request. They may replace `grant_type`. */
  readonly parameters?: () => Fields
}

const timeoutMs = 5_000
const maxResponseBytes = 64 * 1024
const maxRedirects = 3
const maxLifetimeSeconds = 86_400
/** The lifetime that is assumed if neither the response nor the token states one. */
const defaultLifetimeSeconds = 60
/** A new token is fetched when less than this fraction of the cached token's lifetime is left. */
const renewalFraction = 0.2
/**
 * After the endpoint has rejected every `Style`, only one is tried for this long, so that a wrong secret does not
 * triple the requests.
 */
const searchPauseMs = 30_000
/**
 * After `invalid_grant`, no request is sent for this long. Sending a wrong password at every reconnect would soon lock
 * the user's account.
 */
const grantPauseMs = 60_000
/** How long a connection waits for a new token while the cached one is valid. */
const renewalWaitMs = 300

/** One way to present the client's credentials. */
interface Style {
  readonly headers?: Fields
  readonly fields?: Fields
}

/**
 * The styles to try, in order, because endpoints differ in what they accept. RFC 6749 wants the credentials URL-encoded
 * in the header, Kafka's clients and librdkafka send them there as they are, and kafka_exporter falls back to the body.
 */
function stylesOf({ clientId, clientSecret }: TokenEndpoint): readonly [Style, ...Style[]] {
  if (clientId === '') return [{}]
  const basic = (pair: string): Style => ({
    headers: { authorization: `Basic ${Buffer.from(pair).toString('base64')}` },
  })
  // The detour through bytes replaces a lone surrogate, for which encodeURIComponent throws.
  const encoded = [clientId, clientSecret].map((part) => encodeURIComponent(Buffer.from(part).toString())).join(':')
  if (clientSecret === '') return [{ fields: { client_id: clientId } }, basic(encoded)]
  const literal = `${clientId}:${clientSecret}`
  const inBody = { fields: { client_id: clientId, client_secret: clientSecret } }
  return [basic(encoded), ...(literal === encoded ? [] : [basic(literal)]), inBody]
}

/**
 * Returns a function that provides a valid token. It calls the endpoint only when the cached token is about to expire.
 */
export function tokenProvider(endpoint: TokenEndpoint): () => Promise<string> {
  const request = requestInAnyStyle(endpoint)
  let cached: { readonly token: string; readonly renewAt: number; readonly expiresAt: number } | undefined
  let pending: Promise<string> | undefined

  const validToken = (): string | undefined =>
    cached && performance.now() < cached.expiresAt ? cached.token : undefined
  const renew = async (): Promise<string> => {
    const { status, text } = await request()
    if (!isSuccess(status)) throw new Error(`${nameOf(endpoint)} answered with status ${status}${reasonIn(text)}`)
    if (text === undefined) throw new Error(`the token endpoint sent more than ${maxResponseBytes} bytes`)
    const { token, lifeMs } = readToken(text)
    const expiresAt = performance.now() + lifeMs
    cached = { token, renewAt: expiresAt - lifeMs * renewalFraction, expiresAt }
    return token
  }
  return async () => {
    if (cached !== undefined && performance.now() < cached.renewAt) return cached.token
    const renewal = (pending ??= renew().finally(() => (pending = undefined)))
    if (validToken() !== undefined) await deadline(Promise.allSettled([renewal]), renewalWaitMs)
    return validToken() ?? renewal
  }
}

type Response = ReturnType<typeof httpText>

/**
 * Returns a function that requests a token. It begins with the style that was accepted last, and tries the others after
 * a rejection.
 */
function requestInAnyStyle(endpoint: TokenEndpoint): () => Response {
  const post = posterTo(endpoint)
  const styles = stylesOf(endpoint)
  let [usual] = styles
  let searchAt = -Infinity
  let refusal: { readonly response: Awaited<Response>; readonly until: number } | undefined
  const refusesGrant = ({ text }: Awaited<Response>): boolean =>
    reasonIn(text).includes('invalid_grant') && endpoint.parameters?.()['grant_type'] !== undefined
  // An endpoint that objects to the grant or the scope has accepted the client.
  const acceptsClient = (response: Awaited<Response>): boolean =>
    isSuccess(response.status) || refusesGrant(response) || reasonIn(response.text).includes('invalid_scope')
  const endsSearch = (response: Awaited<Response>): boolean =>
    acceptsClient(response) || !mayRejectStyle(response.status)

  const search = async (): Response => {
    const first = await post(usual)
    if (endsSearch(first) || performance.now() < searchAt) return first
    for (const style of styles.filter((other) => other !== usual)) {
      const response = await post(style)
      if (acceptsClient(response)) usual = style
      if (endsSearch(response)) return response
    }
    searchAt = performance.now() + searchPauseMs
    return first
  }
  return async () => {
    if (refusal !== undefined && performance.now() < refusal.until) return refusal.response
    const response = await search()
    if (refusesGrant(response)) refusal = { response, until: performance.now() + grantPauseMs }
    return response
  }
}

function isSuccess(status: number): boolean {
  return status >= 200 && status <= 299
}

/**
 * Whether another style might succeed after this status. 500 is included, because some endpoints fail with it if a
 * field is missing.
 */
function mayRejectStyle(status: number): boolean {
  return status >= 400 && status <= 500 && status !== 429
}

function posterTo(endpoint: TokenEndpoint): (style: Style) => Response {
  const { url, ca, tls, scopes, parameters } = endpoint
  /** Whether to verify the endpoint with `ca` or with Node's default CAs. After a TLS failure the other is tried. */
  let usesPrivateCa = true
  return async ({ headers, fields }) => {
    const body = new URLSearchParams({ grant_type: 'client_credentials', ...parameters?.(), ...fields })
    if (scopes.length > 0) body.set('scope', scopes.join(' '))
    const signal = AbortSignal.timeout(timeoutMs)
    const privateCa = tls?.ca === undefined ? ca?.() : undefined
    const send = (): Response =>
      withRedirects(new URL(url), {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/x-www-form-urlencoded', accept: 'application/json' },
        body: body.toString(),
        signal,
        maxBytes: maxResponseBytes,
        isAnswer: (status) => status <= 500,
        tls: usesPrivateCa && privateCa !== undefined ? { ...tls, ca: privateCa } : tls,
        ...lookupOptions(timeoutMs),
      })
    try {
      return await send().catch((error: unknown) => {
        if (privateCa === undefined || !isUntrusted(error)) throw error
        usesPrivateCa = !usesPrivateCa
        return send()
      })
    } catch (error) {
      const why = signal.aborted ? `timeout after ${timeoutMs} ms` : networkFailure(error).failure.detail
      const remedy =
        tls?.ca === undefined
          ? '; for a private CA, set --tls.ca-file or NODE_EXTRA_CA_CERTS'
          : "; check the endpoint's own TLS settings in --command-config"
      throw new Error(`${nameOf(endpoint)} does not answer: ${why}${isUntrusted(error) ? remedy : ''}`, {
        cause: error,
      })
    }
  }
}

/** Follows a redirect only within the endpoint's origin, so that the secret goes to no other server. */
async function withRedirects(url: URL, options: Parameters<typeof httpText>[1], left = maxRedirects): Response {
  const response = await httpText(url, options)
  const { status, location } = response
  const repeatsPost = status === 307 || status === 308
  if (!repeatsPost || left === 0 || location === undefined || !URL.canParse(location, url.href)) return response
  const next = new URL(location, url)
  return next.origin === url.origin ? withRedirects(next, options, left - 1) : response
}

/** Leaves out the URL's query, which may contain secrets. */
function nameOf({ url }: TokenEndpoint): string {
  const { origin, pathname } = new URL(url)
  return `the token endpoint ${origin}${pathname}`
}

function isUntrusted(error: unknown): boolean {
  return networkFailure(error).failure.reason === 'tls'
}

const errorCode =
  /"error"\s*:\s*"(invalid_(?:request|client|grant|scope)|unauthorized_client|unsupported_grant_type|access_denied)"/

/** Only a standard code is shown, because the rest of a rejection may quote the secret. */
function reasonIn(text = ''): string {
  const code = errorCode.exec(text)?.[1]
  return code === undefined ? '' : ` (${code})`
}

/** Parses the token endpoint's response, and throws if it has no token. */
export function readToken(text: string, nowMs = Date.now()): { readonly token: string; readonly lifeMs: number } {
  const { access_token: access, id_token: id, expires_in: stated } = fieldsOf(text)
  const token = [access, id]
    .map((value) => (typeof value === 'string' ? value.trim() : ''))
    .find((value) => value !== '')
  if (token === undefined) throw new Error('the token endpoint gave no access_token')
  // Use the shorter of the two lifetimes. Brokers go by the token's own expiry, which is earlier than `expires_in` if
  // the endpoint hands out a cached token.
  const known = [
    typeof stated === 'number' || typeof stated === 'string' ? Number(stated) : 0,
    (expiryOf(token) ?? 0) - nowMs / 1_000,
  ].filter((seconds) => seconds > 0)
  // JSON allows 1e999, and a token with an infinite lifetime would never be renewed.
  return { token, lifeMs: (known.length > 0 ? Math.min(...known, maxLifetimeSeconds) : defaultLifetimeSeconds) * 1_000 }
}

/** Replaces the error of `JSON.parse`, because that error quotes the text, which may contain a token. */
function fieldsOf(text: string): Partial<Record<'access_token' | 'id_token' | 'expires_in', unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {}
  } catch {
    // kafka_exporter also accepts a form.
    const form = new URLSearchParams(text)
    if (form.has('access_token')) return Object.fromEntries(form)
    throw new Error('the token endpoint answered with invalid JSON')
  }
}
