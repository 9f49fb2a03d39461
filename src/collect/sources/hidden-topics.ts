/**
 * Finds topics that the ACLs hide from the exporter. A Metadata request for all topics silently omits topics without
 * the Describe ACL, but a request by name is denied. Internal topics are never requested by name, because Kafka before
 * 2.8 would create them.
 */
import { sameLayout, topicsByName, unlistedTopics, type Layout } from '../../model/facts/topology.ts'

/**
 * A made-up topic name, requested to test whether the exporter may describe every topic. The topic need not exist,
 * because Kafka checks the ACL first. If the request is denied, the ACLs may be hiding real topics too.
 */
const sentinelTopic = 'kafka-ha-exporter.may-describe-any-topic'

/** How often `sentinelTopic` and the known hidden topics are requested again. */
const recheckIntervalMs = 60_000

/**
 * A topic that is still denied after this long is assumed to be deleted. The limit is needed because Kafka keeps
 * denying requests for a deleted topic if the topic's ACL was deleted too.
 */
const maxHiddenMs = 600_000

const maxNamesPerRequest = 100

export class HiddenTopics {
  /** Topic name -> the time at which the topic was first found hidden, in `mono` ms. */
  #hidden: ReadonlyMap<string, number> = new Map()
  #checkedAt = -Infinity
  /** Topics that have vanished from the metadata and have not been checked yet. */
  #unanswered: readonly string[] = []
  /** The names that were requested since `#checkedAt`. */
  readonly #requested = new Set<string>()

  get hidden(): readonly string[] {
    return [...this.#hidden.keys()]
  }

  /**
   * The topic names to request, to find out whether ACLs hide them:
   * - Topics that have vanished from the metadata.
   * - Once a minute, all topics that are known to be hidden.
   * - Topics that ZooKeeper lists but the brokers do not, because a topic-specific ACL may have hidden them from the
   *   start. These are requested only while no hidden topic is known.
   */
  due(listed: Layout, before: Layout | undefined, now: number, inZookeeper: Iterable<string> = []): readonly string[] {
    const names = topicsByName(listed)
    const known = before === undefined || sameLayout(before, listed) ? [] : before.topics
    const isResolved = (name: string, since: number): boolean =>
      names.has(name) || (name !== sentinelTopic && now - since > maxHiddenMs)
    this.#hidden = new Map([...this.#hidden].filter(([name, since]) => !isResolved(name, since)))
    const recheck = now - this.#checkedAt >= recheckIntervalMs ? [sentinelTopic, ...this.#hidden.keys()] : []
    if (recheck.length > 0) {
      this.#checkedAt = now
      this.#requested.clear()
    }
    const vanished = known.filter(({ internal }) => !internal).map(({ name }) => name)
    const unanswered = [...this.#unanswered, ...vanished].filter((name) => !names.has(name))
    this.#unanswered = unanswered.slice(0, maxNamesPerRequest)
    const unlisted = this.#hidden.size > 0 ? [] : unlistedTopics(inZookeeper, listed).slice(0, maxNamesPerRequest)
    const unexplained = unlisted.filter((name) => !this.#requested.has(name))
    return [...new Set([...recheck, ...this.#unanswered, ...unexplained])].slice(0, maxNamesPerRequest)
  }

  take(requested: readonly string[], refused: readonly string[], now: number): void {
    const names = new Set(requested)
    this.#unanswered = this.#unanswered.filter((name) => !names.has(name))
    for (const name of requested) this.#requested.add(name)
    const kept = [...this.#hidden].filter(([name]) => !names.has(name))
    const found = refused.filter((name) => names.has(name))
    this.#hidden = new Map([...kept, ...found.map((name) => [name, this.#hidden.get(name) ?? now] as const)])
  }
}
