/** What a server's address says about its Kubernetes pod. */
import type { Address } from '../helpers/address.ts'
import type { Pod } from './pods.ts'

/**
 * Top-level domains, which must never be read as a Kubernetes namespace. With a wrong namespace, a host would not match
 * its pod, and the pod's eviction would be allowed without a check.
 */
const topLevelDomains = new Set([
  'internal',
  'local',
  'localdomain',
  'lan',
  'corp',
  'intranet',
  'com',
  'net',
  'org',
  'io',
])

/**
 * Finds the namespace in `POD.SERVICE.NAMESPACE.svc` or `SERVICE.NAMESPACE.svc`. A name without `.svc` could be an
 * ordinary host such as `kafka-1.example.com`. Such a name is read as `POD.SERVICE.NAMESPACE` only if its second part
 * is named like a headless Service.
 */
export function namespaceIn(host: string): string | undefined {
  const labels = host.toLowerCase().split('.')
  if (labels[3] === 'svc') return labels[2]
  if (labels[2] === 'svc') return labels[1]
  const [, service = '', last = ''] = labels
  const isHeadless = labels.length === 3 && /(?:^|-)headless$|-brokers$/.test(service)
  return isHeadless && !topLevelDomains.has(last) ? last : undefined
}

/**
 * The IP address of a host, spelled as Kubernetes does. The host is either an address, or a name that cluster DNS
 * derives from one, such as `10-1-2-3.NAMESPACE.pod`.
 */
export function ipAddressIn(host: string): string | undefined {
  if (/^\d+(?:\.\d+){3}$/.test(host)) return host
  if (!host.includes(':')) return /^\d+(?:-\d+){3}(?=\.)/.exec(host)?.[0].replaceAll('-', '.')
  // Compress the zeros of an IPv6 address as Kubernetes does. Java writes them out.
  const url = `http://[${host}]`
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined
}

/**
 * The start of the NodePort range. Such a port on a node belongs to a Service, and does not identify the pod behind it.
 */
const firstNodePort = 30_000

interface Finder<Each> {
  find(key: string): readonly Each[]
}

/**
 * The pods whose name or `spec.hostname` is the first label of `host`. A host name without a namespace matches in every
 * namespace.
 */
export function podsNamed<Each extends Pod>(host: string, index: Finder<Each>): readonly Each[] {
  if (ipAddressIn(host) !== undefined) return []
  const [label = ''] = host.toLowerCase().split('.')
  return index
    .find(label)
    .filter(({ name, hostname }) => name === label || hostname === label)
    .filter(({ namespace }) => (namespaceIn(host) ?? namespace) === namespace)
}

export function podsAt<Each extends Pod>({ host, port }: Address, index: Finder<Each>): readonly Each[] {
  const key = ipAddressIn(host) ?? host.toLowerCase()
  const pods = index.find(key)
  const owners = pods.filter(({ addresses }) => addresses.includes(key))
  // Prefer pods that are not terminating. A pod on a failed node stays terminating, and keeps showing an address that
  // another pod may have reused.
  const live = owners.filter(({ isTerminating }) => !isTerminating)
  if (owners.length > 0) return live.length > 0 ? live : owners
  const sharing = pods.filter(({ onNode }) => onNode?.hosts.includes(key) === true)
  const declaring = sharing.filter(({ onNode }) => onNode?.ports.includes(port) === true)
  if (declaring.length > 0 || port >= firstNodePort) return declaring
  return sharing.filter(({ onNode, workload }) => onNode?.isHostNetwork === true && workload !== 'other')
}
