import { describe, expect, it } from 'vitest'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import { hiddenLeader } from '../../../src/model/facts/topology.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

describe('a leader that is never judged, because it lacks the exporter’s listener', () => {
  const led = (leader: number) => ({ leader, replicas: [1, 2, 3] })
  const valuesWith = (second: TargetState) => {
    const store = new TestStore()
      .receives('topology', topology({ topics: { t: [led(1), led(2), led(hiddenLeader)] } }))
      .receives('liveness', liveness({ 1: up(), 2: second, 3: up() }))
      .tick(40_000)
    const text = exposition(store.state)
    return [
      value(text, 'kafka_ha_unreachable_leader_partitions'),
      value(text, 'kafka_ha_unavailable_partitions'),
      series(text, 'kafka_ha_trouble_seconds')?.['trouble=unreachable_leader,broker=,kind='],
    ]
  }

  it('does not hide another leader that is down', () => expect(valuesWith(down())).toEqual([1, 1, 40]))

  it('makes the counts unknown if all other leaders are up', () =>
    expect(valuesWith(up())).toEqual([undefined, undefined, undefined]))
})
