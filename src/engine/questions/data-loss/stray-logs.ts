/**
 * Finds the brokers that have renamed partitions to `*-stray` because the quorum replaced their metadata. That happens
 * if new controllers with empty disks elect a leader among themselves. The renamed directories may be the only copies.
 */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { dataLossWarningMs } from '../../../model/records/data-loss.ts'
import type { Situation } from '../../situation.ts'
import { missingMetadata } from '../quorum/missing-metadata.ts'

/** A broker renames its partitions within this time after it has truncated its metadata log. */
const afterTruncationMs = 600_000

interface Renaming {
  readonly broker: number
  /** Unix ms. */
  readonly at: number
  readonly followsTruncation: boolean
}

/**
 * A stray partition alone is routine: its topic was deleted, or it was reassigned, while the broker was down. So it
 * counts only if the broker had just truncated its whole metadata log, or if the quorum has lost its metadata.
 */
export function brokersWithStrayLogs(situation: Situation): readonly number[] {
  const { logs } = situation.history
  const ids = (logs === undefined ? [] : renamingsIn(logs))
    .filter(({ at }) => situation.at.wall - at < dataLossWarningMs)
    .filter(({ followsTruncation }) => followsTruncation || missingMetadata(situation)?.evidence === 'vanished')
    .map(({ broker }) => broker)
  return [...new Set(ids)].sort((a, b) => a - b)
}

/** A truncation to a later offset is routine: a former leader of the quorum drops its uncommitted records. */
const truncatesMetadata = ({ event, fields }: LogEvent): boolean =>
  event === 'kafka_truncating' && fields.partition === '__cluster_metadata-0' && fields.count === 0

const renamingsIn = memoize(({ newest }: Logs): readonly Renaming[] =>
  newest.flatMap(({ event, at, file, host }, index) => {
    if (event !== 'kafka_log_stray' || at === undefined) return []
    const earlier = newest.slice(0, index).filter((each) => each.file === file && each.host === host)
    const broker = earlier.findLast(({ fields }) => fields.self !== undefined)?.fields.self
    const truncatedAt = earlier.findLast(truncatesMetadata)?.at ?? -Infinity
    return broker === undefined ? [] : { broker, at, followsTruncation: at - truncatedAt <= afterTruncationMs }
  }),
)
