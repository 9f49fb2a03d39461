import { describe, expect, it } from 'vitest'
import { emptyView, type FactName, type Facts, type View } from '../../src/model/view.ts'
import { firstHistory, type History } from '../../src/engine/history.ts'
import { triggered } from '../../src/engine/pace.ts'
import { applyNewFact } from '../../src/engine/update/apply-fact.ts'
import { addressOf, brokerView, down, liveness, topology, up } from '../../testbed/scenes/facts.ts'
import { Prng } from '../../testbed/helpers/prng.ts'

const led = (leader: number) => topology({ topics: { t: [{ leader, replicas: [1, 2, 3] }] } })
const allUp = liveness({ 1: up(), 2: up(), 3: up() })

/** The sources that poll when a broker goes down or comes back, and after the first topology. */
const afterBroker = [
  'canary',
  'certificates',
  'configs',
  'coordinators',
  'offsets',
  'quorum',
  'reassignments',
  'sessions',
  'topology',
  'znodes',
  'zookeeper',
]
const everything = [...afterBroker, 'elr', 'groups', 'liveness', 'replicas']

type Step = ReturnType<typeof applyNewFact>

/** Applies facts to a history, one second apart, starting at time 0. */
class Steps {
  #now = 0
  #step: Step = { view: emptyView, history: firstHistory({ mono: 0, wall: 0 }) }

