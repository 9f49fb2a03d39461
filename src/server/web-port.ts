/**
 * The main web server, which can listen before the rest of the exporter has loaded. Until it is given the routes, it
 * responds to liveness probes and holds every other request. Whatever this file imports delays the first probe.
 */
import type { IncomingMessage, RequestListener } from 'node:http'
import type { Config } from '../config/config.ts'
import { createWebServer, type WebServer } from '../outputs/web/http/server.ts'
import { serverTlsOf } from './web-access.ts'

/** The same paths and response as in page-table.ts, which needs Express. A test compares them. */
const livenessPaths: readonly string[] = ['/-/healthy', '/healthz', '/health']
const healthyText = 'healthy\n'
const healthyHeaders = {
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cache-Control': 'no-store',
  'Content-Type': 'text/plain; charset=utf-8',
  'Content-Length': healthyText.length,
}

/**
 * The maximum number of requests that wait for the routes. The limit on connections is not enough, because a client can
 * pipeline requests, or disconnect and reconnect.
 */
export const maxHeldRequests = 1_024

type OnError = (what: string, error: unknown) => void

/** `start` may be called again, and then has the same result. */
export interface WebPort extends WebServer {
  /** Passes the held requests and errors, and all later ones, to these functions. */
  serve(routes: RequestListener, onError: OnError): void
}

export function createWebPort({ listen, tls, telemetryPath }: Config['web'], isFleet: boolean): WebPort {
  const held: Parameters<RequestListener>[] = []
  const errors: Parameters<OnError>[] = []
  let handle: RequestListener = (request, response) => {
    if (isLivenessProbe(request, telemetryPath)) response.writeHead(200, healthyHeaders).end(healthyText)
    else if (held.length >= maxHeldRequests) request.socket.destroy()
    else held.push([request, response])
  }
  let report: OnError = (what, error) => void errors.push([what, error])
  const server = createWebServer({
    listen,
    tls: tls && serverTlsOf(tls),
    handler: (request, response) => handle(request, response),
    onError: (what, error) => report(what, error),
    isFleet,
  })
  let started: ReturnType<WebServer['start']> | undefined
  return {
    ...server,
    start: () => (started ??= server.start()),
    serve(routes, onError) {
      handle = routes
      report = onError
      for (const [what, error] of errors.splice(0)) onError(what, error)
      // Drop the requests of clients that have disconnected. They must not take a turn (a restart lock), or a slot for
      // a scrape.
      for (const [request, response] of held.splice(0)) if (request.socket.writable) routes(request, response)
    },
  }
}

/**
 * Whether the request is a liveness probe. The telemetry path never is, because the metrics may be served at /health.
 */
function isLivenessProbe({ method, url = '' }: IncomingMessage, telemetryPath: string): boolean {
  const [path = ''] = url.split('?')
  return (method === 'GET' || method === 'HEAD') && livenessPaths.includes(path) && path !== telemetryPath
}
