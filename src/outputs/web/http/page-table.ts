/** Serves a table of routes: the lookup, and the middleware for authentication, roles, headers and errors. */
import express, {
  type ErrorRequestHandler,
  type Express,
  type NextFunction,
  type Request,
  type RequestHandler,
  type Response,
} from 'express'
import { hasToken, whyForbidden } from './access.ts'
import type { WebDeps } from '../contract.ts'
import { refusal } from '../api/may-stop.ts'
import type { Authenticate } from './basic-auth.ts'
import { sendBody } from './send-body.ts'

/** A route. Express patterns are avoided because the telemetry path is user input. */
export interface Page {
  readonly path: string
  /** Matches the paths of a route with a parameter. `path` then only names the route. */
  readonly pattern?: RegExp
  readonly handler: RequestHandler
  /** Default: GET and HEAD. Every other method counts as a change, which needs an admin. */
  readonly methods?: readonly string[]
  /**
   * Served without authentication. Kubernetes probes send no password, and a failing liveness probe would restart the
   * exporter again and again.
   */
  readonly isPublic?: boolean
}

const readMethods: readonly string[] = ['GET', 'HEAD']

const healthy: RequestHandler = (_, response) => sendText(response, 200, 'healthy\n')

/**
 * The routes for liveness and readiness probes. They include /health and /ready, because kafka_exporter responds to
 * every path with 200, so existing probes use these as well as its /healthz.
 */
export function probePages(ready: RequestHandler): readonly Page[] {
  return [
    ...['/-/healthy', '/healthz', '/health'].map((path) => ({ path, handler: healthy, isPublic: true })),
    ...['/-/ready', '/ready'].map((path) => ({ path, handler: ready, isPublic: true })),
  ]
}

/** Of several routes with the same path, the first wins. */
export function withoutShadowed(pages: readonly Page[]): readonly Page[] {
  return pages.filter((page) => pages.find(({ path }) => path === page.path) === page)
}

export function pageAt(pages: readonly Page[], path: string): Page | undefined {
  return pages.find((page) => page.pattern?.test(path) ?? page.path === path)
}

/** The Express app is separate from the server, so that tests need no listening port. */
export function appOf(
  find: (request: Request) => Page | undefined,
  deps: Pick<WebDeps, 'auth' | 'access' | 'onError'>,
): Express {
  const app = express()
  app.disable('x-powered-by')
  app.disable('etag')
  app.set('query parser', false)

  app.use(commonHeaders)
  app.use(async (request, response, next) => {
    const page = find(request)
    if (page?.isPublic === true) await serve(page, request, response, next)
    else next()
  })
  if (deps.auth) app.use(requireAuthentication(deps.auth, deps.access))
  app.use(rejectMalformed)
  app.use(async (request, response, next) => {
    // Look the route up again, because a reload may have removed the cluster during the password check.
    const page = find(request)
    const forbidden = isChange(page, request) ? whyForbidden(request, deps.access?.()) : undefined
    if (page === undefined) sendText(response, 404, 'not found\n')
    else if (forbidden !== undefined) sendForbidden(request, response, forbidden)
    else await serve(page, request, response, next)
  })
  app.use(internalError(deps))
  return app
}

async function serve(page: Page, request: Request, response: Response, next: NextFunction): Promise<void> {
  const { handler, methods = readMethods } = page
  if (methods.includes(request.method)) {
    await handler(request, response, next)
  } else {
    response.set('Allow', methods.join(', '))
    sendText(response, 405, 'method not allowed\n')
  }
}

function isChange(page: Page | undefined, { method }: Request): boolean {
  return !readMethods.includes(method) && page?.methods?.includes(method) === true
}

function sendForbidden(request: Request, response: Response, forbidden: string): void {
  const text = `Refused: ${forbidden}`
  if (isApi(request)) sendJson(response, 403, { ...refusal(403, text).body, released: [], forbidden })
  else sendText(response, 403, `${text}\n`)
}

export function isApi({ path }: Request): boolean {
  return path.includes('/api/v1/')
}

export function queryOf({ url }: Request): URLSearchParams {
  return new URLSearchParams(/\?(.*)/.exec(url)?.[1])
}

/** The request's query with its question mark, or an empty string. */
export function searchOf({ url }: Request): string {
  return /\?.*/.exec(url)?.[0] ?? ''
}

/** Keeps the query. Pass a relative `location`, so that the redirect works under a proxy's sub-path. */
export function redirectTo(location: string): RequestHandler {
  return (request, response) => {
    response.location(location + searchOf(request))
    sendText(response, 307, `see ${location}\n`)
  }
}

export function sendJson(response: Response, status: number, value: unknown): void {
  sendBody(response.status(status).type('json'), `${JSON.stringify(value, undefined, 2)}\n`)
}

export function sendText(response: Response, status: number, text: string): void {
  response.status(status).type('text/plain').send(text)
}

const commonHeaders: RequestHandler = (_, response, next) => {
  response.set({ 'X-Content-Type-Options': 'nosniff', 'Referrer-Policy': 'no-referrer', 'Cache-Control': 'no-store' })
  next()
}

const rejectMalformed: RequestHandler = (request, response, next) => {
  if (isDecodable(request.path)) next()
  else sendText(response, 400, 'malformed URL\n')
}

function isDecodable(path: string): boolean {
  try {
    decodeURIComponent(path)
    return true
  } catch {
    return false
  }
}

/** Replaces Express's default error handler, which would send the message and the stack trace to the client. */
export function internalError(deps: Pick<WebDeps, 'onError'>): ErrorRequestHandler {
  return (error: unknown, _request, response: Response, next) => {
    deps.onError('an HTTP request failed', error)
    if (response.headersSent) {
      next(error)
    } else {
      response.removeHeader('Content-Security-Policy')
      sendText(response, 500, 'internal error\n')
    }
  }
}

/** Requires authentication for all routes that are registered after it. */
function requireAuthentication(auth: Authenticate, access: WebDeps['access']): RequestHandler {
  return async (request, response, next) => {
    const answer = hasToken(request, access?.()) ? 'ok' : await auth(request.headers.authorization)
    if (answer === 'ok') {
      next()
    } else if (answer === 'denied') {
      response.set('WWW-Authenticate', 'Basic realm="kafka-ha-exporter", charset="UTF-8"')
      sendText(response, 401, 'unauthorized\n')
    } else {
      response
        .set('Retry-After', '1')
        .status(503)
        .type('text/plain')
        .send('too many concurrent authentication attempts\n')
    }
  }
}
