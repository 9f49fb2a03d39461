/** Renders the report as JSON, in the shape that json-types.ts defines. */
import { incidentJson } from '../../../outputs/report/json.ts'
import type { LoggedFailover, ProofLine } from '../timeline/types.ts'
import type { Omissions } from './omissions.ts'
import { keyDurationsOf } from './durations.ts'
import type { LogFinding } from './findings.ts'
import { findingOf } from './findings.ts'
import type { ErrorsJson, AnalyzeJson, FindingJson, LogIncidentJson, IncompleteJson, ProofJson } from './json-types.ts'
import type { ErrorList } from './unknown-errors.ts'
import { repeatedFailuresOf } from './repeated-failures.ts'
import type { AnalysisReport } from './report.ts'

/** A list that is serialized item by item, because as one string it may exceed the maximum length of a string. */
class LongList<T> {
  readonly items: Iterable<T>

  constructor(items: Iterable<T>) {
    this.items = items
  }

  *pieces(): Generator<string> {
    let separator = '['
    for (const item of this.items) {
      yield `${separator}\n    ${indented(item, 4)}`
      separator = ','
    }
    yield separator === '[' ? '[]' : '\n  ]'
  }
}

function longList<T, U>(items: readonly T[], convert: (item: T) => U): LongList<U> {
  function* converted(): Generator<U> {
    for (const item of items) yield convert(item)
  }
  return new LongList(converted())
}

/** The JSON report. Any of its top-level lists may be lazy, so that each item is converted only when it is written. */
type StreamedJson = {
  readonly [K in keyof AnalyzeJson]: AnalyzeJson[K] extends readonly (infer Item)[]
    ? AnalyzeJson[K] | LongList<Item>
    : AnalyzeJson[K]
}

/**
 * Indents the JSON by adding spaces after each line break. String values are not affected, because JSON escapes their
 * line breaks.
 */
const indented = (value: unknown, by: number): string =>
  JSON.stringify(value, undefined, 2).replaceAll('\n', `\n${' '.repeat(by)}`)

export function* jsonOf(report: AnalysisReport): Generator<string> {
  let separator = '{'
  for (const [key, value] of Object.entries(reportJson(report))) {
    yield `${separator}\n  ${JSON.stringify(key)}: `
    if (value instanceof LongList) yield* value.pieces()
    else yield indented(value, 2)
    separator = ','
  }
  yield '\n}\n'
}

const iso = (at: number): string => new Date(at).toISOString()
const isoOrNull = (at: number | undefined): string | null => (at === undefined ? null : iso(at))
const lines = (proof: readonly ProofLine[]): ProofJson[] =>
  proof.map(({ file, line, at, text }) => ({ file, line, at: iso(at), text }))
const findingJson = ({ at, text, proof }: LogFinding): FindingJson => ({ at: iso(at), text, proof: lines(proof) })

function reportJson(report: AnalysisReport): StreamedJson {
  const { timeline, reading, options, verdict, omissions, warnings, readingNotes } = report
  return {
    shape: 1,
    from: isoOrNull(timeline.from),
    until: isoOrNull(timeline.until),
    window:
      options.from === undefined && options.to === undefined
        ? null
        : { from: isoOrNull(options.from), to: isoOrNull(options.to), linesWithin: reading.linesInWindow },
    lines: reading.lines,
    toldFrom: isoOrNull(reading.completeFrom),
    verdict: verdict === undefined ? null : `${verdict.head}${verdict.rest}`,
    incomplete: omissions === undefined ? null : incompleteJson(omissions),
    incidents: longList(timeline.failovers, failoverJson),
    incidentReports: longList(
      report.incidents.toSorted((a, b) => b.incident.from - a.incident.from),
      ({ incident }) => incidentJson(incident, report.logsEndAt),
    ),
    troubles: longList(timeline.resourceErrors, findingJson),
    unrecognizedErrors: errorsJson(report.errors),
    recognizedErrors: errorsJson(report.errors.recognized),
    repeatedFailures: longList(repeatedFailuresOf(reading).map(findingOf), findingJson),
    otherChanges: longList(timeline.otherChanges, findingJson),
    quorum: longList(timeline.quorumGaps, ({ system, kind, seenBy, from, until, proof }) => ({
      system,
      kind,
      seenBy: seenBy ?? null,
      from: iso(from),
      until: isoOrNull(until),
      proof: lines(proof),
    })),
    zookeeperLost: longList(timeline.zookeeperGaps, ({ brokers, from, until, tried, servers, proof }) => ({
      brokers,
      from: iso(from),
      until: isoOrNull(until),
      tried,
      servers: servers ?? null,
      proof: lines(proof),
    })),
    leaderless: longList(timeline.leaderless, ({ partition, from, until, proof }) => ({
      partition,
      from: iso(from),
      until: isoOrNull(until),
      proof: lines(proof),
    })),
    files: longList(
      timeline.files,
      ({ file, node, myid, idFrom, roles, version, lines: count, bytes, firstAt, lastAt, shiftMs }) => ({
        file,
        node: node ?? null,
        myid: myid ?? null,
        idFrom: idFrom ?? null,
        roles,
        version: version ?? null,
        lines: count,
        bytes,
        firstAt: isoOrNull(firstAt),
        lastAt: isoOrNull(lastAt),
        shiftMs,
      }),
    ),
    empty: reading.empty,
    warnings,
    notes: [...timeline.notes, ...readingNotes],
  }
}

const incompleteJson = ({ summary, records, droppedEvents, files }: Omissions): IncompleteJson => ({
  summary,
  records,
  droppedEvents,
  files: files.map((omission) => ({
    file: omission.file,
    kind: omission.kind,
    reason: omission.reason,
    records: omission.records ?? null,
    firstLine: omission.firstLine ?? null,
  })),
})

const failoverJson = (failover: LoggedFailover): LogIncidentJson => ({
  from: iso(failover.from),
  until: isoOrNull(failover.until),
  isFromLastLine: failover.isFromLastLine,
  isFromFirstLine: failover.isFromFirstLine,
  how: failover.how,
  scope: failover.scope,
  nodes: failover.nodes,
  alone: failover.alone,
  title: failover.title,
  figures: Object.fromEntries(keyDurationsOf(failover).map(({ name, ms }) => [name, ms])),
  order:
    failover.order === undefined
      ? null
      : {
          first: failover.order.first,
          zookeeperAt: iso(failover.order.zookeeperAt),
          kafkaAt: iso(failover.order.kafkaAt),
          text: failover.order.text,
          proof: lines(failover.order.proof),
        },
  losses: failover.losses.map(({ process, how, from, backAt, because }) => ({
    role: process.role,
    id: process.id ?? null,
    name: process.name,
    how,
    from: iso(from),
    backAt: isoOrNull(backAt),
    because: because.map(({ text, proof }) => ({ text, proof: lines(proof) })),
  })),
  phases: failover.phases.map(({ name, at, until, afterMs, text, proof }) => ({
    name,
    at: iso(at),
    until: iso(until),
    afterMs,
    text,
    proof: lines(proof),
  })),
  notes: failover.notes,
})

function errorsJson({ lines, groups }: ErrorList): ErrorsJson {
  return {
    lines,
    groups: groups.map(({ first, until, event, ...group }) => ({
      ...group,
      event: event ?? null,
      until: iso(until),
      ...findingJson({ ...first, proof: [first] }),
    })),
  }
}
