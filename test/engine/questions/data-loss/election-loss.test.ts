import { describe, expect, it } from 'vitest'
import { electionLosses } from '../../../../src/engine/questions/data-loss/election-loss.ts'
import { replicaEnds, topology, type PartitionSpec, type TopologySpec } from '../../../../testbed/scenes/facts.ts'
import { divergedLogs, ReplicatedLog, twoReplicas } from '../../../support/replicated-log.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** A partition of brokers 1, 2 and 3. */
const led = (leader: number, epoch: number, isr = [1]): PartitionSpec => ({ leader, replicas: [1, 2, 3], isr, epoch })
const gone = (epoch: number, isr = [1]): PartitionSpec => led(-1, epoch, isr)

type Ends = Readonly<Record<number, readonly number[]>>

/** A sequence of the exporter's observations. */
class Observations {
  readonly store = new TestStore()

  sees(partition: PartitionSpec, more: TopologySpec = {}): this {
    this.store.pass(1_000).receives('topology', topology({ topics: { t: [partition] }, ...more }))
    return this
  }

  /** The source `offsets` reports the leader's high watermark. */
  leaderReports(latest: number, leader = 1): this {
    const { layout } = this.#topology.partitions
    const columns = { latest: Float64Array.of(latest), earliest: Float64Array.of(0), answeredBy: Int32Array.of(leader) }
    const observedAt = Float64Array.of(this.store.now.mono + 1)
    this.store.receives('offsets', { layout, ...columns, observedAt }, 1)
    return this
  }

  /** The leader does not respond, so its last offsets stay in the view and age. */
  leaderIsSilent(): this {
    this.store.pass(2_000).receives('offsets', this.store.state.view.offsets?.value)
    return this
  }

  /** The source `replicas` reports each broker's log end offset. */
  replicasReport(ends: Ends, newest?: number): this {
    this.store.receives('replicas', replicaEnds(this.#topology, ends, newest))
    return this
  }

  get lost(): Record<string, number> {
    return Object.fromEntries(electionLosses(this.store.state).map(({ broker, records }) => [broker, records]))
  }

  get #topology() {
    return this.store.state.history.topology ?? topology()
  }
}

/** All replicas were in sync in epoch 4. */
const inSync = (more: TopologySpec = {}): Observations => new Observations().sees(led(1, 4, [1, 2, 3]), more)

describe('what an unclean election would lose', () => {
  it.each<[why: string, seen: () => Observations, lost: Record<string, number>]>([
    [
      "the leader's last log end offset minus that of each live replica",
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5))
          .replicasReport({ 2: [1_000], 3: [2_150] }),
      { 2: 1_200, 3: 50 },
    ],
    [
      'nothing if the replica has all known records',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5))
          .replicasReport({ 2: [2_200], 3: [2_300] }),
      { 2: 0, 3: 0 },
    ],
    [
      'unknown if the exporter never saw the leader',
      () =>
        inSync()
          .sees(gone(5))
          .replicasReport({ 2: [1_000] }),
      {},
    ],
    [
      'a replica that does not report its log end is omitted',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5))
          .replicasReport({ 2: [Number.NaN] }),
      {},
    ],
    [
      'no election is due while there is a leader',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .replicasReport({ 1: [2_200], 2: [1_000] }),
      {},
    ],
    [
      'uncommitted records above the high watermark are lost as well',
      () =>
        inSync()
          .sees(led(1, 4))
          .replicasReport({ 1: [31_080], 2: [4_000] })
          .leaderReports(4_480)
          .sees(gone(5))
          .replicasReport({ 2: [4_000] }),
      { 2: 27_080 },
    ],
    [
      "the leader's last report counts after the leader has died",
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .leaderIsSilent()
          .sees(gone(5))
          .leaderIsSilent()
          .replicasReport({ 2: [1_000] }),
      { 2: 1_200 },
    ],
    [
      "a clean successor without a report has the committed records, but perhaps not the old leader's tail",
      () =>
        inSync()
          .sees(led(1, 4, [1, 2]))
          .leaderReports(900)
          .replicasReport({ 1: [1_000] })
          .sees(led(2, 5, [2]))
          .sees(gone(6, [2]))
          .replicasReport({ 3: [500] }),
      { 3: 400 },
    ],
    [
      'an unclean election invalidates older offsets',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5))
          .sees(led(2, 6, [2]))
          .sees(gone(7, [2]))
          .replicasReport({ 3: [500] }),
      {},
    ],
    [
      'a new topic shifts the rows',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5), { topics: { a: [led(2, 1)], t: [gone(5)] } })
          .replicasReport({ 2: [0, 1_000] }),
      { 2: 1_200 },
    ],
    [
      'the topic was recreated',
      () =>
        inSync({ topicIds: { t: 'x' } })
          .sees(led(1, 4), { topicIds: { t: 'x' } })
          .leaderReports(2_200)
          .sees(gone(0), { topicIds: { t: 'y' } })
          .replicasReport({ 2: [0] }),
      {},
    ],
    [
      'the cluster id has changed',
      () =>
        inSync()
          .sees(led(1, 4))
          .leaderReports(2_200)
          .sees(gone(5), { clusterId: 'another' })
          .replicasReport({ 2: [1_000] }),
      {},
    ],
  ])('%s', (_, seen, lost) => {
    expect(seen().lost).toEqual(lost)
  })

  it('the log end is still known after an hour without responses', () => {
    const seen = inSync().sees(led(1, 4)).leaderReports(2_200)
    seen.store.tick(3_600_000)
    expect(seen.store.state.view.offsets).toBeUndefined()
    expect(seen.sees(gone(5)).replicasReport({ 2: [1_000] }).lost).toEqual({ 2: 1_200 })
  })
})

