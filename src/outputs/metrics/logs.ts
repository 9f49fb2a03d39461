/** Families for the followed log files, and the events found in them. */
import type { LogFile, Logs } from '../../model/facts/logs.ts'
import type { State } from '../../engine/store.ts'
import {
  aggregation,
  counter,
  fitsLabel,
  gauge,
  series,
  maxSeries,
  type Family,
  type Omitting,
  type Row,
} from './family.ts'

const ofCounts = `Use max for exporters that read the same sidecars or pods. ${aggregation.sum}`

/**
 * Event counts are summed across exporters that each follow the logs of their own host. If a disk
 * hangs, the counters keep their values, and the gauges of the files disappear once they are stale.
 */
export const logFamilies: readonly Family[] = [
  counter(
    'kafka_ha_log_events_total',
    `Log lines that match a known event; see docs/reference/log-events.md. ${ofCounts}`,
    ['component', 'event'],
    ({ judgement }) =>
      (judgement.counters.logs?.events ?? []).map(({ component, event, count }) => series({ component, event }, count)),
  ),
  gauge(
    'kafka_ha_log_last_event_timestamp_seconds',
    `Unix time written in the event's newest log line. ${aggregation.max}`,
    ['component', 'event'],
    ({ judgement }) =>
      (judgement.counters.logs?.events ?? []).flatMap(({ component, event, lastAt }) =>
        lastAt === undefined ? [] : [series({ component, event }, lastAt / 1_000)],
      ),
  ),
  counter(
    'kafka_ha_log_lines_total',
    `Log lines by level, excluding stack traces. ${ofCounts}`,
    ['component', 'level'],
    ({ judgement }) =>
      (judgement.counters.logs?.lines ?? []).map(({ component, level, count }) => series({ component, level }, count)),
  ),
  gauge(
    'kafka_ha_log_origin_up',
    `1 if the last request for the logs of another host or of a pod succeeded. While it is 0, their files have no series. ${aggregation.none}`,
    ['log_origin'],
    ({ view }) =>
      (view.logs?.value.origins ?? []).flatMap(({ name, up }) =>
        up === undefined ? [] : [series({ log_origin: name }, Number(up))],
      ),
  ),
  counter(
    'kafka_ha_log_gaps_total',
    `Times that lines of a pod's log may have been skipped, in a flood or while its stream was broken. ${aggregation.none}`,
    ['log_origin'],
    ({ judgement }) =>
      (judgement.counters.logs?.origins ?? []).flatMap(({ name, gaps }) =>
        gaps === undefined ? [] : [series({ log_origin: name }, gaps)],
      ),
  ),
  gauge(
    'kafka_ha_log_file_up',
    `1 if the last poll could read the file; 0 if it is unreadable or missing. ${aggregation.none}`,
    ['file', 'log_origin'],
    ({ view }) => perFile(view.logs?.value, ({ up }) => Number(up)),
  ),
  gauge(
    'kafka_ha_log_file_lag_bytes',
    `Bytes not yet read, including the rest of rotated files. ${aggregation.none}`,
    ['file', 'log_origin'],
    ({ view }) => perFile(view.logs?.value, ({ lagBytes }) => lagBytes),
  ),
  ofFile('kafka_ha_log_bytes_total', 'Bytes read from the file.', ({ bytes }) => bytes),
  ofFile('kafka_ha_log_rotations_total', 'Rotations: a new file replaced the old one.', ({ rotations }) => rotations),
  ofFile(
    'kafka_ha_log_truncations_total',
    'Times the file was truncated or rewritten in place. Unread lines are lost.',
    ({ truncations }) => truncations,
  ),
  ofFile('kafka_ha_log_cut_lines_total', 'Lines that were cut off at 64 KiB.', ({ cutLines }) => cutLines),
]

/** Counts the files beyond the series limit. */
export const omittedFiles: Omitting = {
  family: { name: 'kafka_ha_log_*' },
  omitted: ({ judgement: { counters } }) => counters.logs && Math.max(0, counters.logs.files.length - maxSeries),
}

function ofFile(name: string, help: string, count: (file: LogFile) => number): Family {
  return counter(name, `${help} ${aggregation.none}`, ['file', 'log_origin'], ({ judgement }: State) =>
    perFile(judgement.counters.logs, count),
  )
}

function perFile(logs: Logs | undefined, value: (file: LogFile) => number): readonly Row[] {
  return logs === undefined
    ? []
    : shownFiles(logs).map((file) =>
        series({ file: file.path, ...(file.origin !== undefined && { log_origin: file.origin }) }, value(file)),
      )
}

/**
 * Applies the series limit to the log files, because a glob may match any number of files. Unreadable files are kept
 * first, then files with a backlog, then the rest by name.
 */
function shownFiles(logs: Logs): readonly LogFile[] {
  const files = logs.files.filter(({ origin, path }) => origin === undefined || fitsLabel(path))
  if (files.length <= maxSeries) return files
  return [...files]
    .sort((a, b) => Number(a.up) - Number(b.up) || b.lagBytes - a.lagBytes || (a.path < b.path ? -1 : 1))
    .slice(0, maxSeries)
}
