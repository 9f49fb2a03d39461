/** `/sd`: the targets of a fleet for Prometheus' `http_sd_configs`. One for each cluster, and one for the process. */
import type { Request } from 'express'
import { clusterPath } from '../../../model/settings/fleet.ts'
import type { FleetDeps } from '../fleet-contract.ts'
import { forwardedPrefix } from '../pages/pages.ts'
import { omitParameter } from './scrape.ts'

export interface TargetGroup {
  readonly targets: readonly string[]
  readonly labels: Readonly<Record<string, string>>
}

/** Where the client reaches the exporter's root. */
interface Base {
  readonly scheme: string
  /** `host` or `host:port`. */
  readonly address: string
  /** Empty, or a path without a trailing slash. */
  readonly prefix: string
}

/** Returns undefined if the request does not say at which address it reached the exporter. */
export function targetGroups(deps: FleetDeps, request: Request): readonly TargetGroup[] | undefined {
  const base = baseOf(deps, request)
  if (base === undefined) return undefined
  const group = (path: string, labels: TargetGroup['labels']): TargetGroup => ({
    targets: [base.address],
    labels: { __scheme__: base.scheme, __metrics_path__: `${base.prefix}${path}${deps.telemetryPath}`, ...labels },
  })
  // `up` gets kafka_cluster only as a target label. If the series had it too, Prometheus would rename theirs to
  // exported_kafka_cluster, even for an equal value. So the target asks for the series without it.
  const clusters = [...deps.clusters().keys()].map((name) =>
    group(clusterPath(name), { kafka_cluster: name, [`__param_${omitParameter}`]: 'kafka_cluster' }),
  )
  return [group('', {}), ...clusters]
}

/** A name, an IPv4 address or an IPv6 address in brackets, and an optional port. */
const addressPattern = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i

/**
 * The targets are where the client found `/sd`, because that way is known to work. `--web.external-url` is often an
 * ingress for people, which Prometheus cannot use, so it only counts if the request came in through it.
 *
 * The headers are outside text, but they only affect the response to the client that sent them.
 */
function baseOf({ externalUrl, isTls }: FleetDeps, request: Request): Base | undefined {
  const address = firstValue(request, 'X-Forwarded-Host') ?? request.get('Host')
  if (address === undefined || !addressPattern.test(address)) return undefined
  const external = externalUrl === undefined ? undefined : new URL(externalUrl)
  if (external !== undefined && namesHostOf(external, address.toLowerCase())) {
    const prefix = decodedPath(external.pathname).replace(/\/$/, '')
    return { scheme: external.protocol.slice(0, -1), address: external.host, prefix }
  }
  const forwarded = firstValue(request, 'X-Forwarded-Proto')
  const ownScheme = isTls ? 'https' : 'http'
  const scheme = forwarded === 'http' || forwarded === 'https' ? forwarded : ownScheme
  return { scheme, address, prefix: forwardedPrefix(request) ?? '' }
}

/** Each proxy of a chain appends its value, so the first one is the client's. */
function firstValue(request: Request, header: string): string | undefined {
  return request.get(header)?.split(',')[0]?.trim()
}

/** Some proxies pass the host on without its port, and some clients add the scheme's default port. */
function namesHostOf({ hostname, port, protocol }: URL, address: string): boolean {
  const defaultPort = protocol === 'https:' ? '443' : '80'
  return address === hostname || address === `${hostname}:${port === '' ? defaultPort : port}`
}

/** Prometheus escapes `__metrics_path__` itself. */
function decodedPath(path: string): string {
  try {
    return decodeURI(path)
  } catch {
    return path
  }
}
