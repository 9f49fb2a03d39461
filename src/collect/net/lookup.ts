/**
 * DNS resolution that survives a name server outage: lookups have a deadline, and the last known addresses serve as a
 * fallback.
 */
import dns from 'node:dns'
import net from 'node:net'
import { failedWith, success, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from './deadline.ts'
import { HostsFile } from './hosts-file.ts'
import { askNameServers } from './name-servers.ts'
import { localFailure } from './network-failure.ts'

/** If a name has been resolved before, a lookup falls back to the cached addresses after this long. */
const fallbackAfterMs = 500
/**
 * How long cached IP addresses are used after a name stops resolving. The time is limited because the addresses may be
 * reassigned to another machine.
 */
const maxStaleMs = 3_600_000
/**
 * Limits the cache, because brokers in containers may get a new name at every start. All clusters of a fleet share it,
 * so it has room for 200 clusters of 100 servers.
 */
const maxNames = 20_000
/** libuv runs this many lookups at a time, on half of its threads. A lookup that hangs keeps its thread for 10 to 30 s. */
const systemResolverThreads = 2
/** If a lookup has waited this long behind those of other names, the name servers are also asked directly. */
const askDirectlyAfterMs = 100

const hostsFile = new HostsFile()
/** Host -> its pending lookup. */
const pendingLookups = new Map<string, Promise<Result<readonly string[]>>>()
/** Host -> its pending query to the name servers. */
const pendingQueries = new Map<string, Promise<readonly string[]>>()
/**
 * Host -> its last known addresses. `missingSince` is the time (`performance.now`) at which the name first failed to
 * resolve.
 */
const cache = new Map<string, { addresses: readonly string[]; missingSince: number | undefined }>()

/**
 * Resolves a host to at least one address. IP addresses, `localhost` and names in the hosts file need no name server.
 * If the name server does not respond or no longer knows the name, the last known addresses are returned.
 */
export async function addressesOf(host: string, deadlineMs: number): Promise<Result<readonly string[]>> {
  if (net.isIP(host) !== 0) return success([host])
  const until = unblockedNow() + deadlineMs
  const shortMs = Math.min(fallbackAfterMs, deadlineMs / 3)
  const local = await hostsFile.addressesOf(host, shortMs)
  if (local.length > 0) return success(cacheAddresses(host, local))
  const waitMs = cache.has(host) ? shortMs : Math.max(1, until - unblockedNow())
  const result = await deadline(resolveName(host), waitMs)
  if (result?.ok === true) return result
  const stale = staleAddresses(host)
  return (
    stale ??
    result ??
    failedWith('unresolved', 'no_route', `the name ${host} is not resolved: no answer from a name server`)
  )
}

/** Returns options that make Node's HTTP clients resolve names with `addressesOf`, and try each address in order. */
export function lookupOptions(deadlineMs: number): {
  readonly lookup: net.LookupFunction
  readonly autoSelectFamilyAttemptTimeout: number
} {
  const lookup: net.LookupFunction = (host, { all }, callback) => {
    void addressesOf(host, deadlineMs).then((found) => {
      const addresses = (found.ok ? found.value : []).map((address) => ({ address, family: net.isIP(address) }))
      if (!found.ok) callback(new Error(found.failure.detail), '')
      else if (all === true) callback(null, addresses)
      else callback(null, addresses[0]?.address ?? '', addresses[0]?.family)
    })
  }
  return { lookup, autoSelectFamilyAttemptTimeout: Math.max(10, Math.round(deadlineMs / 3)) }
}

/** Records that `address` accepted a connection, so that it is tried first for this host from now on. */
export function prefer(host: string, address: string): void {
  const found = cache.get(host)
  if (found !== undefined) cache.set(host, { ...found, addresses: withFirst(address, found.addresses) })
}

function withFirst(first: string | undefined, addresses: readonly string[]): readonly string[] {
  if (first === undefined || !addresses.includes(first)) return addresses
  return [first, ...addresses.filter((address) => address !== first)]
}

/**
 * Resolves a name with the system resolver. If the lookup is queued behind others, the name servers are also asked
 * directly, so that a name that hangs, such as one of another cluster, cannot keep this name from resolving.
 */
async function resolveName(host: string): Promise<Result<readonly string[]>> {
  // `dns.lookup` throws for such a name.
  if (host.includes('\0')) return failedWith('unresolved', 'no_route', 'a name with a null byte is not resolved')
  const lookup = lookUp(host)
  if (!isQueued(host)) return lookup
  const early = await deadline(lookup, askDirectlyAfterMs)
  if (early !== undefined || !isQueued(host)) return lookup
  const query = pendingQueries.getOrInsertComputed(host, () =>
    askNameServers(host).finally(() => pendingQueries.delete(host)),
  )
  const found = query.then((addresses) => (addresses.length > 0 ? success(cacheAddresses(host, addresses)) : undefined))
  return (await Promise.race([lookup, found])) ?? lookup
}

/** Whether the host's lookup is waiting for a thread. Lookups start in the order of their calls. */
function isQueued(host: string): boolean {
  return [...pendingLookups.keys()].indexOf(host) >= systemResolverThreads
}

/**
 * Queries the system resolver. Concurrent callers share one lookup per host, because a lookup cannot be cancelled and
 * occupies one of Node's few worker threads, which file access also needs.
 */
function lookUp(host: string): Promise<Result<readonly string[]>> {
  const pending = pendingLookups.get(host)
  if (pending !== undefined) return pending
  const lookup = new Promise<Result<readonly string[]>>((resolve) => {
    dns.lookup(host, { all: true, hints: dns.ADDRCONFIG }, (error, found) => {
      pendingLookups.delete(host)
      const addresses = error === null ? found.map(({ address }) => address) : []
      if (addresses.length > 0) resolve(success(cacheAddresses(host, addresses)))
      else
        resolve(
          localFailure(error) ??
            failedWith(
              'unresolved',
              'no_route',
              `the name ${host} is not resolved: ${error?.message ?? 'it has no address'}`,
            ),
        )
    })
  })
  pendingLookups.set(host, lookup)
  return lookup
}

function cacheAddresses(host: string, all: readonly string[]): readonly string[] {
  const addresses = withFirst(cache.get(host)?.addresses[0], all)
  cache.delete(host)
  cache.set(host, { addresses, missingSince: undefined })
  const [oldest] = cache.keys()
  if (cache.size > maxNames && oldest !== undefined) cache.delete(oldest)
  return addresses
}

function staleAddresses(host: string): Result<readonly string[]> | undefined {
  const found = cache.get(host)
  if (found === undefined) return undefined
  const now = performance.now()
  const missingSince = found.missingSince ?? now
  if (now - missingSince >= maxStaleMs) {
    cache.delete(host)
    return undefined
  }
  cache.set(host, { ...found, missingSince })
  return success(found.addresses)
}
