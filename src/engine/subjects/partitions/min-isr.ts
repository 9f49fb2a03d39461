/**
 * Decides how many in-sync replicas each partition needs to accept writes with acks=all. The partition's leader
 * enforces min.insync.replicas, and brokers may differ in their default for it.
 */
import { configMaxAgeMs, defaultMinIsr, type Configs, type TopicConfig } from '../../../model/facts/configs.ts'
import { listLength, listOf, sameInts } from '../../../model/helpers/int-lists.ts'
import { configsFreshSince } from '../../../model/refresh.ts'
import { topicsByName, type Layout, type Partitions, type Topic } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { memoize } from '../../../model/helpers/memoize.ts'

/** A placeholder for a min.insync.replicas that cannot be read. */
export const minIsrUnknown = 0
/** A placeholder for the min.insync.replicas of a new ("pending") topic whose config has not been read yet. */
export const minIsrPending = -1

/**
 * A topic that permanently rejects acks=all because it has fewer replicas than min.insync.replicas. This happens only
 * before Kafka 3.7.
 */
export interface Raised {
  /**
   * min.insync.replicas at the time when the topic last accepted acks=all writes. It equals `to` if the cause was a
   * lower replica count rather than a config change.
   */
  readonly from: number
  readonly to: number
  /** The smallest replica count among the topic's partitions. */
  readonly replicas: number
  /** `mono` ms at which the exporter first saw the topic in this state. */
  readonly since: number
}

/** Each broker's default for min.insync.replicas, where the brokers differ. */
export interface DifferingDefaults {
  readonly byBroker: ReadonlyMap<number, number>
  /** By topic index in the layout: 1 if the topic inherits the broker's default. */
  readonly inherits: Int32Array
}

/** Values from the state file. Each is used until the topic's config has been read. */
export interface RestoredMinIsr {
  readonly byName: ReadonlyMap<string, number>
  /** `mono` ms at which the values go stale. */
  readonly until: number
}

/** The min.insync.replicas of all topics. */
export interface MinIsrValues {
  /** By topic index in the layout. Where brokers differ, this is the highest of their values. */
  readonly byTopic: Int32Array
  /** undefined: all brokers have the same default. */
  readonly differing: DifferingDefaults | undefined
  /** Brokers that enforce min.insync.replicas even if a partition has fewer replicas (`BrokerConfig.isStrict`). */
  readonly strict: ReadonlySet<number>
  /**
   * Whether min.insync.replicas is known for every topic, apart from new topics that are still pending. If false, the
   * partitions under min ISR cannot be counted.
   */
  readonly complete: boolean
}

/** The values, and what is needed to update them. */
export interface MinIsr extends MinIsrValues {
  /** The values alone. This object keeps its identity while they stay the same, however often they are read. */
  readonly values: MinIsrValues
  readonly layout: Layout
  readonly configs: Configs | undefined
  /** The values from the state file, for topics whose config has not been read yet. undefined if there are none. */
  readonly restored: RestoredMinIsr | undefined
  /**
   * The topics that have begun to reject acks=all permanently, by name. A topic that already did so when its config was
   * first read is omitted, because that is assumed to be intended.
   */
  readonly raised: ReadonlyMap<string, Raised>
  /** Name of a pending topic -> `mono` ms at which the topic was first seen. */
  readonly pending: ReadonlyMap<string, number>
  /** `mono` ms at which this object must be recomputed, because a topic stops being pending or a value goes stale. */
  readonly settlesAt: number
}

/** How long the exporter waits for a new topic's config. This is enough for two attempts to read it. */
const maxPendingMs = 20_000

/**
 * How many replicas must be in sync for a partition to accept acks=all writes under its current leader. Returns
 * `minIsrUnknown` or `minIsrPending` if the topic's value is not known.
 */
export function neededInSync(minIsr: MinIsrValues, partitions: Partitions, row: number): number {
  return neededUnder(partitions.leader[row] ?? -1, minIsr, partitions, row)
}

/**
 * How many replicas must be in sync after a failover. Any remaining replica may become leader, so this is the highest
 * requirement among their brokers. `remains` selects the remaining replicas, and defaults to all of them.
 */
export function neededAfterFailover(
  minIsr: MinIsrValues,
  partitions: Partitions,
  row: number,
  remains?: (broker: number) => boolean,
): number {
  const needed = neededInSync(minIsr, partitions, row)
  const isSameEverywhere = minIsr.differing === undefined && needed >= (minIsr.byTopic[topicAt(partitions, row)] ?? 0)
  if (needed <= minIsrUnknown || isSameEverywhere) return needed
  let highest: number | undefined
  for (const id of listOf(partitions.replicas, row)) {
    if (remains?.(id) !== false) highest = Math.max(highest ?? 0, neededUnder(id, minIsr, partitions, row))
  }
  return highest ?? needed
}

