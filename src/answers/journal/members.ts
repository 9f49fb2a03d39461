/**
 * Journal entries about cluster membership: deleted topics, brokers that joined or left, and servers that failed or
 * recovered.
 */
import type { State } from '../../engine/store.ts'
import { changedFailures } from '../../engine/tracking/failovers/failovers.ts'
import { newListing, type Listing } from '../../engine/tracking/transitions.ts'
import type { FailedServer } from '../../engine/records/failovers.ts'
import { entry, type Entry } from './kinds.ts'

const maxListedTopics = 5

export class MemberJournal {
  #clusterId: string | undefined
  #topics = new MembershipTracker<string>()
  #brokers = new MembershipTracker<number>()
  #lastTopics: Listing['topics'] | undefined

  entries(before: State, after: State): readonly Entry[] {
    const listing = newListing(before, after)
    if (listing === undefined) return []
    if (listing.clusterId !== this.#clusterId || listing.isRebuilt) {
      this.#clusterId = listing.clusterId
      this.#topics = new MembershipTracker()
      this.#brokers = new MembershipTracker()
    }
    const { added, gone } = this.#brokers.next(listing.brokers)
    return [
      ...(listing.isRebuilt ? [entry('cluster_rebuilt', { cluster_id: listing.clusterId ?? '' })] : []),
      ...added.map((broker) => entry('broker_joined', { broker })),
      ...gone.map((broker) => entry('broker_left', { broker })),
      ...this.#deletedTopics(listing),
    ]
  }

  #deletedTopics({ topics: listed, deniedTopics }: Listing): readonly Entry[] {
    if (listed === this.#lastTopics && this.#topics.isSettled) return []
    this.#lastTopics = listed
    const { gone } = this.#topics.next(listed.filter(({ internal }) => !internal).map(({ name }) => name))
    const [topic, ...others] = gone
    // A topic also vanishes from the metadata when its ACL is revoked. To detect that, the topology source requests
    // some of the missing topics by name. If Kafka denies any of them, log no deletions, because all may still exist.
    if (topic === undefined || gone.some((name) => deniedTopics.includes(name))) return []
    if (others.length === 0) return [entry('topic_deleted', { topic })]
    const more = gone.length > maxListedTopics ? [`${gone.length - maxListedTopics} more`] : []
    const topics = [...gone.slice(0, maxListedTopics), ...more].join(', ')
    return [entry('topics_deleted', { deleted: gone.length, topics })]
  }
}

/** Tracks which topics or brokers consecutive metadata responses list. */
class MembershipTracker<T> {
  #known: ReadonlySet<T> | undefined
  #missing: ReadonlySet<T> = new Set()

  /** Whether passing the same list to `next` again would change nothing. */
  get isSettled(): boolean {
    return this.#known !== undefined && this.#missing.size === 0
  }

  /**
   * An item is `gone` once it is missing from two responses in a row. One response is not enough, because a broker that
   * has just started may have incomplete metadata.
   */
  next(listed: readonly T[]): { readonly added: readonly T[]; readonly gone: readonly T[] } {
    const now = new Set(listed)
    const known = this.#known ?? now
    const missing = [...known].filter((item) => !now.has(item))
    const gone = missing.filter((item) => this.#missing.has(item))
    this.#missing = new Set(missing.filter((item) => !this.#missing.has(item)))
    this.#known = new Set([...listed, ...this.#missing])
    return { added: listed.filter((item) => !known.has(item)), gone }
  }
}

/**
 * Each failover gets two entries. The first comes when the cause of the server's failure is final. The second comes
 * when the server has recovered, and lists the time of each step.
 */
export function failoverEntries({ failovers: before }: State, { failovers: after }: State): readonly Entry[] {
  if (before === after) return []
  const { settled, over } = changedFailures(before.records, after.records)
  return [
    ...settled.filter((member) => !over.includes(member)).map((member) => entry('server_lost', factsOf(member))),
    ...over.map((member) => entry(member.isRemoved === true ? 'server_removed' : 'server_back', factsOf(member))),
  ]
}

function factsOf({ kind, id, cause, losses, reason, lostAt, ...others }: FailedServer) {
  const { givenUpAt, electedAt, backAt, overAt } = others
  const times = { lost_at: lostAt, given_up_at: givenUpAt, elected_at: electedAt, back_at: backAt, over_at: overAt }
  const known = Object.entries(times).flatMap(([name, at]) =>
    at === undefined ? [] : [[name, new Date(at).toISOString()] as const],
  )
  const lost_at = new Date(lostAt).toISOString()
  return { kind, member: id, cause, losses, ...(reason && { reason }), lost_at, ...Object.fromEntries(known) }
}
