/** The nodes and the affected partitions of the overview. */
import { describe, expect, it } from 'vitest'
import { overviewNodes } from '../../../src/answers/status/overview-nodes.ts'
import { affectedPartitions, type AffectedTopic } from '../../../src/answers/status/overview-partitions.ts'
import { decideStop } from '../../../src/answers/may-stop/answers.ts'
import type { State } from '../../../src/engine/store.ts'
import { described, kraftQuorum, notLeader, replica } from '../../../testbed/scenes/coordinators.ts'
import { offlineDir } from '../../support/outages.ts'
import { pageScenes, played } from '../../../testbed/scenes/page-scenes.ts'
import { ReplicatingCluster } from '../../support/replicating-cluster.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { cluster, everywhere } from '../../../testbed/scenes/stops.ts'
import { threeBrokers } from '../../support/three-brokers.ts'

const sceneState = (scene: keyof typeof pageScenes): State => played(pageScenes[scene], { brokers: 3 }).state()

function behind(recordsPerPoll: number): State {
  const model = new ReplicatingCluster().fallBehind(3, 100_000)
  model.catchUpRate = () => recordsPerPoll
  return model.run(20).store.state
}

describe('a node', () => {
  const failedDisk = (): State => scenes.healthy().receives('disks', { brokers: new Map([[1, [offlineDir]]]) }).state

  it.each<[string, string, string, () => State]>([
    ['Broker 2', 'ok up', 'nothing is wrong', () => sceneState('calm')],
    ['Broker 2', 'maintenance maintenance', 'a clean stop with a turn', () => sceneState('maintenance')],
    ['Broker 2', 'critical down', 'Kafka has fenced it', () => sceneState('crash')],
    ['Broker 3', 'critical no answer', 'Kafka still lists it', () => scenes['c-right-after-the-kill']().state],
    ['Broker 1', 'ok up', 'its writes fail only because others are down', () => sceneState('two-crashes')],
    ['Broker 3', 'critical degraded', 'its disk hangs', () => sceneState('hung-disk')],
    ['Broker 1', 'critical disk failed', 'a log directory is offline', failedDisk],
    ['Broker 3', 'warning catching up', 'its lag shrinks', () => behind(2_000)],
    ['Broker 3', 'warning out of sync', 'its lag stays the same', () => behind(100)],
    ['Controller 101', 'critical down', 'the controller was killed', () => sceneState('lost-quorum')],
    ['Controller 103', 'warning no quorum', 'it answers, but cannot work alone', () => sceneState('lost-quorum')],
    ['zk3:2181', 'warning not serving', 'ZooKeeper has no quorum', () => scenes['quorum-lost']().state],
  ])('%s is "%s": %s', (name, expected, _, state) => {
    const node = overviewNodes(state()).find((candidate) => candidate.name === name)
    expect(`${node?.level ?? ''} ${node?.state ?? ''}`).toBe(expected)
  })

  it('has its rack, leaders, disk and write latency', () => {
    expect(overviewNodes(sceneState('calm'))[0]).toMatchObject({
      rack: 'rack-1',
      leaders: 33,
      writeMs: 4,
      disk: { text: expect.stringMatching(/^disk 5[78] %$/) as string, hasProblem: false },
    })
  })

  it('says how many offline partitions wait for it', () => {
    expect(overviewNodes(scenes['b-leaderless']().state)[2]?.details).toContain('1 offline partition waits for it')
  })

  it.each(Object.keys(pageScenes) as (keyof typeof pageScenes)[])('may stop only if may-stop says so: %s', (scene) => {
    const state = sceneState(scene)
    for (const { kind, id, answers, stop } of overviewNodes(state)) {
      const answer = answers ? decideStop(state, new URLSearchParams({ [kind]: id }))?.answer.answer : undefined
      expect(stop?.answer, `${kind} ${id}`).toBe(answer)
    }
  })

  it('appears once if it is both broker and controller', () => {
    const quorum = described([1, 2, 3].map((id) => replica(id, 5_000, 0)))
    const { state } = threeBrokers('kraft').receives('quorum', kraftQuorum([quorum, notLeader, notLeader]))
    expect(overviewNodes(state).map(({ name, role }) => [name, role])).toEqual([
      ['Broker 1', 'active controller'],
      ['Broker 2', 'controller'],
      ['Broker 3', 'controller'],
    ])
  })

  it("is known from the quorum's leader if it is a controller that the exporter does not probe", () => {
    const quorum = described([replica(101, 5_000, 0), replica(102, 5_000, 100), replica(103, 10, 60_000)])
    const { state } = threeBrokers('kraft').receives('quorum', kraftQuorum([], quorum))
    const controllers = overviewNodes(state).filter(({ kind }) => kind === 'controller')
    expect(controllers.map((node) => node.state)).toEqual(['up', 'up', 'not in quorum'])
  })
})

describe('the affected partitions', () => {
  const lineOf = ({ fault, topic, partitions, placements }: AffectedTopic): string => {
    const shown = placements.map(({ replicas }) =>
      replicas.map(({ broker, state, isAwaited }) => `${broker}:${state}${isAwaited ? '*' : ''}`).join(' '),
    )
    return `${fault} ${topic} ${partitions} (${shown.join(' | ')})`
  }

  it('come worst first, user topics before internal ones, each with its replicas', () => {
    expect(affectedPartitions(scenes['b-leaderless']().state).listed.map(lineOf)).toEqual([
      'leaderless orders 2 (3:down*)',
      'under_replicated orders 0-1 (1:leader 2:in_sync 3:down | 1:in_sync 2:leader 3:down)',
      'under_replicated pay.ments 0-1 (1:leader 2:in_sync 3:down | 1:in_sync 2:leader 3:down)',
      'under_replicated __consumer_offsets 0 (1:leader 2:in_sync 3:down)',
    ])
  })

  it('do not show the replica on a hung disk as healthy', () => {
    expect(affectedPartitions(sceneState('hung-disk')).listed.map(lineOf)[0]).toContain('3:degraded')
  })

  it('count what they do not list', () => {
    const topics = Object.fromEntries(
      Array.from({ length: 25 }, (_, i) => [`t${i}`, [everywhere(1, [1]), everywhere(1, [1]), everywhere(2)]]),
    )
    const { listed, omitted, unwritable } = affectedPartitions(cluster(topics).state)
    expect(listed.map(lineOf)[0]).toBe('under_min_isr t0 0-1 (1:leader 2:out_of_sync 3:out_of_sync)')
    expect(listed.filter(({ mayBeOlder }) => mayBeOlder)).toHaveLength(20)
    expect([omitted, unwritable]).toEqual([[{ fault: 'under_min_isr', partitions: 10, topics: 5 }], 50])
  })

  it('do not claim that all partitions are writable while no offsets are read', () => {
    expect(affectedPartitions(cluster().state)).toEqual({
      listed: [],
      omitted: [],
      unwritable: undefined,
      unwritableBy: [],
      unwritableInternal: 0,
      isMetadataCurrent: true,
      whole: 2,
    })
  })
})
