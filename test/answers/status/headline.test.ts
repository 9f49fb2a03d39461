import { describe, expect, it } from 'vitest'
import { noDataLoss } from '../../../src/model/records/data-loss.ts'
import type { Turn } from '../../../src/model/records/turns.ts'
import { findingsOfAlert } from '../../../src/outputs/alerts/alert-text.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  notServing,
  kraftQuorum,
  leads,
  replica,
} from '../../../testbed/scenes/coordinators.ts'
import { configs, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import {
  all,
  allDown,
  answering,
  onlyAnswering,
  offlineDir,
  rf3,
  running,
  statusIn,
  stepsIn,
  wholeVerdict,
} from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'

const lineOf = (store: TestStore): string => wholeVerdict(statusIn(store))

describe('maintenance', () => {
  function stopped(t: readonly PartitionSpec[], turn: Partial<Turn> = {}, ids = [2, 3]): TestStore {
    const store = onlyAnswering(running(t), ids, t)
    store.store.setTurns([turnFor({ brokers: [1] }, store.now, { phase: 'down', exit: 'clean' }, turn)])
    return store.tick(10)
  }

  it('is the headline, and asks for no start', () => {
    const store = stopped([rf3(2, [2, 3])])
    expect(lineOf(store)).toMatchInlineSnapshot(
      `"WARNING: Serving, with broker 1 in maintenance. Tolerates 1 broker failure. Nothing to do: this stop was planned with may-stop."`,
    )
    expect(stepsIn(store)).toEqual(['wait 1 (maintenance)'])
  })

  it('does not apply to a forced turn', () => {
    expect(stepsIn(stopped([rf3(2, [2, 3])], { isForced: true }))).toEqual(['start 1 (down)'])
  })

  it('does not hide another broker that is down', () => {
    const store = stopped([rf3(2, [2])], {}, [2])
    expect(statusIn(store).summary).toMatch(/^Serving, but broker 3 does not answer\./)
    expect(stepsIn(store)).toEqual(['start 3 (down)', 'wait 1 (maintenance)'])
  })

  it('shows the partitions with one replica that were accepted, without asking for a start', () => {
    const store = stopped([rf3(2, [2, 3]), { leader: -1, replicas: [1] }])
    expect(lineOf(store)).toMatchInlineSnapshot(
      `"CRITICAL: Partition t-1 has no leader. Wait for broker 1: it is in maintenance."`,
    )
  })

  it('is cut short when a replicated partition needs the broker', () => {
    expect(stepsIn(stopped([rf3(-1, [1])]))).toEqual(['start 1 (awaited)'])
  })

  it('does not take the headline from lost records', () => {
    const { state } = stopped([rf3(2, [2, 3])])
    const partitions = [{ partition: 0, leader: 2, from: 0, to: 5 }]
    const truncations = [{ at: state.at.wall, topic: 't', partitionCount: 1, partitions, records: 5 }]
    const history = { ...state.history, dataLoss: { ...noDataLoss, truncations } }
    expect(headlineOf({ ...state, history }).summary).toMatch(/^Data loss/)
  })
})

describe('"Serving"', () => {
  it('is not said below a critical finding', () => {
    const t = [rf3(2, [2, 3], [1])]
    const store = running(t, { minIsr: 3 }).receives('zookeeper', ensemble(leads(2), follows(), follows()))
    store
      .pass(500)
      .receives('zookeeper', ensemble(dead(), dead(), notServing))
      .tick(100)
    expect(statusIn(store).findings.map(({ runbook }) => runbook)).toContain('KafkaQuorumLost')
    expect(
      statusIn(store)
        .findings.map(({ text }) => text)
        .join(' '),
    ).not.toMatch(/serv(es|ing)/i)
  })

  it('is not said while replicas are missing and min ISR is not known', () => {
    const store = onlyAnswering(running([rf3(1)]).receives('configs', configs({})), [1], [rf3(1, [1])])
    const { level, findings } = statusIn(store)
    expect([level, ...findings.map(({ text }) => text)]).toMatchInlineSnapshot(`
      [
        "unknown",
        "Not known whether writes with acks=all work for partition t-0: replicas are missing, and min.insync.replicas has not been read. Brokers 2 and 3 do not answer.",
        "Brokers 2 and 3 do not answer.",
        "ZooKeeper is not listed, so the exporter cannot alert on its quorum.",
      ]
    `)
  })

  it('is said during a reassignment, also where min ISR may not be read', () => {
    const store = running([{ leader: 1, replicas: all, isr: [1, 2] }])
      .receives('configs', configs({}, { deniedTopics: new Set(['t']) }))
      .receives('reassignments', { access: 'granted', partitions: [{ topic: 't', partition: 0, adding: [3] }] })
    expect(statusIn(store).level).toBe('ok')
  })

  it('needs no --zookeeper.server on a healthy cluster', () => {
    expect(lineOf(running([rf3(1)], { minIsr: 2 }))).toMatchInlineSnapshot(`"OK: Serving. Tolerates 1 broker failure."`)
  })

  it('gives way to unknown, with the flag, when topic settings get no response', () => {
    const store = running([rf3(1)])
    const topics = new Map([['t', { minInsyncReplicas: 1, uncleanElection: false, observedAt: store.now.mono }]])
    store.pass(1_000).receives('configs', configs({}, { topics, unansweredSince: store.now.mono }))
    expect(lineOf(store)).toMatch(
      /^UNKNOWN: Not known whether ZooKeeper has a quorum: .* Set --zookeeper\.server to watch/,
    )
  })
})

describe('the margin in the headline', () => {
  it.each<readonly [string, readonly PartitionSpec[], number, string]>([
    [
      'one replica',
      [rf3(1), { leader: 2, replicas: [2] }],
      1,
      'Tolerates no broker failure: partition t-1 has only one replica. The others tolerate 2 broker failures.',
    ],
    [
      'min ISR equals the replicas of some partitions',
      [rf3(1), { leader: 2, replicas: [2, 3] }],
      2,
      'Tolerates no broker failure: partition t-1 needs every replica for writes with acks=all. The others tolerate 1 broker failure.',
    ],
  ])('promises no stop that may-stop refuses: %s', (_, t, minIsr, expected) => {
    expect(statusIn(running(t, { minIsr }))).toMatchObject({ summary: `Serving. ${expected}`, margin: { acksAll: 0 } })
  })

  it('counts the min ISR of a follower that would lead', () => {
    const topic = { minInsyncReplicas: 1, inheritsMinIsr: true, uncleanElection: false, observedAt: Infinity }
    const defaults = Object.fromEntries(all.map((id) => [id, { 'min.insync.replicas': id === 3 ? '2' : '1' }]))
    const store = running([{ leader: 2, replicas: [2, 3] }])
    store.receives('configs', configs({}, { topics: new Map([['t', topic]]) }, defaults))
    expect(statusIn(store).summary).toContain('Tolerates no broker failure: partition t-0 needs every replica')
  })

  it('names what it does not know', () => {
    expect(statusIn(running([rf3(1)]).receives('configs', configs({}))).summary).toMatchInlineSnapshot(
      `"Serving. Tolerates 2 broker failures for reads, if ZooKeeper has a quorum. Writes may tolerate fewer: min.insync.replicas is not known."`,
    )
  })
})

it('an exporter that has run for minutes has not "just started" when the first metadata arrives', () => {
  const store = allDown(running([rf3(1)])).tick(120_000)
  store
    .receives('liveness', answering(all))
    .receives('topology', topology({ clusterId: 'new', topics: { t: [rf3(1)] } }))
  expect(lineOf(store)).not.toContain('just started')
})

describe('risks in the settings of brokers', () => {
  it('names the brokers that differ in min ISR', () => {
    const setting = (value: number) => ({ 'min.insync.replicas': String(value) })
    const settings = configs({ t: 1 }, {}, { 1: setting(1), 2: setting(2), 3: setting(2) })
    expect(statusIn(running([rf3(1)]).receives('configs', settings)).findings).toMatchObject([
      {
        severity: 'note',
        text: expect.stringContaining('min.insync.replicas (1 on broker 1; 2 on brokers 2 and 3)') as string,
      },
      { severity: 'note', text: expect.stringContaining('ZooKeeper is not listed') as string },
    ])
  })

  it('names the brokers that know only one ZooKeeper server', () => {
    const connect = { 'zookeeper.connect': 'zk1:2181' }
    const store = running([rf3(1)])
      .receives('configs', configs({ t: 1 }, {}, { 1: connect, 3: connect }))
      .receives('zookeeper', ensemble(leads(2), follows(), follows()))
    expect(statusIn(store).findings).toMatchObject([
      {
        severity: 'note',
        text: expect.stringMatching(/^zookeeper\.connect of brokers 1 and 3 .*only zk1:2181/) as string,
      },
    ])
  })
})

it('a voter that lags is waited for, not started', () => {
  const live = up({ kraft: true })
  const voters = [replica(1, 1_000_000, 0), replica(2, 1_000_000, 100), replica(3, 100_000, 100)]
  const store = new TestStore()
    .receives('liveness', liveness({ 1: live, 2: live, 3: live }))
    .receives('topology', topology({ topics: { t: [rf3(1)] } }))
    .receives('configs', configs({ t: 1 }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('quorum', kraftQuorum([], described(voters)))
  expect(lineOf(store)).toMatch(/^WARNING: .* Wait for controller 3 to catch up with the metadata log\./)
  expect(stepsIn(store)).toEqual(['wait 3 (catching_up)'])
})

describe('the text of an alert', () => {
  const textsOf = (store: TestStore, name: string, labels: Readonly<Record<string, string>>): readonly string[] =>
    findingsOfAlert(store.state, name, labels).map(({ text, advice }) => `${text} ${advice}`.trim())

  it('is about its own broker', () => {
    const store = onlyAnswering(running([rf3(1)]), [2], [rf3(2, [2])])
    expect(textsOf(store, 'KafkaBrokerDown', { broker: '1' })).toEqual(['Broker 1 does not answer.'])
    expect(textsOf(store, 'KafkaBrokerDown', { broker: '2' })).toEqual([])
  })

  it('is about its own log directory', () => {
    const store = running([rf3(1)]).receives('disks', { brokers: new Map([2, 3].map((id) => [id, [offlineDir]])) })
    expect(textsOf(store, 'KafkaLogDirOffline', { broker: '2', log_dir: '/second' })).toMatchInlineSnapshot(`
      [
        "Log directory /second on broker 2 failed and is offline. Find and fix the cause of the failed log directory of broker 2 (/second), then restart it. Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg).",
      ]
    `)
  })
})
