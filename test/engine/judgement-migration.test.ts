import { describe, expect, it } from 'vitest'
import { decidesFailover } from '../../src/engine/subjects/quorum/metadata-mode.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  notServing,
  kraftQuorum,
  leads,
  notLeader,
  replica,
  silent,
  znodes,
} from '../../testbed/scenes/coordinators.ts'
import { liveness, up } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'
import { onePartition } from '../support/three-brokers.ts'

const ofZookeeper = znodes({ controller: { id: 1, kraft: false } })
const ofKraft = znodes({ controller: { id: 101, kraft: true } })
const noController = znodes({ controller: { id: undefined } })
const led = kraftQuorum([
  described([replica(101, 9, 0), replica(102, 9, 10), replica(103, 9, 20)]),
  notLeader,
  notLeader,
])
const lost = kraftQuorum([silent(0, 'refused'), silent(0, 'refused'), notLeader])
const notStarted = kraftQuorum([silent(0, 'refused'), silent(0, 'refused'), silent(0, 'refused')])

/** The controller id that each of the three brokers reports. */
const reporting = (...ids: readonly number[]) =>
  liveness(Object.fromEntries(ids.map((controllerId, i) => [i + 1, up({ controllerId })])))

const beforeMigration = (): TestStore =>
  new TestStore().receives('topology', onePartition).receives('liveness', reporting(1, 1, 1))

/** ZooKeeper-mode brokers under a KRaft controller report a random live broker as the controller. */
function migrating(): TestStore {
  return beforeMigration().receives('znodes', ofZookeeper).receives('quorum', led).receives('znodes', ofKraft)
}

const shown = ({ state: { judgement, history } }: TestStore) => ({
  id: judgement.controller?.id,
  up: judgement.controller?.up,
  changes: history.controllerChanges.count,
  disagreements: [...judgement.disagreements].filter(([, count]) => count > 0),
})

