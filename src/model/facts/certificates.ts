/** The TLS certificates of the servers and of the exporter, as the source `certificates` reads them. */

/** One certificate of a chain. Times are Unix ms. */
export interface Certificate {
  /** The common name, or the whole subject if there is none. This is untrusted input. */
  readonly name: string
  readonly fingerprint: string
  readonly notBefore: number
  readonly notAfter: number
  /**
   * This CA certificate comes from the exporter's trust store, and the chain's holder presents a copy that expires
   * later.
   */
  readonly isOutdatedCopy?: true
}

/** The holder's own certificate, then its CAs. */
export type Chain = readonly Certificate[]

/** The server or client that presents a certificate chain. The fields are the labels of the certificate metrics. */
export interface CertificateHolder {
  readonly kind: 'broker' | 'controller' | 'zookeeper' | 'client'
  /** A broker's id, or `host:port` for other servers and bootstrap servers. For `client`: `kafka`, `controller` or `zookeeper`. */
  readonly member: string
}

export interface ChainReading extends CertificateHolder {
  readonly chain: Chain
  /** Unix ms. */
  readonly readAt: number
  /**
   * The exporter's TLS settings reject the chain because it has expired or is not valid yet. Never true if verification
   * is off.
   */
  readonly isRejected: boolean
  /** False if the server has since stopped completing handshakes. It may have another certificate by now. */
  readonly isCurrent: boolean
}

export type Certificates = readonly ChainReading[]

/** The certificate that makes a chain invalid at this time. A CA comes first, because it has to be renewed first. */
export function invalidIn(chain: Chain, at: number): Certificate | undefined {
  return chain.findLast(({ notBefore, notAfter }) => at < notBefore || at >= notAfter)
}

export function endOf(chain: Chain): number {
  return Math.min(...chain.map(({ notAfter }) => notAfter))
}

/** `expired on 2026-03-01 12:00:00 UTC`, `expires on ...` or `is not valid before ...`. */
export function validityText({ notBefore, notAfter }: Certificate, at: number): string {
  const dateText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`
  if (at < notBefore) return `is not valid before ${dateText(notBefore)}`
  return `${at < notAfter ? 'expires' : 'expired'} on ${dateText(notAfter)}`
}
