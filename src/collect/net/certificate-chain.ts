/** Reads the certificate chain of a TLS server, and that of the exporter's own client certificate. */
import type { X509Certificate } from 'node:crypto'
import tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import {
  invalidIn,
  validityText,
  type Certificate,
  type Chain,
  type ChainReading,
} from '../../model/facts/certificates.ts'
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { truncate, withoutControlCharacters } from '../../model/text/text.ts'
import { openSocket, tlsContextOf } from './socket.ts'
import {
  certificatesIn,
  dateErrorOf,
  defaultCas,
  isIssuedBy,
  isValidAt,
  maxChainLength,
  peerCertificates,
  type Trust,
} from './trust.ts'

/**
 * The tolerance when the exporter compares its own check of a certificate's dates with the result of a handshake. A
 * certificate may expire between OpenSSL's check, which counts whole seconds, and the exporter's.
 */
const verificationSlackMs = 5_000

export type PresentedChain = Pick<ChainReading, 'chain' | 'isRejected'>

/**
 * Performs a full handshake, as a new client would, and sends nothing. The handshake accepts any certificate, so that an
 * expired one can be read too. No session is resumed, because a resumed session repeats the old certificate.
 */
export async function presentedChain(
  address: Address,
  options: tls.ConnectionOptions,
  deadlineMs: number,
): Promise<Result<PresentedChain>> {
  const startedAt = Date.now()
  const { secureContext, trust, trusted } = parsed(options)
  const opened = await openSocket(address, { ...options, secureContext, rejectUnauthorized: false }, deadlineMs)
  if (!opened.ok) return opened
  const socket = opened.value
  try {
    if (!(socket instanceof tls.TLSSocket)) return failed('tls', 'the connection does not use TLS')
    const presented = peerCertificates(socket)
    const path = pathOf(presented, trusted, startedAt)
    const anchor = path.findIndex(({ fingerprint }) =>
      trusted.some((each) => each.fingerprint256 === fingerprint && isValidAt(each, startedAt)),
    )
    // If OpenSSL accepts the chain, leave out an expired CA, because OpenSSL has found a way around it, such as through
    // the system's store. But keep the CAs above the first trusted certificate: OpenSSL stops at that certificate, and
    // other clients may trust only the root above it.
    const isUsed = ({ notAfter }: Certificate, i: number): boolean =>
      !socket.authorized || notAfter > startedAt - verificationSlackMs || (anchor >= 0 && i > anchor)
    const chain = path.filter(isUsed)
    if (chain.length === 0) return failed('tls', 'the server presented no readable certificate')
    const isRejected =
      options.rejectUnauthorized !== false &&
      dateErrorOf(String(socket.authorizationError), presented, trust) !== undefined
    return success({ chain, isRejected })
  } finally {
    // Close gracefully, because a broker logs a failed authentication if the connection is reset before it has read the
    // end of the handshake.
    const timer = setTimeout(() => socket.destroy(), deadlineMs).unref()
    socket.once('close', () => clearTimeout(timer))
    socket.unref().resume().end()
  }
}

/**
 * The chain of the exporter's client certificate, or an empty chain without one. It is the same object until the files
 * are renewed.
 */
export function ownChain(options: tls.ConnectionOptions): Chain {
  return options.cert === undefined ? [] : parsed(options).own
}

/**
 * The exporter's own chains that a server has accepted although they were invalid, which happens if the server asks for
 * no certificate. A closed connection is not blamed on such a chain.
 */
const tolerated = new WeakSet<Chain>()

/**
 * Blames the failure of a new connection on the exporter's certificate, if that is not valid now. Servers do not say
 * why they reject a certificate: they send a general alert, or just close the connection. Pass a success only if it
 * is the server's first response.
 */
export function blameOwnCertificate<T>(result: Result<T>, options: tls.ConnectionOptions | undefined): Result<T> {
  if (options?.cert === undefined) return result
  const now = Date.now()
  const chain = ownChain(options)
  const invalid = invalidIn(chain, now)
  if (invalid === undefined) return result
  if (result.ok && invalidIn(chain, now - verificationSlackMs) !== undefined) tolerated.add(chain)
  if (result.ok || !isRejectionByPeer(result.failure, tolerated.has(chain))) return result
  const what = `${invalid === chain[0] ? '' : 'a CA of '}the exporter's client certificate`
  const detail = `${what} ${validityText(invalid, now)}`
  return { ok: false, failure: { reason: 'tls', detail, isExporterSide: true, sign: 'own_certificate' } }
}