/** A topic's effective min.insync.replicas: the highest value among its leaders. `topic` is an index in the layout. */
export function effectiveMinIsr(minIsr: MinIsrValues, { layout, leader }: Partitions, topic: number): number {
  if (minIsr.differing?.inherits[topic] !== 1) return minIsr.byTopic[topic] ?? minIsrUnknown
  const { first = 0, count = 0 } = layout.topics[topic] ?? {}
  return leader.subarray(first, first + count).reduce((max, id) => Math.max(max, settingOn(id, minIsr, topic)), 0)
}

function neededUnder(leader: number, minIsr: MinIsrValues, partitions: Partitions, row: number): number {
  const setting = settingOn(leader, minIsr, topicAt(partitions, row))
  if (setting <= 1) return setting
  const replicas = listLength(partitions.replicas, row)
  return setting <= replicas || minIsr.strict.has(leader) ? setting : replicas
}

function settingOn(broker: number, { byTopic, differing }: MinIsrValues, topic: number): number {
  const ofBroker = differing?.inherits[topic] === 1 ? differing.byBroker.get(broker) : undefined
  return ofBroker ?? byTopic[topic] ?? minIsrUnknown
}

function topicAt({ layout }: Partitions, row: number): number {
  return layout.topicOf[row] ?? 0
}

/**
 * Updates the min.insync.replicas of all topics. Returns `before` itself if nothing has changed. `fromStateFile` is by
 * topic name, and is given only at startup.
 */
export function nextMinIsr(
  before: MinIsr | undefined,
  layout: Layout,
  configs: Configs | undefined,
  now: number,
  fromStateFile?: ReadonlyMap<string, number>,
): MinIsr {
  if (before?.layout === layout && before.configs === configs && now < before.settlesAt) return before
  const offered =
    fromStateFile === undefined ? before?.restored : { byName: fromStateFile, until: now + configMaxAgeMs }
  const restored = stillRestored(offered, layout, configs, now)
  const defaults = brokerDefaults(configs)
  const { byTopic, inherits, staleAt } = topicValues(layout, configs, defaults, restored, now)
  const pending = pendingTopics(before, layout, configs, byTopic, now)
  let settlesAt = staleAt
  layout.topics.forEach(({ name }, topic) => {
    const since = pending.get(name)
    if (since === undefined) return
    byTopic[topic] = minIsrPending
    settlesAt = Math.min(settlesAt, since + maxPendingMs)
  })
  // Reuse the previous array if the values are equal, so that no partition has to be judged again.
  const isSame = before?.layout === layout && sameInts(before.byTopic, byTopic)
  const strict = strictBrokers(before?.strict, configs)
  const values = valuesOf(
    isSame ? before.byTopic : byTopic,
    nextDiffering(before?.differing, defaults, inherits),
    strict,
  )
  return {
    values,
    layout,
    configs,
    restored,
    raised: strict.size === 0 ? new Map<string, Raised>() : nextRaised(before, layout, configs),
    pending,
    settlesAt,
    ...values,
  }
}

const valuesOf = memoize(
  (byTopic: Int32Array, differing: DifferingDefaults | undefined, strict: ReadonlySet<number>): MinIsrValues => {
    return { byTopic, differing, strict, complete: !byTopic.includes(minIsrUnknown) }
  },
)

/**
 * Looks up each topic's min.insync.replicas. `staleAt` is the earliest time at which one of these values goes stale, or
 * Infinity if none will.
 */
function topicValues(
  { topics }: Layout,
  configs: Configs | undefined,
  defaults: ReadonlyMap<number, number>,
  restored: RestoredMinIsr | undefined,
  now: number,
): { readonly byTopic: Int32Array; readonly inherits: Int32Array; readonly staleAt: number } {
  const highestDefault = defaults.size === 0 ? undefined : Math.max(...defaults.values())
  const byTopic = new Int32Array(topics.length)
  const inherits = new Int32Array(topics.length)
  let staleAt = restored === undefined ? Infinity : restored.until
  topics.forEach(({ name }, topic) => {
    const read = configs?.topics.get(name)
    const config = read !== undefined && now - read.observedAt <= configMaxAgeMs ? read : undefined
    if (config !== undefined) staleAt = Math.min(staleAt, config.observedAt + configMaxAgeMs + 1)
    // For an inherited value, use the defaults of all brokers rather than the value that one broker reported.
    const inherited = config?.inheritsMinIsr === true ? highestDefault : undefined
    inherits[topic] = Number(inherited !== undefined)
    byTopic[topic] = inherited ?? config?.minInsyncReplicas ?? restored?.byName.get(name) ?? minIsrUnknown
  })
  return { byTopic, inherits, staleAt }
}

