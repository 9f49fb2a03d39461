/** All cases of the consumer trial. */
import type { Case } from '../case.ts'
import { APPLICATIONS } from './applications.ts'
import { FAULTS } from './faults.ts'
import { FRAMEWORKS } from './frameworks.ts'
import { GROUP_TYPES } from './group-types.ts'
import { HEALTHY } from './healthy.ts'
import { RARE_COMMITS } from './rare-commits.ts'
import { REPORTS } from './reports.ts'

export const CASES: readonly Case[] = [
  ...FAULTS,
  ...HEALTHY,
  ...RARE_COMMITS,
  ...GROUP_TYPES,
  ...REPORTS,
  ...FRAMEWORKS,
  ...APPLICATIONS,
]

/**
 * The cases of the short trial. Each keeps only its first phase, so that the result does not depend on the machine's
 * speed.
 */
export const SHORT_CASES: readonly Case[] = CASES.filter(({ isShort }) => isShort).map((full) => ({
  ...full,
  phases: full.phases?.slice(0, 1) ?? [],
}))
