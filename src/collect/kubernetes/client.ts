/**
 * A client for the Kubernetes API, with the pod's service account. Failures are returned, and not thrown.
 * contributing/decisions/0028-turns-in-a-lease.md says why this is not the official client.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import { join } from 'node:path'
import * as z from 'zod'
import { systemClock, type Clock, type Instant } from '../../model/time/instant.ts'
import { truncate, withoutControlCharacters } from '../../model/text/text.ts'
import { hasMoreValues } from '../../model/helpers/json-size.ts'
import { deadline } from '../net/deadline.ts'
import { runInSlice } from '../net/event-loop.ts'
import { httpsRequest } from '../net/trust.ts'

export interface ApiFailure {
  readonly ok: false
  /** The HTTP status. Absent if there was no usable response. A write may have been applied even so. */
  readonly status?: number | undefined
  readonly detail: string
  /** How long the API server has asked clients to wait. */
  readonly retryAfterMs?: number | undefined
  readonly isTooLarge?: true
}

export type ApiResult<Value> = { readonly ok: true; readonly value: Value } | ApiFailure

export interface RequestOptions {
  readonly timeoutMs: number
  readonly body?: object
  readonly signal?: AbortSignal | undefined
  /** Called when the API server has accepted the request, before its body is read. */
  readonly onAccepted?: () => void
}

export interface KubernetesClient {
  /** The namespace of the exporter's pod. */
  readonly namespace: string
  request(method: 'GET' | 'PUT', path: string, options: RequestOptions): Promise<ApiResult<unknown>>
  /** Passes on each line of a response as JSON, until the response ends or `onItem` returns a failure. */
  stream(
    path: string,
    options: RequestOptions,
    onItem: (item: unknown) => ApiFailure | undefined,
  ): Promise<ApiResult<unknown>>
  /** Passes on a response as it arrives, until it ends or `onText` returns false. */
  text(path: string, options: RequestOptions, onText: (text: string) => boolean): Promise<ApiResult<unknown>>
  /** The API server's time in Unix ms, to about a second. Replicas agree on it even if their own clocks differ. */
  now(): number
}

const serviceAccount = '/var/run/secrets/kubernetes.io/serviceaccount'
/** Limits a response, or one line of a stream. By default, etcd limits an object to 1.5 MiB. */
const maxLength = 4 * 2 ** 20
/**
 * The most JSON values in a response. The length alone does not bound the memory: the three characters `{},` take over
 * 60 bytes once parsed.
 */
const maxValues = 150_000
const tooLarge: ApiFailure = { ok: false, detail: 'the response is too large', isTooLarge: true }
/**
 * The longest `Retry-After` that is honoured. may-stop allows no stop during the wait, so a wrong header must not block
 * it for hours.
 */
const maxRetryAfterMs = 120_000
/**
 * How long an idle connection is kept for reuse. The time is short, because load balancers drop idle connections
 * without a reset.
 */
const idleMs = 2_000

/** Fails outside Kubernetes, and in a pod that has no token. Sends no request. */
export function inClusterClient(
  env: NodeJS.ProcessEnv = process.env,
  directory = serviceAccount,
  clock = systemClock,
): ApiResult<KubernetesClient> {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '443' } = env
  if (host === '') return { ok: false, detail: 'KUBERNETES_SERVICE_HOST is not set' }
  const read = (file: string): string => readFileSync(join(directory, file), 'utf8').trim()
  try {
    read('token')
    return { ok: true, value: new Client({ host, port }, read, clock) }
  } catch (error) {
    return apiFailure(`the service account is not mounted (${messageOf(error)})`)
  }
}

export function apiFailure(detail: string, status?: number): ApiFailure {
  return { ok: false, status, detail: withoutControlCharacters(truncate(detail, 400)) }
}

export function retryAfter(seconds: number | undefined): number | undefined {
  return seconds !== undefined && seconds > 0 ? Math.min(seconds * 1_000, maxRetryAfterMs) : undefined
}

class Client implements KubernetesClient {
  readonly namespace: string
  readonly #target: https.RequestOptions
  readonly #read: (file: string) => string
  readonly #clock: Clock
  /** The API server's time minus the monotonic clock. */
  #offsetMs: number

  constructor(address: https.RequestOptions, read: (file: string) => string, clock: Clock) {
    this.namespace = read('namespace')
    // Use a separate agent, which also ensures that the token is never sent through an HTTPS_PROXY.
    this.#target = { ...address, agent: new https.Agent({ keepAlive: true, timeout: idleMs }) }
    this.#read = read
    this.#clock = clock
    const { wall, mono } = clock()
    this.#offsetMs = wall - mono
  }

  now(): number {
    return this.#clock().mono + this.#offsetMs
  }

