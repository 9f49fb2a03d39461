/**
 * An HTTP client for one Alertmanager, webhook or peer exporter. It removes secrets from every error that it reports.
 */
import { createHash } from 'node:crypto'
import type { ConnectionOptions } from 'node:tls'
import type { AlertmanagerAccess } from '../../config/config.ts'
import type { Secret } from '../../config/values/secret.ts'
import { withoutControlCharacters } from '../../model/text/text.ts'
import { httpText } from '../../collect/net/http-text.ts'
import { lookupOptions } from '../../collect/net/lookup.ts'
import { networkFailure } from '../../collect/net/network-failure.ts'

const defaultTimeoutMs = 10_000
const defaultMaxBytes = 64 * 1024
const maxProblemLength = 200

export interface Request {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** Appended to the path of the endpoint's URL. */
  readonly path?: string
  readonly query?: readonly (readonly [name: string, value: string])[]
  readonly body?: unknown
  readonly timeoutMs?: number
  readonly maxBytes?: number
}

export type Reply =
  | {
      readonly ok: true
      /** Undefined if the response is not JSON, or is too long. */
      readonly json: unknown
      /** How far the server's clock is ahead of this one. */
      readonly aheadMs: number
    }
  | {
      readonly ok: false
      readonly problem: string
      /** Undefined if there was no response. */
      readonly status?: number
      /** From `Retry-After`. */
      readonly retryAfterMs?: number | undefined
    }

export class Endpoint {
  /** The token and certificates. They are replaced when their files are renewed. */
  access: AlertmanagerAccess | undefined
  readonly #url: Secret
  readonly #userAgent: string

  constructor(url: Secret, version: string, access?: AlertmanagerAccess) {
    this.#url = url
    // Discord and AWS WAF reject requests without a User-Agent.
    this.#userAgent = `kafka-ha-exporter/${version || 'dev'}`
    this.access = access
  }

  /**
   * Identifies the URL in the state file. It is a hash, because the path may be a secret. The password is left out,
   * because it could be guessed from a hash.
   */
  get id(): string {
    const { origin, pathname, search } = new URL(this.#url.reveal())
    return createHash('sha256').update(`${origin}${pathname}${search}`).digest('hex').slice(0, 16)
  }

  /**
   * Whether the URL triggers a workflow of Power Automate or Logic Apps, as a webhook of Microsoft Teams does. Their
   * hosts have changed over time, but the path has not.
   */
  get isWorkflow(): boolean {
    return /\/workflows\/[^/]+\/triggers\/[^/]+\/paths\/invoke/.test(new URL(this.#url.reveal()).pathname)
  }

  isAt(url: Secret): boolean {
    return url.reveal() === this.#url.reveal()
  }

  /** Sends one request. A failure is returned in the reply, so the promise never rejects. */
  async send(request: Request): Promise<Reply> {
    const { method, path, query = [], body, timeoutMs = defaultTimeoutMs, maxBytes = defaultMaxBytes } = request
    const url = new URL(this.#url.reveal())
    const secrets = secretsOf(url, this.access?.token?.value)
    if (path !== undefined) url.pathname = `${url.pathname.replace(/\/$/, '')}${path}`
    for (const [name, value] of query) url.searchParams.append(name, value)
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      const response = await httpText(url, {
        method,
        headers: this.#headers(body !== undefined),
        ...(body !== undefined && { body: JSON.stringify(body) }),
        tls: this.#tlsOptions(),
        signal,
        maxBytes,
        isAnswer: () => true,
        ...lookupOptions(timeoutMs),
      })
      const { status, text = '', date = '', retryAfter } = response
      const aheadMs = Date.parse(date) - Date.now() || 0
      if (status >= 200 && status <= 299) return { ok: true, json: jsonOf(text), aheadMs }
      const problem = `HTTP status ${status}: ${redact(secrets, text)}`
      return { ok: false, status, problem, retryAfterMs: delayOf(retryAfter, Date.now() + aheadMs) }
    } catch (error) {
      if (signal.aborted) return { ok: false, problem: `no response within ${timeoutMs / 1_000} s` }
      const { detail } = networkFailure(error).failure
      const isPlain = detail.includes('wrong version number')
      return {
        ok: false,
        problem: isPlain ? 'this port does not use TLS: change the URL to http://' : redact(secrets, detail),
      }
    }
  }

  #headers(hasBody: boolean): Record<string, string> {
    const token = this.access?.token
    return {
      'user-agent': this.#userAgent,
      // Do not use keep-alive. Requests are too rare to benefit, and a request could be lost on an idle connection that
      // the server is just closing.
      connection: 'close',
      ...(hasBody && { 'content-type': 'application/json' }),
      ...(token && { authorization: `Bearer ${token.value.reveal()}` }),
    }
  }

  #tlsOptions(): Pick<ConnectionOptions, 'ca' | 'cert' | 'key'> {
    const { ca, client } = this.access ?? {}
    return { ...(ca && { ca: ca.pem }), ...(client && { cert: client.cert.pem, key: client.key.reveal() }) }
  }
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Converts a `Retry-After` header to ms. The header holds either seconds, or a date on the server's clock. */
function delayOf(retryAfter: string | undefined, serverNow: number): number | undefined {
  if (retryAfter === undefined) return undefined
  const ms = /^\d+(\.\d+)?$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - serverNow
  return ms >= 0 ? ms : undefined
}

/**
 * The strings to redact. Error responses may echo the request's path, parts of the path, or its Authorization header.
 */
function secretsOf({ pathname, search, username, password }: URL, token: Secret | undefined): readonly string[] {
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter((part) => part.length > 7)
  const basic = password === '' ? [] : [Buffer.from(`${username}:${password}`).toString('base64'), password]
  return [token?.reveal() ?? '', ...basic, pathname, search, ...parts].filter((part) => part.length > 1)
}

/** Removes the secrets, and also credentials in URLs, because Node's errors include a proxy's URL with its password. */
function redact(secrets: readonly string[], text: string): string {
  const rest = secrets.reduce((before, secret) => before.replaceAll(secret, '...'), text)
  return withoutControlCharacters(
    rest
      .replaceAll(/\/\/[^/@\s]*@/g, '//')
      .trim()
      .slice(0, maxProblemLength),
  )
}
