import { describe, expect, it } from 'vitest'
import { LoggedState } from '../../../src/answers/journal/logged-state.ts'
import { addressEntries, Journal } from '../../../src/answers/journal/journal.ts'
import {
  brokerView,
  configs,
  down,
  liveness,
  offsets,
  topology,
  up,
  type PartitionSpec,
} from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const ledBy = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
const cluster = topology({ brokers: [1, 2], topics: { t: [ledBy(1), ledBy(2)] } })
const allUp = liveness({ 1: up(), 2: up() })

/** A store with a journal. `lines()` returns the log lines since its last call. */
class Log {
  readonly store = new TestStore()
  #lines: string[] = []

  constructor() {
    const journal = new Journal()
    this.store.store.subscribe((after, before) => {
      for (const { level, message, fields } of journal.entries(before, after)) {
        const pairs = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`)
        this.#lines.push(`${level}: ${message}${pairs.join('')}`)
      }
    })
  }

  lines(): readonly string[] {
    const lines = this.#lines
    this.#lines = []
    return lines
  }
}

function started(): Log {
  const log = new Log()
  log.store.receives('topology', cluster).receives('liveness', allUp)
  log.lines()
  return log
}

describe('the journal', () => {
  it('logs the startup against a healthy cluster', () => {
    const log = new Log()
    log.store.tick(100)
    expect(log.lines()).toEqual([])
    log.store.receives('liveness', liveness({ 1: up() }))
    expect(log.lines()).toEqual([
      'info: the cluster answers cluster_id=the-cluster',
      'info: active controller id=1',
      'info: broker answers address=kafka1:9092',
    ])
    log.store.receives('topology', cluster).receives('liveness', allUp)
    expect(log.lines()).toEqual([
      'info: broker answers address=kafka1:9092 broker=1',
      'info: broker answers address=kafka2:9092 broker=2',
    ])
  })

  it('logs nothing while nothing changes', () => {
    const log = started()
    for (let i = 0; i < 20; i++) {
      log.store
        .receives('topology', cluster)
        .receives('liveness', liveness({ 1: up(), 2: up() }))
        .tick(500)
      log.store.receives('offsets', offsets(cluster, log.store.now.mono))
    }
    expect(log.lines()).toEqual([])
  })

  it('logs a broker failure once, and its recovery once', () => {
    const log = started()
    const dead = liveness({ 1: up(), 2: down('refused', 'connect ECONNREFUSED') })
    for (let i = 0; i < 5; i++) log.store.receives('liveness', dead).tick(500)
    expect(log.lines()).toEqual([
      'warn: broker does not answer address=kafka2:9092 broker=2 reason=refused detail=connect ECONNREFUSED',
      'warn: partitions are unavailable leaderless=0 unreachable_leader=1 topics=t (1)',
    ])
    for (let i = 0; i < 5; i++) log.store.receives('liveness', allUp).receives('topology', cluster)
    expect(log.lines().filter((line) => !line.includes(': server '))).toEqual([
      'info: broker answers address=kafka2:9092 broker=2',
      'info: every partition has a reachable leader leaderless=0 unreachable_leader=0',
    ])
  })

  it('says that writes still fail when leaders return under min ISR, and when they succeed again', () => {
    const log = started()
    const withIsr = (leader: number, isr: number[]) =>
      topology({ brokers: [1, 2], topics: { t: [{ leader, replicas: [1, 2], isr }] } })
    const linesAfter = (next: typeof cluster): readonly string[] => {
      log.store.tick(500).receives('topology', next).receives('offsets', offsets(next, log.store.now.mono))
      return log.lines().filter((line) => line.includes('every partition'))
    }
    log.store.receives('configs', configs({ t: 2 }))
    expect(linesAfter(withIsr(-1, [1]))).toEqual([])
    expect(linesAfter(withIsr(1, [1]))).toEqual([
      'info: every partition has a reachable leader leaderless=0 unreachable_leader=0 unwritable=1',
    ])
    expect(linesAfter(withIsr(1, [1]))).toEqual([])
    // The ISR has grown, but only offsets can show that records are committed.
    log.store.tick(500).receives('topology', withIsr(1, [1, 2]))
    expect(log.lines().filter((line) => line.includes('every partition'))).toEqual([])
    const standing = offsets(withIsr(1, [1, 2]), log.store.tick(500).now.mono)
    standing.commits?.logEnd.fill(110)
    standing.commits?.requestedAt.fill(log.store.tick(600).now.mono)
    log.store.receives('offsets', standing)
    expect(log.lines().filter((line) => line.includes('every partition'))).toEqual([])
    expect(linesAfter(withIsr(1, [1, 2]))).toEqual(['info: every partition accepts writes again'])
    expect(linesAfter(withIsr(1, [1, 2]))).toEqual([])
  })

  it('logs the start and the end of a reassignment once each', () => {
    const log = started()
    const moving = { topic: 't', partition: 0, adding: [4], removing: [1] }
    for (let i = 0; i < 3; i++) log.store.receives('reassignments', { access: 'granted', partitions: [moving] })
    expect(log.lines()).toEqual(['info: partition reassignment started partitions=1 to=4'])
    log.store.receives('reassignments', { access: 'granted', partitions: [] })
    expect(log.lines()).toEqual(['info: partition reassignment finished'])
  })

  it('logs a new failure reason, but not a new detail text', () => {
    const log = started()
    log.store.receives('liveness', liveness({ 1: up(), 2: down('refused', 'a') }))
    log.lines()
    log.store.receives('liveness', liveness({ 1: up(), 2: down('refused', 'b') }))
    expect(log.lines()).toEqual([])
    log.store.receives('liveness', liveness({ 1: up(), 2: down('hung', 'c') }))
    expect(log.lines()).toEqual(['info: broker is starting address=kafka2:9092 broker=2'])
    log.store.receives('liveness', liveness({ 1: up(), 2: down('timeout', 'd') }))
    expect(log.lines()).toEqual(['warn: broker does not answer address=kafka2:9092 broker=2 reason=timeout detail=d'])
  })

  it('logs a total outage and its end, but not an unchanged controller', () => {
    const log = started()
    log.store.receives('liveness', liveness({ 1: down(), 2: down() })).tick(60_000)
    expect(log.lines().filter((line) => !line.includes('broker does not'))).toEqual([
      'warn: no broker answers',
      'warn: partitions are unavailable leaderless=0 unreachable_leader=2 topics=t (2)',
    ])
    log.store.receives('liveness', allUp).receives('topology', cluster)
    expect(log.lines().filter((line) => !/broker answers|: server /.test(line))).toEqual([
      'info: the cluster answers cluster_id=the-cluster',
      'info: every partition has a reachable leader leaderless=0 unreachable_leader=0',
    ])
  })

  it.each([
    ['the recovery', allUp, ['info: every partition has a reachable leader leaderless=0 unreachable_leader=0']],
    ['no duplicate', liveness({ 1: up(), 2: down() }), []],
  ])('logs %s after availability was unknown because an unprobed broker led', (_, then, expected) => {
    const log = started()
    log.store.receives('liveness', liveness({ 1: up(), 2: down() })).repeatsMetadata()
    log.store.receives('topology', topology({ brokers: [1, 2, 3], topics: { t: [ledBy(3), ledBy(2)] } }))
    log.lines()
    log.store.receives('topology', cluster).receives('liveness', then)
    expect(log.lines().filter((line) => line.includes('partition'))).toEqual(expected)
  })

  it.each([
    ['at the first poll', new Log()],
    ['later', started()],
  ])('warns if there is no controller, %s', (_, log) => {
    const none = { up: true, view: brokerView({ controllerId: -1 }), returnedAt: undefined } as const
    log.store.receives('liveness', liveness({ 1: none, 2: none }))
    expect(log.lines()).toContain('warn: no active controller id=-1')
  })

  it('ignores the random controller ids in KRaft metadata', () => {
    const log = new Log()
    for (const controllerId of [1, 2, 1, 3])
      log.store.receives('liveness', liveness({ 1: up({ kraft: true, controllerId }) }))
    expect(log.lines().filter((line) => line.includes('controller'))).toEqual([])
  })

  it('does not log a source that waits for another source at startup, nor its first success', () => {
    const log = new Log()
    for (let i = 0; i < 3; i++) log.store.pollsNothing('topology')
    log.store.receives('topology', cluster)
    expect(log.lines().filter((line) => line.includes('source'))).toEqual([])
    for (let i = 0; i < 3; i++) log.store.pollsNothing('topology')
    expect(log.lines()).toEqual(['warn: source returns no data source=topology'])
  })

  it('logs a source at its second failure, and its recovery once', () => {
    const log = started()
    log.store.fails('topology')
    expect(log.lines()).toEqual([])
    for (let i = 0; i < 5; i++) log.store.fails('topology')
    expect(log.lines()).toEqual(['warn: source returns no data source=topology detail=no result within 3000 ms'])
    log.store.receives('topology', cluster).receives('topology', cluster)
    expect(log.lines()).toEqual(['info: source returns data again source=topology'])
  })
})

describe('a source that fails to authenticate', () => {
  it('is logged once with the address and the reason, even if it never succeeded', () => {
    const log = new Log()
    log.store.counters.topology.failed('b1:9092', { reason: 'auth', detail: 'wrong password' })
    for (let i = 0; i < 5; i++) log.store.pollsNothing('topology')
    expect(log.lines()).toEqual(['warn: source returns no data source=topology detail=b1:9092: wrong password'])
  })
})

describe('other logged changes', () => {
  const led = (leader: number, isr: readonly number[], epoch: number): PartitionSpec => ({
    leader,
    replicas: [1, 2],
    isr,
    epoch,
  })
  const topologyWith = (...t: readonly PartitionSpec[]) => topology({ brokers: [1, 2], topics: { t } })

  it('an unclean election, once', () => {
    const log = started()
    log.store.receives('topology', topologyWith(led(-1, [1], 1), ledBy(2))).tick(100)
    log.lines()
    log.store.receives('topology', topologyWith(led(2, [2], 2), ledBy(2))).tick(100)
    expect(log.lines()).toEqual([
      'info: every partition has a reachable leader leaderless=0 unreachable_leader=0',
      'warn: unclean leader election: records may be lost partitions=1',
    ])
  })

  it('the awaited brokers, whenever they change', () => {
    const log = started()
    log.store.receives('liveness', liveness({ 1: down(), 2: down() }))
    log.store.receives('topology', topologyWith(led(-1, [1], 1), led(-1, [2], 1))).tick(100)
    expect(log.lines()).toContain(
      'warn: leaderless partitions are waiting for their last in-sync replica partitions=broker 1 (1), broker 2 (1)',
    )
    expect(log.store.tick(100).state.at.mono).toBeGreaterThan(0)
    expect(log.lines()).toEqual([])
  })

  it('no awaited broker while another in-sync replica is about to lead', () => {
    const log = started()
    log.store.receives('liveness', liveness({ 1: down(), 2: up() }))
    log.store.receives('topology', topologyWith(led(-1, [1, 2], 1), led(2, [1, 2], 1))).tick(100)
    const lines = log.lines()
    expect(lines).toContain('warn: partitions are unavailable leaderless=1 unreachable_leader=0 topics=t (1)')
    expect(lines.filter((line) => line.includes('waiting for'))).toEqual([])
  })

  it('a missing ACL once, and again when it is granted', () => {
    const log = started()
    log.store.receives('reassignments', { access: 'refused', partitions: [] }).tick(100)
    expect(log.lines()).toEqual([
      'warn: ACL is missing permission=Describe on the cluster: reassignments are not known',
    ])
    log.store.receives('reassignments', { access: 'granted', partitions: [] })
    expect(log.lines()).toHaveLength(1)
  })
})

it('logs each kind of address problem once, and its end', () => {
  const store = new TestStore()
  const logged = new LoggedState()
  const lastWrong: Parameters<typeof addressEntries>[2] = new Map()
  const log = (states: Parameters<typeof liveness>[0]) => {
    const { state } = store.tick(4_000).receives('liveness', { ...liveness(states), cluster: 'the-cluster' })
    return addressEntries(state, logged, lastWrong).map(
      ({ level, message, fields }) => `${level}: ${message}: ${fields['addresses']}`,
    )
  }
  const bootstrap = { 'seed:1': up() }
  const silent = { 1: down(), 2: down(), 3: down() }
  const foreign = { 'b:1': up({ clusterId: 'x' }) }
  const unreachable = 'the bootstrap server answers, but the advertised addresses are unreachable from this host'
  const names = 'kafka1:9092 (broker 1), kafka2:9092 (broker 2), kafka3:9092 (broker 3)'

  expect(log({ ...bootstrap, ...foreign })).toEqual([
    'warn: the address belongs to another cluster, which is not monitored: b:1 (cluster x)',
  ])
  store.receives('topology', topology())
  expect(log({ ...bootstrap, ...foreign, ...silent })).toEqual([])
  expect(log({ ...bootstrap, ...foreign, ...silent })).toEqual([`warn: ${unreachable}: ${names}`])
  expect(log({ ...bootstrap, ...foreign, ...silent })).toEqual([])
  expect(log({ 'seed:1': down(), ...foreign, ...silent })).toEqual([])
  expect(log({ ...bootstrap, ...foreign, 1: up(), 2: up(), 3: up() })).toEqual([
    `info: address problem resolved: ${names}`,
  ])
})

it('logs the next steps once they are stable, and again when none remain', () => {
  const log = started()
  const pass = (seconds: number, states: Parameters<typeof liveness>[0]): readonly string[] => {
    for (let i = 0; i < seconds; i++) {
      log.store
        .receives('liveness', liveness(states))
        .receives('topology', topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1, 2], isr: [1] }] } }))
        .tick(1_000)
    }
    return log.lines().filter((line) => /next steps|no further action/.test(line))
  }
  expect(pass(8, { 1: up(), 2: down() })).toEqual([])
  expect(pass(8, { 1: up(), 2: down() })).toEqual(['warn: next steps steps=Start broker 2.'])
  expect(pass(20, { 1: up(), 2: down() })).toEqual([])
  expect(pass(20, { 1: up(), 2: up() })).toEqual(['info: no further action is needed'])
})
