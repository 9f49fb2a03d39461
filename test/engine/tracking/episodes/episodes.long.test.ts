import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { judgeStop } from '../../../../src/answers/may-stop/may-stop.ts'
import { answerText } from '../../../../src/answers/may-stop/stop-text.ts'
import { findingsOf, headlineOf } from '../../../../src/answers/status/findings.ts'
import { overviewNodes } from '../../../../src/answers/status/overview-nodes.ts'
import { finalFindings, limitsOf } from '../../../../src/commands/check/uncertainties.ts'
import { withWholeImpact } from '../../../../src/answers/status/whole-impact.ts'
import { toleratedFailures } from '../../../../src/engine/questions/what-if/tolerance.ts'
import { noServers } from '../../../../src/engine/questions/what-if/processes.ts'
import { pagesAmong } from '../../../../src/engine/tracking/alert-lifecycle/recovery.ts'
import {
  isFaultOver,
  isFiring,
  nextAlerts,
  type Alert,
} from '../../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { judgeTopic } from '../../../../src/engine/tracking/topic-verdicts.ts'
import { degradedFamilies } from '../../../../src/outputs/metrics/degraded.ts'
import { render } from '../../../../src/outputs/metrics/render.ts'
import { takeTurn } from '../../../../src/answers/turns/turns.ts'
import { pod } from '../../../support/pods.ts'
import { WatchedCluster } from '../../../answers/incidents/watched-cluster.ts'

/** Follows the direct alerts, and notes the second at which each fires and resolves. */
class Alerting extends WatchedCluster {
  readonly changes: (readonly [second: number, change: string])[] = []
  seconds = 0
  #alerts: readonly Alert[] = []

  override pass(seconds: number): this {
    for (let i = 0; i < seconds; i++) {
      super.pass(1)
      const { state, store } = this.store
      const before = this.#alerts.filter(isFiring).map(({ name }) => name)
      this.#alerts = nextAlerts(this.#alerts, state, state.at)
      const firing = this.#alerts.filter(isFiring)
      const now = firing.map(({ name }) => name)
      for (const name of now) if (!before.includes(name)) this.changes.push([this.seconds, `${name} fires`])
      for (const name of before) if (!now.includes(name)) this.changes.push([this.seconds, `${name} resolves`])
      store.setFiringAlerts(firing)
      this.seconds++
    }
    return this
  }

  repeat(times: number, period: (cluster: this) => unknown): this {
    for (let i = 0; i < times; i++) period(this)
    return this
  }

  /** A probe fails 3 s after the pause has begun. Any pause ends with a slow response. */
  pauseBroker(id: number, seconds: number, every: number): this {
    this.pass(Math.min(3, seconds))
    if (seconds > 3)
      this.hang(id, 3)
        .pass(seconds - 3)
        .resume(id)
    return this.respondSlowly([id], seconds * 1_000 - 500).pass(every - seconds - 3)
  }

  /** One slow response stays in the response time for three probes. */
  respondSlowly(ids: readonly number[], ms: number): this {
    this.slow = new Map(ids.map((id) => [id, ms]))
    this.pass(3)
    this.slow = new Map()
    return this
  }

  takeTurn(id: number): this {
    const stop = { ...noServers, brokers: new Set([id]) }
    const request = { stop, holder: 'ops', reason: undefined, isForced: false, durationMs: 300_000 }
    this.store.store.setTurns(takeTurn(this.store.state, request).turns)
    return this
  }

  /** Kubernetes replaces the broker's pod. */
  deletePod(id: number): this {
    const place = (isTerminating: boolean): this => {
      const pods = [pod(`kafka${id}`, { uid: `${id} ${this.seconds}`, isTerminating })]
      const placements = [
        { server: { kind: 'broker', id: String(id) } as const, pods, home: pods[0], deleted: undefined },
      ]
      this.store.store.setPods({ placements, isWatched: true, readAt: Infinity })
      return this
    }
    place(true).pass(1).stop(id).pass(5)
    return place(false).pass(15).start(id).pass(10)
  }

  mayStop(id: number) {
    const { state } = this.store
    const verdict = judgeStop(state, { ...noServers, brokers: new Set([id]) })
    return {
      causes: verdict.against.map(({ cause }) => cause),
      answer: verdict.answer,
      text: answerText(state, verdict),
    }
  }

