/** Finds the committed offsets at which a Fetch fails with OFFSET_OUT_OF_RANGE. */
import type { Diagnosis, DiagnosisKind } from './diagnosis.ts'
import { CommitHistory, readCommitHistory } from './commit-history.ts'
import type { GroupVerdict } from './verdict.ts'

export interface OutsideLog {
  readonly side: 'before_start' | 'beyond_end'
  /** In ascending order. */
  readonly partitions: readonly number[]
}

/**
 * The diagnoses for which out-of-range offsets are reported, and at which end of the log. The others are left out,
 * because the consumers' position may be far ahead of their commit, or because an offset reset is not the next step.
 */
const sides: Readonly<Partial<Record<DiagnosisKind, OutsideLog['side']>>> = {
  records_skipped: 'before_start',
  beyond_log_end: 'beyond_end',
  consumers_gone: 'before_start',
  rebalancing: 'before_start',
  stuck: 'before_start',
  not_committing: 'before_start',
}

/**
 * The partitions of the diagnosis's topic whose committed offset is out of range. Returns undefined if there are none
 * to report.
 */
export function commitsOutsideLog(diagnosis: Diagnosis, { topics, usage }: GroupVerdict): OutsideLog | undefined {
  const side = sides[diagnosis.kind]
  // Share groups are skipped, because Kafka itself moves their start offset.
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
