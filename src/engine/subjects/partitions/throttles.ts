/**
 * Decides which replicas a replication throttle (KIP-73) slows down. A throttle has two parts: a topic
 * config lists the replicas, and a broker config sets the rate.
 */
import {
  throttledReplicasKeys,
  throttleRateKeys,
  type BrokerConfig,
  type Configs,
  type ThrottleSide,
} from '../../../model/facts/configs.ts'
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Partitions } from '../../../model/facts/topology.ts'

export interface Throttles {
  /** Follower's broker id -> the rows in which its replica is out of sync and throttled. */
  readonly rowsByFollower: ReadonlyMap<number, ReadonlySet<number>>
  /**
   * For each follower in `rowsByFollower`: the rows in which its replica is in the ISR and listed as throttled. A
   * follower does not know the ISR, and throttles every listed replica that lags. So these replicas stall writes while
   * its out-of-sync replicas use up the rate.
   */
  readonly inSyncRows: ReadonlyMap<number, ReadonlySet<number>>
  /** Broker id -> the lower of its two rates in bytes a second, or undefined if Kafka hides them. */
  readonly rates: ReadonlyMap<number, number | undefined>
  /** The topics that list throttled replicas. */
  readonly topics: readonly string[]
  readonly keys: ThrottleKeys
}

/** The config keys that are set, by broker id and by topic. kafka-configs.sh refuses to delete a key that is not set. */
export interface ThrottleKeys {
  readonly brokers: ReadonlyMap<number, readonly string[]>
  /** The rates that are set for all brokers, with --entity-default. */
  readonly clusterDefaults?: readonly string[]
  readonly topics: ReadonlyMap<string, readonly string[]>
}

const sides: readonly ThrottleSide[] = ['leader', 'follower']

export const noThrottles: Throttles = {
  rowsByFollower: new Map(),
  inSyncRows: new Map(),
  rates: new Map(),
  topics: [],
  keys: { brokers: new Map(), topics: new Map() },
}

export function judgeThrottles(partitions: Partitions, configs: Configs | undefined): Throttles {
  if (configs === undefined) return noThrottles
  const { layout, leader, replicas, isr } = partitions
  const rowsByFollower = new Map<number, Set<number>>()
  const inSync = new Map<number, Set<number>>()
  const topics: string[] = []
  const isAnyOutOfSync = isr.values.length < replicas.values.length
  for (const { name, first, count } of layout.topics) {
    const lists = configs.topics.get(name)?.throttledReplicas
    if (lists === undefined) continue
    topics.push(name)
    const throttles = (side: ThrottleSide, row: number, broker: number): boolean => {
      const listed = parseLists(lists)[side]
      const isListed = listed.has('*') || listed.has(`${layout.partition[row] ?? -1}:${broker}`)
      return isListed && mayHaveRate(configs, broker, side)
    }
    for (let row = first; isAnyOutOfSync && row < first + count; row++) {
      const leaderId = leader[row] ?? -1
      if (leaderId < 0) continue
      for (const id of listOf(replicas, row)) {
        const isInSync = listHas(isr, row, id)
        if (id === leaderId || !(throttles('follower', row, id) || (!isInSync && throttles('leader', row, leaderId))))
          continue
        const rows = isInSync ? inSync : rowsByFollower
        rows.getOrInsertComputed(id, () => new Set()).add(row)
      }
    }
  }
  const inSyncRows = new Map([...inSync].filter(([id]) => rowsByFollower.has(id)))
  return topics.length === 0
    ? noThrottles
    : { rowsByFollower, inSyncRows, rates: ratesOf(configs), topics, keys: keysOf(configs, topics) }
}

/** A list is `*`, or entries of the form `partition:broker`. */
const parseLists = memoize((lists: Readonly<Record<ThrottleSide, string>>) => {
  const entriesOf = (text: string): ReadonlySet<string> => new Set(text.split(',').map((entry) => entry.trim()))
  return { leader: entriesOf(lists.leader), follower: entriesOf(lists.follower) }
})

/**
 * Whether the broker may have a throttle rate. True if its configs cannot be read, because the topic's list of
 * throttled replicas is then the only evidence.
 */
function mayHaveRate({ brokers, deniedBrokers }: Configs, id: number, side: ThrottleSide): boolean {
  const config = brokers.get(id)
  return config === undefined || deniedBrokers.has(id) || rateOf(config, side) !== undefined
}

/** `hidden`: the rate is set, but this Kafka version treats it as sensitive. undefined: no rate is set. */
function rateOf({ values, sensitiveKeys }: BrokerConfig, side: ThrottleSide): number | 'hidden' | undefined {
  const key = throttleRateKeys[side]
  if (sensitiveKeys?.has(key) === true) return 'hidden'
  // The default, Long.MAX_VALUE, has 19 digits and means unlimited.
  const text = values.get(key)
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : undefined
}

function ratesOf({ brokers }: Configs): Throttles['rates'] {
  const rates = new Map<number, number | undefined>()
  for (const [id, config] of [...brokers].sort(([a], [b]) => a - b)) {
    const set = [rateOf(config, 'leader'), rateOf(config, 'follower')].filter((rate) => rate !== undefined)
    const known = set.filter((rate) => rate !== 'hidden')
    if (set.length > 0) rates.set(id, known.length === 0 ? undefined : Math.min(...known))
  }
  return rates
}

function keysOf(configs: Configs, topics: readonly string[]): ThrottleKeys {
  const ofBroker = (config: BrokerConfig): readonly string[] =>
    sides.filter((side) => rateOf(config, side) !== undefined).map((side) => throttleRateKeys[side])
  const ofTopic = (name: string): readonly string[] =>
    sides
      .filter((side) => configs.topics.get(name)?.throttledReplicas?.[side] !== '')
      .map((side) => throttledReplicasKeys[side])
  const setOn = (config: BrokerConfig, isDefault: boolean): readonly string[] =>
    ofBroker(config).filter((key) => (config.clusterDefaultKeys?.has(key) ?? false) === isDefault)
  const brokers = [...configs.brokers].map(([id, config]) => [id, setOn(config, false)] as const)
  return {
    clusterDefaults: [...new Set([...configs.brokers.values()].flatMap((config) => setOn(config, true)))].sort(),
    brokers: new Map(brokers.filter(([, keys]) => keys.length > 0)),
    topics: new Map(topics.map((name) => [name, ofTopic(name)])),
  }
}