  get level(): string {
    return headlineOf(this.store.state).level
  }

  get kinds(): readonly string[] {
    return findingsOf(this.store.state).flatMap(({ kind, severity }) => (severity === 'note' ? [] : [kind]))
  }
}

const watched = (): Alerting => new Alerting().pass(15)
const pausing = (times: number): Alerting => watched().repeat(times, (cluster) => cluster.pauseBroker(2, 6, 20))

describe('a broker that keeps pausing', () => {
  it.each([
    [6, 20],
    [3, 10],
    [12, 30],
    [4, 15],
  ])('for %i s in every %i gets one warning within 2 minutes, and one incident', (seconds, every) => {
    const cluster = watched()
    const [from, levels] = [cluster.seconds, new Set<string>()]
    cluster.repeat(400 / every, () => {
      cluster.pauseBroker(2, seconds, every)
      if (cluster.changes.length > 0) levels.add(`${cluster.level} ${cluster.mayStop(3).answer}`)
    })
    const repairedAt = cluster.seconds - every + seconds
    cluster.pass(200)
    const [firedAt = 0, resolvedAt = 0] = cluster.changes.map(([at]) => at)
    expect(cluster.changes.map(([, change]) => change)).toEqual([
      'KafkaBrokerUnstable fires',
      'KafkaBrokerUnstable resolves',
    ])
    expect(firedAt - from).toBeLessThan(120)
    expect(resolvedAt - repairedAt).toBeLessThan(180)
    expect([...levels]).toEqual(['warning no'])
    expect([cluster.level, cluster.incidents.length, cluster.incidents[0]?.until !== undefined]).toEqual([
      'ok',
      1,
      true,
    ])
  })

  it('is presented with its figures, and with what distinguishes the causes', () => {
    const cluster = pausing(7)
    const { state } = cluster.store
    const { summary, advice } = headlineOf(state)
    expect(summary).toBe('Serving, but broker 2 is unstable: it was unresponsive 7 times in 2 min, for 42 s in all.')
    expect(advice).toMatch(/GC log.*cpu\.stat.*ip -s link/)
    expect(nextSteps(state)).toMatchObject([{ action: 'check_broker', reason: 'unstable', targets: [{ id: '2' }] }])
    expect(overviewNodes(state).map((node) => node.state)).toEqual(['up', 'unstable', 'up'])
    expect(cluster.mayStop(3).text).toMatch(/^Not yet: .*broker 2 is unstable: it was unresponsive 7 times/)
    expect(cluster.summaries).toEqual(['outage: Broker 2 hung 7 times ...'])
    expect(cluster.incidents[0]?.notes.join()).toContain('broker 2 was unresponsive 7 times in 2 min, for 42 s in all')
    const exposition = [...render(degradedFamilies, state)].join('')
    expect(exposition).toContain('kafka_ha_broker_episodes_total{broker="2"} 7\n')
    expect(exposition).toContain('kafka_ha_broker_episode_seconds_total{broker="2"} 42\n')
    expect(exposition).toContain('kafka_ha_broker_episodes_total{broker="3"} 0\n')
  })

  it('is presented by a check that has seen enough, which otherwise mentions the pause', () => {
    const checked = ({ store: { state } }: Alerting) => {
      const observation = {
        state,
        zookeeperServers: [],
        hasSparedBrokers: false,
        withheld: new Set([]),
        late: [],
        refused: [],
        isCutShort: false,
      }
      const kinds = finalFindings(findingsOf(state), observation).map(({ kind }) => kind)
      return [
        kinds.includes('broker_unstable'),
        limitsOf(observation).some((text) => text.startsWith('Broker 2 responded late')),
      ]
    }
    expect([0, 1, 7].map((times) => checked(pausing(times)))).toEqual([
      [false, false],
      [false, true],
      [true, false],
    ])
  })

  describe('and stalls writes each time', () => {
    function pauseWithStall(cluster: Alerting, afterPause = (): void => undefined): Alerting {
      cluster.isStalled = true
      cluster.pass(3).hang(2, 3).pass(3).resume(2).pass(3)
      afterPause()
      cluster.isStalled = false
      return cluster.pass(11)
    }

    it('is named before it is unstable', () => {
      const cluster = watched().repeat(3, pauseWithStall)
      expect(cluster.kinds).toEqual(['stalls_recurring'])
      expect(headlineOf(cluster.store.state).advice).toMatch(/^Broker 2 responded late during these stalls/)
    })

    it('is the only step while the stall outlasts a pause', () => {
      const cluster = watched().repeat(6, pauseWithStall)
      let steps
      pauseWithStall(cluster, () => void (steps = nextSteps(cluster.store.state)))
      expect(steps).toMatchObject([{ reason: 'unstable', targets: [{ id: '2' }] }])
    })

    it('leaves no other warning behind, and its first pause joins the incident', () => {
      const cluster = watched().pauseBroker(2, 6, 40).repeat(6, pauseWithStall)
      const kinds = new Set(Array.from({ length: 130 }, () => cluster.pass(1).kinds).flat())
      expect([[...kinds], cluster.incidents.length]).toEqual([['broker_unstable'], 1])
    })
  })

  it('keeps the headline in each second of a pause, and no failure is said to be tolerated', () => {
    const cluster = pausing(7)
    const seen = new Set<string>()
    const look = (): void => {
      const { state } = cluster.pass(1).store
      const { level, summary } = headlineOf(state, withWholeImpact(state, findingsOf(state)))
      expect(summary).toMatch(/roker 2 is unstable/)
      expect(toleratedFailures(state) ?? 0).toBeLessThan(1)
      seen.add(level)
    }
    cluster.repeat(3, look).hang(2, 3).repeat(3, look).resume(2).repeat(14, look)
    expect([...seen].sort()).toEqual(['critical', 'warning'])
    expect(toleratedFailures(cluster.pass(125).store.state)).toBe(toleratedFailures(watched().store.state))
  })

  it.each([
    [2, 'warning'],
    [3, 'unknown'],
  ])('with the metadata pending after broker %i has closed its port, has the level %s', (id, level) => {
    const { state } = pausing(7).store
    const undecidedBrokers = new Map([[id, { awaits: 'metadata', since: state.at.mono } as const]])
    expect(headlineOf({ ...state, history: { ...state.history, undecidedBrokers } }).level).toBe(level)
  })

  it('may itself be stopped', () => {
    const cluster = pausing(7)
    expect(cluster.mayStop(2).causes).toEqual(watched().mayStop(2).causes)
    expect(cluster.mayStop(1).causes).toContain('unstable_server')
  })

  it('may not be stopped while the stop relies on a second unstable broker', () => {
    const cluster = watched().repeat(5, (each) => {
      each.isStalled = true
      each.pass(7).respondSlowly([2, 3], 7_000).isStalled = false
      each.pass(20)
    })
    expect(cluster.kinds).toEqual(['broker_unstable', 'broker_unstable'])
    for (const id of [1, 2, 3]) expect(cluster.mayStop(id).causes).toContain('unstable_server')
  })

  it('may be stopped beside a second unstable broker with which it shares no partition', () => {
    const cluster = new Alerting({ orders: { replicas: [2, 1], minIsr: 1 }, logs: { replicas: [3, 1], minIsr: 1 } })
    cluster.pass(15).repeat(7, (each) => each.pass(17).respondSlowly([2, 3], 6_000))
    expect(cluster.kinds.filter((kind) => kind === 'broker_unstable')).toHaveLength(2)
    expect([1, 2].map((id) => cluster.mayStop(id).causes.includes('unstable_server'))).toEqual([true, false])
  })

  it('does not make it safe to stop another server with it', () => {
    const stop = { ...noServers, brokers: new Set([2]), zookeepers: new Set(['zk1:2181']) }
    expect(judgeStop(pausing(7).store.state, stop).against.map(({ cause }) => cause)).toContain('unstable_server')
  })

  it('is still unstable after a restart of the exporter, until it has been quiet', async () => {
    const cluster = pausing(7)
    const { summary } = headlineOf(cluster.store.state)
    await cluster.restartExporter(() => cluster.pause(10))
    expect(headlineOf(cluster.pass(15).store.state).summary).toBe(summary)
    expect(cluster.mayStop(3).causes).toContain('unstable_server')
    expect([cluster.pass(100).level, cluster.incidents.length]).toEqual(['ok', 1])
  })

  it('is forgotten if the exporter was down for longer than the warning lasts', async () => {
    const cluster = pausing(7)
    await cluster.restartExporter(() => cluster.pause(130))
    expect(cluster.pass(15).kinds).toEqual([])
  })

  it('keeps its figures when the system clock is set', () => {
    const cluster = pausing(7)
    const { summary } = headlineOf(cluster.store.state)
    cluster.store.setClock(3_600_000)
    expect(headlineOf(cluster.pass(1).store.state).summary).toBe(summary)
    expect([cluster.pass(100).level, cluster.pass(10).level]).toEqual(['warning', 'ok'])
  })

  it('is no longer called unstable once it has been down for good', () => {
    expect(pausing(7).kill(2).pass(130).kinds).toEqual(['broker_down'])
  })

  it('is reported although each other broker has paused once', () => {
    const cluster = watched().respondSlowly([1, 3], 2_000)
    expect(cluster.repeat(10, () => cluster.pauseBroker(2, 3, 10)).kinds).toEqual(['broker_unstable'])
  })

  it('is reported after three long pauses, although each other broker has had a slow response', () => {
    const cluster = watched().respondSlowly([1, 3], 1_500).pass(5)
    expect(cluster.repeat(3, () => cluster.pauseBroker(2, 12, 30)).kinds).toEqual(['broker_unstable'])
  })

  it('is also a crash loop if its hangs end in exits', () => {
    const cluster = pausing(6).repeat(3, (each) => each.hang(2, 3).pass(8).kill(2).pass(12).start(2).pass(8))
    expect(cluster.kinds).toContain('broker_crash_loop')
  })

  it('is not confirmed by a stall of a partition that it does not have', () => {
    const cluster = new Alerting({ orders: { replicas: [1, 3], minIsr: 1 }, logs: { replicas: [2, 1], minIsr: 1 } })
    cluster.pass(15).isStalled = true
    const { episodes } = cluster.pass(7).respondSlowly([2, 3], 2_000).store.state.history
    expect(['broker 2', 'broker 3'].map((key) => episodes.get(key)?.episodes[0]?.isConfirmed)).toEqual([false, true])
  })

  it('is reported although all brokers pause, if writes stall meanwhile', () => {
    const cluster = watched().repeat(5, (each) => {
      each.isStalled = true
      each.pass(7).respondSlowly([1, 2, 3], 7_000)
      each.isStalled = false
      each.pass(20)
    })
    expect(cluster.kinds).toEqual(['broker_unstable', 'broker_unstable', 'broker_unstable'])
  })
})