describe('logs are compared only within a leader epoch', () => {
  /** Broker 1 has 100 records and is down. Broker 2 leads with 600. */
  const behind = () => twoReplicas().kill(1).poll().write(500).poll()

  it.each<[why: string, play: () => ReplicatedLog, lost: Record<string, number>]>([
    ['a former leader has a longer log that lacks the last epoch', () => divergedLogs().start(1), { 1: 500 }],
    ['a replica without a tail', () => behind().kill(2).poll().start(1).start(3), { 1: 500, 3: 600 }],
    [
      'a replica that was seen catching up',
      () => behind().start(1).poll().fetch(1, 300).poll().fetch(1, 400).kill(2),
      { 1: 200 },
    ],
    [
      'unknown if the replica may either have a diverged tail or have caught up',
      () => behind().start(1).poll().fetch(1, 400).kill(2),
      {},
    ],
    [
      'unknown for a replica that was never seen in sync',
      () => new ReplicatedLog().write(100).kill(3).kill(1).write(500).poll().kill(2).poll().start(1),
      {},
    ],
    [
      'an empty log loses everything, even if it was never seen in sync',
      () => new ReplicatedLog().kill(3).kill(1).write(500).poll().kill(2).poll().start(1),
      { 1: 500 },
    ],
    [
      'unknown if the leader did not report where the epoch ends',
      () => divergedLogs(Object.assign(twoReplicas(), { epochAnswer: 'refused' as const })).start(1),
      {},
    ],
    [
      'records that retention has removed cannot be lost',
      () => Object.assign(behind(), { logStart: 450 }).poll().kill(2).poll().start(1),
      { 1: 150 },
    ],
    [
      'the same broker leads again, with a truncated log',
      () => behind().kill(2).poll().cut(2, 300).start(2).elect(2).poll().start(1).poll().fetch(1, 200).poll().kill(2),
      { 1: 100 },
    ],
  ])('%s', (_, play, lost) => {
    expect(play().poll().electionLosses).toEqual(lost)
  })
})
