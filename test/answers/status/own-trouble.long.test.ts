/** The exporter's own connections fail. Each case has its opposite: the real fault that looks the same at first. */
import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { IncidentRecorder } from '../../../src/answers/incidents/recorder.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { statusText, verdictLine } from '../../../src/answers/status/text.ts'
import { unreachableHosts } from '../../../src/engine/questions/servers/hosts.ts'
import { serverPresenceOf } from '../../../src/engine/questions/servers/reachability.ts'
import { isFiring, nextAlerts, type Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import type { EnsembleServer } from '../../../src/model/facts/zookeeper.ts'
import { addressText } from '../../../src/model/helpers/address.ts'
import { dead, follows, leads, notServing, znodes } from '../../../testbed/scenes/coordinators.ts'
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
import { TestStore } from '../../../testbed/scenes/state.ts'
import { outcome } from '../../../testbed/scenes/stops.ts'
import { all, onBrokerHosts, rf3 } from '../../support/outages.ts'

interface Look {
  /** The probe results by broker id. Brokers that are not listed respond. */
  readonly probes?: Readonly<Record<number, TargetState>>
  readonly zookeeper?: readonly EnsembleServer[]
  /** The broker whose session has expired. */
  readonly expired?: number
  /** The broker that is in no ISR, and leads nothing. */
  readonly behind?: number
  /** No broker can read from ZooKeeper. */
  readonly isQuorumLost?: boolean
  readonly isIdle?: boolean
}

/** Three hosts, each with a broker and a ZooKeeper server that allows only `srvr`. */
class Scene extends TestStore {
  readonly fired = new Set<string>()
  readonly recorder = new IncidentRecorder()
  readonly #ownHost: number | undefined
  #alerts: readonly Alert[] = []
  #end = 100

  constructor(ownHost?: number) {
    super()
    this.#ownHost = ownHost
    this.store.subscribe((after, before) => this.recorder.observe(after, before))
    this.run(30)
  }

  run(seconds: number, look: Look = {}): this {
    const { probes, zookeeper = [follows(), follows(), leads()], expired, behind = expired } = look
    const brokerIds = all.filter((id) => id !== expired)
    const isr = all.filter((id) => id !== behind)
    const t = all.map((id) => rf3(id === behind ? 3 : id, isr))
    const metadata = topology({ brokers: brokerIds, controllerId: 3, topics: { t } })
    const targets = Object.fromEntries(all.map((id) => [id, probes?.[id] ?? up({ brokerIds, controllerId: 3 })]))
    const onOwnHost = this.#ownHost === undefined ? [] : [addressText(addressOf(this.#ownHost))]
    const registered = new Map(brokerIds.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }]))
    for (let second = 0; second < seconds; second += 2) {
      this.pass(1_999).receives('liveness', { ...liveness(targets), onOwnHost })
      this.receives('zookeeper', onBrokerHosts(...zookeeper))
        .pass(1)
        .receives('topology', metadata)
      if (zookeeper.some(({ state }) => state === 'leader' || state === 'follower'))
        this.receives('znodes', znodes({ brokers: registered }))
      if (look.isQuorumLost !== true) this.#readConfigs()
      this.receives('reassignments', { access: 'granted', partitions: [] })
      if (look.isIdle !== true && look.isQuorumLost !== true) this.#end++
      this.#readOffsets(all.filter((id) => probes?.[id] === undefined))
      this.#alerts = nextAlerts(this.#alerts, this.state, this.now)
      for (const { name } of this.#alerts.filter(isFiring)) this.fired.add(name)
    }
    return this
  }

  get status() {
    return statusOf(this.state, { version: '', changes: [] })
  }

  get steps(): readonly string[] {
    return nextSteps(this.state).map(({ action, reason }) => `${action} ${reason}`)
  }

  #readConfigs(): void {
    const config = { minInsyncReplicas: 1, uncleanElection: false, observedAt: this.now.mono }
    const timeouts = Object.fromEntries(all.map((id) => [id, { 'zookeeper.session.timeout.ms': '18000' }]))
    this.receives('configs', { ...configs({}, {}, timeouts), topics: new Map([['t', config]]) })
  }

  #readOffsets(responding: readonly number[]): void {
    const known = this.state.history.topology ?? expect.fail('no topology')
    const read = offsets(known, this.now.mono)
    const ends = Float64Array.from(read.answeredBy, (id) => (responding.includes(id) ? this.#end : Number.NaN))
    const answeredBy = read.answeredBy.map((id) => (responding.includes(id) ? id : -1))
    const commits = { logEnd: ends, highWatermark: ends, requestedAt: read.observedAt }
    this.receives('offsets', { ...read, latest: ends, answeredBy, commits })
    this.receives(
      'replicas',
      replicaEnds(known, Object.fromEntries(responding.map((id) => [id, all.map(() => this.#end)]))),
    )
  }
}

const zk1 = { kind: 'zookeeper', id: 'kafka1:2181' } as const
const kinds = ({ recorder }: Scene) => recorder.incidents().map(({ kind, impactMs }) => [kind, impactMs])

describe('one host', () => {
  const cut = (reason: 'timeout' | 'refused'): Look => ({
    probes: { 1: down(reason) },
    zookeeper: [dead(reason), follows(), leads()],
  })

  it.each(['timeout', 'refused'] as const)('that only the exporter cannot reach has no impact: %s', (reason) => {
    const scene = new Scene().run(160, cut(reason))
    expect([scene.steps, unreachableHosts(scene.state)]).toEqual([['check_network cannot_connect'], []])
    expect([[...scene.fired], outcome(scene, 'zookeeper=kafka2:2181')]).toEqual([
      ['KafkaHaCannotConnect'],
      expect.stringMatching(/^no/),
    ])
    const { status } = scene.run(10)
    expect([status.level, kinds(scene)]).toEqual(['ok', [['unconfirmed', 0]]])
    expect(status.failovers).toMatchObject([{ isUnconfirmed: true, cost: { unwritableMs: 0 } }])
    expect(statusText(status)).not.toMatch(/affected|crashed|went down|Recovered/)
    expect(status.failovers[0]?.steps.map(({ text }) => text)).toContain('broker 1 is known to run')
  })

  it('whose idle broker keeps its session is not called unreachable', () => {
    const scene = new Scene().run(60, { ...cut('timeout'), isIdle: true })
    expect(scene.state.judgement.brokers.get(1)?.presence).toBe('running')
    expect(unreachableHosts(scene.state)).toEqual([])
  })

  it('whose broker loses its session has failed', () => {
    const scene = new Scene().run(18, cut('timeout')).run(30, { ...cut('timeout'), expired: 1 })
    expect([scene.steps[0], unreachableHosts(scene.state).length]).toEqual(['bring_back down', 1])
    const [failover] = scene.run(10).status.failovers
    expect([failover?.isUnconfirmed, failover?.costText]).toEqual([
      undefined,
      expect.stringContaining('Writes were affected'),
    ])
    expect(kinds(scene)[0]?.[0]).toBe('outage')
  })
})

describe('a broker whose probes hang', () => {
  const hung = { probes: { 1: down('hung') } }

  it.each([
    ['while records arrive through another listener', false],
    ['if no record arrives', true],
  ])('pages %s, although it keeps its session', (_, isIdle) => {
    const scene = new Scene().run(34, { ...hung, isIdle })
    expect([scene.status.level, [...scene.fired]]).toEqual([
      'critical',
      expect.arrayContaining(['KafkaPartitionLeadersUnreachable']),
    ])
    expect(outcome(scene, 'broker=2')).not.toMatch(/^yes/)
    expect(kinds(scene.run(10))[0]?.[0]).toBe('outage')
  })

  it.each([
    ['does not stall the writes of other leaders while they commit', false],
    ['counts as stalling the writes of other leaders while nothing shows that it fetches', true],
  ])('%s', (_, isIdle) => {
    const scene = new Scene().run(70, { ...hung, isIdle })
    expect([scene.status.level, scene.fired.has('KafkaAcksAllWritesStalled')]).toEqual(['critical', isIdle])
    expect(scene.fired).toContain('KafkaPartitionLeadersUnreachable')
    expect(outcome(scene, 'broker=2')).not.toMatch(/^yes/)
  })
})

describe('one ZooKeeper server', () => {
  it.each([
    ['the leader counts it', [dead('timeout'), follows(), leads(2)], 'running', []],
    ['it leads the others', [dead('refused'), follows(), follows()], 'running', []],
    ['the leader misses it', [dead('timeout'), follows(), leads(1)], 'down', ['bring_back quorum']],
    ['the leader does not count', [dead('refused'), follows(), leads()], 'unknown', ['start quorum']],
  ])('if %s', (_, zookeeper, presence, steps) => {
    const scene = new Scene().run(30, { zookeeper })
    expect([serverPresenceOf(scene.state, zk1), scene.steps]).toEqual([presence, steps])
    expect(statusText(scene.status).includes('The exporter cannot reach ZooKeeper')).toBe(presence === 'running')
    const unconfirmed = scene.run(10).status.failovers.map(({ isUnconfirmed }) => isUnconfirmed)
    expect(unconfirmed).toEqual([presence === 'running' || undefined])
  })

  it('that closes connections is not called down', () => {
    const scene = new Scene().run(130, { zookeeper: [dead('closed'), follows(), leads()] })
    expect(statusText(scene.status)).not.toMatch(/been down|went down/)
    expect(
      scene
        .run(10)
        .recorder.incidents()
        .map(({ kind }) => kind),
    ).toEqual(['unconfirmed'])
  })
})

describe.each(['timeout', 'refused', 'hung'] as const)('all of ZooKeeper: %s', (reason) => {
  const zookeeper = all.map(() => dead(reason))

  it('is not reported as a lost quorum while a broker still reads from it', () => {
    const scene = new Scene().run(60, { zookeeper })
    expect([scene.steps, scene.fired.has('KafkaQuorumLost')]).toEqual([[], false])
    expect(verdictLine(scene.status)).toContain('although a broker has read from it')
    expect(scene.run(50, { zookeeper, isQuorumLost: true }).fired).toContain('KafkaQuorumLost')
  })

  it('is reported as a lost quorum at once if no broker reads from it', () => {
    expect(new Scene().run(8, { zookeeper, isQuorumLost: true }).fired).toContain('KafkaQuorumLost')
  })
})

describe('two hosts', () => {
  const alone: Look = {
    probes: { 2: down('timeout'), 3: down('no_route') },
    zookeeper: [notServing, dead('timeout'), dead('no_route')],
    isQuorumLost: true,
  }

  it("advises a check from another host if only the exporter's own host responds, and stays critical", () => {
    const [own, other] = [new Scene(1).run(60, alone), new Scene().run(60, alone)]
    expect(own.steps).toEqual(['check_network own_host', ...other.steps])
    expect([own.status.level, own.fired]).toEqual(['critical', other.fired])
    expect(verdictLine(own.status)).toContain('It may be the one that is cut off. Check from another host first.')
    expect(verdictLine(other.status)).toContain('power and network')
  })

  it('have no impact in the record if they turn out to have kept the quorum', () => {
    const scene = new Scene(1)
      .run(60, alone)
      .run(2, { probes: alone.probes ?? {} })
      .run(6, { behind: 1 })
      .run(10)
    expect(kinds(scene)).toEqual([['unconfirmed', 0]])
    expect(scene.status.failovers).toMatchObject([{ isUnconfirmed: true, cost: { unwritableMs: 0 } }])
    expect(scene.recorder.incidents()[0]?.notes.join()).toContain("only the exporter's own host responded")
  })

  it.each([1, undefined])('keep their impact if nothing shows that they had a quorum: own host %s', (ownHost) => {
    const scene = new Scene(ownHost).run(60, alone).run(10)
    expect(scene.status.failovers[0]?.cost.unwritableMs).toBeGreaterThan(55_000)
    expect(kinds(scene)[0]?.[0]).toBe('outage')
  })

  it('keep their impact in the record if one of them has left the ISRs', () => {
    const scene = new Scene(1).run(60, alone).run(6, { behind: 2 }).run(10)
    expect(scene.status.failovers[0]?.cost.unwritableMs).toBeGreaterThan(55_000)
  })
})

it('calls the impact of a total outage unknown, as its incident does, while nothing confirms or contradicts it', () => {
  const probes = Object.fromEntries(all.map((id) => [id, down('timeout')]))
  const scene = new Scene().run(60, { probes, zookeeper: all.map(() => dead('timeout')), isQuorumLost: true })
  expect(scene.status.failovers[0]?.costText).toMatch(/^The impact is not known yet/)
  expect(kinds(scene)[0]?.[0]).toBe('unconfirmed')
  expect(scene.run(10).status.failovers).toMatchObject([{ isUnconfirmed: true, cost: { unwritableMs: 0 } }])
})