describe('a stop needs a quiet minute', () => {
  const waits = (cluster: Alerting): readonly number[] =>
    [1, 2, 3].filter((id) => cluster.mayStop(id).causes.includes('just_interrupted'))
  function stall(cluster: Alerting, seconds = 6): Alerting {
    cluster.isStalled = true
    cluster.pass(seconds).isStalled = false
    return cluster.pass(3)
  }
  const withSingleReplica = (): Alerting =>
    new Alerting({ orders: { replicas: [1, 2, 3], minIsr: 2 }, single: { replicas: [2], minIsr: 1 } }).pass(15)

  it.each<readonly [string, () => Alerting, readonly number[]]>([
    ['a pause, except of the paused broker', () => watched().pauseBroker(2, 6, 10), [1, 3]],
    ['a crash, except of that broker', () => watched().kill(2).pass(12).start(2).pass(5), [1, 3]],
    ['pauses of two brokers', () => watched().pauseBroker(3, 6, 20).pauseBroker(2, 6, 10), [1, 2, 3]],
    ['a stall with no broker to blame', () => stall(watched()), [1, 2, 3]],
    [
      'a short wait of writes during a slow response',
      () => {
        const cluster = watched()
        cluster.isStalled = true
        cluster.pass(2).respondSlowly([2], 2_500).isStalled = false
        return cluster.pass(5)
      },
      [1, 3],
    ],
    ['a clean stop without a turn that took a partition offline', () => withSingleReplica().restart(2), [1, 3]],
    [
      'a pause of another broker just after a turn',
      () => watched().takeTurn(1).restart(1).pauseBroker(2, 6, 10),
      [1, 3],
    ],
  ])('after %s', (_, play, refused) => {
    const cluster = play()
    expect([waits(cluster), waits(cluster.pass(20)), waits(cluster.pass(41))]).toEqual([refused, refused, []])
  })

  it.each<readonly [string, () => Alerting]>([
    ['a slow probe', () => watched().respondSlowly([2], 2_500)],
    ['a clean restart that interrupted no writes', () => watched().restart(2)],
    ['a restart in its turn that took a partition offline', () => withSingleReplica().takeTurn(2).restart(2)],
    ['a stall as a broker rejoins after its turn', () => stall(watched().takeTurn(2).restart(2, 5))],
    ['minutes in which a partition stays offline', () => withSingleReplica().kill(2).pass(120)],
  ])('but not after %s', (_, play) => {
    expect(waits(play())).toEqual([])
  })

  it('from the first pause of a broker until it is unstable', () => {
    const cluster = watched().pauseBroker(2, 6, 9)
    const isRefused = (each: Alerting): boolean =>
      each.mayStop(3).causes.some((cause) => ['just_interrupted', 'unstable_server'].includes(cause))
    const seen = new Set<boolean>()
    cluster.repeat(8, () => cluster.repeat(11, () => seen.add(isRefused(cluster.pass(1)))).pauseBroker(2, 6, 9))
    expect([...seen]).toEqual([true])
  })

  it('and says so, also after a restart of the exporter', async () => {
    const cluster = stall(watched())
    expect(cluster.mayStop(3).text).toMatch(
      /^Not yet: .*writes waited or failed \d s ago, and a stop needs a quiet minute/,
    )
    await cluster.restartExporter(() => cluster.pause(10))
    expect([waits(cluster.pass(15)), waits(cluster.pass(40))]).toEqual([[1, 2, 3], []])
  })
})

