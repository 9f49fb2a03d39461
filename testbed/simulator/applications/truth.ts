/** What an application has really read in each second, and since when nothing has stood between it and the exporter. */
import { bounds } from '../bounds.ts'
import { brokerOf, type Partition } from '../kafka/cluster.ts'
import { exists, homeOf, isCoordinated } from '../kafka/groups.ts'
import { writtenAt } from '../kafka/records.ts'
import type { WireFault } from '../kafka/request-faults.ts'
import type { Truth } from '../truth.ts'
import { answersExporter } from '../wire/addresses.ts'
import type { Application } from './application.ts'

/** Times are in seconds. An age is that of the oldest record that the application has to read, or 0 if there is none. */
export type Fact = ReturnType<typeof progressOf> & {
  readonly second: number
  /**
   * The last second in which Kafka held the application up, or the exporter could not read one of its brokers. A
   * partition under min ISR holds no consumer up.
   */
  readonly troubledAt: number
  /** The same, but only for the coordinator and for the partition on which the application is stuck. */
  readonly blockedTroubledAt: number
  /** The same, but only for the partitions that the application reads. */
  readonly partitionTroubledAt: number
  /** The last second in which the group could not commit, or got another coordinator. */
  readonly stalledAt: number
  /** The number of troubled seconds so far. */
  readonly troubledSeconds: number
}

/** The records from offset `first` to before `end` could not be read until the time `at`, because the high watermark did not advance. */
interface Release {
  readonly first: number
  readonly end: number
  readonly at: number
}

export class ApplicationTruth {
  readonly application: Application
  /** One for each second, the newest last. */
  readonly facts: Fact[] = []
  #coordinator: number | undefined
  /** The high watermarks of the partitions whose writes failed in the last second. */
  readonly #heldAt = new Map<Partition, number>()
  readonly #releases = new Map<Partition, Release[]>()

  constructor(application: Application) {
    this.application = application
  }

