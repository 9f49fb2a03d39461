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

const producerIdGaps = {
  unwatched: "that needs ZooKeeper, or the controllers' logs",
  no_line:
    "the followed logs have shown no new block of ids. With KRaft, that needs a controller's log of Kafka 3.6 or newer",
  measuring: 'the exporter has not yet watched it for 9 minutes',
}

export const forecastWordings: { readonly [Kind in ForecastKind]: ForecastWording<Kind> } = {
  compaction_stopped: {
    forecast: asNotice,
    coverage: ({ compared, uncompared, followsLogs }) => ({
      checked: [
        compared > 0 &&
          `Compaction of ${count(compared, 'topic')}, by the sizes of the replicas. A stop takes an hour to show.`,
        followsLogs && 'Errors of the log cleaner, if the followed logs include both log-cleaner.log and server.log.',
      ],
      unchecked: [
        uncompared > 0 && `The replicas of ${count(uncompared, 'compacted topic')} cannot be compared by size.`,
        !followsLogs &&
          compared + uncompared > 0 &&
          "Compaction that stops on all replicas of a partition: only the brokers' logs show that.",
      ],
    }),
  },
  producer_id_flood: {
    forecast: asNotice,
    coverage: (coverage) => ({
      checked: [coverage === 'checked' && 'The rate of new producer ids.'],
      unchecked: [coverage !== 'checked' && `The rate of new producer ids: ${producerIdGaps[coverage]}.`],
    }),
  },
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