describe('delayed probes', () => {
  function delayed(percents: Record<number, number>, cluster = watched()): Alerting {
    cluster.delayed = new Map(Object.entries(percents).map(([id, percent]) => [Number(id), percent]))
    return cluster
  }
  const slowTwice = (cluster: Alerting): Alerting =>
    cluster.repeat(2, (each) => each.pass(25).respondSlowly([2], 1_500)).pass(5)

  it('make a broker unstable at its second slow response, and the status does not say that it serves', () => {
    const cluster = slowTwice(delayed({ 2: 35 }))
    const { level, summary, advice } = headlineOf(cluster.store.state)
    expect([level, summary]).toEqual([
      'warning',
      'Broker 2 is unstable: it was unresponsive 2 times in 30 s, for 3 s in all. Many of its responses are late, so clients may time out.',
    ])
    expect(advice).toContain('TcpRetransSegs')
    expect([2, 3].map((id) => cluster.mayStop(id).causes.includes('unstable_server'))).toEqual([false, true])
  })

  it('keep the warning while their share varies, and end it after the repair', () => {
    const cluster = slowTwice(delayed({ 2: 35 }))
    expect(delayed({ 1: 10, 2: 15 }, cluster).pass(60).kinds).toEqual(['broker_unstable'])
    expect(delayed({}, cluster).pass(2).level).toBe('ok')
    expect(cluster.pass(60).changes.map(([, change]) => change)).toEqual([
      'KafkaBrokerUnstable fires',
      'KafkaBrokerUnstable resolves',
    ])
  })

  it('no longer count once the broker has stopped responding for good', () => {
    const cluster = slowTwice(delayed({ 2: 35 })).hang(2, 3)
    expect(cluster.pass(320).kinds).not.toContain('broker_unstable')
  })

  it('are not compared with brokers that are down', () => {
    const cluster = slowTwice(delayed({ 2: 50, 3: 50 }, watched().stop(1).pass(30)))
    expect(cluster.kinds).not.toContain('broker_unstable')
  })

  it("make short stalls of writes that broker's episodes", () => {
    const cluster = delayed({ 2: 35 }).repeat(2, (each) => {
      each.isStalled = true
      each.pass(5).isStalled = false
      each.pass(20)
    })
    expect(cluster.kinds).toEqual(['broker_unstable'])
  })

  it.each<readonly [string, () => Alerting]>([
    ['without a slow response', () => delayed({ 2: 50 }).pass(200)],
    ['with one slow response', () => delayed({ 2: 50 }).respondSlowly([2], 1_500).pass(30)],
    ['if they are under a fifth', () => slowTwice(delayed({ 2: 15 }))],
    ['that are left when the slow responses are over', () => delayed({ 2: 50 }, slowTwice(watched())).pass(30)],
    ["of all brokers, as with the exporter's own packet loss", () => slowTwice(delayed({ 1: 10, 2: 50, 3: 45 }))],
    ['of two brokers in three', () => slowTwice(delayed({ 2: 50, 3: 30 }))],
  ])('are no warning %s', (_, play) => {
    const cluster = play()
    expect([cluster.changes, cluster.kinds]).toEqual([[], []])
  })
})

