/** Each kind of bug meets only the tests that can catch it, the quickest first. */
import { fixedStories, healthyMonths, randomStories, vitest, type Judge } from './judges.ts'
import { falsePagePlants, floodPlants } from './plants-disks.ts'
import { groupPlants } from './plants-groups.ts'
import { requestPlants } from './plants-requests.ts'
import { advicePlants, pacePlants, reportPlants, stopPlants, triggerPlants, type Plant } from './plants.ts'

export const kinds: readonly { readonly plants: readonly Plant[]; readonly judges: readonly Judge[] }[] = [
  {
    plants: stopPlants,
    judges: [vitest('unit', 'test/answers/may-stop', 'test/engine/questions/what-if'), fixedStories, randomStories],
  },
  {
    plants: advicePlants,
    judges: [
      vitest('unit', 'test/answers/status/own-trouble', 'test/collect/sources/configs/configs.', 'test/suites/advice'),
    ],
  },
  { plants: [...reportPlants, ...requestPlants, ...groupPlants, ...floodPlants], judges: [randomStories] },
  { plants: falsePagePlants, judges: [healthyMonths] },
  { plants: pacePlants, judges: [vitest('simulator', 'test/suites/simulator/detection.')] },
  { plants: triggerPlants, judges: [vitest('unit', 'test/server/triggers.')] },
]