/** The new topics whose config is still expected to arrive, with the time at which each was first seen. */
function pendingTopics(
  before: MinIsr | undefined,
  layout: Layout,
  configs: Configs | undefined,
  byTopic: Int32Array,
  now: number,
): MinIsr['pending'] {
  const pending = new Map<string, number>()
  const topicsBefore = before === undefined || before.layout === layout ? undefined : topicsByName(before.layout)
  layout.topics.forEach(({ name }, topic) => {
    // Do not wait for a topic whose config was already read, even if that config had no min.insync.replicas.
    if (byTopic[topic] !== minIsrUnknown || configs?.topics.has(name) === true) return
    const since = before?.pending.get(name) ?? (topicsBefore?.has(name) === false ? now : undefined)
    if (since !== undefined && now < since + maxPendingMs) pending.set(name, since)
  })
  return pending
}

function stillRestored(
  restored: RestoredMinIsr | undefined,
  layout: Layout,
  configs: Configs | undefined,
  now: number,
): RestoredMinIsr | undefined {
  if (restored === undefined || now >= restored.until) return undefined
  const topics = topicsByName(layout)
  const unread = [...restored.byName].filter(
    ([name, value]) => value > 0 && topics.has(name) && configs?.topics.has(name) !== true,
  )
  return unread.length === 0 ? undefined : { byName: new Map(unread), until: restored.until }
}

function brokerDefaults(configs: Configs | undefined): ReadonlyMap<number, number> {
  const defaults = new Map<number, number>()
  for (const [id, config] of configs?.brokers ?? []) {
    const value = defaultMinIsr(config)
    if (value !== undefined && value > 0) defaults.set(id, value)
  }
  return defaults
}

/** Returns `before` itself if nothing has changed. */
function nextDiffering(
  before: DifferingDefaults | undefined,
  byBroker: ReadonlyMap<number, number>,
  inherits: Int32Array,
): DifferingDefaults | undefined {
  if (new Set(byBroker.values()).size < 2) return undefined
  const isSame =
    before?.byBroker.size === byBroker.size &&
    [...byBroker].every(([id, value]) => before.byBroker.get(id) === value) &&
    sameInts(before.inherits, inherits)
  return isSame ? before : { byBroker, inherits }
}

function nextRaised(before: MinIsr | undefined, { topics }: Layout, configs: Configs | undefined): MinIsr['raised'] {
  const raised = new Map<string, Raised>()
  for (const { name } of topics) {
    const config = configs?.topics.get(name)
    const known = before?.raised.get(name)
    if (config === undefined) {
      if (known !== undefined) raised.set(name, known)
      continue
    }
    const { minInsyncReplicas: to = 0, minReplicationFactor: replicas = to, observedAt } = config
    if (to <= replicas) continue
    const from = known?.from ?? lastAccepted(before?.configs?.topics.get(name), config)
    if (from !== undefined) raised.set(name, { from, to, replicas, since: known?.since ?? observedAt })
  }
  return raised
}

/** The previous min.insync.replicas of the same topic, if the topic accepted acks=all writes with that value. */
function lastAccepted(before: TopicConfig | undefined, { topicId }: TopicConfig): number | undefined {
  if (before?.minInsyncReplicas === undefined || before.topicId !== topicId) return undefined
  return before.minInsyncReplicas <= (before.minReplicationFactor ?? 0) ? before.minInsyncReplicas : undefined
}

/**
 * The brokers that enforce min.insync.replicas even with fewer replicas. Returns `before` itself if the set has the
 * same members.
 */
function strictBrokers(before: ReadonlySet<number> | undefined, configs: Configs | undefined): ReadonlySet<number> {
  // Keep the previous set while no broker configs are known, as after an exporter restart or in a long outage. This
  // assumes that the brokers' Kafka versions have not changed.
  if (before !== undefined && (configs?.brokers.size ?? 0) === 0) return before
  const strict = new Set([...(configs?.brokers ?? [])].flatMap(([id, { isStrict }]) => (isStrict === true ? [id] : [])))
  return before?.size === strict.size && strict.isSubsetOf(before) ? before : strict
}

/**
 * Whether the topic's min.insync.replicas was read recently enough to grant a turn (a restart lock) that was requested
 * at `requestedAt`. If the topic inherits the broker default, the configs of all `brokers` must be recent too. A value
 * from the state file is never recent enough.
 */
export function isMinIsrFresh(
  view: Pick<View, 'configs'>,
  { name }: Pick<Topic, 'name'>,
  brokers: Iterable<number>,
  requestedAt: number,
): boolean {
  const configs = view.configs?.value
  const since = configsFreshSince(configs, requestedAt)
  const topic = configs?.topics.get(name)
  if (topic?.minInsyncReplicas === undefined || topic.observedAt < since) return false
  if (topic.inheritsMinIsr !== true) return true
  for (const id of brokers) {
    const broker = configs?.brokers.get(id)
    // A managed service may return no broker configs at all. Then rely on the topic's value alone.
    if (broker === undefined) return configs?.brokers.size === 0
    const isHidden = configs?.deniedBrokers.has(id) === true && defaultMinIsr(broker) === undefined
    if (isHidden || broker.observedAt < since) return false
  }
  return true
}
