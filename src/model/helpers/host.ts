/**
 * Classifies host names and IP addresses, so that the exporter does not connect to arbitrary addresses that a server
 * reports.
 */
import { BlockList, isIP } from 'node:net'

const loopback = new BlockList()
loopback.addSubnet('127.0.0.0', 8)
loopback.addAddress('::1', 'ipv6')
/** Unspecified, link-local and multicast addresses, none of which identifies a remote server. */
const unroutable = new BlockList()
unroutable.addSubnet('0.0.0.0', 8)
unroutable.addSubnet('169.254.0.0', 16)
unroutable.addSubnet('224.0.0.0', 3)
unroutable.addSubnet('::', 128, 'ipv6')
unroutable.addSubnet('fe80::', 10, 'ipv6')
unroutable.addSubnet('ff00::', 8, 'ipv6')

export function isLoopback(host: string): boolean {
  return host.toLowerCase() === 'localhost' || isIn(loopback, host)
}

/**
 * Whether the exporter may connect to a host that a server reported. The host must be a valid host name, or an IP
 * address that can identify a remote server. A name is rejected if its last dot-separated part starts with a digit,
 * because resolvers read names like `127.1` as IP addresses.
 */
export function isConnectableHost(host: string): boolean {
  return ipVersion(host) === 0 ? /^(?=.{1,253}$)([\w-]+\.)*[a-z_][\w-]*\.?$/i.test(host) : !isIn(unroutable, host)
}

function isIn(list: BlockList, host: string): boolean {
  const version = ipVersion(host)
  return version !== 0 && list.check(host, version === 6 ? 'ipv6' : 'ipv4')
}

/**
 * Returns the IP version, or 0 if the host is not a usable IP address. An address with a zone, such as `fe80::1%eth0`,
 * gives 0, because the zone has a meaning only on the machine that reported it.
 */
function ipVersion(host: string): number {
  return host.includes('%') ? 0 : isIP(host)
}
