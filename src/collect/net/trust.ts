/**
 * Makes OpenSSL read a CA file as Java and Go do: a server is trusted if any valid chain leads to a certificate of the
 * file. By default OpenSSL insists on a self-signed root. It also tries only one chain, for which it prefers an expired
 * certificate of the file to a valid one that the server presents.
 */
import { X509Certificate } from 'node:crypto'
import type { ClientRequest } from 'node:http'
import https from 'node:https'
import { isIP, type Socket } from 'node:net'
import tls from 'node:tls'
import { pemBlocks } from '../../model/helpers/pem.ts'
import { withSystemCas } from './system-cas.ts'

/** Java's default limit (jdk.tls.maxCertificateChainLength). */
export const maxChainLength = 10

export interface Trust {
  /** The TLS options that override those of the connection, including its `ca`. */
  readonly options: Pick<tls.SecureContextOptions, 'ca' | 'allowPartialTrustChain'>
  /** The certificates that OpenSSL does not get, because they are not valid now. */
  readonly withheld: readonly X509Certificate[]
  /** In this period (Unix ms), no certificate of the file becomes valid or expires. */
  readonly from: number
  readonly until: number
}

const defaultTrust: Trust = { options: {}, withheld: [], from: -Infinity, until: Infinity }

let systemCas: { readonly pem: string | undefined } | undefined
let systemTrust: Trust | undefined

/** What is trusted without a CA file, or undefined for Node's defaults. The files are read once, as Go reads them. */
export function defaultCas(): string | undefined {
  systemCas ??= { pem: withSystemCas(process.env) }
  return systemCas.pem
}

export function trustOf(
  { ca, rejectUnauthorized }: Pick<tls.ConnectionOptions, 'ca' | 'rejectUnauthorized'>,
  now: number,
): Trust {
  if (ca !== undefined) return trustIn(String(ca), now)
  if (rejectUnauthorized === false) return defaultTrust
  if (systemTrust === undefined || !isCurrent(systemTrust, now)) systemTrust = trustIn(defaultCas() ?? '', now)
  return systemTrust
}

export function isCurrent({ from, until }: Trust, now: number): boolean {
  return from <= now && now < until
}

function trustIn(text: string, now: number): Trust {
  const all = certificatesIn(text)
  if (all.length === 0) return defaultTrust
  const valid = all.filter(({ certificate }) => isValidAt(certificate, now))
  // If no certificate is valid, pass all of them, because with an empty list Node would trust the public CAs.
  const used = valid.length > 0 ? valid : all
  const changes = all.flatMap(({ certificate }) => [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)])
  return {
    options: { ca: used.map(({ pem }) => pem).join(''), allowPartialTrustChain: true },
    withheld: all.filter((each) => !used.includes(each)).map(({ certificate }) => certificate),
    from: Math.max(...changes.filter((at) => at <= now)),
    until: Math.min(...changes.filter((at) => at > now)),
  }
}

/** `pem` keeps the trust settings of a TRUSTED CERTIFICATE. Like Go, this skips a block that cannot be parsed. */
export function certificatesIn(
  text: string,
): readonly { readonly pem: string; readonly certificate: X509Certificate }[] {
  return pemBlocks(text).flatMap(({ label, pem }) => {
    try {
      return label.endsWith('CERTIFICATE') ? { pem, certificate: new X509Certificate(pem) } : []
    } catch {
      return []
    }
  })
}

export function isValidAt({ validFrom, validTo }: X509Certificate, now: number): boolean {
  return Date.parse(validFrom) <= now && now < Date.parse(validTo)
}

export function isIssuedBy(subject: X509Certificate, issuer: X509Certificate): boolean {
  return subject.checkIssued(issuer) && subject.verify(issuer.publicKey)
}

export function peerCertificates(socket: tls.TLSSocket): readonly X509Certificate[] {
  const found = new Map<object, X509Certificate>()
  // The object is empty if there is no certificate, and a root is its own issuer.
  let next = socket.getPeerCertificate(true) as Partial<tls.DetailedPeerCertificate> | null | undefined
  while (next?.raw !== undefined && !found.has(next) && found.size < maxChainLength) {
    found.set(next, new X509Certificate(next.raw))
    next = next.issuerCertificate
  }
  return [...found.values()]
}

const unknownIssuer = /^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF)|SELF_SIGNED/
const expired = { code: 'CERT_HAS_EXPIRED', message: 'certificate has expired' }
const notYetValid = { code: 'CERT_NOT_YET_VALID', message: 'certificate is not yet valid' }

/**
 * Returns the "expired" or "not yet valid" error that caused OpenSSL's error code, if any. OpenSSL does not get a CA
 * that is not valid now (`Trust.withheld`), so it reports that CA merely as an unknown issuer.
 */
export function dateErrorOf(code: string, presented: readonly X509Certificate[], { withheld }: Trust) {
  if (!unknownIssuer.test(code)) return [expired, notYetValid].find((error) => error.code === code)
  const needed = withheld.find((ca) => presented.some((each) => isIssuedBy(each, ca)))
  return needed && (Date.parse(needed.validFrom) > Date.now() ? notYetValid : expired)
}

/**
 * If the handshake fails because a CA was left out as not valid now (`Trust.withheld`), rewords the error before other
 * listeners get it.
 */
export function reportDateErrors(socket: Socket, trust: Trust): void {
  if (trust.withheld.length === 0 || !(socket instanceof tls.TLSSocket)) return
  // Read the certificates before Node's own listener runs, because it destroys the socket, and the certificates with
  // it.
  socket.prependOnceListener('secure', () => {
    const presented = peerCertificates(socket)
    socket.prependOnceListener('error', (error: NodeJS.ErrnoException) =>
      Object.assign(error, dateErrorOf(error.code ?? '', presented, trust)),
    )
  })
}

/** Like `https.request`, but `ca` is interpreted as the top of this file describes. */
export function httpsRequest(options: https.RequestOptions): ClientRequest {
  const trust = trustOf(options, Date.now())
  const request = https.request({ ...options, ...(sharedContext(options, trust) ?? trust.options) })
  return request.once('socket', (socket) => {
    if (!request.reusedSocket) reportDateErrors(socket, trust)
  })
}

const sharedContexts = new WeakMap<Trust, tls.SecureContext>()

/** Parsing the system's CAs costs far more than a handshake, so requests without TLS settings share one context. */
function sharedContext({ ca, cert, ciphers, minVersion }: https.RequestOptions, trust: Trust) {
  if (trust === defaultTrust || (ca ?? cert ?? ciphers ?? minVersion) !== undefined) return undefined
  const secureContext =
    sharedContexts.get(trust) ?? tls.createSecureContext({ ciphers: tls.DEFAULT_CIPHERS, ...trust.options })
  sharedContexts.set(trust, secureContext)
  return { secureContext }
}

/**
 * The options that verify the server under this name. SNI cannot carry an IP address (RFC 6066), and Node throws for
 * one. Like Go, this accepts an address in brackets.
 */
export function serverNameOptions(name: string): Pick<tls.ConnectionOptions, 'servername' | 'checkServerIdentity'> {
  const address = name.replace(/^\[(.*)\]$/, '$1')
  if (isIP(address) === 0) return { servername: name }
  return { servername: '', checkServerIdentity: (_, certificate) => tls.checkServerIdentity(address, certificate) }
}
