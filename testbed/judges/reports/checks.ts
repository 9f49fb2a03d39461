/** The checks of one incident's story, by the statement's name. Each returns undefined if it has nothing to check. */
import { checkCause, checkMaintenance } from './cause.ts'
import { checkImpactSum, checkWorstMoment } from './cost.ts'

export const STORY_CHECKS = [
  ['first cause', checkCause],
  ['maintenance', checkMaintenance],
  ['worst moment', checkWorstMoment],
  ['impact sum', checkImpactSum],
] as const
