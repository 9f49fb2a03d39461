/** The stages in the life of a cluster: what the status, the alerts and the risks say about each. */
import { describe, expect, it } from 'vitest'
import type { CanaryAttempt } from '../../../src/model/facts/canary.ts'
import type { TopicConfig } from '../../../src/model/facts/configs.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import { findingsOf, headlineOf } from '../../../src/answers/status/findings.ts'
import { alertingKinds } from '../../../src/engine/tracking/faults/alerts.ts'
import { faultsOf } from '../../../src/engine/tracking/faults/faults.ts'
import { described, kraftQuorum, replica } from '../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

interface Stage {
  readonly topics: Readonly<Record<string, readonly PartitionSpec[]>>
  readonly brokers?: readonly number[]
  readonly stopped?: readonly number[]
  readonly brokerConfig?: Readonly<Record<string, string>>
  readonly topicConfigs?: Readonly<Record<string, Partial<TopicConfig>>>
  readonly isStrict?: boolean
  readonly hidesTopics?: boolean
  /** The fenced brokers. Setting this field makes the cluster a KRaft cluster. */
  readonly fenced?: readonly number[]
  readonly isMoving?: boolean
  /** The outcome of the canary's writes through broker 2. */
  readonly write?: Pick<CanaryAttempt, 'error' | 'isSkipped'>
}

const on = (...replicas: number[]): PartitionSpec => ({ leader: replicas[0] ?? -1, replicas })

function poll(store: TestStore, stage: Stage): void {
  const { topics, brokers = [1, 2, 3], stopped = [], isStrict = false, fenced, write } = stage
  const view = up({ brokerIds: brokers, kraft: fenced !== undefined })
  const probes = Object.fromEntries([...brokers, ...stopped].map((id) => [id, stopped.includes(id) ? down() : view]))
  const observedAt = store.now.mono
  const values = new Map(Object.entries(stage.brokerConfig ?? {}))
  const ofTopic = (name: string): TopicConfig => ({
    minInsyncReplicas: 1,
    uncleanElection: false,
    observedAt,
    ...stage.topicConfigs?.[name],
  })
  store
    .receives('topology', { ...topology({ topics, brokers }), deniedTopics: stage.hidesTopics === true ? ['x'] : [] })
    .receives('liveness', liveness(probes))
    .receives('reassignments', {
      access: 'granted',
      partitions: stage.isMoving === true ? [{ topic: 'orders', partition: 0, adding: [] }] : [],
    })
    .receives(
      'configs',
      configs(
        {},
        {
          topics: new Map(Object.keys(topics).map((name) => [name, ofTopic(name)])),
          brokers: new Map(brokers.map((id) => [id, { values, isStrict, observedAt }])),
        },
      ),
    )
  const voters = [101, 102, 103].map((id) => replica(id, 5_000, 0))
  if (fenced) store.receives('quorum', { ...kraftQuorum([], described(voters)), fenced: new Set(fenced) })
  if (write === undefined) return
  const attempts = [{ partition: 0, sentAt: store.now, produceMs: undefined, consumeMs: undefined, ...write }]
  const byBroker = new Map([[2, { attempts, unansweredSince: undefined }]])
  store.receives('canary', { topic: 'canary', topicState: 'present', intervalMs: 1_000, lostRecords: 0, byBroker })
}

/** Each stage lasts 20 s. */
function play(...stages: readonly Stage[]) {
  const store = new TestStore()
  store.store.reconfigure({ bootstrapServers: ['kafka1:9092'], brokerRetentionMs: 86_400_000, canaryTopic: 'canary' })
  const levels = new Set<string>()
  for (const stage of stages) {
    for (let i = 0; i < 5; i++) {
      poll(store.pass(4_000), stage)
      levels.add(headlineOf(store.state).level)
    }
  }
  const { state } = store
  const report = riskReportOf(state)
  return {
    state,
    report,
    levels: [...levels],
    text: findingsOf(state)
      .map(({ text, advice }) => `${text} ${advice}`)
      .join('\n'),
    faults: faultsOf(state, alertingKinds).flatMap(({ kind, holds }) => (holds === true ? [kind] : [])),
    risks: report.risks?.map(({ risk }) => risk),
  }
}

