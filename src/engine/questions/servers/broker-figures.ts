/** The current measurements of one broker: how full its disk is, and how long a write through it takes. */
import { lastLogDirs } from '../../subjects/brokers/disks.ts'
import type { Situation } from '../../situation.ts'

export interface DiskFigures {
  /**
   * The used share of the fullest log directory, from 0 to 1. Brokers report the size of the volume from Kafka 3.3 on.
   */
  readonly usedShare: number | undefined
  /** The size of all partitions. */
  readonly bytes: number | undefined
  /** The broker is down. Its last report is kept, because it may show why the broker exited. */
  readonly isLastReport: boolean
}

export function diskFigures({ view, history, judgement }: Situation, id: number): DiskFigures {
  const isDown = judgement.brokers.get(id)?.state === 'down'
  const directories = isDown ? lastLogDirs(history.disks, id) : (view.disks?.value.brokers.get(id) ?? [])
  const shares = directories.flatMap(({ totalBytes, usableBytes }) =>
    totalBytes === undefined || totalBytes === 0 || usableBytes === undefined ? [] : [1 - usableBytes / totalBytes],
  )
  const sizes = directories.flatMap(({ sizeBytes }) => sizeBytes ?? [])
  return {
    usedShare: shares.length === 0 ? undefined : shares.reduce((fullest, share) => Math.max(fullest, share), 0),
    bytes: sizes.length === 0 ? undefined : sizes.reduce((sum, size) => sum + size),
    isLastReport: isDown,
  }
}

/** How long the canary's last write through this broker took. undefined unless its writes are verified. */
export function canaryWriteMs({ judgement, view }: Situation, id: number): number | undefined {
  if (judgement.canary?.verified.includes(id) !== true) return undefined
  return view.canary?.value.byBroker.get(id)?.attempts.at(-1)?.produceMs
}
