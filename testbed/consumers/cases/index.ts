/** All cases of the consumer trial. */
import type { Case } from '../case.ts'
import { FAULTS } from './faults.ts'
import { HEALTHY } from './healthy.ts'
import { REPORTS } from './reports.ts'

export const CASES: readonly Case[] = [...FAULTS, ...HEALTHY, ...REPORTS]

/** Only the first phase of each, so that the result does not depend on the machine's speed. */
export const SHORT_CASES: readonly Case[] = CASES.filter(({ isShort }) => isShort).map((full) => ({
  ...full,
  phases: full.phases?.slice(0, 1) ?? [],
}))
