/** The faults that only the followed logs show. They have steps, but no alert, because a log line can be forged. */
import { brokersWithStrayLogs } from '../../questions/data-loss/stray-logs.ts'
import { exitingVoters } from '../../questions/quorum/exiting-voters.ts'
import type { Situation } from '../../situation.ts'
import { present, presentIf, type Detection } from './fault.ts'

export function votersExiting(situation: Situation): readonly Detection[] {
  return presentIf(exitingVoters(situation).length > 0)
}

export function strayLogs(situation: Situation): readonly Detection[] {
  const brokers = brokersWithStrayLogs(situation)
  return brokers.length === 0 ? [] : [{ ...present, brokers }]
}
