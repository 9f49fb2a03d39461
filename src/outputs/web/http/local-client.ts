/** Decides whether a request comes from the exporter's own host. */
import type { IncomingMessage } from 'node:http'
import { isLoopback } from '../../../model/helpers/host.ts'

interface Arrival extends Pick<IncomingMessage, 'headers' | 'httpVersion'> {
  readonly socket: { readonly remoteAddress?: string | undefined }
}

/** The headers that reverse proxies and service meshes add to a request. */
const proxyHeader = /^(?:forwarded|via|x-forwarded-.*|x-real-ip|x-envoy-.*|l5d-.*)$/

interface Listener {
  readonly externalUrl: string | undefined
  readonly isTls: boolean
  readonly port: number
}

/** Whether users reach the listener through a proxy, as an external URL with another scheme or port shows. */
export function isBehindProxy({ externalUrl, isTls, port }: Listener): boolean {
  if (externalUrl === undefined) return false
  const url = new URL(externalUrl)
  return url.protocol !== (isTls ? 'https:' : 'http:') || Number(url.port || (isTls ? 443 : 80)) !== port
}

/**
 * Why the request does not count as local; undefined if it does. A proxy on this host connects from loopback too, so
 * any sign of a proxy counts against the request. A proxy that adds no header usually passes on its client's Host
 * header (HAProxy), or speaks HTTP/1.0 (nginx before 1.29.7). Other proxies leave no sign, so callers also
 * check `trustsLoopback`.
 */
export function whyNotLocal({ socket, headers, httpVersion }: Arrival): string | undefined {
  if (!isLoopback(socket.remoteAddress ?? '')) return 'does not come from a loopback address'
  if (Object.keys(headers).some((name) => proxyHeader.test(name))) return 'was forwarded by a proxy'
  if (httpVersion === '1.0') return 'uses HTTP/1.0, as a proxy does'
  const host = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  return isLoopback(host) ? undefined : 'is not addressed to localhost'
}
