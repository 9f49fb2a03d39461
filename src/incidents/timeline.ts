/** Keeps the lanes of the last day: the state of each server, of the quorum, of writes and of groups over time. */
import type { Lane, Segment } from '../model/incident.ts'
import { count } from '../model/text.ts'
import { serversInMaintenance } from '../verdicts/turn-phases.ts'
import type { Server } from '../verdicts/quorum/metadata-mode.ts'
import { seemsAvailable, type QuorumVerdict } from '../verdicts/quorum/quorum.ts'
import { controllerIdAt } from '../verdicts/servers/controllers.ts'
import { isPlanned } from './episodes.ts'
import { degradedLabels, lossVerbs, serverName } from './loss-text.ts'
import { lengthOf, type Loss, type Period } from './record.ts'
import type { Observed, Sample } from './sample.ts'
import { serverKey } from '../verdicts/failovers/server-loss.ts'

/** The state of a lane now. While `phase` stays the same, the segment continues and takes the newest state and label. */
interface Reading extends Pick<Segment, 'state' | 'label'> {
  readonly phase: string
  /** A segment keeps the label of its largest size. */
  readonly size?: number | undefined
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
const maxSegments = 200
/** Bounds memory if servers come and go with ever new ids. */
const maxLanes = 1_000

/** The labels of the phases that have a size. */
const sizeLabels = {
  unwritable: (size: number) => count(size, 'partition'),
  stalled: (size: number) => `${count(size, 'group')} stalled`,
}
/** The phase of a segment that stands for several. */
const joined = 'joined'

const kindOrder: readonly Lane['kind'][] = ['server', 'quorum', 'writes', 'groups']
const byName = new Intl.Collator('en', { numeric: true }).compare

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
      .sort((a, b) => kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind) || byName(a.name, b.name))
  }

  save(): readonly StoredLane[] {
    return [...this.#lanes.values()].map((lane) => ({ ...lane, segments: [...lane.segments] }))
  }
}

function extend(segments: StoredSegment[], reading: Reading, now: number, previousAt: number | undefined): void {
  const { phase, state, label, size, since = now } = reading
  const last = segments.at(-1)
  const isAdjacent = last !== undefined && last.until === previousAt
  if (isAdjacent && last.phase === phase) {
    segments[segments.length - 1] = { ...last, state, until: now, ...continued(last, reading) }
    return
  }
  // Only healthy time is corrected afterwards.
  const from = isAdjacent && last.state === 'ok' ? Math.max(last.from, Math.min(since, now)) : now
  if (isAdjacent) segments[segments.length - 1] = { ...last, until: from }
  segments.push({ from, until: now, phase, state, label, size })
  if (segments.length > maxSegments) joinShortestPair(segments)
}

function continued(last: StoredSegment, { phase, label, size = 0 }: Reading): Partial<Reading> {
  if (phase !== 'unwritable' && phase !== 'stalled') return { label }
  const peak = Math.max(size, last.size ?? 0)
  return size === last.size ? {} : { size: peak, label: `up to ${sizeLabels[phase](peak)}` }
}

const badness: readonly Segment['state'][] = ['ok', 'unknown', 'maintenance', 'warning', 'critical']

/** Makes room in a lane that flaps. The joined segment has the worse state, so that no fault disappears. */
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
    return isDoubted ? { ...segment, state: 'unknown', label: 'not confirmed' } : segment
  })
}

const reading = (state: Segment['state'], label: string): Reading => ({ phase: label, state, label })
const ok = reading('ok', '')
const unknown = reading('unknown', 'unknown')

/** `losses` are those of the current incident. `since` is the backdated start of its newest impact. */
export function readingsOf(
  sample: Sample,
  state: Observed,
  losses: readonly Loss[],
  since: number | undefined,
): readonly LaneReading[] {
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
    ['quorum', 'quorum', worstQuorum ?? unknown],
    ['writes', 'writes', { ...writesReading(sample, state), since }],
    ['groups', 'groups', groupsReading(sample)],
  ]
}

function serverReading(server: Server, loss: Loss | undefined, { judgement, turns }: Observed): Reading {
  const id = server.kind === 'broker' ? Number(server.id) : Number.NaN
  if (server.state === 'unknown') return unknown
  if (server.state === 'down') {
    const down = { phase: 'down', since: loss?.lostAt }
    if (loss !== undefined && isPlanned(loss)) return { ...down, state: 'maintenance', label: 'stopped' }
    const cause = loss?.cause ?? 'unknown'
    const unexplained = loss?.hasEnded === true ? 'down' : 'no response'
    return { ...down, state: 'critical', label: cause === 'unknown' ? unexplained : lossVerbs[cause] }
  }
  const isInMaintenance = loss ? isPlanned(loss) : turns.length > 0 && serversInMaintenance(turns).brokers.has(id)
  const degraded = judgement.degradation?.brokers.get(id)
  if (degraded !== undefined && !isInMaintenance) {
    return { phase: 'degraded', state: 'warning', label: degradedLabels[degraded.reason], since: degraded.since }
  }
  const isOutOfSync = loss !== undefined || (judgement.outOfSync?.get(id)?.dropped ?? 0) > 0
  return isOutOfSync ? reading(isInMaintenance ? 'maintenance' : 'warning', 'out of sync') : ok
}

function quorumReading(verdict: QuorumVerdict, isMaintenance: boolean): Reading {
  if (verdict.available === false) return reading('critical', 'lost')
  if (seemsAvailable(verdict) === undefined) return unknown
  if (verdict.absent.length === 0) return verdict.available === true ? ok : unknown
  return reading(isMaintenance ? 'maintenance' : 'warning', `${count(verdict.absent.length, 'voter')} missing`)
}

function writesReading({ isKnown, counts: { unwritable } }: Sample, { judgement }: Observed): Reading {
  if (unwritable > 0) {
    return { phase: 'unwritable', state: 'critical', label: sizeLabels.unwritable(unwritable), size: unwritable }
  }
  return isKnown && judgement.health?.unjudged === 0 ? ok : unknown
}

function groupsReading({ groups }: Sample): Reading {
  if (groups === undefined) return unknown
  if (groups.size === 0) return ok
  return { phase: 'stalled', state: 'critical', label: sizeLabels.stalled(groups.size), size: groups.size }
}