  arrives<Name extends FactName>(name: Name, value: Facts[Name]): Step & { readonly triggered: readonly FactName[] } {
    this.#now += 1_000
    const at = { mono: this.#now, wall: this.#now }
    const before = this.#step
    const view: View = { ...before.view, [name]: { value, at } }
    this.#step = applyNewFact(before.history, view, name, at, { brokerRetentionMs: 3_600_000, memories: [] })
    return { ...this.#step, triggered: [...triggered(before.history, this.#step.history)].sort() }
  }
}

const health = (history: History) => history.partitions?.health.value

function healthy(): Steps {
  const steps = new Steps()
  steps.arrives('topology', led(1))
  steps.arrives('liveness', allUp)
  return steps
}

describe('applyNewFact', () => {
  it('the first topology determines which brokers to probe', () => {
    const first = new Steps().arrives('topology', led(1))
    expect([...first.view.knownBrokers.keys()]).toEqual([1, 2, 3])
    expect(health(first.history)).toMatchObject({ unjudged: 1, unreachableLeader: 0 })
    expect(first.triggered).toEqual([...everything].sort())
  })

  it('the same facts again change nothing and trigger no source', () => {
    const steps = healthy()
    const { history } = steps.arrives('topology', led(1))
    expect(steps.arrives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))).toMatchObject({
      triggered: [],
      history: { changedAt: history.changedAt, partitions: history.partitions },
    })
  })

  it.each([
    ['was eligible', [2, 3], { unclean: 0, failover: 1 }],
    ['was not eligible', [3], { unclean: 1, failover: 0 }],
  ])('KRaft: the new leader %s, and an ELR response from a later epoch is ignored', (_, before, counted) => {
    const steps = new Steps()
    const elrAt = (leaderEpoch: number, eligible: readonly number[]) => ({
      partitions: new Map([['t', new Map([[0, { eligible, lastKnown: [], leaderEpoch }]])]]),
    })
    const topologyAt = (leader: number, leaderEpoch: number, isr: readonly number[]) =>
      topology({ topics: { t: [{ leader, epoch: leaderEpoch, isr, replicas: [3, 2] }] } })
    steps.arrives('liveness', liveness({ 1: up({ kraft: true }), 2: up({ kraft: true }), 3: up({ kraft: true }) }))
    steps.arrives('topology', topologyAt(3, 6, [3]))
    steps.arrives('topology', topologyAt(-1, 7, []))
    steps.arrives('elr', elrAt(7, before))
    steps.arrives('elr', elrAt(8, [3]))
    const { movements } = steps.arrives('topology', topologyAt(2, 8, [2])).history
    expect(movements.leaderChanges).toMatchObject(counted)
  })

  it('a dead leader makes its partitions unreachable before Kafka notices, and triggers the sources that know more', () => {
    const steps = healthy()
    const { triggered } = steps.arrives('liveness', liveness({ 1: down(), 2: up(), 3: up() }))
    const { history } = steps.arrives('topology', led(1))
    expect(health(history)).toMatchObject({ unreachableLeader: 1, leaderless: 0, unjudged: 0 })
    expect(triggered).toEqual(afterBroker)
  })

  it('a dead follower leaves health and its times as they were', () => {
    const steps = healthy()
    const { history } = steps.arrives('liveness', allUp)
    const after = steps.arrives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
    expect(health(after.history)).toMatchObject({ unreachableLeader: 0 })
    expect(health(after.history)?.since).toEqual(health(history)?.since)
  })

  it('the time since a leader is unreachable survives repeated metadata, and ends with a new leader', () => {
    const steps = healthy()
    steps.arrives('liveness', liveness({ 1: down(), 2: up(), 3: up() }))
    const dead = steps.arrives('topology', led(1))
    const since = health(dead.history)?.since[0]
    expect(health(steps.arrives('topology', led(1)).history)?.since[0]).toBe(since)
    expect(health(steps.arrives('topology', led(2)).history)).toMatchObject({ unreachableLeader: 0, leaderless: 0 })
  })

  it('the last topology is judged against the brokers as they are now, however old it is', () => {
    const steps = healthy()
    const dead = liveness({ 1: down(), 2: down(), 3: down() })
    for (let i = 0; i < 100; i++) steps.arrives('liveness', dead)
    expect(health(steps.arrives('liveness', dead).history)).toMatchObject({ unreachableLeader: 1, unjudged: 0 })
    expect(health(steps.arrives('liveness', allUp).history)).toMatchObject({ unreachableLeader: 0 })
  })

  it('a broker that moves to another address keeps its verdict until it was probed there', () => {
    const steps = healthy()
    steps.arrives('liveness', liveness({ 1: down(), 2: up(), 3: up() }))
    const moved = { id: 1, ...addressOf(1), port: 19_092 }
    const topics = { t: [{ leader: 1, replicas: [1, 2, 3] }] }
    const { history, triggered } = steps.arrives('topology', topology({ brokers: [moved, 2, 3], topics }))
    expect(history.brokers.get(1)).toMatchObject({ state: 'down' })
    expect(health(history)).toMatchObject({ unreachableLeader: 1, unjudged: 0 })
    expect(triggered).toContain('liveness')
    const probed = liveness({ 'kafka1:19092': up(), 2: up(), 3: up() })
    expect(health(steps.arrives('liveness', probed).history)).toMatchObject({ unreachableLeader: 0 })
  })

  it('KRaft: a random controller id in each poll is not a change', () => {
    const random = new Prng(1)
    const steps = new Steps()
    const probe = (): Facts['liveness'] => {
      const any = () =>
        ({
          up: true,
          returnedAt: undefined,
          view: brokerView({ kraft: true, controllerId: 1 + random.below(3) }),
        }) as const
      return liveness({ 1: any(), 2: any(), 3: any() })
    }
    steps.arrives('topology', led(1))
    steps.arrives('liveness', probe())
    for (let i = 0; i < 100; i++) {
      expect(steps.arrives('liveness', probe()).triggered).toEqual([])
      expect(steps.arrives('topology', { ...led(1), controllerId: 1 + random.below(3) }).triggered).toEqual([])
    }
  })

  it('a leader that is not a replica counts as a disagreement', () => {
    const odd = topology({
      leaderDisagreements: 2,
      topicDisagreements: 4,
      topics: { t: [{ leader: 3, replicas: [1, 2] }] },
    })
    const { history } = healthy().arrives('topology', odd)
    expect(history.disagreements).toMatchObject({ leader: { count: 3 }, topics: { count: 4 } })
  })

  it('offsets change no verdict', () => {
    const steps = healthy()
    const { history } = steps.arrives('liveness', allUp)
    const { layout } = led(1).partitions
    const none = new Float64Array(1).fill(Number.NaN)
    const facts = { layout, latest: none, earliest: none, answeredBy: Int32Array.of(-1), observedAt: none }
    // The held offsets and the topics' activity are records, and not verdicts.
    expect({ ...steps.arrives('offsets', facts).history, heldOffsets: undefined, topicActivity: undefined }).toEqual(
      history,
    )
  })
})
