import { describe, expect, it } from 'vitest'
import { shownFaults } from '../../../../src/engine/tracking/faults/faults.ts'
import { AlertsForRules } from '../../../../src/outputs/alerts/for-rules.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  notServing,
  replica,
  silent,
} from '../../../../testbed/scenes/coordinators.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { alertTextOf } from '../../../../src/outputs/alerts/alert-text.ts'

/**
 * The state of the quorum at one poll. Without an `epoch` it has no leader. `stopped` is the index of a stopped voter.
 */
interface Moment {
  readonly epoch?: number
  readonly stopped?: number | undefined
  readonly reason?: 'refused' | 'no_route' | 'timeout'
  readonly voters?: number
}

function poll(
  store: TestStore,
  kraft: boolean,
  { epoch, stopped, reason = 'refused', voters: count = 3 }: Moment,
): void {
  const all = Array.from({ length: count }, (_, i) => i)
  const leader = stopped === 0 ? 1 : 0
  const answers = <T>(ofLeader: T, ofOthers: T, ofStopped: T) =>
    all.map((i) => (i === stopped ? ofStopped : i === leader && epoch !== undefined ? ofLeader : ofOthers))
  store.tick(1_000).receives('liveness', liveness({ 1: up({ kraft }), 2: up({ kraft }), 3: up({ kraft }) }))
  store.receives('topology', topology())
  if (kraft) {
    const voters = [leader, 1 - leader, ...all.slice(2)].map((i) => replica(101 + i, 500, 0))
    store.receives('quorum', kraftQuorum(answers(described(voters, epoch), notLeader, silent(store.now.mono, reason))))
  } else {
    const others = epoch === undefined ? notServing : follows(epoch)
    store.receives(
      'zookeeper',
      ensemble(...answers(leads(count - (stopped === undefined ? 1 : 2), epoch), others, dead(reason))),
    )
  }
}

describe.each([
  ['KRaft', true],
  ['ZooKeeper', false],
])('%s', (_, kraft) => {
  /**
   * Plays the quorum's states for `seconds`. In the result, `pages` has an alert's name for each time that the alert
   * began to fire.
   */
  function play(seconds: number, momentAt: (second: number) => Moment) {
    const store = new TestStore()
    const forRules = new AlertsForRules('a', () => new Map())
    const seen = { pages: [] as string[], firing: [] as string[], wasShown: false }
    for (let second = 0; second < seconds; second++) {
      poll(store, kraft, momentAt(second))
      forRules.tick(store.state)
      const firing: string[] = forRules.held.reported.filter(({ isFiring }) => isFiring).map(({ name }) => name)
      seen.pages.push(...firing.filter((name) => !seen.firing.includes(name)))
      seen.firing = firing
      seen.wasShown ||= shownFaults(store.state, ['quorum_unstable']).length > 0
    }
    return seen
  }

  it.each<[string, (second: number) => Moment]>([
    ['two elections that skip many epochs', (s) => ({ epoch: 1 + 31 * Math.min(2, Math.floor(s / 50)) })],
    [
      'a rolling restart with an election at each stop and each return',
      (s) => {
        const step = Math.min(6, Math.floor(s / 15))
        return { epoch: 1 + step, stopped: step % 2 === 1 ? (step - 1) / 2 : undefined }
      },
    ],
    [
      'the same with pods, whose addresses vanish',
      (s) => {
        const step = Math.min(6, Math.floor(s / 15))
        return { epoch: 1 + step, stopped: step % 2 === 1 ? (step - 1) / 2 : undefined, reason: 'no_route' }
      },
    ],
    [
      'a rolling restart of five voters',
      (s) => {
        const step = Math.min(10, Math.floor(s / 15))
        return { epoch: 1 + step, stopped: step % 2 === 1 ? (step - 1) / 2 : undefined, voters: 5 }
      },
    ],
  ])('is quiet after %s', (_why, momentAt) => {
    expect(play(420, momentAt)).toEqual({ pages: [], firing: [], wasShown: false })
  })

  it('alerts once if the leader is lost every 30 s, and resolves when that ends', () => {
    const seen = play(600, (s) => (s < 180 && s % 30 >= 22 ? {} : { epoch: 1 + Math.min(6, Math.floor(s / 30)) }))
    expect(seen).toEqual({ pages: ['KafkaControllerUnstable'], firing: [], wasShown: true })
  })

  it.each(['refused', 'timeout'] as const)('alerts once if a leader dies every 55 s (%s)', (reason) => {
    const seen = play(700, (s) => {
      const round = Math.floor(s / 55)
      return { epoch: 1 + round, stopped: round > 0 && s % 55 < 10 ? round % 3 : undefined, reason }
    })
    expect(seen).toMatchObject({ pages: ['KafkaControllerUnstable'], firing: ['KafkaControllerUnstable'] })
  })

  it('names the instability in a page that arrives between two losses', () => {
    const store = new TestStore()
    for (let second = 0; second < 60; second++) poll(store, kraft, { epoch: 1 + Math.floor(second / 10) })
    const alert = { name: 'KafkaQuorumLost', labels: {}, holds: false } as Parameters<typeof alertTextOf>[0]
    expect(alertTextOf(alert, store.state).text).toContain('the quorum keeps losing its leader')
  })

  it('pages once for the repeated losses of an unstable quorum', () => {
    const { pages } = play(360, (s) => (s > 160 && s % 40 >= 20 ? {} : { epoch: 1 + Math.floor(s / 40) }))
    expect(pages.filter((name) => name === 'KafkaQuorumLost')).toHaveLength(1)
  })
})
