/**
 * Counts how often a running follower has dropped out of a leader's ISRs after rejoining them. Restarts, leader changes
 * and reassignments also shrink ISRs, and do not count.
 */
import { listHas, listLength, type IntLists } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { commonCauses, type BadLink } from '../brokers/common-cause.ts'
import type { PartitionVerdicts } from './partitions.ts'
import {
  quietMs,
  recurrenceOf,
  repeatWithinMs,
  withoutOld,
  type Episode,
  type RecurrenceRule,
} from '../episodes/recurrence.ts'

/**
 * When a link (one follower that fetches from one leader) flaps. Two drops can be two unrelated pauses. The window is
 * long, because Kafka may take 45 s to shrink an ISR.
 */
const flapRule: RecurrenceRule = { windowMs: repeatWithinMs, thresholds: [{ count: 3, totalMs: 0 }] }
/**
 * Drops that are closer together than this count as one, because the partitions of one link leave the ISR over several
 * polls.
 */
const sameDropMs = 5_000
/** The longest time for which a link that stays in sync still counts as flapping. Rarer drops never reach `flapRule`. */
const maxQuietMs = 300_000

interface LinkFlaps {
  readonly follower: number
  readonly leader: number
  /** Each recent drop, the newest last. It ends when the follower rejoined, or else at once. */
  readonly drops: readonly Episode[]
  readonly hasRejoined: boolean
  /** The most partitions that one poll saw drop. */
  readonly partitions: number
  /** The topics of the newest drop. */
  readonly topics: ReadonlySet<string>
}

export type IsrFlaps = ReadonlyMap<string, LinkFlaps>

export const noIsrFlaps: IsrFlaps = new Map()

interface FlapInputs {
  readonly before: PartitionVerdicts | undefined
  readonly after: PartitionVerdicts
  /** Each partition's previous row. undefined: the partitions have not changed. */
  readonly rowsBefore: Int32Array | undefined
  /** Whether the broker is registered, and its process has not exited. */
  readonly isMember: (broker: number) => boolean
}

export function nextIsrFlaps(flaps: IsrFlaps, inputs: FlapInputs, now: number): IsrFlaps {
  const { before, after, rowsBefore, isMember } = inputs
  const changes = before === undefined || rowsBefore === undefined ? [] : isrChanges(before, after, rowsBefore)
  const isCurrent = ({ follower, leader, drops }: LinkFlaps): boolean =>
    isMember(follower) && isMember(leader) && withoutOld(drops, now).length > 0
  if (changes.length === 0 && [...flaps.values()].every(isCurrent)) return flaps
  const next = new Map(flaps)
  for (const change of changes) {
    const key = `${change.follower} ${change.leader}`
    next.set(key, withChange(flaps.get(key), change, now))
  }
  return new Map([...next].filter(([, link]) => isCurrent(link)))
}

function withChange(
  known: LinkFlaps | undefined,
  { follower, leader, left, joined, topics }: IsrChange,
  now: number,
): LinkFlaps {
  const drops = withoutOld(known?.drops ?? [], now)
  const lastDrop = drops.at(-1)
  const isNewDrop =
    left > 0 && (lastDrop === undefined || (known?.hasRejoined === true && now - lastDrop.from >= sameDropMs))
  // Only the first rejoin ends a drop. A follower also joins ISRs later, as in a reassignment.
  const ended =
    joined > 0 && lastDrop !== undefined && known?.hasRejoined !== true
      ? drops.with(-1, { ...lastDrop, until: now })
      : drops
  return {
    follower,
    leader,
    drops: isNewDrop ? [...drops, { from: now, until: now }] : ended,
    hasRejoined: joined > 0 || (!isNewDrop && known?.hasRejoined === true),
    partitions: Math.max(left, known?.partitions ?? 0),
    topics: isNewDrop || known === undefined ? topics : known.topics.union(topics),
  }
}

export interface FlappingLink extends BadLink {
  readonly topics: ReadonlySet<string>
  /** The link is part of `SharedFlaps`, so it is no evidence against its brokers. */
  readonly isShared: boolean
}

/** ISRs keep shrinking between several pairs of brokers, and no broker stands out. */
export interface SharedFlaps {
  readonly topics: readonly string[]
  readonly brokers: readonly number[]
}

export interface Flapping {
  readonly links: readonly FlappingLink[]
  readonly shared?: SharedFlaps | undefined
}

