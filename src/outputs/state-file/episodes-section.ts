/**
 * The state file's section for the servers' recent episodes and the interruptions of writes, so that a restart neither
 * makes an unstable server look OK nor ends the quiet minute before a stop.
 */
import * as z from 'zod'
import type { Interruption } from '../../engine/records/faults.ts'
import type { Store } from '../../engine/store.ts'
import { maxEpisodes } from '../../engine/subjects/episodes/recurrence.ts'
import { symptoms, type ServerEpisode } from '../../engine/subjects/episodes/server-episodes.ts'
import { quietMinuteMs } from '../../engine/tracking/episodes/interruptions.ts'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { wallOf } from '../../model/time/instant.ts'
import type { Section } from './file.ts'
import { monoAfterRestart } from './schemas.ts'
import { objectOf, savedTime } from '../../model/helpers/schemas.ts'

const episode = objectOf<ServerEpisode>({
  from: savedTime,
  until: savedTime,
  symptom: z.enum(symptoms),
  isConfirmed: z.boolean(),
  mayBeCleanStop: z.boolean().optional(),
  isPodRestart: z.boolean().optional(),
})
const saved = arrayOf(z.object({ server: z.string(), episodes: arrayOf(episode) }))
const savedInterruptions = arrayOf(objectOf<Interruption>({ until: savedTime, broker: z.number().optional() }))

const withTimes = (each: ServerEpisode, convert: (time: number) => number): ServerEpisode => ({
  ...each,
  from: convert(each.from),
  until: convert(each.until),
})

export function episodeSection(store: Store): Section {
  return {
    write() {
      const { history, at } = store.state
      const records = [...history.episodes].filter(([, { episodes }]) => episodes.length > 0)
      const rows = records.map(([server, { episodes }]) => ({
        server,
        episodes: episodes.map((each) => withTimes(each, (mono) => Math.round(wallOf(mono, at)))),
      }))
      // An episode grows with each judgement, and one slow response is not worth a write. So only a new episode of an
      // unstable server makes a write due. The others are saved with the next write, at the latest at the shutdown.
      const counts = records.flatMap(([server, { instability, totals }]) => (instability ? [server, totals.count] : []))
      const recent = store.state.interruptions?.recent ?? []
      const interruptions = recent
        .filter(({ until }) => at.mono - until < quietMinuteMs)
        .map(({ until, broker }) => ({ until: Math.round(wallOf(until, at)), broker }))
      return {
        parts: { ...(rows.length > 0 && { episodes: rows }), ...(interruptions.length > 0 && { interruptions }) },
        changes: [[...counts, ...recent.map(({ until }) => until)].join()],
      }
    },
    read(found, writtenAt) {
      const monoOf = monoAfterRestart(writtenAt, store.state.at)
      const rows = (saved.safeParse(found['episodes']).data ?? []).map(
        ({ server, episodes }) =>
          [server, episodes.slice(-maxEpisodes).map((each) => withTimes(each, monoOf))] as const,
      )
      store.restoreEpisodes('episodes', new Map(rows))
      const interruptions = savedInterruptions.safeParse(found['interruptions']).data ?? []
      store.restoreInterruptions(interruptions.map(({ until, broker }) => ({ until: monoOf(until), broker })))
    },
  }
}
