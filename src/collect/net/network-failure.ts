/**
 * Maps Node's network errors to the failure reasons that the metrics and the status page use.
 */
import { failed, failedWith, type Failure, type FailureReason } from '../../model/helpers/result.ts'
import type { OverLimit } from '../../model/source-status.ts'

/** Counts requests and failures for the exporter's own metrics. */
export interface RequestCounters {
  /** Called for each request to Kafka or ZooKeeper. */
  sent(api: string): void
  /** Called when one target fails. The poll continues with the other targets. */
  failed(target: string, failure: Failure): void
  /**
   * Records the response time of a server that the poll waits for. A longer response time extends the poll's deadline
   * and the maximum age of the poll's result.
   */
  waitsFor?(responseMs: number): void
  /** Records that the responses are larger than the exporter accepts. This is reported until a poll succeeds. */
  overLimit?(excess: OverLimit): void
}

/** Node's error code -> failure reason. Any other code becomes `no_route`, unless it is a TLS error. */
const byCode: Readonly<Record<string, FailureReason>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'closed',
  ECONNABORTED: 'closed',
  EPIPE: 'closed',
  ERR_STREAM_DESTROYED: 'closed',
  ETIMEDOUT: 'timeout',
  EPROTO: 'tls',
}

/** Node's error code -> what the exporter has run out of. Such an attempt never left its host. */
const localLimits: Readonly<Record<string, string>> = {
  EMFILE: 'the exporter has reached its limit of open files',
  ENFILE: "the exporter's host has reached its limit of open files",
  ENOBUFS: "the exporter's host has no buffer space for sockets",
  ENOMEM: "the exporter's host has no memory for sockets",
  EADDRNOTAVAIL: "the exporter's host has no local port or address to connect from",
  EADDRINUSE: "the exporter's host has no free local port",
}

/** The failure for an error that a limit of the exporter's own process or host has caused. undefined for other errors. */
export function localFailure(error: unknown): ReturnType<typeof failed> | undefined {
  const code = codeOf(error) ?? ''
  const limit = localLimits[code]
  if (limit === undefined) return undefined
  const { failure } = failedWith('local_limit', 'no_route', `${limit} (${code})`)
  return { ok: false, failure: { ...failure, isExporterSide: true } }
}

/** Matches OpenSSL's error codes for certificate and handshake problems. */
const tlsCode = /CERT|SSL|TLS|SIGNED|ISSUER|SIGNATURE|CRL|INVALID_CA|PURPOSE|PATH_LENGTH|HOSTNAME_MISMATCH|UNSPECIFIED/

/** Converts any error of node:net, node:tls or node:dns to a failure with a reason. */
export function networkFailure(error: unknown): ReturnType<typeof failed> {
  const code = codeOf(error)
  const detail = error instanceof Error && error.message !== '' ? error.message : (code ?? 'unknown network error')
  const reason = code === undefined ? undefined : byCode[code]
  if (reason !== undefined) return failed(reason, detail)
  return localFailure(error) ?? failed(code !== undefined && tlsCode.test(code) ? 'tls' : 'no_route', detail)
}

function codeOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null) return undefined
  if ('code' in error && typeof error.code === 'string') return error.code
  // When a host has several addresses, Node reports an AggregateError with one error per address.
  return error instanceof AggregateError ? codeOf(error.errors[0]) : undefined
}
