/**
 * Decides which HTTP requests bypass the proxy, and warns about a proxy that is configured but unused. Node's global
 * agents connect to the proxy when NODE_USE_ENV_PROXY is set. NO_PROXY is evaluated here, because Node ignores CIDR
 * ranges and subdomains in it.
 */
import http from 'node:http'
import { BlockList, isIP } from 'node:net'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Whether NO_PROXY covers the URL's host. Names are not resolved, so an IP range matches only URLs with an IP address.
 */
export function bypassesProxy(url: URL, env: Environment): boolean {
  const entries = (variable('NO_PROXY', env)?.value ?? '').toLowerCase().split(/[\s,]+/)
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  return entries.some((entry) => covers(entry, host, port))
}

function covers(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  // Splits NAME:PORT, [IPV6]:PORT or [IPV6]. A bare IPv6 address matches neither pattern and is used as it is.
  const parts = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry)
  const [, hosts = entry, entryPort = port] = parts ?? []
  if (entryPort !== port) return false
  if (isIP(host) !== 0) return coversAddress(hosts, host)
  const domain = hosts.replace(/^\*?\./, '')
  const isSubdomainsOnly = hosts.startsWith('*.')
  return domain !== '' && (host.endsWith(`.${domain}`) || (host === domain && !isSubdomainsOnly))
}

/** `range` is a single address, a CIDR block such as `10.0.0.0/8`, or a span such as `10.0.0.1-10.0.0.9`. */
function coversAddress(range: string, address: string): boolean {
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4'
  const [, first = '', bits, last = first] = /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(range) ?? []
  const addresses = new BlockList()
  try {
    if (bits === undefined) addresses.addRange(first, last, family)
    else addresses.addSubnet(first, Number(bits), family)
  } catch {
    // BlockList throws if the entry is a host name, or belongs to the other IP version.
    return false
  }
  return addresses.check(address, family)
}

/** Reads an environment variable. Its lower-case spelling takes precedence, as in Node and curl. */
function variable(upperCase: string, env: Environment): { readonly name: string; readonly value: string } | undefined {
  const name = [upperCase.toLowerCase(), upperCase].find((spelling) => env[spelling])
  return name === undefined ? undefined : { name, value: env[name] ?? '' }
}

/** Whether NODE_USE_ENV_PROXY or `--use-env-proxy` is set. */
function usesEnvProxy(): boolean {
  const { options } = http.globalAgent as { readonly options?: { readonly proxyEnv?: unknown } }
  return options?.proxyEnv !== undefined
}

/**
 * Warns about proxy variables that are set for one of `urls` but have no effect, with one warning per variable. The
 * warning omits the proxy URL and the destination's path, because both may contain a secret.
 */
export function proxyWarnings(urls: readonly URL[], env: Environment, isEnabled = usesEnvProxy()): readonly string[] {
  const destinations = urls.filter((url) => !bypassesProxy(url, env))
  return ['http', 'https'].flatMap((scheme) => {
    const proxy = variable(`${scheme.toUpperCase()}_PROXY`, env)
    const hosts = new Set(destinations.filter(({ protocol }) => protocol === `${scheme}:`).map(({ host }) => host))
    const remedy = proxy && remedyFor(proxy.value, isEnabled)
    if (proxy === undefined || remedy === undefined || hosts.size === 0) return []
    return [`${proxy.name} is ignored, and requests to ${[...hosts].join(', ')} are sent directly: ${remedy}`]
  })
}

/** Returns undefined if the proxy is in use. */
function remedyFor(proxyUrl: string, isEnabled: boolean): string | undefined {
  if (!isEnabled) return 'set NODE_USE_ENV_PROXY=1 to use the proxy, or add the hosts to NO_PROXY'
  return /^https?:\/\//.test(proxyUrl) ? undefined : "the proxy's URL has to begin with http:// or https://"
}