describe('a migration', () => {
  it('uses the ZooKeeper-mode controller as long as it holds /controller', () => {
    const store = beforeMigration().receives('znodes', ofZookeeper).receives('quorum', led)
    expect(shown(store)).toEqual({ id: 1, up: true, changes: 0, disagreements: [] })
    expect([decidesFailover(store.state, 'zookeeper'), decidesFailover(store.state, 'kraft')]).toEqual([true, false])
  })

  it('uses the KRaft quorum leader once it holds /controller, whatever the brokers report', () => {
    const store = migrating()
    for (const ids of [
      [2, 3, 1],
      [3, 3, 2],
      [1, 2, 2],
    ])
      store.receives('liveness', reporting(...ids)).tick(5_000)
    store.receives('quorum', led).receives('znodes', ofKraft)
    expect(shown(store)).toEqual({ id: 101, up: true, changes: 1, disagreements: [] })
    // Dual write needs both.
    expect([decidesFailover(store.state, 'zookeeper'), decidesFailover(store.state, 'kraft')]).toEqual([true, true])
  })

  it.each<[why: string, kraft: readonly boolean[], up: boolean]>([
    [
      'ZooKeeper-mode brokers, which learn of a change only after it is written to ZooKeeper',
      [false, false, false],
      false,
    ],
    ['the last broker in ZooKeeper mode', [true, true, false], false],
    ['no broker any more', [true, true, true], true],
  ])("needs ZooKeeper's quorum for %s", (_, kraft, isUp) => {
    const store = migrating()
      .receives('liveness', liveness(Object.fromEntries(kraft.map((isKraft, i) => [i + 1, up({ kraft: isKraft })]))))
      .receives('quorum', led)
      .receives('zookeeper', ensemble(leads(2), follows(), follows()))
      .receives('zookeeper', ensemble(notServing, dead(), dead()))
      .receives('quorum', led)
    const { judgement } = store.state
    expect(judgement.quorums.get('zookeeper')?.available).toBe(false)
    expect(judgement.quorums.get('kraft')?.available).toBe(true)
    expect(judgement.controller).toMatchObject({ id: 101, up: isUp })
    expect(judgement.margins?.leader.all).toBe(isUp ? 2 : 0)
    expect(decidesFailover(store.state, 'zookeeper')).toBe(!isUp)
  })

  it("cannot fail over without ZooKeeper's quorum, even if no KRaft controller is configured", () => {
    const store = beforeMigration()
      .receives('znodes', ofKraft)
      .receives('zookeeper', ensemble(leads(2), follows(), follows()))
      .receives('zookeeper', ensemble(notServing, dead(), dead()))
    expect(store.state.judgement.controller).toBeUndefined()
    expect(store.state.judgement.margins?.leader.all).toBe(0)
  })

  it('continues while /controller is empty or unreadable', () => {
    const store = migrating()
      .receives('znodes', noController)
      .receives('liveness', reporting(2, 3, 1))
    expect(shown(store)).toMatchObject({ id: 101, up: true, changes: 1 })
    store
      .tick(60_000)
      .receives('quorum', led)
      .receives('liveness', reporting(3, 1, 2))
    expect(shown(store)).toMatchObject({ id: 101, up: true, changes: 1 })
  })

  it('that has finished does not alert when ZooKeeper is stopped', () => {
    const gone = ensemble(dead(), dead(), dead())
    const isQuorumLost = (store: TestStore): boolean | undefined => {
      const { state } = store
        .receives('zookeeper', ensemble(leads(2), follows(), follows()))
        .receives('zookeeper', gone)
        .tick(1_000)
      expect(state.judgement.quorums.get('zookeeper')?.available).toBe(false)
      return state.conditions.find(({ condition, kind }) => condition === 'quorum_lost' && kind === 'zookeeper')?.holds
    }
    expect(isQuorumLost(migrating())).toBe(true)
    const live = up({ kraft: true })
    expect(isQuorumLost(migrating().receives('liveness', liveness({ 1: live, 2: live, 3: live })))).toBe(false)
  })

  it('can be rolled back', () => {
    expect(
      shown(
        migrating()
          .receives('znodes', ofZookeeper)
          .receives('liveness', reporting(2, 2, 2)),
      ),
    ).toMatchObject({ id: 2 })
  })

  it('has no controller when the KRaft quorum is lost, although brokers report one', () => {
    const store = migrating()
      .receives('quorum', lost)
      .receives('liveness', reporting(2, 2, 2))
    expect(shown(store)).toMatchObject({ id: -1, up: false })
  })

  it('has no known controller if no KRaft controller is configured', () => {
    expect(shown(beforeMigration().receives('znodes', ofKraft))).toMatchObject({
      id: undefined,
      up: undefined,
      changes: 0,
    })
  })
})

describe('a KRaft quorum that is configured but not started', () => {
  it('is not lost while Kafka does not need it', () => {
    const verdict = beforeMigration().receives('quorum', notStarted).state.judgement.quorums.get('kraft')
    expect(verdict).toMatchObject({ configuredVoters: 3, majority: 2 })
    expect([verdict?.available, verdict?.servingVoters, verdict?.leaderId]).toEqual([undefined, undefined, undefined])
  })

  it('is not lost before the brokers have been probed', () => {
    const { quorums } = new TestStore().receives('quorum', notStarted).state.judgement
    expect(quorums.get('kraft')?.available).toBeUndefined()
  })

  it('is unknown if Kafka needs it but no configured controller has ever responded', () => {
    const store = beforeMigration().receives('znodes', ofKraft).receives('quorum', notStarted)
    expect(store.state.judgement.quorums.get('kraft')?.available).toBeUndefined()
  })

  it('is lost if its controllers have responded before', () => {
    const store = beforeMigration().receives('quorum', led).receives('quorum', notStarted)
    expect(store.state.judgement.quorums.get('kraft')).toMatchObject({ available: false, leaderId: -1 })
  })
})
