/** Looks up the servers' records of episodes (subjects/episodes/). */
import type { Situation } from '../../situation.ts'
import { failureRunOf, type FailureRun } from '../../subjects/episodes/failure-runs.ts'
import { recurrenceOf } from '../../subjects/episodes/recurrence.ts'
import { isOwnTrouble, unconfirmedMs } from '../../subjects/episodes/own-trouble.ts'
import {
  crashLoopRule,
  failuresByBroker,
  noEpisodes,
  type EpisodeRecord,
  type ServerEpisode,
} from '../../subjects/episodes/server-episodes.ts'
import { lifecycleKey, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'

type ServerKey = Pick<ServerLifecycle, 'kind' | 'id'>

export function episodesOf({ history }: Pick<Situation, 'history'>, server: ServerKey): EpisodeRecord {
  return history.episodes.get(lifecycleKey(server)) ?? noEpisodes
}

/** The brokers that have failed, and have not been stable since. */
export function failureRunsOf({ history, at }: Pick<Situation, 'history' | 'at'>): readonly FailureRun[] {
  return [...failuresByBroker(history.episodes)].flatMap(([id, failures]) => failureRunOf(id, failures, at) ?? [])
}

/** Only a response ends a crash loop, and the failures are then forgotten. So they are judged as of the newest one. */
export function crashLoopOf(situation: Situation, id: number): FailureRun | undefined {
  const { failures } = episodesOf(situation, { kind: 'broker', id: String(id) })
  const loop = recurrenceOf(failures, crashLoopRule, failures.at(-1)?.until ?? 0)
  return loop && failureRunOf(id, failures, situation.at)
}

/** A single slow probe takes less than this. It is no sign of packet loss, because any busy machine has one now and then. */
const maxSlowProbeMs = 3_000

/**
 * How likely it is that the exporter's own network or CPU has caused the server's newest episode.
 * - `likely`: most other servers have had the same trouble (`isOwnTrouble`).
 * - `possible`: another server has had a late probe.
 * - `unlikely`: none has, or Kafka has confirmed the episode.
 *
 * A pause that other servers shared with this one is no evidence, because their host may have frozen. Another
 * server's slow episode does count as evidence if more than half of it lies outside this server's episode.
 */
export function ownTroubleOf(situation: Situation, server: ServerKey): 'likely' | 'possible' | 'unlikely' {
  const { at, history } = situation
  const newest = episodesOf(situation, server).episodes.at(-1)
  if (newest === undefined || newest.isConfirmed) return 'unlikely'
  const isShared = ({ from, until, symptom }: ServerEpisode): boolean => {
    const overlapMs = Math.min(until, newest.until) - Math.max(from, newest.from)
    return overlapMs >= (newest.until - newest.from) / 2 && (symptom !== 'slow' || overlapMs >= (until - from) / 2)
  }
  const records = new Map(
    [...history.episodes].map(([key, record]) => [
      key,
      { ...record, episodes: record.episodes.filter((each) => !isShared(each)) },
    ]),
  )
  if (isOwnTrouble(server, [...history.lives.values()], records, at.mono, maxSlowProbeMs)) return 'likely'
  const others = [...records].flatMap(([key, { episodes }]) => (key === lifecycleKey(server) ? [] : episodes))
  return unconfirmedMs(others, at.mono) > 0 ? 'possible' : 'unlikely'
}
