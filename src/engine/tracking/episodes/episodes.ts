/** Advances each server's record of episodes (subjects/episodes/), and judges it. */
import { isDeepStrictEqual } from 'node:util'
import { isContradicted } from '../../questions/servers/reachability.ts'
import type { Situation } from '../../situation.ts'
import { isOwnTrouble } from '../../subjects/episodes/own-trouble.ts'
import { withoutOld } from '../../subjects/episodes/recurrence.ts'
import {
  instabilityOf,
  joinedSince,
  noEpisodes,
  withEpisode,
  withoutRollingUpdates,
  type EpisodeRecord,
  type EpisodeRecords,
} from '../../subjects/episodes/server-episodes.ts'
import { lifecycleKey, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import { hasLossyLink } from './lossy-link.ts'
import { currentEpisodeOf, isStoppedInTurn, slowProbeMsOf } from './observations.ts'

/** Returns the same map if no record has changed. `previousAt` is the time of the previous judgement (`mono` ms). */
export function nextEpisodeRecords(situation: Situation, previousAt: number): EpisodeRecords {
  const { lives, episodes: before } = situation.history
  const records = new Map(before)
  for (const [key, lifecycle] of lives) {
    const record = observed(before.get(key) ?? noEpisodes, lifecycle, situation, previousAt)
    if (record !== noEpisodes) records.set(key, record)
  }
  for (const [key, record] of records) {
    const lifecycle = lives.get(key)
    if (lifecycle !== undefined) records.set(key, judged(record, lifecycle, records, situation))
    else if (isOutdated(record, situation)) records.delete(key)
  }
  const isSame = records.size === before.size && [...records].every(([key, record]) => before.get(key) === record)
  return isSame ? before : records
}

/** Whether the record of an unlisted server can go. A restored record has to wait until a source lists its server. */
function isOutdated({ episodes, failures }: EpisodeRecord, { at }: Situation): boolean {
  return failures.length === 0 && withoutOld(episodes, at.mono).length === 0
}

function observed(
  record: EpisodeRecord,
  lifecycle: ServerLifecycle,
  situation: Situation,
  previousAt: number,
): EpisodeRecord {
  const last = record.episodes.at(-1)
  const lastedUntilNow = last !== undefined && last.until >= previousAt
  const takenBack = (): EpisodeRecord => ({ ...record, episodes: record.episodes.slice(0, -1) })
  if (isStoppedInTurn(lifecycle, situation)) return lastedUntilNow ? takenBack() : record
  if (isContradicted(situation, lifecycle)) return lastedUntilNow && !last.isConfirmed ? takenBack() : record

  const seen = currentEpisodeOf(lifecycle, record, situation)
  const probeMs = slowProbeMsOf(lifecycle, situation)
  if (seen === undefined) return probeMs === record.probeMs ? record : { ...record, probeMs }
  const next = { ...withEpisode(record, seen), probeMs }
  // Slow responses that have lasted are one fault with a finding of its own, even if some responses were prompt.
  const { slowness } = situation.judgement.brokers.get(Number(lifecycle.id)) ?? {}
  return seen.symptom === 'slow' && slowness?.hasLasted === true ? joinedSince(next, slowness.since) : next
}

function judged(
  record: EpisodeRecord,
  lifecycle: ServerLifecycle,
  records: EpisodeRecords,
  situation: Situation,
): EpisodeRecord {
  const { at, history } = situation
  if (record.episodes.length === 0 && record.instability === undefined) return record
  const episodes = withoutOld(record.episodes, at.mono)
  const servers = [...history.lives.values()]
  const peers = servers.filter((each) => each.kind === lifecycle.kind && each !== lifecycle)
  const unplanned = withoutRollingUpdates(
    episodes,
    peers.flatMap((peer) => records.get(lifecycleKey(peer))?.episodes ?? []),
  )
  // Delayed probes outlast their cause by up to a minute. So they begin a warning only during an episode.
  const mayBeLossy = record.instability !== undefined || episodes.at(-1)?.until === at.mono
  const isLossy = mayBeLossy && hasLossyLink(lifecycle, record, situation)
  const ifAllCount = instabilityOf(unplanned, record.instability, at.mono, isLossy)
  // Exits count in any case, because lost packets and a starved CPU close no port.
  const certain = unplanned.filter(({ isConfirmed, symptom }) => isConfirmed || symptom === 'exited')
  const isDoubtful = ifAllCount !== undefined && !isLossy && isOwnTrouble(lifecycle, servers, records, at.mono)
  const instability = isDoubtful ? instabilityOf(certain, record.instability, at.mono) : ifAllCount
  const isSame = episodes === record.episodes && isDeepStrictEqual(instability, record.instability)
  return isSame ? record : { ...record, episodes, instability }
}
