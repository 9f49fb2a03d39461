/**
 * Keeps the timeline rows of the last day: the state of each server, of the quorum, of writes and of groups over time.
 */
import { naturalOrder } from '../../model/text/natural-order.ts'
import type { TimelineRow, Segment } from '../../model/records/incident.ts'
import { count } from '../../model/text/text.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import type { Server } from '../../engine/subjects/quorum/metadata-mode.ts'
import { seemsAvailable, type QuorumVerdict } from '../../engine/subjects/quorum/quorum.ts'
import { controllerIdAt } from '../../engine/questions/servers/controllers.ts'
import { extentText } from './extent.ts'
import { degradedLabels, failureVerbOf, serverName } from './failure-text.ts'
import { isPlanned, lengthOf, type ServerFailure, type Period, type ImpactRun, type ImpactSeverity } from './record.ts'
import type { ObservedSituation, ImpactSample } from './sample.ts'
import { serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { isFailedStart } from '../../engine/subjects/brokers/exit-causes.ts'

/**
 * The current state of a row. While `phase` stays the same, the segment continues and takes the newest state and label.
 */
interface RowState extends Pick<Segment, 'state' | 'label'> {
  readonly phase: string
  /** When the phase began, if that was before it was detected. */
  readonly since?: number | undefined
}

type RowReading = readonly [kind: TimelineRow['kind'], name: string, reading: RowState]

type StoredSegment = Omit<RowState, 'since'> & Period

export interface StoredRow extends TimelineRow {
  readonly segments: readonly StoredSegment[]
}

export const timelineMs = 86_400_000
/** More segments than this cannot be distinguished in a chart. */
export const maxSegments = 200
/** Bounds memory if servers come and go with ever new ids. */
const maxTimelineRows = 1_000

/** The rows whose faults take their times and labels from the runs of the impact. */
const clientRows: Partial<Record<ImpactSeverity, { name: string; phase: string; labelOf: (size: number) => string }>> =
  {
    unwritable: { name: 'writes', phase: 'unwritable', labelOf: (size) => count(size, 'partition') },
    stalled_groups: { name: 'groups', phase: 'stalled', labelOf: (size) => `${count(size, 'group')} blocked` },
  }
/** The phase of a segment that was made by joining several segments. */
const joined = 'joined'

const kindOrder: readonly TimelineRow['kind'][] = ['server', 'quorum', 'writes', 'groups']

export class TimelineRecorder {
  readonly #rows: Map<string, { kind: TimelineRow['kind']; name: string; segments: StoredSegment[] }>

  constructor(saved: readonly StoredRow[] = []) {
    const lanes = saved.slice(0, maxTimelineRows)
    this.#rows = new Map(lanes.map((row) => [row.name, { ...row, segments: row.segments.slice(-maxSegments) }]))
  }

  /** `previousAt`: the time of the previous readings, or undefined after a gap. */
  add(readings: readonly RowReading[], now: number, previousAt: number | undefined): void {
    for (const [kind, name, reading] of readings) {
      if (!this.#rows.has(name) && this.#rows.size < maxTimelineRows && reading.state !== 'unknown') {
        this.#rows.set(name, { kind, name, segments: [] })
      }
      const segments = this.#rows.get(name)?.segments
      if (segments !== undefined) extend(segments, reading, now, previousAt)
    }
  }

  /** Draws an incident into the rows for good. */
  draw(marks: Marks): void {
    for (const row of this.#rows.values()) row.segments = [...marked(row, marks)]
  }

  forgetBefore(time: number): void {
    for (const row of this.#rows.values()) {
      row.segments = row.segments.filter(({ until }) => until >= time)
      if (row.segments.length === 0) this.#rows.delete(row.name)
    }
  }

  /** The timeline rows for a period, with the `marks` of the current incident. */
  lanes({ from, until }: Period, marks?: Marks): readonly TimelineRow[] {
    const lanes = [...this.#rows.values()].map((row): TimelineRow => {
      const segments = (marks ? marked(row, marks) : row.segments)
        .filter((segment) => segment.until > from && segment.from < until && lengthOf(segment) > 0)
        .map(({ state, label, ...span }) => {
          return { from: Math.max(span.from, from), until: Math.min(span.until, until), state, label }
        })
      return { kind: row.kind, name: row.name, segments }
    })
    return lanes
      .filter(({ kind, segments }) => segments.length > 0 || kind !== 'server')
      .sort((a, b) => kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind) || naturalOrder(a.name, b.name))
  }

  save(): readonly StoredRow[] {
    return [...this.#rows.values()].map((row) => ({ ...row, segments: [...row.segments] }))
  }
}

function extend(segments: StoredSegment[], reading: RowState, now: number, previousAt: number | undefined): void {
  const { phase, state, label, since = now } = reading
  const last = segments.at(-1)
  const isAdjacent = last !== undefined && last.until === previousAt
  if (isAdjacent && last.phase === phase) {
    segments[segments.length - 1] = { ...last, state, until: now, label }
    return
  }
  // Draw a fault from when it began, and not from when it was detected. It may reach back only into a healthy segment.
  const from = isAdjacent && last.state === 'ok' ? Math.max(last.from, Math.min(since, now)) : now
  if (isAdjacent) segments[segments.length - 1] = { ...last, until: from }
  segments.push({ from, until: now, phase, state, label })
  if (segments.length > maxSegments) joinShortestPair(segments)
}

/** What an incident shows in the rows, so that the rows and its figures have the same periods. */
export interface Marks {
  /** The runs that the exporter saw, and those of them that count. */
  readonly seen: readonly ImpactRun[]
  readonly counted: readonly ImpactRun[]
  readonly unconfirmed: readonly Period[]
}

/** A row's segments with the marks drawn over them. What the exporter saw but does not count is "not confirmed". */
function marked({ kind, name, segments }: StoredRow, { seen, counted, unconfirmed }: Marks): readonly StoredSegment[] {
  const isFeigned = ({ state, from, until }: StoredSegment): boolean =>
    state === 'critical' && unconfirmed.some((period) => period.from < until && from < period.until)
  if (kind === 'quorum')
    return segments.map((segment) => (isFeigned(segment) ? { ...segment, ...notConfirmed } : segment))
  const segmentsOf = (runs: readonly ImpactRun[], shown?: RowState): readonly StoredSegment[] =>
    runs.flatMap(({ severity, from, until, ...extent }) => {
      const look = clientRows[severity]
      if (look?.name !== name) return []
      return {
        from,
        until,
        ...(shown ?? { phase: look.phase, state: 'critical', label: extentText(extent, look.labelOf) }),
      }
    })
  const all = [...segments]
  for (const added of [...segmentsOf(seen, notConfirmed), ...segmentsOf(counted)]) overdraw(all, added)
  while (all.length > maxSegments) joinShortestPair(all)
  return all
}

/**
 * Puts a segment in place of what the row shows in its time. It changes the list in place, because a flapping fault adds
 * hundreds of segments each time that its incident is shown.
 */
function overdraw(segments: StoredSegment[], added: StoredSegment): void {
  const lastEarlier = segments.findLastIndex(({ from }) => from < added.from)
  const firstLater = segments.findLastIndex(({ until }) => until <= added.until) + 1
  const start = Math.max(0, lastEarlier)
  const near = segments.slice(start, firstLater + 1)
  const before = near.flatMap((each) =>
    each.from < added.from ? { ...each, until: Math.min(each.until, added.from) } : [],
  )
  const after = near.flatMap((each) =>
    each.until > added.until ? { ...each, from: Math.max(each.from, added.until) } : [],
  )
  segments.splice(start, near.length, ...before, added, ...after)
}

const badness: readonly Segment['state'][] = ['ok', 'unknown', 'maintenance', 'warning', 'critical']

/**
 * Makes room in a row that flaps. The joined segment has the worse state, so that no fault disappears. 2 s of "out of
 * sync" and 3 healthy seconds become 5 s of "out of sync at times". The newest segment is never joined.
 */
function joinShortestPair(segments: StoredSegment[]): void {
  let [index, shortestMs] = [0, Infinity]
  for (let i = 0; i + 2 < segments.length; i++) {
    const ms = (segments[i + 1]?.until ?? 0) - (segments[i]?.from ?? 0)
    if (ms < shortestMs) [index, shortestMs] = [i, ms]
  }
  const [a, b] = segments.slice(index, index + 2)
  if (a === undefined || b === undefined) return
  const worse = badness.indexOf(a.state) >= badness.indexOf(b.state) ? a : b
  const label = worse.state === 'ok' || worse.phase === joined ? worse.label : `${worse.label} at times`
  segments.splice(index, 2, { ...worse, phase: joined, label, from: a.from, until: b.until })
}

const reading = (state: Segment['state'], label: string): RowState => ({ phase: label, state, label })
const ok = reading('ok', '')
const unknown = reading('unknown', 'unknown')
const notConfirmed = reading('unknown', 'not confirmed')

/**
 * The current state of each row. `failures` are those of the current incident. The faults that affect clients are not
 * among them: the incident's `Marks` are drawn over those rows.
 */
export function readingsOf(
  sample: ImpactSample,
  state: ObservedSituation,
  failures: readonly ServerFailure[],
): readonly RowReading[] {
  const open = new Map(
    failures.filter(({ overAt }) => overAt === undefined).map((failure) => [serverKey(failure), failure]),
  )
  const isMaintenance = open.size > 0 && [...open.values()].every(isPlanned)
  const quorums = sample.quorums.map(([, verdict]) => quorumReading(verdict, isMaintenance))
  const [worstQuorum] = quorums.sort((a, b) => badness.indexOf(b.state) - badness.indexOf(a.state))
  return [
    ...sample.servers.map((server): RowReading => {
      const nodeId = server.kind === 'controller' ? controllerIdAt(state, server.id) : undefined
      const name = serverName({ ...server, nodeId: nodeId?.toString() })
      return ['server', name, serverReading(server, open.get(serverKey(server)), state)]
    }),
    ['quorum', 'quorum', sample.counts.quorum_lost > 0 ? reading('critical', 'lost') : (worstQuorum ?? unknown)],
    ['writes', 'writes', writesReading(sample, state)],
    ['groups', 'groups', sample.areGroupsKnown ? ok : unknown],
  ]
}

function serverReading(server: Server, failure: ServerFailure | undefined, state: ObservedSituation): RowState {
  const { judgement, turns, podRestarts = [] } = state
  const id = server.kind === 'broker' ? Number(server.id) : Number.NaN
  if (server.state === 'unknown') return unknown
  if (server.state === 'down') {
    const down = { phase: 'down', since: failure?.lostAt }
    if (failure !== undefined && isPlanned(failure)) return { ...down, state: 'maintenance', label: 'stopped' }
    if (failure?.reason !== undefined && isFailedStart(failure.reason, failure))
      return { ...down, state: 'critical', label: 'could not start' }
    const unexplained = failure?.hasEnded === true ? 'down' : 'no response'
    return {
      ...down,
      state: 'critical',
      label: failure === undefined || failure.cause === 'unknown' ? unexplained : failureVerbOf(failure),
    }
  }
  const isInMaintenance = failure
    ? isPlanned(failure)
    : turns.length + podRestarts.length > 0 && serversInMaintenance(state).brokers.has(id)
  const degraded = judgement.degradation?.brokers.get(id)
  if (degraded !== undefined && !isInMaintenance) {
    return { phase: 'degraded', state: 'warning', label: degradedLabels[degraded.reason], since: degraded.since }
  }
  const isOutOfSync = failure !== undefined || (judgement.outOfSync?.get(id)?.dropped ?? 0) > 0
  const label = server.kind === 'broker' && judgement.brokers.size === 1 ? 'starting' : 'out of sync'
  if (isOutOfSync) return reading(isInMaintenance ? 'maintenance' : 'warning', label)
  return server.kind === 'broker' && !judgement.hasMetadata ? unknown : ok
}

function quorumReading(verdict: QuorumVerdict, isMaintenance: boolean): RowState {
  if (seemsAvailable(verdict) === undefined) return unknown
  if (verdict.absent.length === 0) return verdict.available === true ? ok : unknown
  return reading(isMaintenance ? 'maintenance' : 'warning', `${count(verdict.absent.length, 'voter')} missing`)
}

/** The row's background. A time without writes is `ok` here, because the incident's `Marks` are drawn over it. */
function writesReading({ isKnown, counts: { unwritable } }: ImpactSample, { judgement }: ObservedSituation): RowState {
  return unwritable > 0 || (isKnown && judgement.health?.unjudged === 0) ? ok : unknown
}
