/**
 * Remembers the canary's acknowledged records, and counts those that a new leader does not have. A record is identified
 * by its offset and timestamp, so the records of other exporters on the same topic do not disturb the count.
 */

/** One period in which a broker leads a partition. Records can be lost only between two such periods. */
export interface PartitionLeader {
  readonly broker: number
  /** -1 if the metadata has no leader epochs. */
  readonly epoch: number
  /**
   * When the broker last came back up (see `AnsweringBroker`). It is needed because after a restart, a broker may lead
   * again before the topology shows the new epoch.
   */
  readonly returnedAt: number | undefined
}

export interface RecordId {
  readonly offset: number
  /** The timestamp in the log, in Unix ms. */
  readonly timestamp: number
}

export interface AcknowledgedRecord extends RecordId {
  readonly leadership: PartitionLeader
  /** In `mono` ms. */
  readonly sentAt: number
  readonly acknowledgedAt: number
}

/**
 * What the leader's log holds at a record's offset.
 * - `replaced`: another record.
 * - `removed`: nothing, because of retention or compaction.
 * - `unknown`: the log could not be read.
 */
export type Found = 'same' | 'replaced' | 'removed' | 'unknown'

/**
 * How many records are remembered for a partition. At the default interval this covers the hour for which the topic
 * retains its records.
 */
const maxRecordsPerPartition = 3_600

/** The records of one partition in ascending order of offsets, in columns to save memory. */
interface PartitionRecords {
  readonly offsets: number[]
  readonly timestamps: number[]
  last: AcknowledgedRecord
  isBeingSearched: boolean
}

type Find = (record: RecordId) => Promise<Found>

export class CanaryLedger {
  lostRecords = 0
  readonly #byPartition = new Map<number, PartitionRecords>()

  /** Forgets all records. Call this when the topic was deleted or recreated, which is no data loss. */
  forget(): void {
    this.#byPartition.clear()
  }

  /**
   * Adds a record. If it is the first one of a new leadership, `find` looks up the earlier records in the leader's log.
   * Resolves with false if it is still unknown whether those records have survived.
   */
  async add(partition: number, record: AcknowledgedRecord, find: Find): Promise<boolean> {
    const records = this.#byPartition.get(partition)
    // Writes to the old and the new leader can overlap. Their order in the log is then unknown.
    if (records !== undefined && (records.isBeingSearched || record.sentAt < records.last.acknowledgedAt)) return false
    if (records === undefined || isRecreated(records.last, record)) {
      const columns = { offsets: [record.offset], timestamps: [record.timestamp] }
      this.#byPartition.set(partition, { ...columns, last: record, isBeingSearched: false })
      return true
    }
    const { offsets, timestamps } = records
    if (!isSameLeadership(records.last.leadership, record.leadership)) {
      records.isBeingSearched = true
      const kept = await countKept(records, record.offset, find).finally(() => (records.isBeingSearched = false))
      // The log could not be read. Do not remember this record, so that the next write repeats the search.
      if (kept === undefined) return false
      this.lostRecords += offsets.length - kept
      offsets.length = timestamps.length = kept
    }
    records.last = record
    offsets.push(record.offset)
    timestamps.push(record.timestamp)
    if (offsets.length > maxRecordsPerPartition) {
      offsets.shift()
      timestamps.shift()
    }
    return true
  }
}

function isSameLeadership(a: PartitionLeader, b: PartitionLeader): boolean {
  return a.broker === b.broker && a.epoch === b.epoch && a.returnedAt === b.returnedAt
}

/**
 * Whether the topic was recreated between the two records. Kafka before 2.8 has no topic ids, so this looks for changes
 * that no election can cause: an offset that does not grow under one leader, a lower epoch, or two leaders in one
 * epoch.
 */
function isRecreated(last: AcknowledgedRecord, next: AcknowledgedRecord): boolean {
  const [before, after] = [last.leadership, next.leadership]
  if (isSameLeadership(before, after)) return next.offset <= last.offset
  const hasTwoLeadersInOneEpoch = after.epoch >= 0 && after.epoch === before.epoch && after.broker !== before.broker
  return after.epoch < before.epoch || hasTwoLeadersInOneEpoch
}

/**
 * The number of records that survived, or undefined if the log could not be read. A log loses only its end, so a binary
 * search finds the first lost record. The search starts with the newest record, which usually settles it.
 */
async function countKept(
  { offsets, timestamps }: PartitionRecords,
  logEndOffset: number,
  find: Find,
): Promise<number | undefined> {
  let low = 0
  let high = offsets.findLastIndex((offset) => offset < logEndOffset) + 1
  for (let at = high - 1; low < high; at = (low + high) >> 1) {
    const found = await find({ offset: offsets[at] ?? 0, timestamp: timestamps[at] ?? 0 })
    if (found === 'unknown') return undefined
    if (found === 'replaced') high = at
    else low = at + 1
  }
  return low
}
