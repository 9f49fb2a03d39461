/** The HTTP or HTTPS listener: timeouts, client certificate policies, certificate reload and graceful shutdown. */
import { createServer as createHttpServer, type RequestListener, type Server } from 'node:http'
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { SecureContextOptions, TLSSocket } from 'node:tls'
import { addressText } from '../../../model/helpers/address.ts'

/** Certificates are PEM. `clientAuth` follows the client certificate policies of Go's crypto/tls. */
export interface ServerTls extends Pick<SecureContextOptions, 'cert' | 'key' | 'ca' | 'minVersion'> {
  readonly clientAuth: 'none' | 'request' | 'require_any' | 'verify_if_given' | 'require_and_verify'
}

interface ServerDeps {
  /** A missing host means all interfaces, and port 0 means any free port. */
  readonly listen: { readonly host: string | undefined; readonly port: number }
  /** The option that sets `listen`, for error messages. */
  readonly option?: string
  /** undefined = plain HTTP. */
  readonly tls?: ServerTls | undefined
  readonly handler: RequestListener
  /** A fleet is scraped once for each cluster, and so needs more connections. */
  readonly isFleet?: boolean
  onError(what: string, error: unknown): void
}

export interface WebServer {
  /** Resolves with the port once the server listens. Rejects with an error that is fit to show to the user. */
  start(): Promise<{ readonly port: number }>
  /** Stops accepting connections, waits up to `timeoutMs` for in-flight responses, then closes them. Never rejects. */
  stop(timeoutMs: number): Promise<void>
  /** Uses renewed certificates for new connections. */
  renew(tls: ServerTls): void
}

/** Prometheus reuses its connection, so the keep-alive timeout exceeds the default scrape interval of one minute. */
const timeouts = {
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  keepAliveTimeout: 75_000,
  connectionsCheckingInterval: 1_000,
}

const maxConnections = 512
/**
 * The connection limit for a fleet. It allows more than `maxScrapesOfCluster` connections for each of several hundred
 * clusters.
 */
const maxConnectionsOfFleet = 4_096

export function createWebServer(deps: ServerDeps): WebServer {
  let server: Server | undefined
  let connections: ReturnType<typeof trackConnections> | undefined
  let httpsServer: HttpsServer | undefined

  const handler: RequestListener = (request, response) => {
    request.url = originForm(request.url ?? '')
    deps.handler(request, response)
  }

  async function start(): Promise<{ port: number }> {
    httpsServer = deps.tls && tlsServer(deps.tls, handler)
    server = httpsServer ?? createHttpServer(timeouts, handler)
    server.maxConnections = deps.isFleet === true ? maxConnectionsOfFleet : maxConnections
    connections = trackConnections(server)
    await listen(server, deps.listen, deps.option ?? 'web.listen-address')
    server.on('error', (error) => deps.onError('the web server failed', error))
    return { port: (server.address() as AddressInfo).port }
  }

  async function stop(timeoutMs: number): Promise<void> {
    if (!server?.listening) return
    const closed = new Promise<void>((resolve) => server?.close(() => resolve()))
    connections?.drain()
    const timer = setTimeout(() => connections?.destroy(), timeoutMs)
    await closed
    clearTimeout(timer)
  }

  return { start, stop, renew: (tls) => httpsServer?.setSecureContext(tls) }
}

/**
 * Reduces a request's target to its path and query. Express passes any other form, such as the absolute URL that a proxy
 * sends, to `url.parse`, for which Node writes a deprecation warning into the log.
 */
function originForm(target: string): string {
  const rest = target
    .replace(/^[a-z][a-z\d+.-]*:\/\/[^/?#]*/i, '')
    .replace(/#.*/s, '')
    .replaceAll(/\s/g, encodeURIComponent)
  return rest.startsWith('/') ? rest : `/${rest}`
}

function tlsServer(tls: ServerTls, handler: RequestListener): HttpsServer {
  const { clientAuth } = tls
  // Node's `requestCert` and `rejectUnauthorized` cannot express every client certificate policy. `admits` enforces the
  // rest after the handshake.
  const policy = { requestCert: clientAuth !== 'none', rejectUnauthorized: clientAuth === 'require_and_verify' }
  const server = createHttpsServer({ ...timeouts, ...tls, ...policy, handshakeTimeout: 10_000 }, handler)
  // Runs before the HTTP listener, so that no request is read from a rejected client.
  return server.prependListener('secureConnection', (socket) => {
    if (!admits(clientAuth, socket)) socket.destroy()
  })
}

function admits(policy: ServerTls['clientAuth'], socket: TLSSocket): boolean {
  const hasCertificate = Object.keys(socket.getPeerCertificate()).length > 0
  if (policy === 'require_any') return hasCertificate
  return policy !== 'verify_if_given' || !hasCertificate || socket.authorized
}

async function listen(server: Server, { host, port }: ServerDeps['listen'], option: string): Promise<void> {
  const at = addressText({ host: host ?? '', port })
  await new Promise<void>((resolve, reject) => {
    const failed = (error: NodeJS.ErrnoException) =>
      reject(new Error(`--${option}: ${listenError(at, error.code ?? '')}`, { cause: error }))
    server.once('error', failed)
    server.listen({ port, ...(host === undefined ? {} : { host }) }, () => {
      server.off('error', failed)
      resolve()
    })
  })
}

export function listenError(at: string, code: string): string {
  const reasons: Readonly<Record<string, string>> = {
    EADDRINUSE: 'address already in use',
    EACCES: 'permission denied (ports below 1024 are privileged)',
    EADDRNOTAVAIL: 'this machine has no such address',
    ENOTFOUND: 'host not found',
  }
  return `cannot listen on ${at}: ${reasons[code] ?? code}`
}

/** Tracks connections and responses, because `server.close()` alone waits indefinitely for idle connections. */
function trackConnections(server: Server) {
  const sockets = new Set<Socket>()
  let [responses, isDraining] = [0, false]
  const destroy = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on('request', (_, response) => {
    responses++
    response.once('close', () => {
      responses--
      if (isDraining && responses === 0) destroy()
    })
  })
  return {
    /** Closes all connections as soon as no response is in flight. */
    drain(): void {
      isDraining = true
      if (responses === 0) destroy()
    },
    destroy,
  }
}
