/** What the incident recorder saves in the state file, apart from the finished records. */
import type { Warning } from '../../model/records/incident.ts'
import type { SavedDraft } from './draft.ts'
import type { Period } from './record.ts'
import type { StoredRow } from './timeline.ts'

/**
 * Where a finished draft lies in the record of downtime. A record keeps its dates when the system clock is set, while
 * these times move with the downtime.
 */
export interface IncidentInterval extends Period {
  readonly id: string
}

/** What a restarted exporter needs to continue. */
export interface SavedProgress {
  readonly recordedSince: number
  /** The time of the last sample, and of the last sample in which the partitions' availability was known. */
  readonly sampledAt: number
  readonly knownAt?: number | undefined
  readonly draft?: SavedDraft | undefined
  readonly intervals?: readonly IncidentInterval[] | undefined
  readonly warnings?: readonly Warning[] | undefined
  readonly lanes: readonly StoredRow[]
}
