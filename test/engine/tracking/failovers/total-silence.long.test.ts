/** Servers stop responding and return. Failovers, reports, availability and counters must give the same verdict. */
import { describe, expect, it } from 'vitest'
import { isPresumedReal } from '../../../../src/engine/tracking/failovers/confirmation.ts'
import { IncidentRecorder } from '../../../../src/answers/incidents/recorder.ts'
import { failoversOf } from '../../../../src/answers/status/failovers.ts'
import type { FailureReason } from '../../../../src/model/helpers/result.ts'
import * as voters from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, textOf, up } from '../../../../testbed/scenes/facts.ts'
import { running, type Restarts } from '../../../support/restarts.ts'

const all = [1, 2, 3]
const setups = ['ZooKeeper', 'controllers', 'KRaft through a broker'] as const

interface Look {
  /** The brokers that respond. */
  readonly brokers?: readonly number[]
  /** The quorum's epoch. Without one, the quorum does not respond. */
  readonly epoch?: number | undefined
  /** The quorum's source delivers no fact at all. */
  readonly isQuorumUnread?: boolean
  readonly reason?: FailureReason
  readonly unlisted?: readonly number[]
  readonly outOfSync?: readonly number[]
  readonly slow?: readonly number[]
}

class Scene {
  readonly #setup: (typeof setups)[number]
  readonly #cluster: Restarts
  readonly #recorder = new IncidentRecorder()

  constructor(setup: (typeof setups)[number]) {
    this.#setup = setup
    this.#cluster = running(setup === 'ZooKeeper' ? 'zookeeper' : 'kraft')
    this.#cluster.store.subscribe((after, before) => this.#recorder.observe(after, before))
    this.run(10, { epoch: 5 })
  }

  run(
    seconds: number,
    {
      brokers = all,
      epoch,
      reason = 'timeout',
      unlisted = [],
      outOfSync = [],
      slow = [],
      isQuorumUnread = false,
    }: Look,
  ): this {
    const silent = Object.fromEntries(all.filter((id) => !brokers.includes(id)).map((id) => [id, reason]))
    for (let second = 0; second < seconds; second++) {
      if (brokers.length > 0) this.#cluster.poll(999, { silent, unlisted, outOfSync, slow })
      else
        this.#cluster.pass(1_000).receives('liveness', liveness({ 1: down(reason), 2: down(reason), 3: down(reason) }))
      if (isQuorumUnread) continue
      this.#pollQuorum(this.#setup === 'KRaft through a broker' && brokers.length === 0 ? undefined : epoch, reason)
    }
    return this
  }

  /** All brokers answer their probes slowly, and no metadata arrives. */
  probeSlowly(seconds: number): this {
    const slow = new Map(all.map((id) => [textOf(id), { probeMs: 3_500 }]))
    const probes = { ...liveness({ 1: up(), 2: up(), 3: up() }), slow }
    for (let second = 0; second < seconds; second++) this.#cluster.pass(1_000).receives('liveness', probes)
    return this
  }

