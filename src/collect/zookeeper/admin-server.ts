/**
 * The client for ZooKeeper's AdminServer (HTTP, 3.5 and newer). It provides the same data as the four-letter commands,
 * for servers whose whitelist does not allow those commands.
 */
import type tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { deadline } from '../net/deadline.ts'
import { httpText } from '../net/http-text.ts'
import { lookupOptions } from '../net/lookup.ts'
import { networkFailure } from '../net/network-failure.ts'
import type { EnsembleMember, Membership } from '../../model/facts/zookeeper.ts'
import { type NumbersOptions, reportOfPairs, type ServerReport } from './server-report.ts'
import { clientAddress, parseMemberAddress } from './membership.ts'

export type AdminCommand = 'monitor' | 'configuration' | 'voting_view' | 'srvr' | 'dump' | 'connections'

/**
 * Response size limits in bytes. A connection takes about 460 bytes, and a session 60 bytes plus its ephemeral paths.
 */
const maxResponseBytes: Readonly<Partial<Record<AdminCommand, number>>> = { dump: 4 << 20, connections: 4 << 20 }
const defaultMaxResponseBytes = 1 << 20

export interface AdminRequest {
  /** The base URL, such as `http://host:8080`. */
  readonly server: string
  readonly command: AdminCommand
  readonly tls: tls.ConnectionOptions | undefined
  readonly deadlineMs: number
  readonly signal?: AbortSignal
}

/**
 * Sends GET /commands/NAME and returns the body. Any status other than 200, including a redirect, fails with
 * `protocol`. A server without a quorum responds to `monitor` with status 500 and an HTML page.
 */
export async function sendAdminCommand({ server, command, ...request }: AdminRequest): Promise<Result<string>> {
  const { tls, deadlineMs, signal } = request
  const url = `${server}/commands/${command}`
  const maxBytes = maxResponseBytes[command] ?? defaultMaxResponseBytes
  const abort = new AbortController()
  const options = { ...lookupOptions(deadlineMs), tls, maxBytes, agent: false, signal: abort.signal }
  const response = httpText(url, options).then(({ status, text }): Result<string> => {
    if (status !== 200) return failed('protocol', `${url}: HTTP status ${status}`)
    return text === undefined ? failed('protocol', `${url}: a response of more than ${maxBytes} bytes`) : success(text)
  }, httpFailure)
  const inTime = await deadline(response, deadlineMs, signal)
  abort.abort()
  if (inTime !== undefined) return inTime
  if (signal?.aborted === true) return failed('closed', 'the request was cancelled')
  return failed('hung', `${url}: no answer within ${Math.round(deadlineMs)} ms`)
}

/** Error codes of Node's HTTP parser begin with HPE_, and mean that the peer is not an HTTP server. */
function httpFailure(error: NodeJS.ErrnoException): Result<never> {
  return error.code?.startsWith('HPE_') === true ? failed('protocol', error.message) : networkFailure(error)
}

/**
 * Finds a server's AdminServer URL by host name. If a host runs several servers, servers and URLs are paired in list
 * order.
 */
export function adminServerOf(
  server: Address,
  servers: readonly Address[],
  urls: readonly string[],
): string | undefined {
  const host = server.host.toLowerCase()
  const serversOnHost = servers.filter((other) => other.host.toLowerCase() === host)
  const urlsOnHost = urls.filter((url) => new URL(url).hostname.replace(/^\[|\]$/g, '') === host)
  return urlsOnHost[serversOnHost.findIndex(({ port }) => port === server.port)]
}

/**
 * A parsed response, or one of two special values:
 *
 * - `not_serving`: the server has no quorum. It reports this with status 200 and a message in the field `error`.
 * - undefined: the text is not a valid response.
 */
type AdminResponse<T> = T | 'not_serving' | undefined

export type Fields = Readonly<Record<string, unknown>>

/**
 * Parses JSON, and returns long integers as strings. Session ids and zxids have 64 bits, and `JSON.parse` is exact only
 * to 53 bits. Returns undefined for invalid JSON.
 */
export function parseLongJson(text: string): unknown {
  // The closing quote is optional in the pattern, because an unclosed string would otherwise take quadratic time.
  const quoted = text.replace(/"(?:[^"\\]+|\\[^])*"?|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?/g, (token) =>
    /^-?\d{16,}$/.test(token) ? `"${token}"` : token,
  )
  try {
    return JSON.parse(quoted)
  } catch {
    return undefined
  }
}

/** Parses `/commands/monitor`, the equivalent of `mntr`. */
export function parseMonitor(text: string, options: NumbersOptions): AdminResponse<ServerReport> {
  const fields = responseFields(text)
  if (fields === undefined || fields === 'not_serving') return fields
  const scalars = Object.entries(fields).filter(([, value]) => ['string', 'number'].includes(typeof value))
  return reportOfPairs(new Map(scalars.map(([key, value]) => [key, String(value)])), options)
}

/** Reads the last processed zxid from `/commands/srvr`, because `monitor` does not report it. */
export function parseZxid(text: string): AdminResponse<bigint> {
  const fields = responseFields(text)
  if (fields === undefined || fields === 'not_serving') return fields
  const stats = fields['server_stats']
  const zxid = isFields(stats) ? stats['last_processed_zxid'] : undefined
  const digits = typeof zxid === 'number' ? String(zxid) : zxid
  return typeof digits === 'string' && /^\d{1,19}$/.test(digits) ? BigInt(digits) : undefined
}

/** Reads the server's id from `/commands/configuration`. */
export function parseConfiguration(text: string): AdminResponse<{ readonly id: number | undefined }> {
  const fields = responseFields(text)
  if (fields === undefined || fields === 'not_serving') return fields
  const id = fields['server_id']
  return { id: typeof id === 'number' && Number.isSafeInteger(id) && id >= 0 ? id : undefined }
}

/** Parses `/commands/voting_view` (3.6 and newer). It lists only the voters, and has no configuration version. */
export function parseVotingView(text: string): AdminResponse<Membership> {
  const fields = responseFields(text)
  if (fields === undefined || fields === 'not_serving') return fields
  const config = fields['current_config']
  if (!isFields(config)) return undefined
  const members = Object.entries(config).flatMap(([id, member]) => memberOf(Number(id), member))
  return members.length === 0 ? undefined : { members, version: undefined, votersOnly: true }
}

function memberOf(id: number, member: unknown): readonly EnsembleMember[] {
  if (!isFields(member) || !Number.isSafeInteger(id)) return []
  const addresses: unknown = member['server_addresses']
  const first: unknown = Array.isArray(addresses) ? addresses[0] : undefined
  const host = typeof first === 'string' ? parseMemberAddress(first)?.host : undefined
  if (host === undefined) return []
  const client = member['client_address']
  const role = member['learner_type'] === 'observer' ? 'observer' : 'participant'
  return [{ id, role, host, client: clientAddress(typeof client === 'string' ? client : '', host) }]
}

/** Returns the fields of a response, unless the response reports an error. */
export function responseFields(text: string): AdminResponse<Fields> {
  const fields = parseLongJson(text)
  if (!isFields(fields)) return undefined
  const { error } = fields
  if (typeof error !== 'string') return fields
  return error.startsWith('This ZooKeeper instance is not currently serving requests') ? 'not_serving' : undefined
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