describe('nothing warns after', () => {
  it.each<readonly [string, (cluster: Alerting) => unknown]>([
    ['one pause and its quiet minute', (cluster) => cluster.pauseBroker(2, 15, 80)],
    ['two pauses in five minutes', (cluster) => cluster.repeat(2, () => cluster.pauseBroker(2, 17, 100))],
    ['three pauses, of three brokers', (cluster) => [1, 2, 3].map((id) => cluster.pauseBroker(id, 15, 40))],
    [
      'three rolling restarts with turns',
      (cluster) => cluster.repeat(3, () => [1, 2, 3].map((id) => cluster.takeTurn(id).restart(id))),
    ],
    ['two clean restarts of each broker', (cluster) => [1, 2, 3, 1, 2, 3].map((id) => cluster.restart(id))],
    [
      'three rolling updates by a Kubernetes operator',
      (cluster) => cluster.repeat(3, () => [1, 2, 3].map((id) => cluster.deletePod(id))),
    ],
    [
      'slow responses of all brokers alike, as with a starved exporter',
      (cluster) => cluster.repeat(15, () => cluster.pass(15).respondSlowly([1, 2, 3], 4_000)),
    ],
    [
      'a slow response now and then, as on a busy machine',
      (cluster) => cluster.repeat(20, () => cluster.pass(27).respondSlowly([2], 1_600)),
    ],
    [
      'packets that are lost on the way to each broker in turn',
      (cluster) => cluster.repeat(12, () => [1, 2, 3].map((id) => cluster.pass(4).respondSlowly([id], 3_500))),
    ],
  ])('%s', (_, play) => {
    const cluster = watched()
    play(cluster)
    cluster.pass(2)
    expect([cluster.changes, cluster.kinds, cluster.mayStop(3).causes]).toEqual([[], [], watched().mayStop(3).causes])
  })
})