  get costText(): string | undefined {
    return failoversOf(this.#cluster.state.failovers.records)[0]?.costText
  }

  get incident() {
    return this.#recorder.incidents().at(-1)
  }

  /** How many seconds the failure, its failover and its incident lasted. */
  get seconds(): readonly (number | undefined)[] {
    const [record] = this.#cluster.state.failovers.records
    const failure = record?.members.map(({ lostAt, overAt }) => ({ from: lostAt, until: overAt }))[0]
    return [failure, record, this.incident].map((span) => span?.until && Math.round((span.until - span.from) / 1_000))
  }

  get verdicts() {
    const { records } = this.#cluster.state.failovers
    const brokers = records.flatMap(({ members }) => members).filter(({ kind }) => kind === 'broker')
    return {
      hasFailoverImpact: failoversOf(records).some(({ cost }) => cost.unwritableMs > 0),
      hasOutageReport: this.#recorder.incidents().some(({ kind }) => kind === 'outage'),
      hasDowntime: (this.#recorder.availability.report()?.topics[0]?.unwritableMs ?? 0) > 0,
      failedBrokers: brokers.filter(isPresumedReal).length,
      isOpen: records.some(({ until }) => until === undefined),
    }
  }

  #pollQuorum(epoch: number | undefined, reason: FailureReason): void {
    const { dead, described, ensemble, follows, kraftQuorum, leads, notLeader, replica } = voters
    if (this.#setup === 'ZooKeeper') {
      const servers =
        epoch === undefined ? all.map(() => dead(reason)) : [follows(epoch), follows(epoch), leads(undefined, epoch)]
      this.#cluster.receives('zookeeper', ensemble(...servers))
      return
    }
    const leader =
      epoch === undefined
        ? voters.silent(0, reason)
        : described(
            all.map((id) => replica(100 + id, 100, 0)),
            epoch,
          )
    const follower = epoch === undefined ? leader : notLeader
    const isDirect = this.#setup === 'controllers'
    this.#cluster.receives('quorum', isDirect ? kraftQuorum([leader, follower, follower]) : kraftQuorum([], leader))
  }
}

const outage = { hasFailoverImpact: true, hasOutageReport: true, hasDowntime: true, failedBrokers: 3, isOpen: false }
const noOutage = {
  hasFailoverImpact: false,
  hasOutageReport: false,
  hasDowntime: false,
  failedBrokers: 0,
  isOpen: false,
}

describe.each(setups)('%s', (setup) => {
  const afterSilence = (): Scene => new Scene(setup).run(60, { brokers: [] })

  describe.each<[string, (epoch: number) => Look]>([
    ['one broker', () => ({ brokers: [1] })],
    ['all brokers', () => ({})],
    ['the quorum', (epoch) => ({ brokers: [], epoch })],
    ['the quorum and one broker', (epoch) => ({ brokers: [1], epoch })],
  ])('after all servers were unresponsive, with a first response from %s', (_, first) => {
    it('confirms the outage if the epoch has changed', () => {
      expect(afterSilence().run(4, first(6)).run(10, { epoch: 6 }).verdicts).toEqual(outage)
    })

    it('rules out an outage if the epoch is unchanged', () => {
      expect(afterSilence().run(4, first(5)).run(10, { epoch: 5 }).verdicts).toEqual(noOutage)
    })
  })

  it('counts no outage until the quorum responds', () => {
    const scene = afterSilence().run(20, {})
    expect(scene.verdicts).toEqual({ ...noOutage, isOpen: true })
    scene.run(20, {})
    expect(scene.verdicts).toEqual({ ...noOutage, isOpen: true })
    expect(scene.costText).toContain('it is unknown whether Kafka served')
    expect(scene.run(10, { epoch: 6 }).verdicts).toEqual(outage)
  })

  it('still confirms the failure of a broker that Kafka no longer lists, although the epoch is the same', () => {
    const scene = afterSilence()
      .run(10, { brokers: [1, 3], unlisted: [2], epoch: 5 })
      .run(10, { epoch: 5 })
    expect(scene.verdicts.failedBrokers).toBe(1)
    expect(scene.incident?.title).toBe('Broker 2 became unreachable')
    expect(scene.incident?.notes.join()).toContain('clients may have been affected less')
  })

  it('does not qualify the impact of an outage that a new epoch confirms', () => {
    expect(afterSilence().run(10, { epoch: 6 }).incident?.notes.join()).not.toContain('affected less')
  })

  it.each([
    ['all brokers', { brokers: [], epoch: 5 }],
    ['all servers', { brokers: [] }],
  ])('reports an outage if %s are prompt again after a pause, although the epoch is the same', (_, look) => {
    const scene = new Scene(setup).run(20, { ...look, reason: 'hung' }).run(3, { epoch: 5, slow: all })
    expect(scene.run(10, { epoch: 5 }).verdicts).toEqual(outage)
  })

  it.each([
    ['one broker', { brokers: [1, 3], epoch: 5 }],
    ['all brokers', { brokers: [], epoch: 5 }],
    ['all servers', { brokers: [] }],
  ])('reports no outage if %s responded only after 20 s, and Kafka lost none', (_, look) => {
    const scene = new Scene(setup).run(20, { ...look, reason: 'hung' })
    scene.run(2, { ...look, brokers: [1], reason: 'hung', slow: [1] }).run(20, { epoch: 5, slow: all })
    expect(scene.run(10, { epoch: 5 }).verdicts).toEqual(noOutage)
  })

  it('reports an outage if a broker is prompt again after a pause that Kafka has not noticed', () => {
    const scene = new Scene(setup).run(12, { brokers: [1, 3], epoch: 5, reason: 'hung' })
    scene.run(3, { epoch: 5, slow: [2] }).run(10, { epoch: 5 })
    expect(scene.verdicts).toEqual({ ...outage, failedBrokers: 1 })
  })

  it.each([
    ['outlasts the timeout of clients', 35, []],
    ['costs the broker its session', 2, [2]],
  ])('reports an outage if a hang %s', (_, seconds, unlisted) => {
    const hang = { brokers: [1, 3], epoch: 5, reason: 'hung' } as const
    const scene = new Scene(setup)
      .run(18, hang)
      .run(seconds, { ...hang, unlisted })
      .run(10, { epoch: 5 })
    expect(scene.verdicts).toEqual({ ...outage, failedBrokers: 1 })
  })
})

it('stops waiting for a quorum that cannot be read any more', () => {
  const scene = new Scene('KRaft through a broker')
    .run(60, { brokers: [], isQuorumUnread: true })
    .run(35, { isQuorumUnread: true })
  expect([scene.verdicts, scene.costText]).toEqual([noOutage, undefined])
})

describe("the wait for the verdict on a broker's hang", () => {
  const hangs = { brokers: [1, 3], epoch: 5, reason: 'hung' } as const
  const slow = { epoch: 5, slow: [2] }
  const calm = { epoch: 5 }
  const afterHang = (seconds: number): Scene => new Scene('ZooKeeper').run(seconds, hangs)

  it.each([3, 9, 15])('is no part of the recovery if the broker stays slow for %i s', (seconds) => {
    expect(afterHang(12).run(seconds, slow).run(10, calm).seconds).toEqual([12, 12, 12])
  })

  it('does not shorten the recovery of a broker that has to catch up', () => {
    const scene = afterHang(12)
      .run(1, slow)
      .run(7, { ...slow, outOfSync: [2] })
    expect(scene.run(10, calm).seconds).toEqual([20, 20, 20])
  })

  it('does not turn a pause of 3 s into a failover', () => {
    expect(afterHang(3).run(3, slow).run(10, calm).seconds).toEqual([undefined, undefined, 3])
  })

  it.each<[Look, string]>([
    [hangs, 'Broker 2 hung 2 times'],
    [{ ...hangs, reason: 'refused', unlisted: [2] }, 'Broker 2 hung; then broker 2 stopped cleanly'],
  ])('keeps the hang as the first cause if the broker fails again meanwhile: %j', (look, title) => {
    expect(afterHang(12).run(2, slow).run(12, look).run(10, calm).incident?.title).toBe(title)
  })

  it('ends after 10 s if the broker stays slow, also without current metadata', () => {
    const failedAfter = (seconds: number) => afterHang(6).probeSlowly(seconds).verdicts.failedBrokers
    expect([failedAfter(8), failedAfter(12)]).toEqual([1, 0])
  })

  it('refutes both hangs of a growing overload', () => {
    expect(afterHang(6).run(2, slow).run(12, hangs).run(15, slow).run(10, calm).verdicts).toEqual(noOutage)
  })
})
