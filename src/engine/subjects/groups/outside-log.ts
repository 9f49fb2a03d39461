/** Finds the committed offsets at which a Fetch fails with OFFSET_OUT_OF_RANGE. */
import type { Diagnosis, DiagnosisKind } from './diagnosis.ts'
import { CommitHistory, readCommitHistory } from './commit-history.ts'
import type { GroupVerdict } from './verdict.ts'

export interface OutsideLog {
  readonly side: 'before_start' | 'beyond_end'
  /** In ascending order. */
  readonly partitions: readonly number[]
}

/** With any other diagnosis, the consumers may be reading far ahead of their commit, or a reset is not the next step. */
const sides: Readonly<Partial<Record<DiagnosisKind, OutsideLog['side']>>> = {
  records_skipped: 'before_start',
  beyond_log_end: 'beyond_end',
  consumers_gone: 'before_start',
  rebalancing: 'before_start',
  stuck: 'before_start',
  not_committing: 'before_start',
}

/** For the topic of the diagnosis. */
export function commitsOutsideLog(diagnosis: Diagnosis, { topics, usage }: GroupVerdict): OutsideLog | undefined {
  const side = sides[diagnosis.kind]
  // Kafka itself moves the start offset of a share group.
  if (side === undefined || !('topic' in diagnosis) || usage.type === 'share') return undefined
  const rows = topics.find(({ topic }) => topic === diagnosis.topic)?.usage
  if (rows === undefined || rows.expiredAt !== undefined) return undefined
  const partitions: number[] = []
  const commitHistory = new CommitHistory()
  for (let row = rows.firstRow; row < rows.endRow; row++) {
    const { partition, deleted, lag } = readCommitHistory(rows.pasts, row, commitHistory)
    if (side === 'before_start' ? deleted > 0 : lag < 0) partitions.push(partition)
  }
  return partitions.length === 0 ? undefined : { side, partitions }
}
