/** Keeps the lanes of the last day: the state of each server, of the quorum, of writes and of groups over time. */
import { naturalOrder } from '../../model/text/natural-order.ts'
import type { Lane, Segment } from '../../model/records/incident.ts'
import { count } from '../../model/text/text.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import type { Server } from '../../engine/subjects/quorum/metadata-mode.ts'
import { seemsAvailable, type QuorumVerdict } from '../../engine/subjects/quorum/quorum.ts'
import { controllerIdAt } from '../../engine/questions/servers/controllers.ts'
import { extentText } from './extent.ts'
import { degradedLabels, lossVerbOf, serverName } from './loss-text.ts'
import { isPlanned, lengthOf, type Loss, type Period, type Run, type Severity } from './record.ts'
import type { Observed, Sample } from './sample.ts'
import { serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { isFailedStart } from '../../engine/subjects/brokers/exit-causes.ts'

/** The state of a lane now. While `phase` stays the same, the segment continues and takes the newest state and label. */
interface Reading extends Pick<Segment, 'state' | 'label'> {
  readonly phase: string
  /** When the phase began, if that was before it was detected. */
  readonly since?: number | undefined
}

type LaneReading = readonly [kind: Lane['kind'], name: string, reading: Reading]

type StoredSegment = Omit<Reading, 'since'> & Period

export interface StoredLane extends Lane {
  readonly segments: readonly StoredSegment[]
}

export const timelineMs = 86_400_000
/** More segments than this cannot be distinguished in a chart. */
export const maxSegments = 200
/** Bounds memory if servers come and go with ever new ids. */
const maxLanes = 1_000

/** The lanes whose faults take their times and labels from the runs of the impact. */
const clientLanes: Partial<Record<Severity, { name: string; phase: string; labelOf: (size: number) => string }>> = {
  unwritable: { name: 'writes', phase: 'unwritable', labelOf: (size) => count(size, 'partition') },
  stalled_groups: { name: 'groups', phase: 'stalled', labelOf: (size) => `${count(size, 'group')} blocked` },
}
/** The phase of a segment that stands for several. */
const joined = 'joined'

const kindOrder: readonly Lane['kind'][] = ['server', 'quorum', 'writes', 'groups']

export class Timeline {
  readonly #lanes: Map<string, { kind: Lane['kind']; name: string; segments: StoredSegment[] }>

  constructor(saved: readonly StoredLane[] = []) {
    const lanes = saved.slice(0, maxLanes)
    this.#lanes = new Map(lanes.map((lane) => [lane.name, { ...lane, segments: lane.segments.slice(-maxSegments) }]))
  }

  /** `previousAt`: the time of the previous readings, or undefined after a gap. */
  add(readings: readonly LaneReading[], now: number, previousAt: number | undefined): void {
    for (const [kind, name, reading] of readings) {
      if (!this.#lanes.has(name) && this.#lanes.size < maxLanes && reading.state !== 'unknown') {
        this.#lanes.set(name, { kind, name, segments: [] })
      }
      const segments = this.#lanes.get(name)?.segments
      if (segments !== undefined) extend(segments, reading, now, previousAt)
    }
  }

  /** Shows each run as the newest fault of its lane, so that the lanes and the totals have the same periods. */
  show(runs: readonly Run[]): void {
    for (const { severity, from, until, min, max } of runs) {
      const look = clientLanes[severity]
      const lane = look && this.#lanes.get(look.name)
      if (look === undefined || lane === undefined) continue
      const label = extentText({ min, max }, look.labelOf)
      lane.segments = withNewestFault(lane.segments, { from, until, phase: look.phase, state: 'critical', label })
    }
  }

  forgetBefore(time: number): void {
    for (const lane of this.#lanes.values()) {
      lane.segments = lane.segments.filter(({ until }) => until >= time)
      if (lane.segments.length === 0) this.#lanes.delete(lane.name)
    }
  }

  /** Takes back the outage that the lanes of the whole cluster show in this period. */
  retract(period: Period): void {
    for (const lane of this.#lanes.values()) lane.segments = [...retracted(lane, period)]
  }

  /** `doubted` is shown as if it had been retracted. */
  lanes({ from, until }: Period, doubted?: Period): readonly Lane[] {
    const lanes = [...this.#lanes.values()].map((lane): Lane => {
      const segments = (doubted ? retracted(lane, doubted) : lane.segments)
        .filter((segment) => segment.until > from && segment.from < until && lengthOf(segment) > 0)
        .map(({ state, label, ...span }) => {
          return { from: Math.max(span.from, from), until: Math.min(span.until, until), state, label }
        })
      return { kind: lane.kind, name: lane.name, segments }
    })
    return lanes
      .filter(({ kind, segments }) => segments.length > 0 || kind !== 'server')
      .sort((a, b) => kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind) || naturalOrder(a.name, b.name))
  }

  save(): readonly StoredLane[] {
    return [...this.#lanes.values()].map((lane) => ({ ...lane, segments: [...lane.segments] }))
  }
}

function extend(segments: StoredSegment[], reading: Reading, now: number, previousAt: number | undefined): void {
  const { phase, state, label, since = now } = reading
  const last = segments.at(-1)
  const isAdjacent = last !== undefined && last.until === previousAt
  if (isAdjacent && last.phase === phase) {
    segments[segments.length - 1] = { ...last, state, until: now, label }
    return
  }
  // A fault that is detected at 12 s and began at 10 s is drawn from 10 s, but only over a healthy segment.
  const from = isAdjacent && last.state === 'ok' ? Math.max(last.from, Math.min(since, now)) : now
  if (isAdjacent) segments[segments.length - 1] = { ...last, until: from }
  segments.push({ from, until: now, phase, state, label })
  if (segments.length > maxSegments) joinShortestPair(segments)
}

function withNewestFault(segments: readonly StoredSegment[], fault: StoredSegment): StoredSegment[] {
  const before = segments
    .filter(({ from }) => from < fault.from)
    .map((segment) => (segment.until > fault.from ? { ...segment, until: fault.from } : segment))
  const after = segments.filter(
    ({ state, from, until }) => state !== 'critical' && (from >= fault.until || until > fault.until),
  )
  // If a fault was drawn until 22 s and its end is corrected to 20 s, the next segment must begin at 20 s too.
  const shownUntil = Math.max(fault.until, segments.findLast(({ state }) => state === 'critical')?.until ?? 0)
  const [next] = after
  if (next !== undefined && next.from <= shownUntil) after[0] = { ...next, from: fault.until }
  const all = [...before, fault, ...after]
  while (all.length > maxSegments) joinShortestPair(all)
  return all
}

const badness: readonly Segment['state'][] = ['ok', 'unknown', 'maintenance', 'warning', 'critical']

/**
 * Makes room in a lane that flaps. The joined segment has the worse state, so that no fault disappears. 2 s of "out of
 * sync" and 3 healthy seconds become 5 s of "out of sync at times". The newest segment is never joined.
 */
function joinShortestPair(segments: StoredSegment[]): void {
  const lengths = segments.slice(1, -1).map(({ until }, i) => until - (segments[i]?.from ?? 0))
  const index = lengths.indexOf(Math.min(...lengths))
  const [a, b] = segments.slice(index, index + 2)
  if (a === undefined || b === undefined) return
  const worse = badness.indexOf(a.state) >= badness.indexOf(b.state) ? a : b
  const label = worse.state === 'ok' || worse.phase === joined ? worse.label : `${worse.label} at times`
  segments.splice(index, 2, { ...worse, phase: joined, label, from: a.from, until: b.until })
}

function retracted({ kind, segments }: StoredLane, { from, until }: Period): readonly StoredSegment[] {
  if (kind === 'server') return segments
  return segments.map((segment) => {
    const isDoubted = segment.state === 'critical' && segment.until > from && segment.from < until
    return isDoubted ? { ...segment, ...reading('unknown', 'not confirmed') } : segment
  })
}

const reading = (state: Segment['state'], label: string): Reading => ({ phase: label, state, label })
const ok = reading('ok', '')
const unknown = reading('unknown', 'unknown')

/** `losses` are those of the current incident. `Timeline.show` dates and labels the faults of clients. */
export function readingsOf(sample: Sample, state: Observed, losses: readonly Loss[]): readonly LaneReading[] {
  const open = new Map(losses.filter(({ overAt }) => overAt === undefined).map((loss) => [serverKey(loss), loss]))
  const isMaintenance = open.size > 0 && [...open.values()].every(isPlanned)
  const quorums = sample.quorums.map(([, verdict]) => quorumReading(verdict, isMaintenance))
  const [worstQuorum] = quorums.sort((a, b) => badness.indexOf(b.state) - badness.indexOf(a.state))
  return [
    ...sample.servers.map((server): LaneReading => {
      const nodeId = server.kind === 'controller' ? controllerIdAt(state, server.id) : undefined
      const name = serverName({ ...server, nodeId: nodeId?.toString() })
      return ['server', name, serverReading(server, open.get(serverKey(server)), state)]
    }),
    ['quorum', 'quorum', sample.counts.quorum_lost > 0 ? reading('critical', 'lost') : (worstQuorum ?? unknown)],
    ['writes', 'writes', writesReading(sample, state)],
    ['groups', 'groups', groupsReading(sample)],
  ]
}

function serverReading(server: Server, loss: Loss | undefined, state: Observed): Reading {
  const { judgement, turns, podRestarts = [] } = state
  const id = server.kind === 'broker' ? Number(server.id) : Number.NaN
  if (server.state === 'unknown') return unknown
  if (server.state === 'down') {
    const down = { phase: 'down', since: loss?.lostAt }
    if (loss !== undefined && isPlanned(loss)) return { ...down, state: 'maintenance', label: 'stopped' }
    if (loss?.reason !== undefined && isFailedStart(loss.reason, loss))
      return { ...down, state: 'critical', label: 'could not start' }
    const unexplained = loss?.hasEnded === true ? 'down' : 'no response'
    return {
      ...down,
      state: 'critical',
      label: loss === undefined || loss.cause === 'unknown' ? unexplained : lossVerbOf(loss),
    }
  }
  const isInMaintenance = loss
    ? isPlanned(loss)
    : turns.length + podRestarts.length > 0 && serversInMaintenance(state).brokers.has(id)
  const degraded = judgement.degradation?.brokers.get(id)
  if (degraded !== undefined && !isInMaintenance) {
    return { phase: 'degraded', state: 'warning', label: degradedLabels[degraded.reason], since: degraded.since }
  }
  const isOutOfSync = loss !== undefined || (judgement.outOfSync?.get(id)?.dropped ?? 0) > 0
  const label = server.kind === 'broker' && judgement.brokers.size === 1 ? 'starting' : 'out of sync'
  if (isOutOfSync) return reading(isInMaintenance ? 'maintenance' : 'warning', label)
  return server.kind === 'broker' && !judgement.hasMetadata ? unknown : ok
}

function quorumReading(verdict: QuorumVerdict, isMaintenance: boolean): Reading {
  if (seemsAvailable(verdict) === undefined) return unknown
  if (verdict.absent.length === 0) return verdict.available === true ? ok : unknown
  return reading(isMaintenance ? 'maintenance' : 'warning', `${count(verdict.absent.length, 'voter')} missing`)
}

function writesReading({ isKnown, counts: { unwritable } }: Sample, { judgement }: Observed): Reading {
  if (unwritable > 0) return reading('critical', 'unwritable')
  return isKnown && judgement.health?.unjudged === 0 ? ok : unknown
}

function groupsReading({ groups }: Sample): Reading {
  if (groups === undefined) return unknown
  if (groups.size === 0) return ok
  return reading('critical', 'stalled')
}
