/**
 * Resolves a name by asking the name servers of /etc/resolv.conf directly. Unlike the system resolver, this needs none
 * of Node's worker threads, so names that hang cannot delay it. It knows no other source of names, such as LDAP or
 * mDNS, so it only stands in while the system resolver is occupied.
 */
import { Resolver } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'

const queryTimeoutMs = 1_000
/** The error codes which mean that the name server has responded, and has no such address. */
const negativeAnswers: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA'])

export interface NameServerOptions {
  /** The text of resolv.conf. */
  readonly configuration: string
  /** Replaces the system's name servers in tests. */
  readonly servers?: readonly string[]
}

/** Returns an empty list if the name is unknown, or if no name server responds. */
export async function askNameServers(host: string, options?: NameServerOptions): Promise<readonly string[]> {
  const configuration = options?.configuration ?? (await readFile('/etc/resolv.conf', 'utf8').catch(() => ''))
  const resolver = new Resolver({ timeout: queryTimeoutMs, tries: 2 })
  if (options?.servers !== undefined) resolver.setServers(options.servers)
  for (const name of namesToTry(host, configuration)) {
    const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)])
    const addresses = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
    // Try the next name only after a clear negative answer. Otherwise a later search domain could lead to another
    // machine than the system resolver would.
    if (addresses.length > 0 || !answers.every(isNegative)) return addresses
  }
  return []
}

function isNegative(answer: PromiseSettledResult<unknown>): boolean {
  return answer.status === 'fulfilled' || negativeAnswers.has((answer.reason as NodeJS.ErrnoException).code)
}

/** Applies `search`, `domain` and `ndots` as resolv.conf(5) describes. */
export function namesToTry(host: string, configuration: string): readonly string[] {
  if (host.endsWith('.')) return [host]
  const last = (pattern: RegExp): string | undefined => [...configuration.matchAll(pattern)].at(-1)?.[1]
  const domains = last(/^(?:search|domain)[ \t]+([^#;\n]*)/gm)?.split(/\s+/) ?? []
  const qualified = domains.filter((domain) => domain !== '' && domain !== '.').map((domain) => `${host}.${domain}`)
  const minDots = Number(last(/^options[ \t].*\bndots:(\d+)/gm) ?? 1)
  return host.split('.').length - 1 >= minDots ? [host, ...qualified] : [...qualified, host]
}
