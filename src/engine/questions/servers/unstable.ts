/** Looks up the servers' records of episodes (subjects/episodes/). */
import type { Situation } from '../../situation.ts'
import { isOwnTrouble } from '../../subjects/episodes/own-trouble.ts'
import { noEpisodes, type EpisodeRecord } from '../../subjects/episodes/server-episodes.ts'
import { lifecycleKey, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'

type ServerKey = Pick<ServerLifecycle, 'kind' | 'id'>

export function episodesOf({ history }: Pick<Situation, 'history'>, server: ServerKey): EpisodeRecord {
  return history.episodes.get(lifecycleKey(server)) ?? noEpisodes
}

/**
 * Whether nothing confirms the server's newest episode, and the exporter has had the same trouble with the other servers
 * at other times. One pause of all servers together is no such evidence, because their host may have frozen.
 */
export function isProbablyOwnTrouble(situation: Situation, server: ServerKey): boolean {
  const { at, history } = situation
  const newest = episodesOf(situation, server).episodes.at(-1)
  if (newest?.isConfirmed === true) return false
  const atOtherTimes = (record: EpisodeRecord): EpisodeRecord => ({
    ...record,
    episodes: record.episodes.filter(
      ({ from, until }) => newest === undefined || until < newest.from || from > newest.until,
    ),
  })
  const records = new Map([...history.episodes].map(([key, record]) => [key, atOtherTimes(record)]))
  return isOwnTrouble(server, [...history.lives.values()], records, at.mono)
}
