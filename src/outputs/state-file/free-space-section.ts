/** The state file's section for the last day's free space, so that a restart does not delay a disk's warning by hours. */
import * as z from 'zod'
import { groupBy } from '../../model/helpers/group-by.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Store } from '../../engine/store.ts'
import type { RestoredLows } from '../../engine/subjects/brokers/disks.ts'
import { lowsMs, type SpaceSample } from '../../engine/subjects/disks/space-history.ts'
import type { Section } from './file.ts'

/** One low is saved for each such period, and the file is written as often. */
const periodMs = 30 * 60_000
const maxVolumes = 500

const saved = z
  .array(
    z.object({
      broker: z.int(),
      path: z.string(),
      totalBytes: z.number().nonnegative(),
      /** Unix ms, the free bytes, and the bytes that have been copied to the volume since. */
      lows: z.array(z.tuple([z.number(), z.number().nonnegative(), z.number()])).max(lowsMs / periodMs + 2),
    }),
  )
  .max(maxVolumes)

function thinned(lows: readonly SpaceSample[]): readonly SpaceSample[] {
  const periods = groupBy(lows, ({ at }) => Math.floor(at / periodMs))
  return [...periods.values()].flatMap((same) => same.toSorted((a, b) => a.free - b.free).slice(0, 1))
}

export function freeSpaceSection(store: Store, clock: Clock): Section {
  return {
    write() {
      const { wall, mono } = clock()
      const volumes = [...store.state.history.disks.brokers]
        .flatMap(([broker, { directories }]) => directories.map((directory) => ({ broker, ...directory })))
        .filter(({ space }) => space.lows.length > 1)
        .slice(0, maxVolumes)
        .map(({ broker, newest: { path }, totalBytes = 0, space: { recent, lows } }) => {
          const copied = recent.at(-1)?.copied ?? 0
          const rows = thinned(lows).map((low) => [Math.round(wall - mono + low.at), low.free, copied - low.copied])
          return { broker, path, totalBytes, lows: rows }
        })
      if (volumes.length === 0) return { parts: {}, changes: [undefined] }
      return { parts: { freeSpace: volumes }, changes: [Math.floor(mono / periodMs)] }
    },
    read({ freeSpace }) {
      const { wall, mono } = clock()
      const restored = (saved.safeParse(freeSpace).data ?? []).map(({ lows, ...volume }): RestoredLows => ({
        ...volume,
        lows: lows
          .filter(([at]) => at < wall && wall - at <= lowsMs)
          .map(([at, free, copiedSince]) => ({ at: mono - wall + at, free, copied: -copiedSince })),
      }))
      store.restoreHistory({ disks: { ...store.state.history.disks, restored } })
    },
  }
}