describe('internal topics', () => {
  const defaults = {
    'offsets.topic.replication.factor': '3',
    'transaction.state.log.replication.factor': '3',
    'transaction.state.log.min.isr': '2',
    'share.coordinator.state.topic.replication.factor': '3',
  }
  const one: Stage = { brokers: [1], topics: { orders: [on(1)] }, brokerConfig: defaults }
  const repaired = { ...defaults, 'offsets.topic.replication.factor': '1' }
  const unwritable = {
    topics: { __consumer_offsets: [on(1)] },
    topicConfigs: { __consumer_offsets: { minInsyncReplicas: 2 } },
  }

  it.each<[string, Partial<Stage>, string]>([
    ['one broker', {}, 'offsets.topic.replication.factor=1'],
    ['no topic yet', { topics: {} }, 'offsets.topic.replication.factor=1'],
    ['two brokers', { brokers: [1, 2] }, 'offsets.topic.replication.factor=2'],
    [
      'min ISR will be too high',
      { isStrict: true, brokerConfig: { ...repaired, 'min.insync.replicas': '2' } },
      'Set min.insync.replicas=1',
    ],
    ['min ISR is too high', { ...unwritable, isStrict: true }, '__consumer_offsets --add-config min.insync.replicas=1'],
  ])('groups cannot work: %s', (_, stage, fix) => {
    const { state, faults } = play({ ...one, ...stage })
    expect(faults).toEqual(['internal_topic_unusable'])
    expect(headlineOf(state).level).toBe('warning')
    expect(headlineOf(state).advice).toContain(fix)
  })

  it.each<[string, Partial<Stage>]>([
    ['three brokers', { brokers: [1, 2, 3] }],
    ['only transactions and share groups cannot work', { brokerConfig: repaired }],
    ['the topic exists, and Kafka caps its min ISR', unwritable],
    ['ACLs may hide the topic', { hidesTopics: true }],
    ['the configs are not known', { brokerConfig: {} }],
    ['KRaft can use a fenced broker', { brokers: [1, 2], fenced: [3] }],
  ])('no warning: %s', (_, stage) => {
    expect(play({ ...one, ...stage })).toMatchObject({ faults: [], levels: ['ok'] })
  })

  it('advises no more replicas than there are brokers', () => {
    const { report } = play({ ...one, brokerConfig: repaired })
    expect(JSON.stringify(report)).not.toContain('factor=3')
    expect(report.steps.flatMap(({ properties }) => properties)).toEqual([
      'transaction.state.log.replication.factor=1',
      'transaction.state.log.min.isr=1',
      'share.coordinator.state.topic.replication.factor=1',
    ])
  })
})

describe("the canary's own partitions", () => {
  const orders = [on(1, 2, 3)]

  it('with one replica cause no outage during a restart', () => {
    const weak = { topics: { orders, canary: [on(2)] } }
    const { levels, state, text, risks } = play(
      weak,
      {
        brokers: [1, 3],
        stopped: [2],
        topics: { orders: [{ ...on(1, 2, 3), isr: [1, 3] }], canary: [{ leader: -1, replicas: [2] }] },
        write: { error: 'no_leader', isSkipped: true },
      },
      { ...weak, write: { error: 'no_leader' } },
    )
    expect(levels).toEqual(['ok', 'warning'])
    expect(state.ledger.closedMs.has('canary')).toBe(false)
    expect(risks).toContain('canary_weak')
    expect(text).toContain('--delete --topic canary')
  })

  it.each([
    [false, 'warning'],
    [true, 'critical'],
  ])('under min ISR, if topics are hidden is %s: %s', (hidesTopics, level) => {
    const topics = { orders, canary: [{ ...on(2, 3), isr: [2] }] }
    const topicConfigs = { canary: { minInsyncReplicas: 2 } }
    expect(play({ topics, topicConfigs, hidesTopics, write: { error: 'not_enough_replicas' } }).levels).toEqual([level])
  })

  it('are no outage if their last write waited for a follower that has died and left the ISR', () => {
    const topics = { orders: [{ ...on(1, 2, 3), isr: [1, 2] }], canary: [{ ...on(2, 3), isr: [2] }] }
    expect(play({ brokers: [1, 2], stopped: [3], topics, write: { error: 'not_replicated' } }).levels).toEqual([
      'warning',
    ])
  })

  it.each([
    ['the metadata shows a full ISR', [2, 3, 1], 2],
    ['the min ISR of other topics is not known', [2], undefined],
  ])('still show rejected writes if %s', (_, isr, minInsyncReplicas) => {
    const topics = { orders, canary: [{ ...on(2, 3, 1), isr }] }
    const topicConfigs = { orders: { minInsyncReplicas }, canary: { minInsyncReplicas: 2 } }
    expect(play({ topics, topicConfigs, write: { error: 'not_enough_replicas' } }).levels).toContain('critical')
  })

  it('still show a leader that does not write', () => {
    expect(play({ topics: { orders, canary: [on(2)] }, write: { error: 'storage_error' } }).levels).toContain(
      'critical',
    )
  })

  const drained: Stage = { brokers: [1, 2, 3, 4], topics: { orders, canary: [on(4, 1, 2)] }, fenced: [] }
  const canary = [{ leader: 1, replicas: [4, 1, 2], isr: [1, 2], offline: [4] }]

  it('are reported as a risk if they are the only partitions on a broker', () => {
    expect(play(drained).risks).toContain('canary_only')
  })

  it('do not keep a removed broker among the expected brokers', () => {
    const { levels, faults, report } = play(drained, { stopped: [4], topics: { orders, canary }, fenced: [4] })
    expect({ levels, faults }).toEqual({ levels: ['ok'], faults: [] })
    expect(report.steps.flatMap(({ commands }) => commands).slice(0, 2)).toEqual([
      'kafka-cluster.sh unregister --bootstrap-server kafka1:9092 --id 4',
      'kafka-topics.sh --bootstrap-server kafka1:9092 --delete --topic canary',
    ])
  })

  it.each<[string, Stage]>([
    ['other topics use fewer than three brokers', { topics: { orders: [on(1)], canary } }],
    ['there is no other topic', { topics: { canary } }],
    ['ACLs may hide topics', { topics: { orders, canary }, hidesTopics: true }],
  ])('keep their broker among the expected brokers if %s', (_, stage) => {
    const { faults, text } = play(drained, { ...stage, stopped: [4], fenced: [4] })
    expect(faults).toContain('broker_down')
    expect(text).not.toContain('unregister')
  })
})