function isRejectionByPeer({ reason, detail, sign, hasPeerResponded }: Failure, isTolerated: boolean): boolean {
  if (reason === 'tls') return /\balert\b/i.test(detail)
  // A close during the handshake counts as a rejection only if the peer has sent something, because a proxy in front of
  // a dead server closes connections too.
  return reason === 'closed' && !isTolerated && (sign !== 'closed_in_handshake' || hasPeerResponded === true)
}

/**
 * The path from the first certificate to its root. Like a client, it takes the trusted path that lasts longest. So it
 * leaves out a needless cross-signed root, and the old copy of a CA that was renewed with the same key.
 */
function pathOf(presented: readonly X509Certificate[], trusted: readonly X509Certificate[], now: number): Chain {
  type Path = readonly X509Certificate[]
  const outdated = new Set<X509Certificate>()
  const completed = (path: Path): Path => {
    const subject = path.at(-1)
    if (subject === undefined || subject.checkIssued(subject) || path.length === maxChainLength) return path
    const issuerIn = (candidates: Path): X509Certificate | undefined =>
      candidates
        .filter((each) => !path.includes(each) && isIssuedBy(subject, each))
        .sort((a, b) => usableUntil(b, now) - usableUntil(a, now))[0]
    const [known, offered] = [issuerIn(trusted), issuerIn(presented)]
    if (known === undefined)
      return offered === undefined || trusted.includes(subject) ? path : completed([...path, offered])
    if (offered !== undefined && usableUntil(offered, now) > usableUntil(known, now)) {
      const other = completed([...path, offered])
      const rest = other.slice(path.length)
      const lastsLonger = rest.every((each) => usableUntil(each, now) > usableUntil(known, now))
      if (lastsLonger && rest.some((each) => trusted.includes(each))) return other
      outdated.add(known)
    }
    return completed([...path, known])
  }
  return completed(presented.slice(0, 1))
    .map((each): Certificate => ({ ...describe(each), ...(outdated.has(each) && { isOutdatedCopy: true }) }))
    .filter(({ notBefore, notAfter }) => !Number.isNaN(notAfter - notBefore))
}

function usableUntil({ validFrom, validTo }: X509Certificate, now: number): number {
  return Date.parse(validFrom) > now ? 0 : Date.parse(validTo)
}

function describe(certificate: X509Certificate): Certificate {
  // A certificate that has only alternative names has no subject.
  const subject = (certificate.subject as string | undefined) ?? ''
  const name = /^CN=(.*)$/m.exec(subject)?.[1] ?? subject.replaceAll('\n', ', ')
  return {
    name: truncate(withoutControlCharacters(name), 64),
    fingerprint: certificate.fingerprint256,
    notBefore: Date.parse(certificate.validFrom),
    notAfter: Date.parse(certificate.validTo),
  }
}

interface Parsed {
  readonly secureContext: tls.SecureContext
  readonly trust: Trust
  readonly trusted: readonly X509Certificate[]
  readonly own: Chain
}

const parsedByContext = new WeakMap<tls.SecureContext, Parsed>()
let defaultRoots: readonly X509Certificate[] | undefined

function parsed(options: tls.ConnectionOptions): Parsed {
  const { ca, cert = '' } = options
  const { secureContext, trust } = tlsContextOf(options)
  const known = parsedByContext.get(secureContext)
  if (known !== undefined) return known
  const trusted =
    ca === undefined
      ? (defaultRoots ??= parsePem(defaultCas() ?? tls.rootCertificates.join('\n')))
      : parsePem(String(ca))
  const result = { secureContext, trust, trusted, own: pathOf(parsePem(String(cert)), trusted, Date.now()) }
  parsedByContext.set(secureContext, result)
  return result
}

function parsePem(text: string): readonly X509Certificate[] {
  return certificatesIn(text).map(({ certificate }) => certificate)
}
