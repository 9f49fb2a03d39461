/** The types of the product's facts, as far as recordings contain them. */
export type { Instant } from '../../src/model/time/instant.ts'
export type { Failure } from '../../src/model/helpers/result.ts'
export type { OverLimit, PollFailure } from '../../src/model/source-status.ts'
export type { FactName, Facts } from '../../src/model/sources.ts'
