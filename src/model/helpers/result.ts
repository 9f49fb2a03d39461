/**
 * Failures as values, and the reasons for which a request can fail.
 */

/**
 * Why a target gave no usable response. These are the values of the label `reason` of `kafka_ha_broker_down_reason`.
 * - `refused`: the host refused the TCP connection, because nothing listens on the port.
 * - `closed`: the connection was closed before the response came, perhaps during the TLS handshake.
 * - `timeout`: the TCP connection was not established in time.
 * - `no_route`: there is no route to the host, its name does not resolve, or another network error occurred.
 * - `hung`: the target accepted the connection but did not respond.
 * - `tls`: the TLS handshake failed, or the listener requires TLS.
 * - `auth`: authentication failed, or the ACLs deny the request.
 * - `protocol`: the response is an error, cannot be decoded, or comes from the wrong server.
 */
export const failureReasons = ['refused', 'closed', 'timeout', 'no_route', 'hung', 'tls', 'auth', 'protocol'] as const

export type FailureReason = (typeof failureReasons)[number]

export interface Failure {
  readonly reason: FailureReason
  /** A human-readable description for the log. It must never contain a secret. */
  readonly detail: string
  /**
   * Set if the response proves that the listener is not a broker. The failure then means a wrong address, not a broker
   * that is down.
   */
  readonly found?: 'kraft_controller' | 'no_kafka'
  /**
   * The cause is on the exporter's side, such as a missing Kerberos ticket or no free file descriptor, so the target's
   * state is unknown.
   */
  readonly isExporterSide?: true
  /**
   * A specific symptom that the exporter has recognized. Code tests this field, and never parses the text of `detail`.
   */
  readonly sign?:
    | 'wants_tls'
    | 'closed_in_handshake'
    | 'no_sasl'
    | 'other_mechanism'
    | 'unresolved'
    | 'own_certificate'
    | 'local_limit'
    | 'login_withheld'
    | 'login_unanswered'
  /**
   * Set with `closed_in_handshake` if the peer had begun the handshake. The peer is then not a proxy without backends.
   */
  readonly hasPeerResponded?: true
  /**
   * Set with `hung` if only new connections hung, and no request on an established connection did. A listener that is
   * at its limit causes this too.
   */
  readonly isOnlyAtConnect?: true
  /** The gate (the per-broker request limiter) held the request back, so the broker never received it. */
  readonly isUnsent?: true
  /** The response is valid as far as is known, but larger than the exporter accepts. */
  readonly isTooLarge?: true
  /** The announced size of a response that the exporter has refused to read. */
  readonly frameBytes?: number
}

/** Patterns that classify the error messages of the TLS library. */
export const tlsMessages = {
  clientCertificate: /alert .*(certificate|unknown ca)/i,
  outOfValidity: /expired|not yet valid/i,
  unknownCa: /self.signed|verify|issuer|authority/i,
} as const

/**
 * Whether the failure concerns only the exporter: it lacks credentials that the server accepts, does not trust the
 * server's CA, or could not open a socket. Other clients are not affected.
 */
export function isRejection({ reason, detail, isExporterSide }: Failure): boolean {
  if (isExporterSide === true) return true
  if (reason !== 'tls') return reason === 'auth'
  return tlsMessages.clientCertificate.test(detail) || tlsMessages.unknownCa.test(detail)
}

/** Whether the exporter has run out of file descriptors, ports or memory, so that the attempt never left its host. */
export function isLocalLimit(failure: Failure | undefined): boolean {
  return failure?.sign === 'local_limit'
}

/** A certificate of the server's chain has expired, or is not valid yet. */
export function isOutOfValidity(failure: Failure): boolean {
  const { reason, detail } = failure
  return reason === 'tls' && !isRejection(failure) && tlsMessages.outOfValidity.test(detail)
}

/** The protocol and network layers return failures as values. They never throw them. */
export type Result<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly failure: Failure }

export function success<T>(value: T): Result<T> {
  return { ok: true, value }
}

export function tooLarge(detail: string): { readonly ok: false; readonly failure: Failure } {
  return { ok: false, failure: { reason: 'protocol', detail, isTooLarge: true } }
}

/**
 * The maximum length of `detail`. A limit is needed because a detail may quote a broker's error message of any length.
 */
const maxDetailLength = 300

export function failed(
  reason: FailureReason,
  detail: string,
  found?: Failure['found'],
): { readonly ok: false; readonly failure: Failure } {
  const short = detail.length > maxDetailLength ? `${detail.slice(0, maxDetailLength)}...` : detail
  return { ok: false, failure: { reason, detail: short, ...(found && { found }) } }
}

export function failedWith(
  sign: NonNullable<Failure['sign']>,
  reason: FailureReason,
  detail: string,
): { readonly ok: false; readonly failure: Failure } {
  return { ok: false, failure: { ...failed(reason, detail).failure, sign } }
}
