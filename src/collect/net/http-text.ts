/**
 * A minimal HTTP client that reads a response as text, with a size limit.
 */
import { once } from 'node:events'
import http from 'node:http'
import type https from 'node:https'
import { urlToHttpOptions } from 'node:url'
import { bypassesProxy } from './proxy.ts'
import { httpsRequest } from './trust.ts'

interface Options extends http.RequestOptions {
  /** TLS options for https:// URLs. */
  readonly tls?: https.RequestOptions | undefined
  readonly body?: string
  readonly maxBytes: number
  /** Selects the status codes whose body is read. The default is 2xx. */
  readonly isAnswer?: (status: number) => boolean
}

interface Response {
  readonly status: number
  readonly text: string | undefined
  /** The Location, Date and Retry-After headers. */
  readonly location?: string | undefined
  readonly date?: string | undefined
  readonly retryAfter?: string | undefined
}

/**
 * Sends one request, and rejects on a connection error. Redirects are not followed, because they could send a secret
 * elsewhere. `text` is empty if the body was not read because of its status, and undefined if the body exceeds the size
 * limit.
 */
export async function httpText(
  url: string | URL,
  { tls, body, maxBytes, isAnswer = (status) => status >= 200 && status <= 299, ...options }: Options,
): Promise<Response> {
  const target = new URL(url)
  // Only Node's global agents use a proxy. `agent: false` creates a new agent, which connects directly.
  const routed = bypassesProxy(target, process.env) ? { agent: false, ...options } : options
  const request =
    target.protocol === 'https:'
      ? httpsRequest({ ...urlToHttpOptions(target), ...tls, ...routed })
      : http.request(url, routed)
  // An error event can still occur after the response, and it would crash the process without a listener.
  request.on('error', () => undefined)
  request.end(body)
  const [response] = (await once(request, 'response')) as [http.IncomingMessage]
  const { statusCode: status = 0 } = response
  if (!isAnswer(status)) {
    response.destroy()
    return { status, text: '' }
  }
  const headers = {
    location: response.headers.location,
    date: response.headers.date,
    retryAfter: response.headers['retry-after'],
  }
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length
    if (length > maxBytes) return { status, text: undefined, ...headers }
    chunks.push(chunk)
  }
  return { status, text: Buffer.concat(chunks).toString(), ...headers }
}
