/** What a played story leaves behind: enough to judge it again without a cluster. Times are Unix milliseconds. */
import type { Act } from './stories.ts'

/** A request to a receiver, as it arrived. */
export interface Received {
  readonly at: number
  /** `/FORMAT/RECEIVER`. */
  readonly path: string
  readonly body: string
}

export interface PlayedAct {
  readonly act: Act
  readonly beganAt: number
  readonly doneAt: number
}

export interface StoryRecord {
  readonly story: string
  readonly acts: readonly PlayedAct[]
  /** When all was repaired, and Kafka itself listed every replica as in sync. */
  readonly recoveredAt: number
  /** The first build is the one on trial. */
  readonly builds: readonly { readonly build: string; readonly received: readonly Received[] }[]
}
