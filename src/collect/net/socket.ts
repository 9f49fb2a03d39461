/**
 * Opens TCP and TLS connections within a deadline, and tries all addresses of a host.
 */
import net from 'node:net'
import tls from 'node:tls'
import { maxResponseDeadlineMs } from '../../model/facts/response-times.ts'
import type { Address } from '../../model/helpers/address.ts'
import { failed, failedWith, isLocalLimit, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from './deadline.ts'
import { firstAnswer } from './first-answer.ts'
import { addressesOf, prefer } from './lookup.ts'
import { networkFailure } from './network-failure.ts'
import { isCurrent, reportDateErrors, trustOf, type Trust } from './trust.ts'

/**
 * If an address does not respond within this time, the next address is tried (RFC 8305). With many addresses the delay
 * is shorter.
 */
const nextAddressMs = 250
/** TCP keepalive detects connections that a firewall has dropped, or whose peer has lost power. */
const keepAliveAfterMs = 15_000

const closedInHandshake =
  'closed during the TLS handshake: a listener without TLS, one that refuses our certificate, or a proxy without servers'

/**
 * Called with the duration of a successful TLS handshake. A handshake that has missed its deadline is completed only to
 * be timed, and its connection is then closed.
 */
type OnSecured = (tookMs: number, isLate: boolean) => void

/**
 * Opens a TCP connection, with TLS if `secure` is set. A missed deadline fails with `timeout` before the TCP connection
 * is established, and with `hung` during the TLS handshake.
 */
export async function openSocket(
  target: Address,
  secure: tls.ConnectionOptions | undefined,
  deadlineMs: number,
  { handshakeMs = deadlineMs, accepted, onSecured }: SlowHandshake = {},
): Promise<Result<net.Socket>> {
  const until = unblockedNow() + deadlineMs
  const { host, port } = target
  if (host === '' || !(port > 0 && port < 65_536)) return failed('no_route', `impossible address "${host}:${port}"`)
  const addresses = await addressesOf(host, deadlineMs)
  if (!addresses.ok) return addresses
  const socket = await connectToAny(addresses.value, port, until)
  if (!socket.ok) return socket.failure.reason === 'timeout' ? timedOut('timeout', 'no connection', deadlineMs) : socket
  prefer(host, socket.value.remoteAddress ?? '')
  accepted?.()
  if (secure === undefined) return socket
  const secured = await secureSocket(socket.value, host, secure, until - deadlineMs + handshakeMs, onSecured)
  return secured ?? timedOut('hung', 'no TLS handshake', handshakeMs)
}

/**
 * Options for a server whose TLS handshake may be slow. The operating system accepts a connection at once, even if the
 * server is too busy for a prompt handshake.
 */
interface SlowHandshake {
  /**
   * The deadline for everything including the TLS handshake. `deadlineMs` then applies only until the connection is
   * accepted.
   */
  readonly handshakeMs?: number
  readonly accepted?: (() => void) | undefined
  readonly onSecured?: OnSecured | undefined
}

function timedOut(reason: 'timeout' | 'hung', what: string, deadlineMs: number): Result<never> {
  return failed(reason, `${what} within ${Math.round(deadlineMs)} ms`)
}

/**
 * Returns the connection to the first address that accepts. Earlier attempts keep running while later addresses are
 * tried.
 */
async function connectToAny(addresses: readonly string[], port: number, until: number): Promise<Result<net.Socket>> {
  const sockets: net.Socket[] = []
  const failures: Failure[] = []
  const connect = (host: string): Promise<Result<net.Socket>> =>
    new Promise((resolve) => {
      const socket = net.connect({
        host,
        port,
        noDelay: true,
        keepAlive: true,
        keepAliveInitialDelay: keepAliveAfterMs,
      })
      sockets.push(socket)
      socket.once('connect', () => resolve(success(socket)))
      socket.on('error', (error) => {
        const failure = networkFailure(error)
        failures.push(failure.failure)
        resolve(failure)
      })
    })
  const leftMs = Math.max(1, until - unblockedNow())
  const staggerMs = Math.min(nextAddressMs, leftMs / 2 / addresses.length)
  const abort = new AbortController()
  const attempts = firstAnswer(addresses, staggerMs, connect, abort.signal).then((answer) => ({ answer }))
  const inTime = await deadline(attempts, leftMs)
  abort.abort()
  const first = inTime?.answer
  for (const socket of sockets) if (socket !== first?.answer) socket.destroy()
  if (first !== undefined) return success(first.answer)
  // Report a failure other than `no_route` if there is any, such as a refused connection. `no_route` may only mean that
  // this machine does not use that address's IP version. The same is true of a local failure, which comes last.
  const failure =
    failures.find(({ reason }) => reason !== 'no_route') ?? failures.find((each) => !isLocalLimit(each)) ?? failures[0]
  return inTime === undefined || failure === undefined ? failed('timeout', '') : { ok: false, failure }
}

interface TlsContext {
  readonly secureContext: tls.SecureContext
  readonly trust: Trust
}

const contexts = new WeakMap<tls.ConnectionOptions, tls.ConnectionOptions & TlsContext>()

/**
 * Returns the TLS context for these options. It is cached, because parsing a bundle of CAs costs far more than a
 * handshake. A renewal of the files changes the options in place, so their contents are compared too.
 */
export function tlsContextOf(options: tls.ConnectionOptions, now = Date.now()): TlsContext {
  const { ca, cert, key } = options
  const known = contexts.get(options)
  if (known !== undefined && isCurrent(known.trust, now) && known.ca === ca && known.cert === cert && known.key === key)
    return known
  const trust = trustOf(options, now)
  const secureContext = tls.createSecureContext({ ciphers: tls.DEFAULT_CIPHERS, ...options, ...trust.options })
  contexts.set(options, { ...options, secureContext, trust })
  return { secureContext, trust }
}

/** Performs the TLS handshake. Returns undefined if the handshake times out. */
async function secureSocket(
  plain: net.Socket,
  host: string,
  secure: tls.ConnectionOptions,
  until: number,
  onSecured: OnSecured | undefined,
): Promise<Result<net.Socket> | undefined> {
  const servername = net.isIP(host) === 0 ? host : ''
  let socket: tls.TLSSocket
  try {
    const context = secure.secureContext === undefined ? tlsContextOf(secure) : undefined
    socket = tls.connect({ servername, secureContext: context?.secureContext, ...secure, host, socket: plain })
    if (context !== undefined) reportDateErrors(socket, context.trust)
  } catch (error) {
    // `tls.connect` throws for an invalid host name, which a broker may advertise.
    plain.destroy()
    return failed('no_route', String(error))
  }
  const handshake = new Promise<Result<net.Socket>>((resolve) => {
    socket.once('secureConnect', () => resolve(success(socket)))
    socket.on('error', (error) => {
      const { failure } = networkFailure(error)
      // Report a connection that closes during the handshake as `closed`, not as a TLS error. The cause may be
      // unrelated to TLS: a proxy without healthy backends closes connections at this point.
      const closed = failedWith('closed_in_handshake', 'closed', closedInHandshake).failure
      const inHandshake: Failure = plain.bytesRead > 0 ? { ...closed, hasPeerResponded: true } : closed
      resolve({ ok: false, failure: failure.reason === 'closed' ? inHandshake : failure })
    })
  })
  const startedAt = unblockedNow()
  const result = await deadline(handshake, Math.max(1, until - startedAt))
  if (result?.ok === true) {
    onSecured?.(unblockedNow() - startedAt, false)
  } else if (result === undefined && onSecured !== undefined) {
    // Neither the socket nor the timer may keep the process from exiting.
    socket.unref()
    const timer = setTimeout(() => socket.destroy(), startedAt + maxResponseDeadlineMs - unblockedNow()).unref()
    void handshake.then((late) => {
      clearTimeout(timer)
      socket.destroy()
      if (late.ok) onSecured(unblockedNow() - startedAt, true)
    })
  } else {
    socket.destroy()
  }
  return result
}