  observe(truth: Truth): void {
    const { cluster } = truth
    const { application } = this
    const { group, partitions, blocked } = application
    const second = cluster.now / 1_000
    const isTroubled = (partition: Partition | undefined): boolean =>
      partition !== undefined &&
      (!['ok', 'rejected'].includes(partition.write) ||
        // KIP-207: such a new leader withholds its high watermark.
        partition.highWatermark < partition.epochStart ||
        !partition.isr.every((id) => answersExporter(cluster, brokerOf(cluster, id))))
    for (const partition of partitions) this.#noteRelease(partition, cluster.now)
    const home = homeOf(cluster, group.id)
    const isStalled = !isCoordinated(cluster, group.id) || home?.leader !== (this.#coordinator ?? home?.leader)
    this.#coordinator = home?.leader
    const hitsAll = isStalled || isBlurred(truth) || isTroubled(home)
    const hasTrouble = hitsAll || partitions.some(isTroubled)
    const {
      troubledAt = -Infinity,
      blockedTroubledAt = -Infinity,
      partitionTroubledAt = -Infinity,
      stalledAt = -Infinity,
      troubledSeconds = 0,
    } = this.facts.at(-1) ?? {}
    this.facts.push({
      ...progressOf(application, cluster.now, this.#releases),
      second,
      troubledAt: hasTrouble ? second : troubledAt,
      blockedTroubledAt: hitsAll || isTroubled(blocked) ? second : blockedTroubledAt,
      partitionTroubledAt: partitions.some(isTroubled) ? second : partitionTroubledAt,
      stalledAt: isStalled ? second : stalledAt,
      troubledSeconds: troubledSeconds + Number(hasTrouble),
    })
  }

  #noteRelease(partition: Partition, at: number): void {
    const { highWatermark: end, write } = partition
    const first = this.#heldAt.get(partition) ?? end
    if (first < end) this.#releases.getOrInsert(partition, []).push({ first, end, at })
    if (write === 'ok') this.#heldAt.delete(partition)
    else this.#heldAt.set(partition, end)
  }
}

/** Whether the exporter is down, or may lack current facts about any broker. */
function isBlurred({ cluster: { now }, sight, isWatched, staleConfigsUntil }: Truth): boolean {
  const passesAtOnce = (fault: WireFault): boolean =>
    fault.do === 'slow-requests' || (fault.do === 'lose-requests' && fault.times === 1)
  const recoveryMs = sight.faults.every(passesAtOnce) ? sight.maxAgeMs() : bounds.freshAfterLossMs
  return !isWatched || now < staleConfigsUntil || (sight.isImpaired && now < sight.repairedAt + recoveryMs)
}

function progressOf(application: Application, now: number, releases: ReadonlyMap<Partition, readonly Release[]>) {
  const { group, condition, unassignedTopic, setup, partitions } = application
  const isDropped = ({ topic }: Partition): boolean => topic === setup.topics[1] && topic === unassignedTopic
  const owed = condition === 'retired' ? [] : partitions.filter((partition) => !isDropped(partition))
  type Offset = (partition: Partition) => number
  const committed: Offset = (partition) => group.commits.get(partition)?.offset ?? 0
  const read: Offset = (partition) => application.positionIn(partition)
  const ageAt = ({ log, highWatermark }: Partition, offset: number): number =>
    offset >= highWatermark ? 0 : Math.max(0, now - writtenAt(log, offset)) / 1_000
  // From outside, a record may date from when it became readable, because its producer can set any timestamp.
  const readableFor = (partition: Partition, offset: number): number => {
    const release = releases.get(partition)?.find(({ first, end }) => first <= offset && offset < end)
    return Math.min(ageAt(partition, offset), (now - (release?.at ?? -Infinity)) / 1_000)
  }
  const oldest = (among: readonly Partition[], offset: Offset, age = ageAt): number =>
    Math.max(0, ...among.map((partition) => age(partition, Math.max(partition.log.start, offset(partition)))))
  const sum = (count: Offset): number => owed.reduce((total, partition) => total + Math.max(0, count(partition)), 0)
  return {
    groupId: group.id,
    condition,
    isHealthy: application.isHealthy,
    hasCommits: group.commits.size > 0,
    /** Kafka has removed the group, although no operator has deleted it. */
    isExpired: condition === 'crashed' && !exists(group),
    hasDroppedTopic: partitions.some(isDropped),
    /** No member reads the first topic any more, although the application needs it. */
    hasLostTopic: unassignedTopic === setup.topics[0],
    unreadAge: oldest(owed, read, readableFor),
    blockedAge: oldest(
      owed.filter((p) => p === application.blocked),
      read,
      readableFor,
    ),
    uncommittedAge: oldest(owed, committed),
    /** Like `uncommittedAge`, but only over the partitions that have a committed offset. */
    commitAge: oldest([...group.commits.keys()], committed),
    unreadRecords: sum((p) => p.highWatermark - read(p)),
    uncommittedRecords: sum((p) => p.highWatermark - committed(p)),
    /** All records so far that were deleted before the application had read them. */
    lost: application.skipped + sum((p) => p.log.start - read(p)),
    /** The age of the oldest deleted, unread record. A single one does not count: it looks like a transaction marker. */
    lostAge: Math.max(0, ...owed.filter((p) => p.log.start > read(p) + 1).map((p) => ageAt(p, read(p)))),
    skippedAtStart: application.skippedAtStart,
    lags: new Map(
      Array.from(group.commits, ([p, { offset }]) => {
        // The age of the record at the commit, even if it is deleted, and the age of the oldest record after that one.
        const [seconds, secondsOfNext] = [ageAt(p, offset), oldest([p], () => offset + 1, readableFor)]
        return [p, { offset, logStart: p.log.start, records: p.highWatermark - offset, seconds, secondsOfNext }]
      }),
    ),
  }
}
