/** A broker that responds to probes, but leaves a request unanswered. */
import { describe, expect, it } from 'vitest'
import { findingsOf, headlineOf } from '../../../src/answers/status/findings.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { finalFindings } from '../../../src/commands/check/uncertainties.ts'
import { changeBlocker } from '../../../src/engine/questions/risks/change-blockers.ts'
import { steadyUntil } from '../../../src/engine/steady.ts'
import { isFiring, nextAlerts, type Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { wouldShowStuckReplicas } from '../../../src/engine/tracking/fault-ends.ts'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import type { RequestSubject, UnansweredByAddress, UnansweredRequest } from '../../../src/model/facts/unanswered.ts'
import { addressText } from '../../../src/model/helpers/address.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import {
  addressOf,
  configs,
  down,
  liveness,
  offsets,
  replicaEnds,
  topology,
  up,
} from '../../../testbed/scenes/facts.ts'
import { groupsOf } from '../../../testbed/scenes/consumer-groups.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { everywhere, on, outcome } from '../../../testbed/scenes/stops.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { DegradationJournal } from '../../../src/answers/journal/degradation.ts'

class Scene {
  readonly store = new TestStore()
  partitions = [everywhere(1), everywhere(2), everywhere(3)]
  /** The probe result of broker 3. */
  probe: TargetState = up()
  alerts: readonly Alert[] = []
  #unanswered: UnansweredByAddress | undefined
  #unread: readonly number[] = []

  constructor() {
    this.run(70, 10)
  }

  get state() {
    return this.store.state
  }

  get firing(): readonly string[] {
    return this.alerts.filter(isFiring).map(({ name }) => name)
  }

  /** The request has just missed a deadline of 3 s. By default it is confirmed at once. */
  hang(
    subject: RequestSubject,
    ids: readonly number[] = [3],
    more: Partial<UnansweredRequest> = { isConfirmed: true },
  ): this {
    const requests = [{ subject, since: this.store.now.mono - 3_000, ...more }]
    this.#unanswered = new Map(ids.map((id) => [addressText(addressOf(id)), requests]))
    this.#unread = subject === 'offsets' ? ids : []
    return this
  }

  confirm(): this {
    const confirmed = (request: UnansweredRequest): UnansweredRequest => ({ ...request, isConfirmed: true })
    this.#unanswered = new Map([...(this.#unanswered ?? [])].map(([address, all]) => [address, all.map(confirmed)]))
    return this
  }

  answer(): this {
    this.#unanswered = undefined
    this.#unread = []
    return this
  }

