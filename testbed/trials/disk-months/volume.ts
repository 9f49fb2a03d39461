/**
 * A model of one volume under Kafka's defaults: segments of 1 GiB, a retention check every 5 minutes, and files that are
 * removed a minute later. Sizes are in GiB, and times in minutes.
 */
import type { Prng } from '../../helpers/prng.ts'

export const [hour, day, week] = [60, 1_440, 10_080]

export interface Topic {
  readonly partitions: number
  /** `retention.ms`, in minutes. */
  readonly keep: number
  /** What producers write in this minute. */
  readonly writes: (minute: number) => number
  /** All partitions get the same traffic, so their segments roll together. */
  readonly isEven?: boolean
}

/** A healthy use of a volume: it never fills up. */
export interface Workload {
  readonly name: string
  readonly topics: readonly Topic[]
  /** The size of other programs' files. */
  readonly otherFiles?: (minute: number) => number
  /** A reassignment: what has been copied here, and what is still to come. */
  readonly moved?: (minute: number) => { readonly size: number; readonly lacking: number }
}

/** The volume in one minute. `used` includes the logs, the moved replicas and all other files. */
export interface Usage {
  readonly logs: number
  readonly moved: number
  readonly lacking: number
  readonly used: number
}

/** Longer than every retention, so that the volume is in its usual state when the exporter starts. */
const warmUp = 2 * week

export function usageOf({ topics, otherFiles, moved }: Workload, days: number, random: Prng): readonly Usage[] {
  const partitions = topics.map((topic) =>
    Array.from({ length: topic.partitions }, () => ({
      share: (topic.isEven === true ? 1 : 0.7 + 0.6 * random.next()) / topic.partitions,
      segments: [] as { size: number; writtenAt: number }[],
    })),
  )
  const usage: Usage[] = []
  let logs = 0
  for (let minute = 0; minute < warmUp + days * day; minute++) {
    let deleted = 0
    for (const [i, { writes, keep, isEven }] of topics.entries()) {
      const written = writes(minute) * (isEven === true ? 1 : 0.8 + 0.4 * random.next())
      for (const { share, segments } of partitions[i] ?? []) {
        if (written > 0) {
          const size = (segments.at(-1)?.size ?? 1) < 1 ? (segments.pop()?.size ?? 0) : 0
          segments.push({ size: size + written * share, writtenAt: minute })
          logs += written * share
        }
        while (minute % 5 === 0 && minute - (segments[0]?.writtenAt ?? minute) > keep)
          deleted += segments.shift()?.size ?? 0
      }
    }
    logs -= deleted
    const { size = 0, lacking = 0 } = moved?.(minute) ?? {}
    const used = logs + deleted + size + (otherFiles?.(minute) ?? 0)
    if (minute >= warmUp) usage.push({ logs, moved: size, lacking, used })
  }
  return usage
}