  request(method: 'GET' | 'PUT', path: string, options: RequestOptions): Promise<ApiResult<unknown>> {
    return this.#exchange(method, path, options, jsonOf)
  }

  stream(path: string, options: RequestOptions, onItem: (item: unknown) => ApiFailure | undefined) {
    return this.#exchange('GET', path, options, async (response) => {
      let rest = ''
      for await (const chunk of response as AsyncIterable<string>) {
        const lines = chunk.split('\n')
        lines[0] = rest + (lines[0] ?? '')
        rest = lines.pop() ?? ''
        if (rest.length > maxLength) return tooLarge
        for (const line of lines) {
          const item = parseJson(line)
          const failure = item.ok ? onItem(item.value) : item
          if (failure !== undefined) return failure
        }
      }
      return { ok: true, value: undefined }
    })
  }

  text(path: string, options: RequestOptions, onText: (text: string) => boolean) {
    return this.#exchange('GET', path, options, async (response) => {
      // Yield to the event loop between chunks. Otherwise a flood of log lines would be parsed without a break while a
      // scrape waits.
      for await (const chunk of response as AsyncIterable<string>)
        if (!(await runInSlice(() => onText(chunk), this))) break
      return { ok: true, value: undefined }
    })
  }

  async #exchange(
    method: string,
    path: string,
    { timeoutMs, body, signal, onAccepted }: RequestOptions,
    consume: (response: IncomingMessage) => Promise<ApiResult<unknown>>,
  ): Promise<ApiResult<unknown>> {
    if (signal?.aborted === true) return apiFailure('the request was cancelled')
    const cancel = new AbortController()
    const exchange = async (): Promise<ApiResult<unknown>> => {
      const response = await this.#send(method, path, body, cancel.signal)
      const { statusCode: status = 0 } = response
      if (status >= 200 && status <= 299) {
        onAccepted?.()
        return consume(response)
      }
      const error = await jsonOf(response).catch(() => undefined)
      const message = error?.ok === true ? errorBody.safeParse(error.value).data?.message : undefined
      // The API server sends seconds, but a proxy may send a date.
      const wait = response.headers['retry-after'] ?? ''
      const retryAfterMs = retryAfter(/^\d+$/.test(wait) ? Number(wait) : (Date.parse(wait) - this.now()) / 1_000)
      return { ...apiFailure(`HTTP ${status}${message === undefined ? '' : `: ${message}`}`, status), retryAfterMs }
    }
    const settled = exchange().catch((error: unknown) => apiFailure(messageOf(error)))
    const result = await deadline(settled, timeoutMs, signal)
    if (result === undefined) cancel.abort()
    return result ?? apiFailure('the API server did not respond in time')
  }

  async #send(method: string, path: string, body: object | undefined, signal: AbortSignal): Promise<IncomingMessage> {
    // Read the token and the CA certificates for each request, because the kubelet rotates them. They are in memory
    // (tmpfs), so reading cannot hang.
    const headers = {
      authorization: `Bearer ${this.#read('token')}`,
      accept: 'application/json',
      'user-agent': 'kafka-ha-exporter',
      ...(body && { 'content-type': 'application/json' }),
    }
    const sentAt = this.#clock()
    const request = httpsRequest({ ...this.#target, ca: this.#read('ca.crt'), method, path, headers, signal })
    // An error event can still occur after the response, and it would crash the process without a listener.
    request.on('error', () => undefined)
    request.end(body && JSON.stringify(body))
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    this.#setTime(Date.parse(response.headers.date ?? ''), sentAt)
    return response.setEncoding('utf8')
  }

  /**
   * Updates the estimate of the API server's clock from a Date header. The header has only whole seconds, so the
   * estimate is corrected only by as much as it contradicts the header.
   */
  #setTime(date: number, sentAt: Instant): void {
    if (Number.isNaN(date)) return
    this.#offsetMs = Math.min(Math.max(this.#offsetMs, date - this.#clock().mono), date + 1_000 - sentAt.mono)
  }
}

const errorBody = z.object({ message: z.string() })

async function jsonOf(response: IncomingMessage): Promise<ApiResult<unknown>> {
  let text = ''
  for await (const chunk of response as AsyncIterable<string>) {
    text += chunk
    if (text.length > maxLength) return tooLarge
  }
  return parseJson(text)
}

/**
 * Parses JSON. A failure omits the message of `JSON.parse`, because that quotes the text, and a pod's specification can
 * contain secrets.
 */
function parseJson(text: string): ApiResult<unknown> {
  if (hasMoreValues(text, maxValues)) return tooLarge
  try {
    return { ok: true, value: JSON.parse(text) }
  } catch {
    return apiFailure('the response is not JSON')
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message || error.name : String(error)
}