it("an overload of the exporter's own link makes no broker unstable, although one broker's episodes have merged", () => {
  const cluster = watched().repeat(8, (each) => {
    each.respondSlowly([1], 2_500).respondSlowly([1], 2_700).respondSlowly([1, 2, 3], 3_500)
  })
  expect(cluster.changes.map(([, change]) => change)).not.toContain('KafkaBrokerUnstable fires')
})

it('an overload is one episode, and has only its own warning', () => {
  const cluster = watched().repeat(12, (each) => each.respondSlowly([2], 2_500).respondSlowly([2], 2_700).pass(4))
  expect(cluster.pass(15).changes.map(([, change]) => change)).toEqual(['KafkaBrokerDegraded fires'])
  expect(cluster.kinds).toEqual([])
})

describe('a hang that only the exporter saw', () => {
  const hangs = (cluster: Alerting): Alerting => cluster.hang(2, 3).pass(6).resume(2).pass(20)
  const impactOf = (cluster: Alerting) => cluster.incidents.map(({ kind, impactMs }) => [kind, impactMs > 0])

  const lateProbes = (cluster: Alerting): Alerting =>
    cluster.pass(3).respondSlowly([1], 1_500).pass(3).respondSlowly([3], 1_500)

  it('is no outage if its probes of the other brokers were late again and again', () => {
    expect(impactOf(hangs(watched().repeat(2, lateProbes).pass(5)))).toEqual([['unconfirmed', false]])
  })

  it('is no outage if most of that packet loss shows only afterwards', () => {
    const cluster = watched().respondSlowly([1], 1_500).pass(5).hang(2, 3).pass(11).resume(2)
    expect(impactOf(cluster.repeat(2, lateProbes).pass(20))).toEqual([['unconfirmed', false]])
  })

  it('is no outage if its probes of the other brokers were late before, during and after it', () => {
    const cluster = watched()
    const late = (seconds: number): Alerting => {
      for (let i = 0; i < seconds; i++) {
        cluster.slow = new Map([1, 3].map((id) => [id, 1_500 + cluster.seconds]))
        cluster.pass(1)
      }
      return cluster
    }
    late(60).hang(2, 3)
    late(4).resume(2)
    late(5).slow = new Map()
    expect(impactOf(cluster.pass(60))).toEqual([['reduced_redundancy', false]])
    expect(cluster.store.state.failovers.records).toMatchObject([{ members: [{ confirmation: 'refuted' }] }])
  })

  it('is an outage if the other brokers paused at the same time, because their host may have frozen', () => {
    const cluster = watched().pass(3).hang(1, 3).hang(2, 3).hang(3, 3).pass(6).resume(1).resume(2).resume(3)
    expect(impactOf(cluster.respondSlowly([1, 2, 3], 8_500).pass(60))).toEqual([['outage', true]])
  })

  it.each<readonly [string, (cluster: Alerting) => Alerting]>([
    ['no other probe was late', (cluster) => cluster],
    ['one probe of each other broker was late', lateProbes],
  ])('is an outage if %s', (_, before) => {
    const cluster = hangs(before(watched()).pass(5)).pass(20)
    expect(impactOf(cluster)).toEqual([['outage', true]])
    expect(cluster.store.state.failovers.records).toMatchObject([{ isConfirmed: true }])
    expect(cluster.incidents[0]?.until).toBeDefined()
  })
})

