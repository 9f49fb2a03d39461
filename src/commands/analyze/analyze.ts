/**
 * The `analyze` subcommand: reads log files (input/), reconstructs what happened (timeline/), groups it into incidents
 * (incidents/) and prints them (report/).
 */
import type { TimeRange } from './incidents/incidents.ts'
import { findMixedClusters, mixedClustersText } from './input/clusters.ts'
import { findInputs } from './input/files.ts'
import { readRecord } from './input/record.ts'
import { type CommandIo, parseOptions } from './options.ts'
import { htmlOf } from './report/html.ts'
import { jsonOf } from './report/json.ts'
import { markdownOf } from './report/markdown.ts'
import { overwrittenInput, writeReport } from './report/output.ts'
import { reportOf } from './report/report.ts'
import { textOf } from './report/text.ts'
import { timelineOf } from './timeline/timeline.ts'
import type { LoggedFailover, Timeline } from './timeline/types.ts'
import { withoutControlCharacters } from '../../model/text/text.ts'

export const analyzeHelp = `usage: kafka-ha-exporter analyze [<flags>] FILE...

Reconstructs an outage from log files: which node failed and how, when the cluster noticed, which node took over, how
long each topic took no writes, and which log lines prove it. The worst incident comes first. Pass the Kafka and
ZooKeeper logs of as many nodes as you have, and the exporter's log.

  FILE                 A log file (text, JSON or CSV; may be gzip, zstd, tar or zip), or - for standard input.
                       A directory is searched recursively for *.log, *.out, *.txt, *.csv, *.jsonl and *.ndjson,
                       including rotated and compressed files (server.log.1, kafka.out-20240223.gz). GC logs, log
                       segments and hidden files are not read.
  --from=TIME          Start of the time range, such as 2024-02-23T07:44:05Z. A time without a zone is in --time-zone.
                       A date alone means midnight, and a time alone (07:44) its most recent occurrence.
  --to=TIME            End of the time range. A time alone means its first occurrence after --from. An incident that
                       overlaps the range is reported in full.
  --cluster=NAME       The cluster to analyze, if the exporter's log has several. Pass only that cluster's other logs.
  --canary.topic=NAME  The canary's topic, which is listed as internal. Default: topics with "canary" in their name.
  --summary            Print only the summary of one screen with which the text report begins.
  --format=text        text, json (see docs/reference/api.md), html (one self-contained page) or markdown (for a
                       postmortem).
  --output=FILE        Write the report to FILE instead of standard output. FILE must not be one of the logs.
  --time-zone=ZONE     Time zone of the logs, such as Europe/Berlin or +02:00. Default: this machine's time zone.
      --version        Show the version.
  -h, --help           Show this help.

Lines that a terminal has wrapped are rejoined if they are in Kafka's default layout.

If input was skipped or not understood, the verdict is INCOMPLETE, and the report lists the files.

Exit codes:
  0  The report was written.
  1  A file could not be read (the others are still analyzed), no line has a timestamp, or --output is not writable.
  2  A flag is invalid, the logs are from several clusters, or --output is one of the logs.

Examples:
  kafka-ha-exporter analyze /var/log/kafka/server.log* node-2/ node-3/
  kafka-ha-exporter analyze --format html --output night.html *.log.gz
  journalctl -u kafka | kafka-ha-exporter analyze -
  kubectl logs deploy/kafka-ha-exporter | kafka-ha-exporter analyze -
`

/** Runs `kafka-ha-exporter analyze` and resolves with its exit code. */
export async function runAnalyze(argv: readonly string[], io: CommandIo, version: () => string): Promise<number> {
  const isHelp = ['--help', '--help-all', '-h'].some((flag) => argv.includes(flag))
  if (!isHelp && !argv.includes('--version')) return analyze(argv, io)
  io.out.write(isHelp ? analyzeHelp : `${version()}\n`)
  return exitCodes.ok
}

