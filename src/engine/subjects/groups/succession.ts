/** Recognizes the groups of an application that generates a new id at each start, and which of them are replaced. */
import { brieflyMs } from './times.ts'
import { hasNoConsumers, type GroupUsage } from './usage.ts'

const generatedPart = new RegExp(
  [
    // A UUID, also without its dashes.
    '[0-9a-f]{8}(?:[-_]?[0-9a-f]{4}){3}[-_]?[0-9a-f]{12}',
    // The end of the name of a Deployment's pod.
    '-[bcdf4-9]{8,10}-[bcdfghj-np-tv-xz24-9]{5}(?![a-z0-9])',
    // A container's id, or a random number in hex.
    '(?<![a-z0-9])(?=[a-f]{0,31}[0-9])(?=[0-9]{0,31}[a-f])[0-9a-f]{8,64}(?![a-z0-9])',
    // A Unix time, or a longer number. Other numbers are often the ids of tenants or accounts.
    '(?<![0-9])(?:(?:1[5-9]|2[01])[0-9]{8}|[0-9]{13,20})(?![0-9])',
  ].join('|'),
  'gi',
)

/**
 * The id without its generated parts: `billing-1700000000` gives `billing-*`. undefined if it has none, as
 * `billing-42`.
 */
export function stemOf(id: string): string | undefined {
  const stem = id.replace(generatedPart, '*')
  return stem === id ? undefined : stem
}

/**
 * Sets `successor` on each stopped group that has been replaced. A successor has the same stem, and has committed in
 * one of the same topics.
 */
export function linkSuccessors(byId: Map<string, GroupUsage>, nowMs: number): void {
  const newest = new Map<string, { readonly id: string; readonly usage: GroupUsage }>()
  const stopped: (readonly [string, GroupUsage])[] = []
  byId.forEach((usage, id) => {
    if (usage.stem === undefined || usage.successor !== undefined) return
    if (hasNoConsumers(usage, nowMs)) stopped.push([id, usage])
    if (usage.usedAt === undefined) return
    for (const key of keysOf(usage)) {
      if (usage.observedSince > (newest.get(key)?.usage.observedSince ?? -Infinity)) newest.set(key, { id, usage })
    }
  })
  for (const [id, usage] of stopped) {
    const next = keysOf(usage)
      .map((key) => newest.get(key))
      .find((candidate) => candidate !== undefined && replaces(candidate.usage, usage))
    if (next === undefined) continue
    byId.set(id, { ...usage, successor: next.id })
    // The successor inherits the creation time. Otherwise, a release that crashes after a minute would fail
    // `isRegular`.
    const successor = byId.get(next.id) ?? next.usage
    if (usage.usedAt !== undefined && (usage.createdAt ?? -Infinity) < (successor.createdAt ?? -Infinity))
      byId.set(next.id, { ...successor, createdAt: usage.createdAt })
  }
}

function keysOf({ stem = '', topics }: GroupUsage): readonly string[] {
  return topics.filter(({ partitions }) => partitions > 0).map(({ topic }) => `${topic} ${stem}`)
}

/**
 * Whether `next` has taken over from the stopped group, and is not a second instance beside it. Their overlap may be at
 * most 15 min, and at most half of the stopped group's life.
 *
 * Example: a group that ran for a day and stopped 2 min after `next` appeared is replaced. One that ran for 3 min, 2 of
 * them beside `next`, is not. Allowing a longer overlap would hide a dead instance, and a shorter one would alert after
 * deployments.
 */
function replaces(next: GroupUsage, { usedAt, createdAt = -Infinity, observedSince }: GroupUsage): boolean {
  const isNewer = next.observedSince > observedSince || (next.createdAt ?? -Infinity) > createdAt
  if (!isNewer || usedAt === undefined) return isNewer
  const overlapMs = usedAt - next.observedSince
  return (next.usedAt ?? -Infinity) > usedAt && overlapMs <= Math.min(brieflyMs, (usedAt - createdAt) / 2)
}
