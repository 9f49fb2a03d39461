/**
 * Decides which first polls a scrape should wait for. One scrape without offsets and lag would restart the `for` clause
 * of every alert on them.
 */
import { addressText } from '../../model/helpers/address.ts'
import type { FactName } from '../../model/sources.ts'
import type { Watched } from '../situation.ts'

/**
 * The longest time that the first probes, metadata and groups can take to be read, even if each request runs until its
 * deadline.
 */
const maxStartMs = 20_000

/**
 * The sources whose first poll a scrape still waits for. Empty as soon as the cluster turns out to be unreadable, so
 * that the scrape reports that at once.
 */
export function awaitedPolls({ at, view, history, judgement, sources }: Watched): readonly FactName[] {
  if (at.mono - history.startedAt >= maxStartMs || judgement.reachable === false) return []
  const isUnasked = (name: FactName): boolean => sources.has(name) && sources.get(name)?.hasAsked !== true
  if (!judgement.hasMetadata) return isUnasked('topology') ? ['topology'] : []
  // Also wait if a poll is older than the probes, because a poll asks only the brokers that had responded to a probe
  // when it began.
  const isProbing = [...view.knownBrokers.values()].some(
    ({ address }) => address !== undefined && history.liveness?.targets.has(addressText(address)) !== true,
  )
  const probedAt = isProbing ? Infinity : history.changedAt.liveness
  return (['offsets', 'groups'] as const).filter(
    (name) => isUnasked(name) || (view[name]?.at.mono ?? Infinity) < probedAt,
  )
}