export function judgeFlaps(flaps: IsrFlaps, now: number): Flapping {
  const flapping = [...flaps.values()].flatMap((link) => {
    const recurrence = recurrenceOf(link.drops, { ...flapRule, endsAfterMs: endsAfterMsOf(link.drops) }, now)
    return recurrence === undefined ? [] : [{ link, since: recurrence.from }]
  })
  if (flapping.length === 0) return { links: [] }
  const { links: sharedLinks, shared } = sharedFlapsOf(
    flaps,
    Math.min(...flapping.map(({ link }) => link.drops.length)),
  )
  const links = flapping.map(({ link, since }) => {
    const { follower, leader, partitions, topics } = link
    return { follower, leader, since, partitions, topics, isShared: sharedLinks.has(link) }
  })
  return { links, shared }
}

/**
 * Finds the drops that are too widespread for a fault of one broker or one connection. It looks at every link with more
 * than half of a flapping link's drops, because links that drop together reach `flapRule` in different polls. A broker
 * that stands out is still the cause of its drops in other topics.
 */
const sharedFlapsOf = memoize(
  (
    flaps: IsrFlaps,
    flappingDrops: number,
  ): { readonly links: ReadonlySet<LinkFlaps>; readonly shared?: SharedFlaps } => {
    const dropping = [...flaps.values()].filter(({ drops }) => drops.length > flappingDrops / 2)
    const causes = commonCauses(
      dropping.map((link) => ({ ...link, since: 0 })),
      [],
    )
    const unexplained = dropping.filter(({ follower, leader }) => !causes.has(follower) && !causes.has(leader))
    if (brokersOf(unexplained).length <= 2) return { links: new Set() }
    const topics = new Set(unexplained.flatMap((link) => [...link.topics]))
    const links = dropping.filter((link) => link.topics.isSubsetOf(topics))
    return { links: new Set(links), shared: { topics: [...topics].sort(), brokers: brokersOf(links) } }
  },
)

function brokersOf(links: readonly LinkFlaps[]): readonly number[] {
  return [...new Set(links.flatMap(({ follower, leader }) => [follower, leader]))].sort((a, b) => a - b)
}

/**
 * How long a link must stay in sync until it no longer flaps. If it has dropped out only every few minutes, the usual
 * time proves nothing, so the link has to stay in sync for longer than between its last drops.
 */
function endsAfterMsOf(drops: readonly Episode[]): number {
  const gaps = drops.slice(1).map(({ from }, i) => from - (drops[i]?.until ?? from))
  return Math.min(maxQuietMs, Math.max(quietMs, ...gaps.slice(-2).map((gap) => 1.5 * gap)))
}

/** In how many partitions of one leader a follower has left or joined the ISR. */
interface IsrChange {
  readonly follower: number
  readonly leader: number
  left: number
  joined: number
  /** The topics whose ISRs the follower has left. */
  readonly topics: Set<string>
}

function isrChanges(before: PartitionVerdicts, after: PartitionVerdicts, rowsBefore: Int32Array): readonly IsrChange[] {
  const byLeader = new Map<number, Map<number, IsrChange>>()
  const changeOf = (follower: number, leader: number): IsrChange => {
    const byFollower = byLeader.getOrInsertComputed(leader, () => new Map())
    return byFollower.getOrInsertComputed(follower, () => ({ follower, leader, left: 0, joined: 0, topics: new Set() }))
  }
  // Compare the partition memories rather than the topologies. The memory ignores metadata from a lagging broker, which
  // would look as if a change had been undone.
  const [last, current] = [before.memory, after.memory]
  const { replicas, layout } = after.partitions
  for (let row = 0; row < rowsBefore.length; row++) {
    const rowBefore = rowsBefore[row] ?? -1
    const leader = current.leader[row] ?? -1
    if (leader < 0 || last.leader[rowBefore] !== leader) continue
    if (isFull(last.isr, before.partitions.replicas, rowBefore) && isFull(current.isr, replicas, row)) continue
    for (let i = replicas.starts[row] ?? 0; i < (replicas.starts[row + 1] ?? 0); i++) {
      const id = replicas.values[i] ?? -1
      const isInSync = listHas(current.isr, row, id)
      if (isInSync === listHas(last.isr, rowBefore, id)) continue
      const change = changeOf(id, leader)
      if (isInSync) change.joined++
      else {
        change.left++
        change.topics.add(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '')
      }
    }
  }
  return [...byLeader.values()].flatMap((byFollower) => [...byFollower.values()])
}

function isFull(isr: IntLists, replicas: IntLists, row: number): boolean {
  return listLength(isr, row) === listLength(replicas, row)
}
