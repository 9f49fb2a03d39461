/**
 * Finds the brokers that bad replication links have in common. One bad link never names a broker, because the fault may
 * be at either end or in between.
 */

interface ReplicationLink {
  readonly follower: number
  readonly leader: number
}

export interface BadLink extends ReplicationLink {
  /** `mono` ms. */
  readonly since: number
  readonly partitions: number
  /** The link last carried records at some moment after this time (`mono` ms), before it failed. */
  readonly copiedAfter?: number
}

export interface GoodLink extends ReplicationLink {
  /** The link has carried records at some moment after this time, in `mono` ms. */
  readonly copiedAfter: number
}

type Side = keyof ReplicationLink

export interface CommonCause {
  /** The broker's role in the bad links. */
  readonly side: Side | 'both'
  /** `mono` ms. */
  readonly since: number
  readonly partitions: number
}

/**
 * A broker is named as the cause only if its links to at least this many peers are bad. With a single peer, that peer
 * is just as likely to be the cause.
 */
const minPeers = 2

/**
 * Links that fail within this time of each other may have failed for the same reason. The time is one normal poll
 * interval.
 */
const spreadMs = 5_000

/**
 * Returns the brokers that cause the bad links, by id. A broker is a candidate if its links to several peers are bad,
 * and none of its links in the same direction has worked since. A candidate is named only if it explains a link that no
 * other candidate explains. For example, two broken followers make their healthy leader a candidate too, and if all
 * links are bad then no broker stands out. A follower that `hangs` copies nothing even from a healthy leader, so its
 * links do not count against the leader.
 */
export function commonCauses(
  bad: readonly BadLink[],
  good: readonly GoodLink[],
  hangs: (broker: number) => boolean = () => false,
): ReadonlyMap<number, CommonCause> {
  const causes = new Map<number, CommonCause>()
  if (bad.length < minPeers) return causes
  const asFollower = unrefutedLinks('follower', bad, good)
  const ofWorkingFollowers = bad.filter(({ follower }) => !hangs(follower))
  const asLeader = unrefutedLinks('leader', ofWorkingFollowers, good)
  const linksOf = (id: number) => [...(asFollower.get(id) ?? []), ...(asLeader.get(id) ?? [])]
  const peerOf = (id: number, { follower, leader }: ReplicationLink): number => (follower === id ? leader : follower)
  const suspects = new Set(
    [...asFollower.keys(), ...asLeader.keys()].filter(
      (id) => new Set(linksOf(id).map((link) => peerOf(id, link))).size >= minPeers,
    ),
  )
  /** Counts the broker's peers on those bad links that no broker in `others` explains. */
  const ownPeers = (id: number, others: ReadonlySet<number>): number => {
    const isExplained = (link: ReplicationLink): boolean => {
      const peer = peerOf(id, link)
      return others.has(peer) && (link.follower === peer ? asFollower : asLeader).has(peer)
    }
    return new Set(linksOf(id).flatMap((link) => (isExplained(link) ? [] : [peerOf(id, link)]))).size
  }
  const likely = new Set([...suspects].filter((id) => ownPeers(id, suspects) > 0))
  // A bad link between two likely causes is evidence against neither broker, so each is named only if it has enough
  // other bad links.
  for (const id of [...likely].filter((each) => ownPeers(each, likely) >= minPeers).sort((a, b) => a - b)) {
    const links = linksOf(id)
    const oneSide = asFollower.has(id) ? 'follower' : 'leader'
    causes.set(id, {
      side: asFollower.has(id) && asLeader.has(id) ? 'both' : oneSide,
      since: commonStart(links),
      partitions: partitionsOf(asFollower.get(id) ?? [], asLeader.get(id) ?? []),
    })
  }
  return causes
}

/**
 * Broker id -> the bad links in which the broker has this role (leader or follower). They are left out if another link
 * in which it has the same role has worked since they failed.
 */
function unrefutedLinks(
  side: Side,
  bad: readonly BadLink[],
  good: readonly GoodLink[],
): ReadonlyMap<number, readonly BadLink[]> {
  const goodByBroker = Map.groupBy(good, (link) => link[side])
  const isRefuted = (id: number, since: number): boolean =>
    goodByBroker.get(id)?.some(({ copiedAfter }) => copiedAfter >= since) === true
  return new Map([...Map.groupBy(bad, (link) => link[side])].filter(([id, links]) => !isRefuted(id, earliest(links))))
}

/**
 * When the broker's fault began (`mono` ms). A link that failed while the broker's other links kept working is ignored,
 * because it had a separate, earlier fault.
 */
function commonStart(links: readonly BadLink[]): number {
  const workedAt = Math.max(...links.map(({ since, copiedAfter = -Infinity }) => Math.min(since, copiedAfter)))
  return earliest(links.filter(({ since }) => since >= workedAt - spreadMs))
}

function earliest(links: readonly BadLink[]): number {
  return Math.min(...links.map(({ since }) => since))
}

/**
 * A lower bound for the number of affected partitions. Links to different leaders carry different partitions, so they
 * are added up. The followers of one leader may all wait for the same partitions, so only the largest of those links
 * counts.
 */
function partitionsOf(asFollower: readonly BadLink[], asLeader: readonly BadLink[]): number {
  const followed = asFollower.reduce((sum, { partitions }) => sum + partitions, 0)
  return followed + Math.max(0, ...asLeader.map(({ partitions }) => partitions))
}
