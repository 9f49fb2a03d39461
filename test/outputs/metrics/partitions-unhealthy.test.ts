import { describe, expect, it } from 'vitest'
import { down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const unhealthySince = 'kafka_ha_partition_unhealthy_since_timestamp_seconds'
const led = (leader: number, count: number): PartitionSpec[] =>
  Array.from({ length: count }, () => ({ leader, replicas: [1, 2] }))
const broken = liveness({ 1: up(), 2: down() })

function shown(store: TestStore, wantsTopic?: (topic: string) => boolean) {
  // Keep only the relevant families, because parsing the whole exposition is slow.
  const text = exposition(store.state, wantsTopic && { wantsTopic })
    .split('\n')
    .filter((line) => /kafka_ha_(partition_unh|series|unav)/.test(line))
    .join('\n')
    .concat('\n')
  const rows = Object.entries(series(text, unhealthySince) ?? {})
  return {
    rows,
    states: [...new Set(rows.map(([labels]) => labels.replace(/.*state=/, '')))],
    omitted: series(text, 'kafka_ha_series_omitted')?.[`family=${unhealthySince}`],
    unavailable: value(text, 'kafka_ha_unavailable_partitions'),
  }
}

describe('partitions unhealthy since', () => {
  it('are all listed up to the limit', () => {
    const store = new TestStore().receives(
      'topology',
      topology({ topics: { t: [...led(-1, 1), ...led(2, 999), ...led(1, 5)] } }),
    )
    expect(shown(store.receives('liveness', broken))).toMatchObject({
      rows: { length: 1_000 },
      omitted: 0,
      unavailable: 1_000,
    })
  })

  it('are the worst 1,000, leaderless before unreachable, while the counts include all', () => {
    const store = new TestStore().receives('topology', topology({ topics: { a: led(2, 1_000), t: led(-1, 700) } }))
    const { rows, omitted, unavailable } = shown(store.receives('liveness', broken))
    expect(rows).toHaveLength(1_000)
    expect(rows.filter(([labels]) => labels.endsWith('state=leaderless'))).toHaveLength(700)
    expect({ omitted, unavailable }).toEqual({ omitted: 700, unavailable: 1_700 })
  })

  it('are the longest within a state, and the same ones at every scrape', () => {
    const store = new TestStore()
      .receives('liveness', broken)
      .receives('topology', topology({ topics: { z: led(-1, 10) } }))
    store.tick(2_000).receives('topology', topology({ topics: { a: led(-1, 1_200), z: led(-1, 10) } }))
    const { rows, omitted } = shown(store)
    expect(rows.slice(0, 10).map(([labels]) => labels)).toEqual(
      Array.from({ length: 10 }, (_, p) => `topic=z,partition=${p},state=leaderless`),
    )
    expect(rows[10]?.[0]).toBe('topic=a,partition=0,state=leaderless')
    expect(omitted).toBe(210)
    expect(shown(store.tick(1_000)).rows).toEqual(rows)
  })

  it('are listed even if the topic filter excludes their topic', () => {
    const store = new TestStore()
      .receives('liveness', broken)
      .receives('topology', topology({ topics: { __consumer_offsets: led(-1, 1_100), t: led(-1, 3) } }))
    expect(shown(store, (topic) => topic === 't')).toMatchObject({
      rows: { length: 1_000, 0: ['topic=__consumer_offsets,partition=0,state=leaderless', expect.any(Number)] },
      omitted: 103,
      unavailable: 1_103,
    })
  })

  it('do not include a partition whose leader was not judged yet', () => {
    const store = new TestStore().receives('topology', topology({ topics: { t: led(1, 3) } }))
    expect(shown(store)).toMatchObject({ rows: [], omitted: 0 })
  })
})
