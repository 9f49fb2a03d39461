/** What the history of a log directory's free space covers. */
import { memoize } from '../../model/helpers/memoize.ts'
import type { Situation } from '../../engine/situation.ts'
import type { DiskProblem } from '../../engine/subjects/brokers/disk-problem.ts'
import { coversADay, coversAnHour, mayFillUnseen } from '../../engine/subjects/disks/forecast.ts'
import { noSpaceHistory, type SpaceHistory } from '../../engine/subjects/disks/space-history.ts'
import type { FreeSpace } from '../../engine/tracking/faults/fault.ts'

const maxSamples = 60
/** A forecast of more than this rests on hours, and not on the last minutes. */
const longForecastMs = 2 * 3_600_000

function volumeOf(
  { history }: Situation,
  broker: number,
  path: string,
): { readonly space: SpaceHistory; readonly totalBytes?: number | undefined } {
  const directories = history.disks.brokers.get(broker)?.directories
  return directories?.find(({ newest }) => newest.path === path) ?? { space: noSpaceHistory }
}

/** The free space over the time on which a disk's forecast rests, oldest first. */
export function freeSpaceOf(situation: Situation, { broker, path, forecast }: DiskProblem): readonly FreeSpace[] {
  const { recent, lows } = volumeOf(situation, broker, path).space
  const all = (forecast?.fullInMs ?? 0) > longForecastMs ? [...lows.slice(0, -1), ...recent.slice(-1)] : recent
  const stride = Math.ceil(all.length / maxSamples)
  return all
    .filter((_, i) => (all.length - 1 - i) % stride === 0)
    .map(({ at, free }) => ({ secondsAgo: Math.round((situation.at.mono - at) / 1_000), bytes: free }))
}

/** For how long the free space has been watched, and whether that covers the next hour. Undefined if it is not reported. */
export function watchedFor(
  situation: Situation,
  broker: number,
  path: string,
): { ms: number; coversAnHour: boolean } | undefined {
  const { space } = volumeOf(situation, broker, path)
  const { recent, lows } = space
  const [first, last] = [recent[0], recent.at(-1)]
  if (first === undefined || last === undefined) return undefined
  return { ms: last.at - Math.min(first.at, lows[0]?.at ?? first.at), coversAnHour: coversAnHour(space) }
}

/** Whether the history can end a forecast for the next day that an earlier process has made. */
export function isDayCovered(situation: Situation, broker: number, path: string): boolean {
  const { space, totalBytes } = volumeOf(situation, broker, path)
  return coversADay(space, totalBytes)
}

/** How long a first sample waits for the second, which the source takes within seconds. */
const secondSampleMs = 30_000

/** The running brokers with a volume that has no forecast, and whose history passes the test. */
function brokersWith({ history, judgement }: Situation, test: (space: SpaceHistory) => boolean): readonly number[] {
  return [...history.disks.brokers].flatMap(([id, { directories }]) =>
    judgement.brokers.get(id)?.state === 'up' &&
    directories.some(({ space, forecast }) => forecast === undefined && test(space))
      ? [id]
      : [],
  )
}

/** The running brokers with a volume whose history is too short to rule out that it fills within an hour. */
export const brokersWithoutTrend = memoize((situation: Situation): readonly number[] =>
  brokersWith(situation, (space) => space.recent.length > 0 && !coversAnHour(space)),
)

/** The running brokers whose writes could fill a volume without a trend within an hour, or are about to be measured. */
export const brokersThatMayFill = memoize((situation: Situation): readonly number[] => {
  const { up, hasAsked } = situation.sources?.get('disks') ?? {}
  const awaitsFirst = up === false && hasAsked !== true
  if (awaitsFirst) return [...situation.judgement.brokers].flatMap(([id, { state }]) => (state === 'up' ? [id] : []))
  return brokersWith(situation, (space) => {
    const [first, second] = space.recent
    const awaitsSecond = first !== undefined && second === undefined && situation.at.mono - first.at < secondSampleMs
    return awaitsSecond || mayFillUnseen(space)
  })
})