it('says once that the same two brokers failed again', () => {
  const cluster = watched().repeat(2, (each) => each.kill(2).kill(3).pass(20).start(2, 3).pass(20))
  expect(cluster.incidents.map(({ title }) => title)).toEqual(['Brokers 2 and 3 crashed 2 times'])
})

describe('clean restarts without a turn', () => {
  it('are a loop from the third, and no maintenance', () => {
    const cluster = watched().restart(2).pass(60).restart(2).pass(60)
    expect([cluster.kinds, cluster.incidents.map(({ kind }) => kind)]).toEqual([[], ['maintenance', 'maintenance']])
    cluster.restart(2)
    expect(headlineOf(cluster.store.state).summary).toBe(
      'Serving, but broker 2 is unstable: it has stopped 3 times in 3 min without a turn.',
    )
    expect(cluster.summaries).toEqual(['reduced_redundancy: Broker 2 stopped cleanly 3 times ...'])
    expect(cluster.mayStop(3).causes).toContain('unstable_server')
    expect(cluster.pass(125).level).toBe('ok')
  })

  it('are a loop if Kubernetes keeps replacing one pod alone', () => {
    expect(watched().repeat(3, (each) => each.deletePod(2)).kinds).toEqual(['broker_unstable'])
  })

  it('share a failover record only once they are a loop', () => {
    const cluster = watched().restart(2).restart(2)
    const counts = () => cluster.store.state.failovers.records.map(({ members }) => members[0]?.losses)
    expect(counts()).toEqual([1, 1])
    cluster.restart(2)
    expect(counts()).toEqual([3])
  })

  it('warn for at most 3 minutes after the last one, also if they were four minutes apart', () => {
    const cluster = watched().repeat(2, (each) => each.restart(2).pass(210))
    expect([cluster.restart(2).pass(100).kinds, cluster.changes.length]).toEqual([['broker_unstable'], 1])
    expect(cluster.pass(70).changes.at(-1)?.[1]).toBe('KafkaBrokerUnstable resolves')
    expect([cluster.level, cluster.pass(40).restart(2).incidents.length]).toEqual(['ok', 1])
  })
})

