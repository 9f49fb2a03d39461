/**
 * Describes partitions for people: as the subject of a sentence, and as the list of affected topics on the status page.
 */
import { runningLeaders } from '../../engine/questions/what-if/pending-failover.ts'
import { health as states, brokenTopics, type PartitionHealth } from '../../engine/subjects/partitions/health.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { count, ranges } from '../../model/text/text.ts'
import { topicsByName } from '../../model/facts/topology.ts'
import type { State } from '../../engine/store.ts'
import { isFromFirstReading } from '../../engine/questions/partitions/affected.ts'
import { electionText } from './election-loss.ts'

export interface PartitionSubject {
  readonly text: string
  readonly count: number
}

/**
 * Names the matching partitions as the subject of a sentence: `partition orders-2`, `3 partitions of orders` or `14
 * partitions of 3 topics`. `withTotal` adds how many partitions those topics have: `3 of 6 partitions of orders`.
 */
export function subjectOf(
  { layout }: Pick<PartitionHealth, 'layout'>,
  matches: (row: number) => boolean,
  { withTotal = false } = {},
): PartitionSubject {
  let topics = 0
  let total = 0
  let lastTopic: number | undefined
  let number = 0
  let first = -1
  for (let row = 0; row < layout.partition.length; row++) {
    if (!matches(row)) continue
    if (first < 0) first = row
    number++
    // The partitions of a topic are adjacent rows.
    if (layout.topicOf[row] === lastTopic) continue
    lastTopic = layout.topicOf[row]
    topics++
    if (withTotal) total += layout.topics[lastTopic ?? -1]?.count ?? 0
  }
  const name = layout.topics[layout.topicOf[first] ?? -1]?.name ?? ''
  if (number === 1) return { text: `partition ${name}-${layout.partition[first] ?? 0}`, count: 1 }
  const owner = topics === 1 ? name : `${topics} topics`
  if (!withTotal) return { text: `${count(number, 'partition')} of ${owner}`, count: number }
  const whole = total === 2 ? 'both' : `all ${total}`
  return { text: `${number === total ? whole : `${number} of ${total}`} partitions of ${owner}`, count: number }
}

/** `2 partitions of orders and 33 internal partitions`: one sum would hide the users' topic. */
function withUsersFirst(health: PartitionHealth, matches: (row: number) => boolean): PartitionSubject {
  const { topics, topicOf } = health.layout
  const all = subjectOf(health, matches)
  const ofUsers = subjectOf(health, (row) => matches(row) && topics[topicOf[row] ?? -1]?.internal !== true)
  if (ofUsers.count === 0 || ofUsers.count === all.count) return all
  return { ...all, text: `${ofUsers.text} and ${count(all.count - ofUsers.count, 'internal partition')}` }
}

const subjectsByState = memoize<PartitionHealth, Map<number, PartitionSubject>>(() => new Map())

/** Names the partitions that are in a health state. */
export function subjectIn(health: PartitionHealth, state: number): PartitionSubject {
  const subjects = subjectsByState(health)
  return subjects.getOrInsertComputed(state, () => withUsersFirst(health, (row) => health.state[row] === state))
}

const maxTopics = 10

const brokenStates = [
  [states.leaderless, 'leaderless', () => 'no leader'],
  [
    states.unreachableLeader,
    'unreachable_leader',
    (their: string, isRunning: boolean) => `${their} leader does not ${isRunning ? 'serve clients' : 'answer'}`,
  ],
  [states.underMinIsr, 'under_min_isr', () => 'under min ISR: writes with acks=all are rejected'],
] as const

/**
 * For each internal topic, the effect of its outage on clients. The topic's name alone would not show that effect,
 * because clients use these topics only indirectly.
 */
const clientEffects = new Map([
  ['__consumer_offsets', 'consumer groups are stalled'],
  ['__transaction_state', 'transactions are stalled'],
  ['__share_group_state', 'share groups are stalled'],
])

export function clientEffectOf({ judgement }: State, topic: string): string | undefined {
  // Do not say "consumer groups are stalled" if the affected partitions of __consumer_offsets store no group's offsets.
  return topic === '__consumer_offsets' && judgement.stalledGroups?.length === 0 ? undefined : clientEffects.get(topic)
}

/** The partitions of one topic that are in the same bad state. Part of the public JSON. */
export interface BrokenPartitions {
  readonly topic: string
  readonly state: 'leaderless' | 'unreachable_leader' | 'under_min_isr'
  /** Partition numbers, such as `0-3, 7`. */
  readonly partitions: string
  readonly count: number
  /** How many partitions the topic has in total. */
  readonly of: number
  readonly since: string
  /** The exporter found this state when it started, so the state can be older than `since`. */
  readonly mayBeOlder?: true
  readonly text: string
  /** What an unclean election would lose, as sentences. */
  readonly electionLoss?: string | undefined
}

/**
 * The affected topics: internal ones first, then by the number of affected partitions, so that small offline topics do
 * not hide a large one that rejects writes.
 */
const mostAffectedTopics = memoize((health: PartitionHealth) =>
  brokenTopics(health).sort(
    (a, b) => Number(b.internal) - Number(a.internal) || b.unavailable + b.underMinIsr - a.unavailable - a.underMinIsr,
  ),
)

/** The offline and under-min-ISR partitions of the most affected topics. `more` counts the topics left out. */
export function brokenPartitions(state: State): {
  readonly topics: readonly BrokenPartitions[]
  readonly more: number
} {
  const { health } = state.judgement
  if (health === undefined) return { topics: [], more: 0 }
  const lossOf = electionText(state)
  const { misrouted, refusing } = runningLeaders(state)
  const running = [...misrouted, ...refusing]
  const broken = mostAffectedTopics(health)
  const byName = topicsByName(health.layout)
  // Internal topics always get a place, but after the users' topics.
  const shown = broken.slice(0, maxTopics).sort((a, b) => Number(a.internal) - Number(b.internal))
  const topics = shown.flatMap(({ name }) => {
    const { first = 0, count: of = 0 } = byName.get(name) ?? {}
    return brokenStates.flatMap(([code, stateName, what]) => {
      const rows = Array.from({ length: of }, (_, i) => first + i).filter((row) => health.state[row] === code)
      if (rows.length === 0) return []
      const partitions = ranges(rows.map((row) => health.layout.partition[row] ?? 0))
      const sinceMs = rows.reduce(
        (earliest, row) => Math.min(earliest, health.unusableSince[row] ?? Infinity),
        Infinity,
      )
      const isRunning = rows.some((row) => running.includes(state.judgement.partitions?.leader[row] ?? -1))
      const since = new Date(sinceMs).toISOString()
      const age = isFromFirstReading(state, sinceMs) && ({ mayBeOlder: true } as const)
      const effect = clientEffectOf(state, name)
      const stateText = what(rows.length === 1 ? 'its' : 'their', isRunning)
      const text = `${stateText}${effect === undefined ? '' : `: ${effect}`}`
      const electionLoss = code === states.leaderless ? lossOf(rows) : undefined
      return [{ topic: name, state: stateName, partitions, count: rows.length, of, since, ...age, text, electionLoss }]
    })
  })
  return { topics, more: Math.max(0, broken.length - maxTopics) }
}
