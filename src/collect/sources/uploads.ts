/**
 * Measures what the largest topics of each disk have yet to upload to remote storage. Kafka deletes no local segment of
 * a tiered topic before its upload, whatever the retention is.
 */
import { earliestLocal, latest, latestTiered, type Position } from '../kafka/list-offsets.ts'
import type { Pool } from '../kafka/pool.ts'
import type { Sizes, TopicOnDisk, UploadBacklog } from '../../model/facts/disks.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { View } from '../../model/view.ts'
import { answeringBrokers } from './answering-brokers.ts'
import type { LargeTopic } from './size-sums.ts'
import { tierOffsets } from './tier-offsets.ts'

/** No request is sent if the poll has less time left than this, because the request would only time out. */
const minDeadlineMs = 200

interface Wait {
  readonly leader: number
  readonly lastUploaded: number
  /** In `mono` ms. */
  readonly since: number
}

export class UploadWatch {
  readonly #pool: Pick<Pool, 'request'>
  readonly #clock: Clock
  /** The partitions, by name, that had a closed segment waiting at the last poll. */
  #waits: ReadonlyMap<string, Wait> = new Map()

  constructor(pool: Pick<Pool, 'request'>, clock: Clock) {
    this.#pool = pool
    this.#clock = clock
  }

  async withBacklogs(
    topics: readonly LargeTopic[],
    sizes: Sizes,
    view: View,
    deadlineMs: number,
  ): Promise<readonly TopicOnDisk[]> {
    const partitions = view.topology?.value.partitions
    if (partitions === undefined) return []
    const configs = view.configs?.value
    // Without a topic's configs, assume that it may be tiered, unless they were denied. The first poll comes before the
    // configs, and `check` has no second poll.
    const mayUpload = ({ topic }: LargeTopic): boolean =>
      configs?.topics.has(topic) === true
        ? view.service.tieredTopics.has(topic)
        : configs?.deniedTopics.has(topic) !== true
    const brokers = deadlineMs < minDeadlineMs ? [] : answeringBrokers(view)
    const read = (rows: Iterable<number>, position: Position) =>
      tierOffsets(this.#pool, brokers, partitions, rows, position, deadlineMs / 2)
    const uploaded = await read(
      topics.filter(mayUpload).flatMap(({ rows }) => rows),
      latestTiered,
    )
    const [starts, ends] = await Promise.all([read(uploaded.keys(), earliestLocal), read(uploaded.keys(), latest)])

    const { mono } = this.#clock()
    const before = this.#waits
    const waits = new Map<string, Wait>()
    this.#waits = waits
    return topics.map(({ rows, ...onDisk }) => {
      const segmentBytes = configs?.topics.get(onDisk.topic)?.tiering?.segmentBytes ?? Infinity
      const backlogs = new Map<number, UploadBacklog>()
      for (const row of rows) {
        const [lastUploaded, start, end] = [uploaded.get(row), starts.get(row), ends.get(row)]
        if (lastUploaded === undefined || start === undefined || end === undefined) continue
        const bytes = (sizes.partitionBytes[row] ?? 0) * waitingShare(start, lastUploaded, end)
        if (!(bytes > 0)) continue
        const leader = partitions.leader[row] ?? -1
        const name = `${onDisk.topic}-${partitions.layout.partition[row] ?? -1}`
        const last = before.get(name)
        const since = last?.leader === leader && last.lastUploaded === lastUploaded ? last.since : mono
        if (bytes > segmentBytes) waits.set(name, { leader, lastUploaded, since })
        const worst = backlogs.get(leader) ?? { bytes: 0, waitedMs: 0 }
        backlogs.set(leader, {
          leader,
          bytes: Math.max(worst.bytes, bytes),
          waitedMs: Math.max(worst.waitedMs, mono - since),
        })
      }
      return { ...onDisk, backlogs: [...backlogs.values()] }
    })
  }
}

/**
 * A low estimate of the share of the local log's bytes that are not uploaded. Records differ in size, so offsets give
 * the exact share only if nothing is uploaded. Returns 0 for a log that is mostly uploaded, because no backlog holds up
 * its retention.
 */
function waitingShare(localStart: number, lastUploaded: number, end: number): number {
  if (lastUploaded < localStart) return 1
  const share = (end - lastUploaded - 1) / (end - localStart)
  return share > 0.5 ? share / 2 : 0
}
