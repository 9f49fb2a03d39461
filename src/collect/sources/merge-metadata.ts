/**
 * Merges the Metadata responses of brokers that disagree into one topology, and counts the disagreements.
 */
import { pickLists, type IntLists } from '../../model/helpers/int-lists.ts'
import {
  hiddenLeader,
  mapRows,
  sameLayout,
  type BrokerNode,
  type ClusterMetadata,
  type Topology,
} from '../../model/facts/topology.ts'

export interface MetadataResponse {
  /** The `host:port` of the broker that responded. */
  readonly from: string
  readonly metadata: ClusterMetadata
}

/** The topology according to a single broker. */
export function topologyFrom({ from, metadata }: MetadataResponse): Topology {
  return { ...metadata, respondedFrom: [from], leaderDisagreements: 0, topicDisagreements: 0 }
}

/**
 * Merges the responses. Brokers, controller and topics come from the response that `byAuthority` ranks first. Each
 * partition comes from the response that has the highest leader epoch for it (Metadata v7 and newer). That is because
 * an isolated broker keeps reporting old leaders with old epochs.
 */
export function mergeMetadata(
  answers: readonly [MetadataResponse, ...MetadataResponse[]],
  kraft: boolean,
  /** The broker whose response was the most authoritative in the last poll. */
  lastFrom?: string,
): Topology {
  const sorted = byAuthority(answers, kraft, lastFrom)
  const principal = sorted[0]
  const { partitions, leaderDisagreements } = mergeColumns(sorted)
  const allBrokers = sorted.flatMap(({ metadata }) => metadata.brokers)
  return {
    ...principal.metadata,
    // Add the partition leaders that are missing from the top-ranked response's broker list. Leaders can be missing
    // while a listener is being renamed, because each broker then lists only the brokers with the same listener name.
    brokers: withLeaders(principal.metadata.brokers, allBrokers, partitions.leader),
    partitions,
    respondedFrom: sorted.map(({ from }) => from),
    leaderDisagreements,
    topicDisagreements: countTopicDisagreements(sorted),
  }
}

/**
 * Adds the partition leaders that are missing from `brokers`, taking them from `others`. Returns `brokers` itself if
 * nothing is added.
 */
export function withLeaders(
  brokers: readonly BrokerNode[],
  others: readonly BrokerNode[],
  leaderIds: Iterable<number>,
): readonly BrokerNode[] {
  const known = new Map(brokers.map((broker) => [broker.id, broker]))
  const leaders = new Set(leaderIds)
  for (const broker of others) {
    if (!known.has(broker.id) && leaders.has(broker.id)) known.set(broker.id, broker)
  }
  return known.size === brokers.length ? brokers : [...known.values()].sort((a, b) => a.id - b.id)
}

/** Merges the partitions that the first response lists. For each partition, the highest leader epoch wins. */
function mergeColumns([{ metadata: principal }, ...others]: readonly [MetadataResponse, ...MetadataResponse[]]) {
  const first = principal.partitions
  const { layout, leader } = first
  /**
   * For each partition, `from` is the index of the chosen response, and `rows` is the partition's index in that
   * response.
   */
  const from = new Int32Array(leader.length)
  const rows = mapRows(layout, layout)
  const epoch = first.leaderEpoch.slice()
  const mergedLeader = leader.slice()
  const differs = new Uint8Array(leader.length)
  others.forEach(({ metadata: { partitions: other } }, i) => {
    const otherRows = mapRows(other.layout, layout)
    for (let row = 0; row < leader.length; row++) {
      const otherRow = otherRows[row] ?? -1
      if (otherRow < 0) continue
      const otherLeader = other.leader[otherRow] ?? hiddenLeader
      const isHidden = mergedLeader[row] === hiddenLeader
      if (otherLeader !== leader[row] && otherLeader !== hiddenLeader && leader[row] !== hiddenLeader) differs[row] = 1
      const newer = (other.leaderEpoch[otherRow] ?? -1) - (epoch[row] ?? -1)
      if (newer < 0 || (newer === 0 && (!isHidden || otherLeader < 0))) continue
      epoch[row] = other.leaderEpoch[otherRow] ?? -1
      mergedLeader[row] = otherLeader
      from[row] = i + 1
      rows[row] = otherRow
    }
  })
  const leaderDisagreements = differs.reduce((sum, flag) => sum + flag, 0)
  if (from.every((answer) => answer === 0)) return { partitions: first, leaderDisagreements }
  const lists = (column: 'replicas' | 'isr' | 'offline'): IntLists =>
    pickLists([first[column], ...others.map(({ metadata }) => metadata.partitions[column])], from, rows)
  return {
    partitions: {
      layout,
      leader: mergedLeader,
      leaderEpoch: epoch,
      replicas: lists('replicas'),
      isr: lists('isr'),
      offline: lists('offline'),
    },
    leaderDisagreements,
  }
}

/**
 * Sorts the responses, most trustworthy first. The criteria are, in this order:
 * 1. How many responses agree with it. ZooKeeper mode compares the controller id. KRaft mode compares the list of
 *    brokers, because the controller id is random there.
 * 2. The newest leader epochs.
 * 3. The broker that ranked first in the last poll.
 * 4. The address.
 *
 * The order must be stable between polls. Brokers learn of a new ISR at different times, so switching between brokers
 * would count each change twice.
 */
function byAuthority(
  answers: readonly [MetadataResponse, ...MetadataResponse[]],
  kraft: boolean,
  lastFrom: string | undefined,
): readonly [MetadataResponse, ...MetadataResponse[]] {
  const voteOf = ({ metadata: { controllerId, brokers } }: MetadataResponse): string =>
    kraft ? brokers.map(({ id }) => id).join() : String(controllerId)
  const votes = new Map<string, number>()
  for (const answer of answers) votes.set(voteOf(answer), (votes.get(voteOf(answer)) ?? 0) + 1)
  const rank = (answer: MetadataResponse): number =>
    !kraft && answer.metadata.controllerId < 0 ? 0 : (votes.get(voteOf(answer)) ?? 0)
  const isLast = ({ from }: MetadataResponse): number => Number(from === lastFrom)
  const [first, ...rest] = answers
    .map((answer) => {
      const epochs = answer.metadata.partitions.leaderEpoch.reduce((sum, epoch) => sum + Math.max(0, epoch), 0)
      return { answer, rank: rank(answer), epochs }
    })
    .sort(
      (a, b) =>
        b.rank - a.rank ||
        b.epochs - a.epochs ||
        isLast(b.answer) - isLast(a.answer) ||
        (a.answer.from < b.answer.from ? -1 : 1),
    )
    .map(({ answer }) => answer)
  return [first ?? answers[0], ...rest]
}

function countTopicDisagreements(answers: readonly MetadataResponse[]): number {
  const first = answers[0]?.metadata.partitions.layout
  if (first === undefined || answers.every(({ metadata }) => sameLayout(metadata.partitions.layout, first))) return 0
  const lists = new Map<string, number>()
  for (const { metadata } of answers) {
    for (const { name } of metadata.partitions.layout.topics) lists.set(name, (lists.get(name) ?? 0) + 1)
  }
  return [...lists.values()].filter((count) => count < answers.length).length
}
