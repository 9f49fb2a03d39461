import { describe, expect, it } from 'vitest'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import { statusFindings } from '../../../src/answers/status/status.ts'
import { isNoTopicWritable } from '../../../src/engine/questions/partitions/extent.ts'
import type { State } from '../../../src/engine/store.ts'
import { writeStates } from '../../../src/engine/subjects/partitions/health.ts'
import { affectedText } from '../../../src/outputs/alerts/affected.ts'
import { dead, ensemble, follows, leads, notServing } from '../../../testbed/scenes/coordinators.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { all, onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'

const spread = [rf3(1), rf3(2), rf3(3)]
const healthy = () => running(spread, { minIsr: 2 }).receives('zookeeper', ensemble(follows(), follows(), leads(2)))
const without1 = [rf3(2, [2, 3]), rf3(2, [2, 3]), rf3(3, [2, 3])]

describe('"no topic"', () => {
  const twoKilled = () => new ClusterScene({ brokers: 3 }).run(4).kill(2).run(14).killControllers(2).kill(3).run(14)
  const said = (state: State) => [
    statusFindings(state, { version: '', changes: [] })[0]?.text.startsWith('No topic takes writes'),
    affectedText(state, findingsOf(state)).includes('no topic takes writes'),
    isNoTopicWritable(state),
  ]
  const withJudgement = (state: State, changes: Partial<State['judgement']>): State => ({
    ...state,
    judgement: { ...state.judgement, ...changes },
  })
  /** Changes one partition whose leader responds. */
  function withWrites(state: State, isInternal: boolean, name: keyof typeof writeStates): State {
    const { health } = state.judgement
    if (health === undefined) throw new Error('the partitions are not judged')
    const { topics, topicOf } = health.layout
    const row = topicOf.findIndex(
      (topic, i) => topics[topic]?.internal === isInternal && health.writes[i] !== writeStates.offline,
    )
    const writes = health.writes.with(row, writeStates[name])
    const unwritableSince = name === 'ok' ? health.unwritableSince.with(row, Number.NaN) : health.unwritableSince
    return withJudgement(state, { health: { ...health, writes, unwritableSince } })
  }

  it('is in the first line, the alerts and the gauge', () => {
    expect(said(twoKilled().store.state)).toEqual([true, true, true])
  })

  it('is not said if ACLs hide a topic', () => {
    expect(said(withJudgement(twoKilled().store.state, { hidesTopics: true }))).toEqual([false, false, false])
  })

  it.each(['ok', 'unknown', 'never'] as const)('is not said if the writes of one partition are %s', (name) => {
    expect(said(withWrites(twoKilled().store.state, false, name))).toEqual([false, false, false])
  })

  it("is said of the applications' topics if an internal partition still takes writes", () => {
    const { state } = new ClusterScene({ brokers: 3 }).run(4).kill(2).run(4).store
    expect(said(withWrites(state, true, 'ok'))).toEqual([false, true, true])
    expect(statusFindings(withWrites(state, true, 'ok'), { version: '', changes: [] })[0]?.text).toMatch(
      /^No topic of yours takes writes with acks=all, and 33 of 98 partitions cannot be read/,
    )
  })

  it('is not said if a dead broker has no replica of some partitions', () => {
    const { state } = new ClusterScene({ brokers: 6 }).run(4).kill(2).run(4).store
    expect(said(state)).toEqual([false, false, false])
  })
})

describe('the headline', () => {
  it('has all partitions, the lost quorum and every server after the loss of two nodes', () => {
    const store = onlyAnswering(onlyAnswering(healthy(), [2, 3], without1), [3], without1, [2, 3])
    expect(statusIn(store.receives('zookeeper', ensemble(dead(), dead(), notServing))).summary).toMatchInlineSnapshot(
      `"All 3 partitions of t take no writes with acks=all, and some cannot be read. Brokers 1 and 2 and ZooKeeper servers zk1:2181 and zk2:2181 do not answer, so ZooKeeper has no quorum."`,
    )
  })

  it('has the same with KRaft', () => {
    const { store } = new ClusterScene({ brokers: 3 }).run(4).kill(2).run(14).killControllers(2).kill(3).run(14)
    expect(statusIn(store).summary).toMatchInlineSnapshot(
      `"No topic takes writes with acks=all, and 65 of 98 partitions cannot be read; consumer groups are stalled too. Brokers 2 and 3 and controllers 101 and 102 do not answer, so Kafka's controllers have no quorum."`,
    )
  })

  it('counts the partitions that wait for a dead follower', () => {
    const partitions = [rf3(2), { leader: 2, replicas: [2, 3] }]
    expect(statusIn(onlyAnswering(running(partitions), [2, 3], partitions, all)).summary).toMatchInlineSnapshot(
      `"Writes with acks=all to partition t-0 are stalled. Broker 1 does not answer."`,
    )
  })

  it('adds up the partitions without a leader and those with a dead one', () => {
    const partitions = [rf3(-1, [1]), rf3(2, [2]), rf3(3, [3])]
    expect(statusIn(onlyAnswering(running(spread), [3], partitions, [2, 3])).summary).toMatchInlineSnapshot(
      `"2 of 3 partitions of t have no reachable leader. Brokers 1 and 2 do not answer."`,
    )
  })

  it('names both servers of a lost node in a warning', () => {
    const store = onlyAnswering(healthy(), [2, 3], without1).receives(
      'zookeeper',
      ensemble(dead(), follows(), leads(1)),
    )
    expect(statusIn(store).summary).toMatchInlineSnapshot(
      `"Serving, but broker 1 and ZooKeeper server zk1:2181 do not answer. No redundancy left: one more broker failure stops writes with acks=all."`,
    )
  })

  it('leaves out a ZooKeeper server that its leader still counts', () => {
    const store = onlyAnswering(healthy(), [2, 3], without1)
    store.receives('zookeeper', ensemble(dead('timeout'), follows(), leads(2)))
    expect(statusIn(store).summary).not.toContain('ZooKeeper')
  })
})
