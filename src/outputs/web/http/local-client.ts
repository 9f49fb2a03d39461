/** Decides whether a request comes from the exporter's own host. */
import type { IncomingMessage } from 'node:http'
import { isLoopback } from '../../../model/helpers/host.ts'

interface Arrival extends Pick<IncomingMessage, 'headers' | 'httpVersion'> {
  readonly socket: { readonly remoteAddress?: string | undefined }
}

/** The headers that reverse proxies and service meshes add to a request. */
const proxyHeader = /^(?:forwarded|via|x-forwarded-.*|x-real-ip|x-envoy-.*|l5d-.*)$/

/**
 * Why the request does not count as local; undefined if it does. A proxy on this host connects from loopback too, so
 * any sign of a proxy counts against the request. A proxy that adds no header usually passes on its client's Host
 * header (HAProxy), or speaks HTTP/1.0 (nginx).
 */
export function whyNotLocal({ socket, headers, httpVersion }: Arrival): string | undefined {
  if (!isLoopback(socket.remoteAddress ?? '')) return 'does not come from a loopback address'
  if (Object.keys(headers).some((name) => proxyHeader.test(name))) return 'was forwarded by a proxy'
  if (httpVersion === '1.0') return 'uses HTTP/1.0, as a proxy does'
  const host = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  return isLoopback(host) ? undefined : 'is not addressed to localhost'
}
