/** The wording of each kind of forecast in engine/tracking/faults/forecasts.ts, and of what its check has covered. */
import { brokers, count } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import type { Coverage, ForecastFault, ForecastKind } from '../../engine/tracking/faults/forecasts.ts'
import { findingsOfFaults, type NoticeKind } from '../status/notice-text.ts'

export interface ForecastText {
  /** What will happen to which subject, when, and what drives it. */
  readonly text: string
  readonly advice: string
}

/** Whole sentences. `false` stands for a sentence that does not apply. */
export interface CoverageText {
  readonly checked: readonly (string | false)[]
  readonly unchecked: readonly (string | false)[]
}

export interface ForecastWording<Kind extends ForecastKind> {
  readonly forecast: (fault: ForecastFault<Kind>, state: State) => ForecastText
  readonly coverage: (coverage: Coverage<Kind>, state: State) => CoverageText
}

/** Words a forecast as the status does, for a kind with `shows: 'text'`. */
function asNotice<Kind extends NoticeKind>(fault: ShownFault<Kind>, state: State): ForecastText {
  const [{ text, advice } = { text: '', advice: '' }] = findingsOfFaults(state, [fault as ShownFault<NoticeKind>])
  return { text, advice }
}

export const forecastWordings: { readonly [Kind in ForecastKind]: ForecastWording<Kind> } = {
  certificate_expiring: {
    forecast: asNotice,
    coverage: ({ read, unreadBrokers, hasReadBroker }) => ({
      checked: [read > 0 && `The expiry of ${count(read, 'TLS certificate chain')}.`],
      unchecked: [
        unreadBrokers.length > 0 && `The TLS certificate of ${brokers(unreadBrokers)} could not be read.`,
        hasReadBroker
          ? "The TLS certificates of the brokers' other listeners, and of clients: the exporter sees only the listener that it uses."
          : "The TLS certificates of the brokers' listeners, and of clients: the exporter has seen none on the listener that it uses.",
      ],
    }),
  },
}
