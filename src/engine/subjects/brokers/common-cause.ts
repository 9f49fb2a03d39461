/**
 * Finds the brokers that bad replication links have in common. One bad link never names a broker, because the fault may
 * be at either end or in between.
 */
import { groupBy } from '../../../model/helpers/group-by.ts'

interface ReplicationLink {
  readonly follower: number
  readonly leader: number
}

export interface BadLink extends ReplicationLink {
  /** `mono` ms. */
  readonly since: number
  readonly partitions: number
  /** As in `GoodLink`, from before the link failed. */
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

/** With one peer, the peer is as likely to be the cause. */
const minPeers = 2

/** One fault may reach a broker's links this far apart: one poll at the calm pace. */
const spreadMs = 5_000

/**
 * A broker is a suspect if its links to several peers are bad, and no link in the same direction has worked since. A
 * suspect is named only if it explains a link that no other suspect explains. For example, two broken followers make
 * their healthy leader a suspect too, and if all links are bad then no broker stands out.
 */
export function commonCauses(bad: readonly BadLink[], good: readonly GoodLink[]): ReadonlyMap<number, CommonCause> {
  const causes = new Map<number, CommonCause>()
  if (bad.length < minPeers) return causes
  const asFollower = unrefutedLinks('follower', bad, good)
  const asLeader = unrefutedLinks('leader', bad, good)
  const linksOf = (id: number) => [...(asFollower.get(id) ?? []), ...(asLeader.get(id) ?? [])]
  const peerOf = (id: number, { follower, leader }: ReplicationLink): number => (follower === id ? leader : follower)
  const suspects = new Set(
    [...asFollower.keys(), ...asLeader.keys()].filter(
      (id) => new Set(linksOf(id).map((link) => peerOf(id, link))).size >= minPeers,
    ),
  )
  /** The peers on the broker's bad links that none of `others` explains. */
  const ownPeers = (id: number, others: ReadonlySet<number>): number => {
    const isExplained = (link: ReplicationLink): boolean => {
      const peer = peerOf(id, link)
      return others.has(peer) && (link.follower === peer ? asFollower : asLeader).has(peer)
    }
    return new Set(linksOf(id).flatMap((link) => (isExplained(link) ? [] : [peerOf(id, link)]))).size
  }
  const likely = new Set([...suspects].filter((id) => ownPeers(id, suspects) > 0))
  // A link between two likely causes is evidence against neither.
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

/** Broker id -> the bad links in which it has this role, unless a link with that role has worked since they failed. */
function unrefutedLinks(
  side: Side,
  bad: readonly BadLink[],
  good: readonly GoodLink[],
): ReadonlyMap<number, readonly BadLink[]> {
  const goodByBroker = groupBy(good, (link) => link[side])
  const isRefuted = (id: number, since: number): boolean =>
    goodByBroker.get(id)?.some(({ copiedAfter }) => copiedAfter >= since) === true
  return new Map([...groupBy(bad, (link) => link[side])].filter(([id, links]) => !isRefuted(id, earliest(links))))
}

/** A link that failed while the broker's other links went on working had a fault of its own, and does not date this one. */
function commonStart(links: readonly BadLink[]): number {
  const workedAt = Math.max(...links.map(({ since, copiedAfter = -Infinity }) => Math.min(since, copiedAfter)))
  return earliest(links.filter(({ since }) => since >= workedAt - spreadMs))
}

function earliest(links: readonly BadLink[]): number {
  return Math.min(...links.map(({ since }) => since))
}

/**
 * A lower bound. Links to different leaders carry different partitions, but the followers of one leader may all wait
 * for the same partitions.
 */
function partitionsOf(asFollower: readonly BadLink[], asLeader: readonly BadLink[]): number {
  const followed = asFollower.reduce((sum, { partitions }) => sum + partitions, 0)
  return followed + Math.max(0, ...asLeader.map(({ partitions }) => partitions))
}