  run(seconds: number, step = 1): this {
    const { store } = this
    for (let i = 0; i < seconds; i += step) {
      const metadata = topology({ topics: { t: this.partitions } })
      store.pass(step * 1_000).receives('topology', metadata)
      store.receives('liveness', { ...liveness({ 1: up(), 2: up(), 3: this.probe }), unanswered: this.#unanswered })
      store.receives('reassignments', { access: 'granted', partitions: [] }).receives('configs', configs({ t: 1 }))
      const known = this.state.history.topology ?? metadata
      const read = offsets(known, store.now.mono)
      const answeredBy = read.answeredBy.map((id) => (this.#unread.includes(id) ? -1 : id))
      store.receives('offsets', { ...read, answeredBy }).receives('replicas', replicaEnds(known, {}))
      this.alerts = nextAlerts(this.alerts, this.state, store.now)
    }
    return this
  }
}

describe('the status', () => {
  it.each([
    ['offsets', 'unknown', 'its offsets for 40 s. Not known whether writes to its partitions succeed.'],
    ['log_dirs', 'warning', 'its log directories for 40 s.'],
    ['record_times', 'warning', 'record timestamps for 40 s.'],
  ] as const)('has one finding and no step for %s', (subject, level, text) => {
    const { state } = new Scene().hang(subject).run(37)
    const headline = headlineOf(state)
    expect(headline).toMatchObject({ level, summary: `Broker 3 responds, but has not answered a request for ${text}` })
    expect(headline.advice.includes('remote storage')).toBe(subject === 'record_times')
    expect(findingsOf(state).filter(({ severity }) => severity !== 'note')).toHaveLength(1)
    expect(nextSteps(state)).toEqual([])
    expect(changeBlocker(state)).toEqual({ kind: 'brokers_degraded', brokers: [3] })
  })

  it('does not take the commits of a broker that replicates nothing for proof that writes succeed', () => {
    const symptoms = { degraded: { 3: 'not_replicating' }, details: { isCommitting: true } } as const
    const summaryOf = ({ store }: Scene): string => headlineOf(withSymptoms(store, symptoms)).summary
    expect(summaryOf(new Scene())).toContain('Serving, but broker 3 is degraded')
    const summary = summaryOf(new Scene().hang('configs', [3], {}).run(10))
    expect(summary).toContain('Not known whether writes to the partition that broker 3 leads succeed')
  })

  it('puts an outage before the unanswered request in the headline', () => {
    const scene = new Scene().hang('offsets')
    scene.partitions.push(everywhere(-1))
    expect(findingsOf(scene.run(10).state)[0]?.kind).toBe('leaderless')
  })

  it('becomes a warning as time passes, without a new poll and without leaving the calm pace', () => {
    const scene = new Scene().hang('log_dirs').run(1)
    expect(headlineOf(scene.state).level).toBe('ok')
    expect(steadyUntil(scene.state)).toBe(-Infinity)
    scene.store.pass(1_000).store.tickIfDue()
    expect(headlineOf(scene.state).level).toBe('warning')
    expect(scene.store.store.mode).toBe('calm')
  })

  it('gives a broker time to answer after it resumes from a pause', () => {
    const scene = new Scene().hang('log_dirs')
    scene.probe = down('hung')
    scene.run(30).probe = { ...up(), returnedAt: scene.store.now.mono } as TargetState
    expect(headlineOf(scene.run(9).state).level).toBe('ok')
    expect(headlineOf(scene.run(1).state).level).toBe('warning')
    expect(scene.firing).toEqual([])
  })

  it("advises checking the broker's disks, not the fetcher of a stuck replica", () => {
    const replicas = [{ topic: 't', partition: 0, follower: 3, leader: 1, isInSync: false, since: 0 }]
    const { advice } = headlineOf(withSymptoms(new Scene().hang('log_dirs').run(10).store, { replicas }))
    expect(advice).toContain('disks of broker 3')
    expect(advice).not.toContain('ReplicaFetcher')
  })

  it('does not treat replicas as recovered while their offsets cannot be read', () => {
    const scene = new Scene().hang('offsets').run(1)
    expect(wouldShowStuckReplicas(scene.state)).toBe(false)
    expect(wouldShowStuckReplicas(scene.answer().run(1).state)).toBe(true)
  })
})

describe('a request that is not confirmed', () => {
  it('is reported as unanswered without a cause, and blocks stops', () => {
    const scene = new Scene().hang('offsets', [3], {}).run(60, 5)
    expect(headlineOf(scene.state).level).toBe('unknown')
    expect(
      findingsOf(scene.state)
        .flatMap(({ text, advice }) => [text, advice])
        .join(),
    ).not.toMatch(/disk|degraded/)
    expect(scene.state.conditions.filter(({ holds }) => holds)).toEqual([])
    expect(outcome(scene.store, 'broker=1')).toMatch(/^unknown/)
    expect(changeBlocker(scene.state)).toEqual({ kind: 'request_unanswered', brokers: [3] })
    expect(headlineOf(scene.answer().run(1).state).level).toBe('ok')
  })

  it('alerts 35 s after it was sent, once its repeat is unanswered', () => {
    const scene = new Scene().hang('offsets', [3], {}).run(10).confirm()
    expect(scene.run(21).firing).toEqual([])
    expect(scene.run(1).firing).toEqual(['KafkaBrokerDegraded'])
  })

  it('is only a note if it is a Fetch, and the alert waits its full time after the confirmation', () => {
    const scene = new Scene().hang('records', [3], {}).run(200, 10)
    expect([headlineOf(scene.state).level, outcome(scene.store, 'broker=1')]).toEqual(['ok', 'unknown open-fault'])
    expect(outcome(scene.run(100, 10).store, 'broker=1')).toBe('yes')
    expect(scene.confirm().run(30).firing).toEqual([])
    expect(scene.run(1).firing).toEqual(['KafkaBrokerDegraded'])
  })
})

it.each([
  ['offsets', {}, 'coordinated and reader.'],
  ['configs', { withholdsOffsets: true }, 'coordinated and reader.'],
  ['coordinator', {}, 'coordinated.'],
  ['log_dirs', {}, undefined],
] as const)('names the groups that are not watched: %s %o', (subject, more, names) => {
  const scene = new Scene()
  const { store } = scene
  const offset = { topic: 't', lag: 0 }
  const reported = [
    { id: 'other', offsets: [offset] },
    { id: 'reader', offsets: [offset, offset, offset] },
  ]
  const all = groupsOf([...reported, { id: 'coordinated', coordinator: 3, offsets: [offset] }], store.now.mono)
  store.receives('groups', all)
  scene.hang(subject, [3], more).run(8)
  store.receives('groups', groupsOf(reported, store.now.mono, { knownIds: all.knownIds }))
  expect(headlineOf(scene.state).summary.split('Consumer groups not watched: ')[1]).toBe(names)
})

describe('the alert', () => {
  it('waits, has the finding as its text, and resolves after the answer', () => {
    const scene = new Scene().hang('offsets')
    expect(scene.run(30).firing).toEqual([])
    expect(scene.run(2).firing).toEqual(['KafkaBrokerDegraded'])
    const [words] = scene.alerts.map((alert) => alertTextOf(alert, scene.state))
    expect(words?.text).toContain('Broker 3 responds, but has not answered')
    expect(words?.advice).toContain('asks again')
    expect(headlineOf(scene.answer().run(1).state).level).toBe('ok')
    expect(scene.run(80, 10).firing).toEqual([])
  })

  it.each([
    ['hung', 'KafkaBrokerDegraded'],
    ['refused', 'KafkaBrokerDown'],
  ] as const)('after probes fail as %s is %s', (reason, name) => {
    const scene = new Scene().hang('log_dirs').run(40, 5)
    scene.probe = down(reason)
    expect(scene.run(400, 10).firing.filter((each) => each.startsWith('KafkaBroker'))).toEqual([name])
  })
})

describe('may-stop', () => {
  it.each([
    ['a late request', 'log_dirs', [3], 1, 'unknown unknown yes'],
    ['no stop is safe while offsets are unread', 'offsets', [3], 20, 'unknown unknown unknown'],
    ['each of two stuck brokers relies on the other', 'log_dirs', [2, 3], 20, 'unknown unknown unknown'],
  ] as const)('%s', (_, subject, ids, seconds, expected) => {
    const { store } = new Scene().hang(subject, ids).run(seconds)
    expect([1, 2, 3].map((id) => outcome(store, `broker=${id}`).split(' ')[0]).join(' ')).toBe(expected)
  })

  it('also blocks a broker that shares no partition', () => {
    const scene = new Scene()
    scene.partitions = [on(1, 2), on(2, 3), on(3, 2)]
    expect(outcome(scene.run(70, 10).store, 'broker=1')).toBe('yes')
    expect(outcome(scene.hang('log_dirs').run(5).store, 'broker=1')).toBe('unknown open-fault')
  })
})

describe('check', () => {
  it.each([
    ['offsets', 'offsets', 8, false],
    ['offsets', 'offsets', 1, true],
    ['log_dirs', 'disks', 8, false],
    ['log_dirs', 'disks', 1, false],
    ['log_dirs', 'disks', 8, true],
  ] as const)('warns against another run: %s, %s late, %i s, cut short: %s', (subject, late, seconds, isCutShort) => {
    const { state } = new Scene().hang(subject).run(seconds)
    const observation = {
      state,
      zookeeperServers: [],
      hasSparedBrokers: false,
      late: [late],
      refused: [],
      withheld: new Set<RequestSubject>(),
      isCutShort,
    }
    const findings = finalFindings(findingsOf(state), observation)
    expect(findings.find(({ kind }) => kind === 'request_unanswered')?.advice).toContain('another thread of broker 3')
    expect(findings.map(({ advice }) => advice).join()).not.toMatch(/again|--timeout/)
  })
})

it('logs a stuck request once, and its end only when the broker runs', () => {
  const [scene, journal] = [new Scene(), new DegradationJournal()]
  const logged = (): readonly string[] => journal.entries(scene.run(5).state).map(({ kind }) => kind)
  expect(logged()).toEqual([])
  scene.hang('log_dirs')
  expect([logged(), logged()]).toEqual([['request_unanswered'], []])
  scene.probe = down('refused')
  expect(logged()).toEqual([])
  scene.answer().probe = up()
  expect(logged()).toEqual(['request_ended'])
})

it('pages if no broker answers a request for metadata, and says when to restart the exporter', () => {
  const { store } = new Scene()
  const requests = [{ subject: 'topics', since: store.now.mono, isConfirmed: true }] as const
  const unanswered = new Map([1, 2, 3].map((id) => [addressText(addressOf(id)), requests]))
  let alerts: readonly Alert[] = []
  for (let second = 0; second < 150; second += 2) {
    store.pass(2_000).receives('liveness', { ...liveness({ 1: up(), 2: up(), 3: up() }), unanswered })
    alerts = nextAlerts(alerts, store.state, store.now)
  }
  const blind = alerts.filter(isFiring).find(({ name }) => name === 'KafkaHaBlind')
  expect(JSON.stringify(blind && alertTextOf(blind, store.state))).toMatch(/authorizer.*restart the exporter/)
})
