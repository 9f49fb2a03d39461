import type { Plant } from './plants.ts'

const file = 'src/engine/subjects/disks/forecast.ts'

/** In the disk forecast. Each one pages for a healthy cluster. */
export const falsePagePlants: readonly Plant[] = [
  {
    name: 'a nightly load pages, however much is free',
    file,
    find: '(isTight ? hour : 15 * minute)',
    replace: 'hour',
  },
]

/** In the disk forecast. Each one misses a volume that fills. */
export const floodPlants: readonly Plant[] = [
  {
    name: 'a volume without a trend counts as safe',
    file,
    find: 'return durationOf(history.recent) < minTrendMs && couldFillWithin(history, hour)',
    replace: 'return false',
  },
  {
    name: 'a flood never pages',
    file,
    find: 'isCritical(volume, lastingRate(recent), 1)',
    replace: 'false',
  },
]
