/**
 * Answers "what breaks next?": the faults of all kinds with the column `forecasts`, soonest first. They are ordinary
 * faults, so their rows also give them their finding, their alert and their meaning for a stop.
 */
import { severities } from '../../records/faults.ts'
import type { Watched } from '../../situation.ts'
import type { Forecast } from './fault.ts'
import { shownFaults, type ShownFault } from './faults.ts'
import { allKinds, faultKinds, type KindWith } from './kinds.ts'

export type ForecastKind = KindWith<{ readonly forecasts: object }>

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
