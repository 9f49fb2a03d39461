/** What a server's host name says about its Kubernetes pod. */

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
  // Java writes out the zeros of an IPv6 address.
  const url = `http://[${host}]`
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined
}
