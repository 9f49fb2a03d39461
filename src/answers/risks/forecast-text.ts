/** The wording of each kind of forecast in engine/tracking/faults/forecasts.ts, and of what its check has covered. */
import { brokers, count, durationText } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import type { Coverage, ForecastFault, ForecastKind } from '../../engine/tracking/faults/forecasts.ts'
import { freeSpaceOf, type FreeSpace } from '../../engine/questions/brokers/free-space.ts'
import { minDayHistoryMs } from '../../engine/subjects/disks/forecast.ts'
import { fillingSteps } from '../advice/room-steps.ts'
import { findingOf } from '../status/problem-text.ts'
import { findingsOfFaults, type NoticeKind } from '../status/notice-text.ts'

export interface ForecastText {
  /** What will happen to which subject, when, and what drives it. */
  readonly text: string
  readonly advice: string
  /** For a disk: the samples on which the forecast rests, oldest first. */
  readonly freeSpace?: readonly FreeSpace[] | undefined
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
  const [{ text, advice } = { text: '', advice: '' }] = findingsOfFaults(state, [fault])
  return { text, advice }
}

const producerIdGaps = {
  unwatched: "that needs ZooKeeper, or the controllers' logs",
  no_line:
    "the followed logs have shown no new block of ids. With KRaft, that needs a controller's log of Kafka 3.6 or newer",
  measuring: 'the exporter has not yet watched it for 9 minutes',
}

const ofDiskSpace: ForecastWording<'disk_almost_full' | 'disk_filling'> = {
  forecast: ({ kind, brokers: ids, detail: disk }, state) => {
    const { text, advice } = findingOf(state, { kind, brokers: ids, disk, steps: fillingSteps(state, disk) }, false)
    return { text, advice, freeSpace: freeSpaceOf(state, disk) }
  },
  coverage: (coverage) => {
    if (coverage === undefined) return { checked: [], unchecked: [] }
    const { measured, watchedMs, coversAnHour, withoutFreeSpace, withoutDirectories, unread } = coverage
    const ofBrokers = (ids: readonly number[], why: string) => ids.length > 0 && `The disks of ${brokers(ids)}: ${why}.`
    const watched = `the exporter has watched for only ${durationText(Math.round(watchedMs / 1_000))}`
    return {
      checked: [measured > 0 && `The free space of ${measured} log ${measured === 1 ? 'directory' : 'directories'}.`],
      unchecked: [
        ofBrokers(withoutFreeSpace, 'Kafka reports free space only from 3.3 on'),
        ofBrokers(
          withoutDirectories,
          'DescribeLogDirs is not offered, or the exporter lacks the ACL Describe on the cluster',
        ),
        ofBrokers(unread, 'there is no current report'),
        !coversAnHour && 'Whether a disk fills within an hour: a trend needs the last 6 minutes.',
        watchedMs < minDayHistoryMs && `Whether a disk fills within a day: ${watched}.`,
      ],
    }
  },
}

export const forecastWordings: { readonly [Kind in ForecastKind]: ForecastWording<Kind> } = {
  disk_almost_full: ofDiskSpace,
  disk_filling: ofDiskSpace,
  compaction_stopped: {
    forecast: asNotice,
    coverage: ({ compared, uncompared, isUnused, followsLogs }) => ({
      checked: [
        isUnused && 'Compaction: none of the topics is compacted.',
        compared > 0 &&
          `Compaction of ${count(compared, 'topic')}, by the sizes of the replicas. A stop takes at least an hour to show.`,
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
