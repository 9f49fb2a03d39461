/** HTTP basic authentication against bcrypt hashes, with a cache because bcrypt is deliberately slow. */
import { createHmac, randomBytes } from 'node:crypto'
import { type Comparer } from './bcrypt.ts'

/**
 * The most entries in the cache of password checks. The cache also holds failures, because a misconfigured scraper
 * repeats its wrong password for days.
 */
const maxCacheEntries = 100
/** Bounds the queue of bcrypt comparisons. At 0.1 s each, the last one still finishes before a scrape times out. */
const maxPending = 32

/**
 * `users` maps user names to bcrypt hashes and must not be empty. Rejecting an unknown user takes as long as rejecting
 * a wrong password, so response times do not reveal which users exist.
 */
export function basicAuth(users: Readonly<Record<string, string>>, comparer: Comparer): Authenticate {
  const known = new Map(Object.entries(users))
  const unknownUserHash = dummyHash([...known.values()])
  const processKey = randomBytes(32)
  const cache = new Map<string, boolean>()
  const pending = new Map<string, Promise<boolean>>()

  async function check(key: string, user: string, password: string): Promise<boolean> {
    const hash = known.get(user)
    const matches = await comparer.compare(password, hash ?? unknownUserHash)
    const isValid = matches && hash !== undefined
    if (cache.size >= maxCacheEntries) evictOldest(cache)
    cache.set(key, isValid)
    return isValid
  }

  return async (authorization) => {
    const credentials = parseBasic(authorization)
    if (!credentials) return 'denied'
    const [user, password] = credentials
    // The cache key is an HMAC with a random per-process key, so the cache holds no passwords.
    const key = createHmac('sha256', processKey).update(`${user}:${password}`).digest('base64')
    const cached = cache.get(key)
    if (cached !== undefined) return cached ? 'ok' : 'denied'
    let checking = pending.get(key)
    if (!checking) {
      if (pending.size >= maxPending) return 'busy'
      checking = check(key, user, password).finally(() => pending.delete(key))
      pending.set(key, checking)
    }
    return (await checking) ? 'ok' : 'denied'
  }
}

/** Evicts failures first, so that a flood of wrong passwords cannot push valid users out of the cache. */
function evictOldest(cache: Map<string, boolean>): void {
  const oldestFailure = [...cache].find(([, isValid]) => !isValid)?.[0]
  const victim = oldestFailure ?? cache.keys().next().value
  if (victim !== undefined) cache.delete(victim)
}

/** A well-formed hash that matches no known password, with the highest cost among the real hashes. */
function dummyHash(hashes: readonly string[]): string {
  const costs = hashes.map((hash) => Number(hash.slice(4, 6)))
  return `$2b$${String(Math.max(4, ...costs)).padStart(2, '0')}$${'.'.repeat(53)}`
}

/** The user that a header claims to be, without a check of the password. */
export function userOf(authorization: string | undefined): string | undefined {
  return parseBasic(authorization)?.[0]
}

function parseBasic(authorization: string | undefined): readonly [string, string] | undefined {
  const encoded = /^Basic +([A-Za-z0-9+/=_-]+) *$/i.exec(authorization ?? '')?.[1]
  if (encoded === undefined) return undefined
  const text = Buffer.from(encoded, 'base64').toString('utf8')
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)]
}

/** Checks an Authorization header. `busy` means that too many password checks are queued. */
export type Authenticate = (authorization: string | undefined) => Promise<'ok' | 'denied' | 'busy'>