it('a new broker that registers before it responds has not failed', () => {
  const topics = { orders: [on(1, 2, 3)] }
  const { state, faults } = play({ topics }, { topics, brokers: [1, 2, 3, 4], stopped: [4] })
  expect({ faults, failovers: state.failovers.records }).toEqual({ faults: [], failovers: [] })
})

it('a reassignment that is over before it is listed leaves no partition under-replicated', () => {
  const store = new TestStore()
  poll(store, { topics: { orders: [on(1, 2)] } })
  const moving = topology({ topics: { orders: [{ ...on(1, 2, 3), isr: [1, 2] }] } })
  store
    .pass(1_000)
    .receives('topology', moving)
    .pass(200)
    .receives('reassignments', { access: 'granted', partitions: [] })
  expect(store.state.judgement.underReplicated).toBe(0)
  expect(store.pass(500).receives('topology', moving).state.judgement.underReplicated).toBe(1)
})

it('a finished reassignment that is still listed does not lower the replication factor', () => {
  const store = new TestStore()
  poll(store, { topics: { orders: [on(1, 2, 3)] }, topicConfigs: { orders: { minInsyncReplicas: 2 } } })
  store.receives('reassignments', { access: 'granted', partitions: [{ topic: 'orders', partition: 0, adding: [3] }] })
  expect(store.state.judgement.margins?.acksAll).toMatchObject({ all: 1, redundant: 1 })
})

describe('a throttle', () => {
  const throttled: Stage = {
    topics: { orders: [on(1, 2, 3)] },
    topicConfigs: { orders: { throttledReplicas: { leader: '0:1', follower: '' } } },
    brokerConfig: { 'leader.replication.throttled.rate': '1000' },
  }

  it('that is left over is named, with the keys that are set', () => {
    const { levels, risks, text } = play(throttled)
    expect(levels).toEqual(['ok'])
    expect(risks).toContain('throttle_left_over')
    expect(text.match(/--delete-config [\w.,]+/g)).toEqual([
      '--delete-config leader.replication.throttled.rate',
      '--delete-config leader.replication.throttled.replicas',
    ])
  })

  it.each<[string, Partial<Stage>]>([
    ['a reassignment runs', { isMoving: true }],
    ['it has no rate', { brokerConfig: {} }],
  ])('is no risk if %s', (_, stage) => {
    expect(play({ ...throttled, ...stage }).risks).not.toContain('throttle_left_over')
  })
})

it('makes each min ISR change conditional where it could clear eligible leader replicas', () => {
  const { report } = play({
    topics: { orders: [on(1)] },
    topicConfigs: { orders: { minInsyncReplicas: 2 } },
    fenced: [],
  })
  const changes = report.steps.flatMap(({ commands }) => commands).filter((line) => line.includes('min.insync'))
  expect(changes.map((line) => /^if .*Elr/.test(line))).toEqual([true, true])
})

it('no reassignment is advised for a partition whose only copy was on the replaced broker', () => {
  const topics = { orders: [on(1, 2)], audit: [{ ...on(3), leader: -1 }] }
  expect(play({ topics, brokers: [1, 2, 1001] }).text).toContain('replaced broker 3, restore the old id and disk')
})

it('suggests that an empty broker may have replaced one that is gone', () => {
  const topics = { orders: [{ ...on(1, 2, 3), isr: [1, 2] }] }
  expect(play({ topics, brokers: [1, 2, 1001] }).text).toContain('If broker 1001 replaced broker 3, reassign')
  expect(play({ topics, brokers: [1, 2] }).text).not.toContain('reassign')
})

it('a joining broker does not count as down because of probes that failed before its start', () => {
  const store = new TestStore()
  const refused = { ...down(), since: store.now.mono }
  const see = (brokers: number[], topics: Stage['topics'], seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      store.pass(1_000).receives('liveness', liveness({ 1: refused, 2: up(), 3: up() }))
      store.receives('topology', topology({ brokers, topics }))
    }
    return store.state
  }
  see([2, 3], {}, 20)
  const topics = { orders: [on(1, 2, 3)] }
  const { failovers, ledger } = see([1, 2, 3], topics, 2)
  expect([failovers.records, ledger.unwritable.count]).toEqual([[], 0])
  expect(headlineOf(store.state).level).not.toBe('critical')
  expect(see([1, 2, 3], topics, 5).judgement.brokers.get(1)?.state).toBe('down')
  expect(store.state.ledger.partitionSeconds.unwritable).toBeLessThanOrEqual(7)
})
