/** Finds the brokers whose list of consumer groups has become too large to request. */
import { oversizedResponses, type OversizedBrokers } from '../../engine/questions/oversized-responses.ts'
import type { Situation } from '../../engine/situation.ts'
import { presentWith, type Detection } from '../../engine/tracking/faults/fault.ts'

/** Some coordinators have too many groups to list, so the lag of those groups raises no alert. */
export function groupsUnlisted(situation: Situation): readonly Detection<OversizedBrokers>[] {
  return presentWith(oversizedResponses(situation).find(({ lists }) => lists === 'groups'))
}