const exitCodes = { ok: 0, failed: 1, badUsage: 2 } as const

/** Reads the logs, builds the timeline and writes the report. Keeps at most `maxEvents` events in memory. */
export async function analyze(argv: readonly string[], io: CommandIo, maxEvents?: number): Promise<number> {
  const usage = parseOptions(argv)
  if (!usage.ok) {
    complain(io, `${usage.message}; see --help`)
    return exitCodes.badUsage
  }
  const { options } = usage
  const inputs = await findInputs(options.files)
  const overwritten = options.output === undefined ? undefined : await overwrittenInput(options.output, inputs.found)
  if (overwritten !== undefined) {
    complain(io, `--output=${options.output ?? ''} would overwrite the input file ${overwritten}`)
    return exitCodes.badUsage
  }
  const reading = await readRecord(inputs, options, io, maxEvents)
  const { failed } = reading
  for (const { path, reason } of failed) complain(io, `${path}: ${reason}`)
  for (const { path, reason } of reading.unread) complain(io, `cannot parse ${path}: ${reason}`)
  for (const path of reading.withoutLogs) complain(io, `${path}: no log files found`)
  const ambiguity = reading.choice.problem()
  if (ambiguity !== undefined) {
    complain(io, ambiguity)
    return exitCodes.badUsage
  }
  if (reading.choice.hasSkippedUnnamed)
    complain(io, "--cluster: the exporter's events that name no cluster are left out")
  const mixture = findMixedClusters(reading.record)
  if (mixture !== undefined) {
    for (const line of mixedClustersText(mixture)) complain(io, line)
    return exitCodes.badUsage
  }
  // Without --from or --to, the range is unbounded on that side.
  const window = {
    from: Math.max(options.from ?? -Infinity, reading.completeFrom ?? -Infinity),
    to: options.to ?? Infinity,
  }
  const timeline = timelineOf(reading.record)
  const report = reportOf({ timeline: inWindow(timeline, window), reading, options }, timeline, window)
  const write = { text: textOf, json: jsonOf, html: htmlOf, markdown: markdownOf }[options.format]
  try {
    await writeReport(write(report), options.output, io)
  } catch (error) {
    complain(io, error instanceof Error ? error.message : String(error))
    return exitCodes.failed
  }
  if (timeline.from === undefined) {
    complain(io, reading.lines === 0 ? 'no log lines were read' : 'no line with a timestamp was read')
    return exitCodes.failed
  }
  return failed.length > 0 || reading.unread.some(({ isFound }) => !isFound) ? exitCodes.failed : exitCodes.ok
}

function complain({ err }: CommandIo, message: string): void {
  err.write(`kafka-ha-exporter analyze: ${withoutControlCharacters(message)}\n`)
}

/** The part of the timeline that overlaps the requested time range. */
function inWindow(timeline: Timeline, { from, to }: TimeRange): Timeline {
  const isIn = (span: { from: number; until: number | undefined }): boolean =>
    span.from <= to && (span.until === undefined || span.until >= from)
  // No log line ever marks the end of a failover that is only an expired client session or failed connections. So
  // treat such a failover as ending at its start, and not as ongoing.
  const untilOf = (failover: LoggedFailover): number | undefined =>
    failover.until ?? (failover.scope === 'client' || failover.isDurationUnknown ? failover.from : undefined)
  return {
    ...timeline,
    failovers: timeline.failovers.filter((failover) => isIn({ from: failover.from, until: untilOf(failover) })),
    resourceErrors: timeline.resourceErrors.filter(({ at }) => at >= from && at <= to),
    otherChanges: timeline.otherChanges.filter(({ at }) => at >= from && at <= to),
    quorumGaps: timeline.quorumGaps.filter(isIn),
    zookeeperGaps: timeline.zookeeperGaps.filter(isIn),
    leaderless: timeline.leaderless.filter(isIn),
  }
}
