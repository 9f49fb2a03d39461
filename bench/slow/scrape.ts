/** Reads from one scrape which values it has, and how old they are. */
import { logEnd } from '../../testbed/fake-kafka/cluster/state.ts'
import { recordEveryMs, shape, type SlowCluster } from './cluster.ts'

/** The fake's groups commit this many records behind the log end. */
export const trueLag = 100

export interface Values {
  /** Whether every partition has its end offset, and every commit its lag. */
  readonly isComplete: boolean
  /** The age of the oldest end offset when the scrape ended. Undefined if there is none. */
  readonly offsetsAgeMs: number | undefined
  readonly commitsAgeMs: number | undefined
  readonly lags: readonly number[]
  /** Undefined for kafka_exporter, which has no such metric. */
  readonly brokersUp: number | undefined
}

export function valuesOf(text: string, { startedAt }: SlowCluster, endedAt: number): Values {
  const samples = (name: string): { partition: number; value: number }[] =>
    Array.from(text.matchAll(new RegExp(`^${name}\\{(.*)\\} (.+)`, 'gm')), ([, labels = '', value]) => ({
      partition: Number(/partition="(\d+)"/.exec(labels)?.[1]),
      value: Number(value),
    }))
  const ageOf = (offsets: ReturnType<typeof samples>, behind: number): number | undefined => {
    const written = offsets.map(({ partition, value }) => value + behind - logEnd(partition, 0))
    return written.length === 0 ? undefined : endedAt - startedAt - Math.min(...written) * recordEveryMs
  }
  const ends = samples('kafka_topic_partition_current_offset')
  const lags = samples('kafka_consumergroup_lag').map(({ value }) => value)
  const brokers = samples('kafka_ha_broker_up')
  return {
    isComplete: ends.length === shape.partitions && lags.length === shape.groups * shape.groupCommits,
    offsetsAgeMs: ageOf(ends, 0),
    commitsAgeMs: ageOf(samples('kafka_consumergroup_current_offset'), trueLag),
    lags,
    brokersUp: text.includes('kafka_ha_') ? brokers.filter(({ value }) => value === 1).length : undefined,
  }
}
