import { Metrics, parseExposition } from '../../../../testbed/drills/exposition.ts'
import type { Metadata } from '../../../../testbed/drills/kafka.ts'
import type { Act, Moment } from '../../../../testbed/drills/scenario.ts'
import { Truth, type UnitState } from '../../../../testbed/drills/truth.ts'

export type PartitionRow = readonly [
  leader: number,
  replicas: readonly number[],
  isr?: readonly number[],
  epoch?: number,
]

/** A broker's Metadata response with these partitions of topic `t`. */
export function metadata(partitions: readonly PartitionRow[], { brokers = [1, 2, 3], controller = 1 } = {}): Metadata {
  const rows = partitions.map(([leader, replicas, isr = replicas, epoch = 0], partition) => {
    return [`t/${partition}`, { topic: 't', partition, leader, epoch, replicas, isr }] as const
  })
  return { brokers, controller, partitions: new Map(rows) }
}

/** Three nodes, each with a broker and a ZooKeeper server. All brokers have reported `reported` at time 0. */
export function truth(reported?: Metadata, state: UnitState = 'up'): Truth {
  const units = [1, 2, 3].flatMap((id) => [`kafka${id}`, `zk${id}`])
  const known = new Truth(
    { kind: 'zookeeper', role: 'zk', ids: [1, 2, 3] },
    new Map(units.map((unit) => [unit, state])),
  )
  if (reported !== undefined) for (const id of [1, 2, 3]) known.hear(id, reported, 0)
  return known
}

/** Records that the drill has put a server into this state. */
export function done(known: Truth, unit: string, state: UnitState): Truth {
  known.states.set(unit, state)
  if (state !== 'up' && unit.startsWith('kafka')) known.brokers.delete(Number(unit.slice(5)))
  return known
}

/** Gauges without HELP: `up{broker="1"} 0`. */
export function scrape(...lines: readonly string[]): Metrics {
  const families = new Map<string, string[]>()
  for (const line of lines) {
    const family = /^\w+/.exec(line)?.[0] ?? ''
    families.set(family, [...(families.get(family) ?? []), line])
  }
  const blocks = [...families].map(([family, samples]) => `# TYPE ${family} gauge\n${samples.join('\n')}\n`)
  return new Metrics(parseExposition(blocks.join('')))
}

/** The series from which the drill learns that the exporter's newest poll began at this time of `moment`'s clock. */
export function polled(at: number): readonly string[] {
  const values = { up: 1, last_success_timestamp_seconds: at / 1000 + 0.05, duration_seconds: 0.05 }
  return Object.entries(values).map(([name, value]) => `kafka_ha_source_${name}{source="topology"} ${value}`)
}

export function act(startedAt: number, metrics?: Metrics): Act {
  return { startedAt, endedAt: startedAt + 10, metrics, controller: 1, leaders: [] }
}

export function moment(at: number, parts: Partial<Moment> = {}): Moment {
  return {
    at,
    unix: at / 1000,
    cause: parts.metrics === undefined ? 'truth' : 'scrape',
    truth: truth(),
    metrics: undefined,
    sampledAt: at,
    second: undefined,
    acts: new Map(),
    names: new Map(),
    writes: new Map(),
    ...parts,
  }
}
