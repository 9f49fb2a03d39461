/** The state file's section for the history of free space, so that a restart loses neither a trend nor the usual low. */
import * as z from 'zod'
import type { Clock } from '../../model/time/instant.ts'
import type { Store } from '../../engine/store.ts'
import type { RestoredSpace } from '../../engine/subjects/brokers/disks.ts'
import { lowsMs, type SpaceSample } from '../../engine/subjects/disks/space-history.ts'
import type { Section } from './file.ts'

/** The file is written at least this often. */
const periodMs = 30 * 60_000
/** The same while a volume has a forecast. One of the recent samples is saved for each such period. */
const recentPeriodMs = 60_000
const maxVolumes = 500

/** Unix ms, the free bytes, and the bytes that have been copied to the volume since. */
const samples = z.array(z.tuple([z.number(), z.number().nonnegative(), z.number()])).max(100)

const saved = z
  .array(
    z.object({
      broker: z.int(),
      path: z.string(),
      totalBytes: z.number().nonnegative(),
      lows: samples,
      recent: samples,
    }),
  )
  .max(maxVolumes)

function thinned(all: readonly SpaceSample[], ms: number): readonly SpaceSample[] {
  const periods = Map.groupBy(all, ({ at }) => Math.floor(at / ms))
  return [...periods.values()].flatMap((same) => same.toSorted((a, b) => a.free - b.free).slice(0, 1))
}

export function freeSpaceSection(store: Store, clock: Clock): Section {
  return {
    write() {
      const { wall, mono } = clock()
      const directories = [...store.state.history.disks.brokers]
        .flatMap(([broker, { directories }]) => directories.map((directory) => ({ broker, ...directory })))
        .filter(({ space, forecast }) => space.lows.length > 1 || forecast !== undefined)
        .slice(0, maxVolumes)
      const volumes = directories.map(({ broker, newest: { path }, totalBytes = 0, space: { recent, lows } }) => {
        const copied = recent.at(-1)?.copied ?? 0
        const rowOf = (sample: SpaceSample) => [
          Math.round(wall - mono + sample.at),
          sample.free,
          copied - sample.copied,
        ]
        return { broker, path, totalBytes, lows: lows.map(rowOf), recent: thinned(recent, recentPeriodMs).map(rowOf) }
      })
      if (volumes.length === 0) return { parts: {}, changes: [undefined] }
      const everyMs = directories.some(({ forecast }) => forecast !== undefined) ? recentPeriodMs : periodMs
      return { parts: { freeSpace: volumes }, changes: [Math.floor(mono / everyMs)] }
    },
    read({ freeSpace }) {
      const { wall, mono } = clock()
      const samplesOf = (rows: z.infer<typeof samples>): readonly SpaceSample[] =>
        rows
          .filter(([at]) => at <= wall && wall - at <= lowsMs)
          .map(([at, free, copiedSince]) => ({ at: mono - wall + at, free, copied: -copiedSince }))
      const restored = (saved.safeParse(freeSpace).data ?? []).map(({ lows, recent, ...volume }): RestoredSpace => ({
        ...volume,
        lows: samplesOf(lows),
        recent: samplesOf(recent),
      }))
      store.restoreHistory({ disks: { ...store.state.history.disks, restored } })
    },
  }
}
