/**
 * Answers "what breaks next?": the faults of all kinds with the column `forecasts`, soonest first. They are ordinary
 * faults, so their rows in kinds.ts also give them their finding, their alert and their meaning for a stop.
 */
import { severities } from '../../records/faults.ts'
import type { Watched } from '../../situation.ts'
import type { Forecast } from './fault.ts'
import { shownFaults, type ShownFault } from './faults.ts'
import { allKinds, faultKinds, type FaultKinds, type KindWith } from './kinds.ts'

export type ForecastKind = KindWith<{ readonly forecasts: object }>

/** What the detector of a kind could and could not check. */
export type Coverage<Kind extends ForecastKind> = ReturnType<FaultKinds[Kind]['forecasts']['coverage']>

export interface ForecastFault<Kind extends ForecastKind = ForecastKind>
  extends ShownFault<Kind>, Omit<Forecast, 'subject'> {
  readonly resource: string
}

export const forecastKinds = allKinds.filter((kind): kind is ForecastKind => 'forecasts' in faultKinds[kind])

/** The soonest comes first. Those without a time come last, the worst first. */
export function forecastsOf(situation: Watched): readonly ForecastFault[] {
  const timeOf = ({ runsOutAt }: Forecast): number => runsOutAt ?? Number.MAX_SAFE_INTEGER
  return shownFaults(situation, forecastKinds)
    .map((fault) => ({ ...fault, ...fault.forecast, resource: faultKinds[fault.kind].forecasts.resource }))
    .sort((a, b) => timeOf(a) - timeOf(b) || severities.indexOf(a.severity) - severities.indexOf(b.severity))
}

export function coverageOf<Kind extends ForecastKind>(situation: Watched, kind: Kind): Coverage<Kind> {
  // The compiler cannot relate the row to the kind with which it was looked up.
  return faultKinds[kind].forecasts.coverage(situation) as Coverage<Kind>
}