describe('writes that keep stalling, with no server to blame', () => {
  const stalls = (lengths: readonly number[], gap = 25): Alerting => {
    const cluster = watched()
    for (const seconds of lengths) {
      cluster.isStalled = true
      cluster.pass(seconds).isStalled = false
      cluster.pass(gap)
    }
    return cluster
  }

  it('keep the status from OK and refuse a stop between the stalls, and are one incident', () => {
    const cluster = stalls([6, 6, 6])
    expect(headlineOf(cluster.store.state).summary).toMatch(
      /^Serving now, but writes with acks=all have stalled 3 times/,
    )
    expect(cluster.mayStop(3).text).toMatch(/^Not yet: .*have stalled 3 times/)
    expect(cluster.incidents).toHaveLength(1)
    expect([cluster.pass(100).level, cluster.mayStop(3).causes]).toEqual(['ok', watched().mayStop(3).causes])
  })

  it('raise one alert, which resolves within 3 minutes of the last', () => {
    const changes = (cluster: Alerting) => cluster.changes.map(([, change]) => change)
    expect(changes(stalls([5, 5]).pass(200))).toEqual([])
    const cluster = stalls([5, 5, 5, 5, 5, 5, 5, 5], 45)
    expect(changes(cluster)).toEqual(['KafkaAcksAllWritesUnstable fires'])
    expect(changes(cluster.pass(130)).slice(1)).toEqual(['KafkaAcksAllWritesUnstable resolves'])
  })

  it('stay a warning while they become rarer', () => {
    const cluster = stalls([5, 5, 5], 45)
    const levels = [1, 2, 3].map(() => {
      cluster.pass(55).isStalled = true
      cluster.pass(5).isStalled = false
      return cluster.pass(45).level
    })
    expect(levels).toEqual(['warning', 'warning', 'warning'])
  })

  it('leave the answer to the premises during a stall', () => {
    const cluster = stalls([6, 6, 6])
    cluster.isStalled = true
    expect(cluster.pass(10).mayStop(3).causes).not.toContain('recurring_stalls')
  })

  it('keep the topics from OK between the stalls, and only so long', () => {
    const cluster = stalls([6, 6, 6])
    const levels = (): readonly string[] => {
      const { state } = cluster.store
      return [...new Set(state.judgement.partitions?.layout.topics.map((topic) => judgeTopic(state, topic).level))]
    }
    expect(levels()).toEqual(['warning'])
    cluster.pass(100)
    expect(levels()).toEqual(['ok'])
  })

  it('are no warning if each follows the restart of a broker', () => {
    const cluster = watched()
    for (const id of [1, 2, 3]) {
      cluster.takeTurn(id).restart(id, 5).isStalled = true
      cluster.pass(6).isStalled = false
      cluster.pass(8)
    }
    expect(cluster.kinds).toEqual([])
  })

  it.each([
    [[17, 17], 25],
    [[6, 6, 6], 65],
  ])('are no warning after stalls of %j s that are %i s apart', (lengths, gap) => {
    expect(stalls(lengths, gap).kinds).toEqual([])
  })
})

describe('a critical alert that outlasts its fault', () => {
  function stalled(cluster: Alerting): Alerting {
    cluster.isStalled = true
    cluster.pass(60).isStalled = false
    return cluster.pass(5)
  }

  it('keeps the status from OK and refuses a stop, until it resolves', () => {
    const cluster = stalled(watched())
    expect(headlineOf(cluster.store.state)).toMatchObject({
      level: 'warning',
      summary: 'Recovered, but KafkaAcksAllWritesStalled is still firing.',
    })
    expect(cluster.mayStop(3).text).toMatch(/^Not yet: .*only just recovered/)
    expect([cluster.pass(75).level, cluster.mayStop(3).causes]).toEqual(['ok', watched().mayStop(3).causes])
  })

  it('has not recovered if it is inherited, and a part of its condition is unknown', () => {
    const page = { name: 'KafkaPartitionsLeaderless', labels: {}, startsAt: 0 } as const
    const condition = { ...page, holds: false, isPartlyUnknown: true }
    const isOver = (isInherited: boolean) => isFaultOver({ ...page, isInherited }, condition, watched().store.state)
    expect([isOver(false), isOver(true)]).toEqual([true, false])
    expect(pagesAmong([page, { ...page, isInherited: true }])).toEqual([
      { name: page.name, labels: {}, isInherited: true },
    ])
  })

  it('leaves the answer to the premises while another fault pages', () => {
    const cluster = new Alerting({ lost: { replicas: [1], minIsr: 1 }, orders: { replicas: [2, 3], minIsr: 1 } })
    stalled(cluster.pass(15).kill(1).pass(160))
    expect(cluster.changes.map(([, change]) => change)).toEqual(
      expect.arrayContaining(['KafkaPartitionsLeaderless fires', 'KafkaAcksAllWritesStalled fires']),
    )
    expect(cluster.kinds).not.toContain('recovered')
    expect(cluster.mayStop(3).causes).not.toContain('just_recovered')
  })
})
