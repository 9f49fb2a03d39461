import { describe, expect, it } from 'vitest'
import { nextAlerts, withInherited, type Alert } from '../../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { noDataLoss } from '../../../../src/model/records/data-loss.ts'
import { down, liveness, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const healthy: PartitionSpec = { leader: 1, replicas: [1, 2, 3] }
const leaderless: PartitionSpec = { leader: -1, replicas: [1, 2, 3], isr: [1] }

/** A span of seconds and the cluster's state during it. `orders` is undefined while the exporter has no network. */
type Phase = readonly [seconds: number, orders: PartitionSpec | undefined, dead?: readonly number[]]

/** The firing and resolved alerts at the end of each phase. Alerts are evaluated every 5 s. */
function alertsAfter(
  phases: readonly Phase[],
  waits: Readonly<Record<string, number>> = {},
): readonly (readonly string[])[] {
  const store = new TestStore()
  let alerts: readonly Alert[] = []
  return phases.map(([seconds, orders, dead = []]) => {
    for (let second = 0; second < seconds; second++) {
      store.tick(1_000)
      if (orders !== undefined) {
        const state = (id: number) => (dead.includes(id) ? down() : up())
        store.receives('liveness', liveness({ 1: state(1), 2: state(2), 3: state(3) }))
        store.receives('topology', topology({ brokers: [1, 2, 3], topics: { orders: [orders] } }))
      }
      if (second % 5 === 4)
        alerts = nextAlerts(
          alerts,
          store.state,
          store.now,
          new Map(Object.entries(waits).map(([k, s]) => [k, s * 1_000])),
        )
    }
    return alerts
      .filter(({ startsAt }) => startsAt !== undefined)
      .map(({ name, labels, endsAt }) =>
        [name, ...Object.values(labels), ...(endsAt === undefined ? [] : ['over'])].join(' '),
      )
  })
}

describe('an alert', () => {
  it.each<[string, readonly Phase[], readonly (readonly string[])[]]>([
    [
      'does not fire for a condition that passes quickly',
      [
        [10, healthy],
        [5, leaderless],
        [300, healthy],
      ],
      [[], [], []],
    ],
    [
      'fires after the same wait as the Prometheus rule, and resolves only after a delay',
      [
        [10, healthy],
        [15, leaderless],
        [60, healthy],
        [20, healthy],
        [300, healthy],
      ],
      [[], ['KafkaPartitionsLeaderless'], ['KafkaPartitionsLeaderless'], ['KafkaPartitionsLeaderless over'], []],
    ],
    [
      'keeps firing if the condition returns before it resolves',
      [
        [15, leaderless],
        [60, healthy],
        [15, leaderless],
      ],
      [['KafkaPartitionsLeaderless'], ['KafkaPartitionsLeaderless'], ['KafkaPartitionsLeaderless']],
    ],
    [
      'is labelled with its broker',
      [
        [10, healthy],
        [45, { ...healthy, isr: [1, 2] }, [3]],
      ],
      [[], ['KafkaBrokerDown 3']],
    ],
    [
      'for a broker fires again immediately if it has only just resolved',
      [
        [10, healthy],
        [45, { ...healthy, isr: [1, 2] }, [3]],
        [90, healthy],
        [5, { ...healthy, isr: [1, 2] }, [3]],
      ],
      [[], ['KafkaBrokerDown 3'], ['KafkaBrokerDown 3 over'], ['KafkaBrokerDown 3']],
    ],
    [
      'is muted by the alert for its cause',
      [
        [10, healthy],
        [60, healthy, [1, 2, 3]],
      ],
      [[], ['KafkaHaClusterUnreachable', 'KafkaPartitionLeadersUnreachable']],
    ],
  ])('%s', (_, phases, expected) => {
    expect(alertsAfter(phases)).toEqual(expected)
  })

  it('keeps firing when its condition becomes unknown', () => {
    const phases: readonly Phase[] = [
      [15, leaderless],
      [100, undefined],
      [60, undefined],
    ]
    const [before, during, after] = alertsAfter(phases)
    expect(before).toContain('KafkaPartitionsLeaderless')
    expect(during).toContain('KafkaPartitionsLeaderless')
    expect(after).toEqual(['KafkaHaBlind topology', 'KafkaPartitionsLeaderless'])
  })

  it('for a margin does not resolve when the margin becomes unknown', () => {
    const phases: readonly Phase[] = [
      [330, { leader: 1, replicas: [1, 2], isr: [1] }],
      [100, undefined],
      [60, undefined],
    ]
    const [before, during, after] = alertsAfter(phases)
    expect(before).toEqual(['KafkaNoBrokerFailureMargin'])
    expect(during).toContain('KafkaNoBrokerFailureMargin')
    expect(after).toEqual(['KafkaHaBlind topology', 'KafkaNoBrokerFailureMargin'])
  })

  it('starts before it ends, even if the clock was set back', () => {
    const store = new TestStore()
    let alerts: readonly Alert[] = []
    const pass = (seconds: number, orders: PartitionSpec): Alert | undefined => {
      for (let second = 0; second < seconds; second += 5) {
        store.tick(5_000)
        store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
        store.receives('topology', topology({ brokers: [1, 2, 3], topics: { orders: [orders] } }))
        alerts = nextAlerts(alerts, store.state, store.now)
      }
      return alerts[0]
    }
    expect(pass(20, leaderless)?.startsAt).toBeLessThanOrEqual(store.now.wall)
    store.setClock(-3_600_000)
    expect(pass(10, leaderless)?.startsAt).toBeLessThanOrEqual(store.now.wall)
    store.setClock(-3_600_000)
    const { startsAt = Infinity, endsAt = Infinity } = pass(90, healthy) ?? {}
    expect(startsAt).toBeLessThan(endsAt)
    expect(endsAt).toBeLessThanOrEqual(store.now.wall)
    expect(pass(300, healthy)).toBeUndefined()
  })

  it('is muted by a cause that fires at the same moment', () => {
    const phases: readonly Phase[] = [
      [10, healthy],
      [305, { ...healthy, isr: [1] }, [2, 3]],
    ]
    expect(alertsAfter(phases, { KafkaBrokerDown: 300 })).toEqual([[], ['KafkaBrokerDown 2', 'KafkaBrokerDown 3']])
  })

  it('is muted by a cause with a longer configured wait, but not by a disabled one', () => {
    const phases: readonly Phase[] = [
      [10, healthy],
      [400, { ...healthy, isr: [1] }, [2, 3]],
    ]
    expect(alertsAfter(phases, { KafkaBrokerDown: 600 })).toEqual([[], []])
    expect(alertsAfter(phases, { KafkaBrokerDown: Infinity })).toEqual([[], ['KafkaNoBrokerFailureMargin']])
  })

  it('uses the configured wait', () => {
    const phases: readonly Phase[] = [
      [20, leaderless],
      [20, leaderless],
    ]
    expect(alertsAfter(phases, { KafkaPartitionsLeaderless: 30 })).toEqual([[], ['KafkaPartitionsLeaderless']])
    expect(alertsAfter(phases, { KafkaPartitionsLeaderless: Infinity })).toEqual([[], []])
  })
})

describe('lost records and unclean elections', () => {
  const names = (alerts: readonly Alert[]) =>
    alerts.flatMap(({ name, labels, startsAt, endsAt }) =>
      startsAt !== undefined && endsAt === undefined ? `${name} ${labels['topic'] ?? ''}` : [],
    )

  it('fire immediately, once for each topic, and for an hour', () => {
    const store = new TestStore()
    const event = { at: store.now.wall, topic: 'orders', partitionCount: 1, partitions: [] }
    const dataLoss = { ...noDataLoss, truncations: [{ ...event, records: 5 }], uncleanElections: [event] }
    let alerts: readonly Alert[] = []
    const after = (seconds: number): readonly string[] => {
      const { state } = store.tick(seconds * 1_000)
      alerts = nextAlerts(alerts, { ...state, history: { ...state.history, dataLoss } }, store.now)
      return names(alerts)
    }
    const both = ['KafkaRecordsTruncated orders', 'KafkaUncleanLeaderElection orders']
    expect([after(0), after(3_599), after(2), after(75)]).toEqual([both, both, both, []])
  })

  it('keep firing after a restart without a state file', () => {
    const store = new TestStore()
    const inherited = { name: 'KafkaRecordsTruncated', labels: { topic: 'orders' }, startsAt: store.now.wall } as const
    let alerts = withInherited([], [inherited], store.now)
    const after = (seconds: number): readonly string[] => {
      store.tick(seconds * 1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      store.receives('topology', topology({ topics: { orders: [healthy] } }))
      alerts = nextAlerts(alerts, store.state, store.now)
      return names(alerts)
    }
    expect([after(20), after(3_000), after(600), after(30)].map(({ length }) => length)).toEqual([1, 1, 1, 0])
  })
})
