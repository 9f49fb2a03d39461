/**
 * Pairs the commits of a poll with high watermarks. While all brokers are prompt, the high watermarks are read right
 * after the commits. While one is slow, the two are read at different times, and the lag gets a range (lag-ranges.ts).
 */
import type { Commits, GroupLayout, Groups } from '../../../model/facts/groups.ts'
import { slowResponseMs, stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import type { Offsets, Partitions } from '../../../model/facts/topology.ts'
import { sources } from '../../../model/sources.ts'
import type { Observed, View } from '../../../model/view.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { forEachRowInSlices, inSlices, timed, type Counters } from '../source.ts'
import type { CommittedColumns, GroupCommits } from './commits.ts'
import { maxAwaitedMs, type CoordinatorReport, type KnownEnds } from './coordinator.ts'
import { HighWatermarkReader, newestOf, type HighWatermarks } from './high-watermarks.ts'
import { lagRanges, type LeaderRead } from './lag-ranges.ts'
import { SlowLeaders } from './slow-leaders.ts'

/** What a poll knows before it reads the commits. */
export interface PollStart {
  /** When the poll began, in `mono` ms. */
  readonly startedAt: number
  readonly partitions: Partitions
  readonly brokers: readonly AnsweringBroker[]
  /** The last offsets of the source `offsets`, in the layout of `partitions`. */
  readonly known: Offsets
  readonly previous: Observed<Groups> | undefined
  /** The leaders that the poll does not wait for: broker id -> its response time in ms. */
  readonly slow: ReadonlyMap<number, number>
  readonly prompt: readonly AnsweringBroker[]
  readonly arrived: readonly LeaderRead[]
  readonly knownEnds: KnownEnds
}

export class LagReadings {
  readonly #pool: Pool
  readonly #setup: TimedBrokerSetup
  readonly #reader: HighWatermarkReader
  readonly #slowLeaders: SlowLeaders<LeaderRead>
  /** The high watermarks that the previous poll used. */
  #lastEnds: HighWatermarks | undefined

  constructor(pool: Pool, setup: TimedBrokerSetup) {
    this.#pool = pool
    this.#setup = setup
    this.#reader = new HighWatermarkReader(pool, setup)
    this.#slowLeaders = new SlowLeaders(setup)
  }

  begin(view: View, partitions: Partitions, brokers: readonly AnsweringBroker[], known: Offsets): PollStart {
    const slow = this.#slowLeaders.select(view, brokers)
    const arrived = this.#slowLeaders.takeResults()
    const readings = [{ ...known, requestedAt: known.observedAt }, this.#lastEnds, ...arrived.map(({ ends }) => ends)]
    const knownEnds = () => newestOf(partitions.layout, readings)
    const prompt = brokers.filter(({ id }) => !slow.has(id))
    const startedAt = this.#setup.clock().mono
    return { startedAt, partitions, brokers, known, previous: view.groups, slow, prompt, arrived, knownEnds }
  }

  /** Also leaves out the leaders whose probes have become too slow since the poll began, if another is prompt. */
  withoutNewlySlow(start: PollStart): PollStart {
    const probeMs = ({ address }: AnsweringBroker): number => this.#pool.gates.of(address).probeMs
    const newlySlow = start.prompt.filter((broker) => probeMs(broker) > maxAwaitedMs)
    if (newlySlow.length === 0 || start.prompt.every((broker) => this.#respondsSlowly(broker))) return start
    const slow = new Map([...start.slow, ...newlySlow.map((broker) => [broker.id, probeMs(broker)] as const)])
    return { ...start, slow, prompt: start.prompt.filter(({ id }) => !slow.has(id)) }
  }

  /**
   * For a slow coordinator, returns a function that reads the prompt leaders. Their high watermarks from right before
   * the commits give the lower bounds of the lag.
   */
  endsReaderFor(coordinator: AnsweringBroker, start: PollStart, layout: GroupLayout | undefined) {
    const { partitions, brokers, knownEnds } = start
    if (layout?.partitions !== partitions.layout || !this.#respondsSlowly(coordinator)) return undefined
    return async (): Promise<KnownEnds> => {
      const prompt = brokers.filter((broker) => !this.#respondsSlowly(broker))
      const readings = [knownEnds(), this.#lastEnds, await this.#reader.read(layout, partitions, prompt)]
      return () => newestOf(partitions.layout, readings)
    }
  }

  /** Reads the high watermarks for these commits, and computes the lag. */
  async finish(
    start: PollStart,
    columns: CommittedColumns,
    groups: readonly GroupCommits[],
    reports: readonly CoordinatorReport[],
  ): Promise<{ readonly commits: Omit<Commits, 'writtenAt' | 'lost'>; readonly ends: HighWatermarks }> {
    const { counters, clock } = this.#setup
    const { partitions, brokers, prompt, slow, arrived, previous } = start
    const byCoordinator = new Map(reports.map((report) => [report.broker.id, report]))
    this.#readSlowLeaders(start, columns, groups, byCoordinator)
    const read = await this.#reader.read(columns.layout, partitions, prompt)
    const ends = slow.size === 0 ? read : timed(counters, () => this.#withSlowLeaders(read, start))
    this.#lastEnds = ends
    const isAnySlow = slow.size > 0 || brokers.some((broker) => this.#respondsSlowly(broker))
    const hasRepeatedRanges =
      previous?.value.commits.ranges !== undefined && groups.some(({ isRepeated }) => isRepeated)
    const ranges =
      isAnySlow || hasRepeatedRanges
        ? await inSlices(
            counters,
            lagRanges({
              columns,
              groups,
              readingOf: ({ coordinator }) => byCoordinator.get(coordinator),
              ends,
              slow,
              arrived,
              previous,
              now: clock().mono,
            }),
          )
        : undefined
    const commits = await commitsOf(counters, columns, groups, ends, start, ranges?.max)
    return { commits: ranges === undefined ? commits : { ...commits, ranges }, ends }
  }

  #readSlowLeaders(
    { startedAt, partitions, brokers, slow }: PollStart,
    columns: CommittedColumns,
    groups: readonly GroupCommits[],
    byCoordinator: ReadonlyMap<number, CoordinatorReport>,
  ): void {
    for (const broker of brokers) {
      if (!slow.has(broker.id)) continue
      // Commits from a background read are rare, so their upper bound must not wait for the next interval.
      const hasSlowCommits = groups.some(
        ({ group: { readAt = Infinity }, isRepeated }) => readAt < startedAt && isRepeated !== true,
      )
      this.#slowLeaders.readIfDue(broker, hasSlowCommits, async () => ({
        commits: columns,
        fetchedAt: groups.map(({ group }) => byCoordinator.get(group.coordinator)?.fetchedAt ?? -Infinity),
        ends: await this.#reader.read(columns.layout, partitions, [broker]),
      }))
    }
  }

  /** Adds the last high watermarks of the slow leaders to those of the poll, unless they are stale. */
  #withSlowLeaders(read: HighWatermarks, { partitions, slow, arrived }: PollStart): HighWatermarks {
    const now = this.#setup.clock().mono
    const readings = [read, this.#lastEnds, ...arrived.map(({ ends }) => ends)]
    return newestOf(partitions.layout, readings, (reading, from, row) => {
      const leader = partitions.leader[row] ?? -1
      const responseMs = slow.get(leader)
      if (responseMs === undefined) return reading === read
      const ageMs = now - (reading.observedAt[from] ?? -Infinity)
      const isFresh = ageMs <= stretchedDeadlineMs(sources.groups.pace.maxAgeMs, responseMs)
      return isFresh && reading.answeredBy[from] === leader && !Number.isNaN(reading.latest[from])
    })
  }

  /**
   * Whether the broker has just needed over a second for a probe, or for one of this source's requests. The duration of
   * a whole poll does not count, because that also grows with the number of groups.
   */
  #respondsSlowly({ address }: AnsweringBroker): boolean {
    const gate = this.#pool.gates.of(address)
    const times = (['offsets', 'groups'] as const).flatMap((lane) =>
      apis.map((api) => gate.lane(lane).ownResponseMs(api)),
    )
    return Math.max(gate.probeMs, ...times) > slowResponseMs
  }
}

const apis = ['ListOffsets', 'ListGroups', 'OffsetFetch', 'DescribeGroups', 'ConsumerGroupDescribe'] as const

/** The rows of a repeated group get no high watermark here: see repeated-groups.ts. */
async function commitsOf(
  counters: Counters,
  { layout, committed, reportedLag }: CommittedColumns,
  groups: readonly GroupCommits[],
  { latest, answeredBy }: HighWatermarks,
  { known, slow }: PollStart,
  maxLags: Float64Array | undefined,
): Promise<Omit<Commits, 'writtenAt' | 'lost'>> {
  const { partitionOf, groupOf } = layout
  const columns = {
    end: new Float64Array(partitionOf.length),
    start: new Float64Array(partitionOf.length),
    lag: new Float64Array(partitionOf.length),
    answeredBy: new Int32Array(partitionOf.length),
  }
  await forEachRowInSlices(counters, partitionOf.length, (i) => {
    const row = groups[groupOf[i] ?? -1]?.isRepeated === true ? -1 : (partitionOf[i] ?? -1)
    const leader = answeredBy[row] ?? -1
    const next = committed[i] ?? Number.NaN
    let end = latest[row] ?? Number.NaN
    // The leader is new and does not know its high watermark yet, so use the last known value. If the committed offset
    // is higher, use that instead, to avoid a negative lag.
    if (leader >= 0 && Number.isNaN(end)) end = Math.max(known.latest[row] ?? Number.NaN, next)
    // The group may have committed past a slow leader's earlier high watermark. Only the row's range can show that the
    // commit is beyond the log end.
    if (next > end && slow.has(leader) && !((maxLags?.[i] ?? 0) < 0)) end = next
    const reported = i < reportedLag.length ? (reportedLag[i] ?? Number.NaN) : Number.NaN
    columns.end[i] = end
    columns.start[i] = known.earliest[row] ?? Number.NaN
    columns.answeredBy[i] = leader
    columns.lag[i] = Number.isNaN(end) || Number.isNaN(reported) ? end - next : reported
  })
  return { layout, committed, ...columns }
}
