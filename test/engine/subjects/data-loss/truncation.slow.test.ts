import { describe, expect, it } from 'vitest'
import { triggered } from '../../../../src/engine/pace.ts'
import { Prng } from '../../../../testbed/helpers/prng.ts'
import { commonLength, divergedLogs, ReplicatedLog, twoReplicas } from '../../../support/replicated-log.ts'

/** Broker 2 has 100 records. Broker 1 had 300, and is gone. */
const leaderless = (): ReplicatedLog => twoReplicas().kill(2).poll().write(200).poll().kill(1).start(2).poll()
const answering = (log: ReplicatedLog, epochAnswer: ReplicatedLog['epochAnswer']) => Object.assign(log, { epochAnswer })
const startingAt = (log: ReplicatedLog, logStart: number) => Object.assign(log, { logStart })
const withoutId = () => Object.assign(new ReplicatedLog(), { topicId: undefined })

type Case = [why: string, play: () => ReplicatedLog]

describe('records that are lost', () => {
  it.each<[...Case, lost: number]>([
    ['an unclean election of a shorter log', () => leaderless().elect(2), 200],
    ['the new log is already longer than the old one', () => leaderless().elect(2).write(5_000), 200],
    ['a former leader has a longer log, without the last epoch', () => divergedLogs().start(1).poll().elect(1), 500],
    ['the last in-sync replica returns with an empty disk', () => leaderless().cut(1, 0).start(1).elect(1), 300],
    [
      'what retention had removed before is not counted',
      () => startingAt(startingAt(twoReplicas(), 60).poll(), 0).kill(2).kill(1).cut(1, 0).start(1).elect(1),
      40,
    ],
    [
      'several leader changes between two polls',
      () => leaderless().elect(2).write(900).start(1).fetch(1).elect(1).write(9).kill(1),
      200,
    ],
    [
      'a request fails, and is repeated after another election',
      () => answering(answering(leaderless(), 'fails').elect(2).write(900).poll().poll(), 'answers').elect(2),
      200,
    ],
    [
      'two truncations before the first answer: each record counts once',
      () => answering(answering(leaderless(), 'fails').elect(2).poll().kill(2).cut(2, 0).start(2).elect(2), 'answers'),
      300,
    ],
    [
      'two truncations in a row',
      () => leaderless().elect(2).write(50).poll().kill(2).poll().cut(2, 0).start(2).elect(2),
      350,
    ],
    [
      'a former leader returns with an epoch that the log never had: it diverges in an earlier one',
      () => divergedLogs().start(1).poll().elect(1).poll().write(7).poll().kill(1).start(2).elect(2),
      500 + 1_007,
    ],
    ['the high watermark falls under the same topic id and epoch', () => twoReplicas().cut(1, 30), 70],
    ['without topic ids, after a restart of the leader', () => withoutId().write(100).poll().cut(1, 0).start(1), 100],
    [
      'stale metadata and a former leader come between the watermark and the election',
      () =>
        Object.assign(Object.assign(twoReplicas(), { epoch: 0 }).poll(), { epoch: 1 })
          .cut(2, 60)
          .kill(1),
      40,
    ],
    ['without the ACL, by the length of the log', () => answering(leaderless(), 'refused').elect(2), 200],
    [
      'the exporter started after the logs had diverged',
      () => new ReplicatedLog().write(100).kill(3).writeTail(900).kill(1).write(500).poll().kill(2).start(1).elect(1),
      500,
    ],
  ])('%s', (_, play, lost) => {
    expect(play().poll().poll().poll().truncated).toBe(lost)
  })

  it('are recorded with their partition, offsets and time', () => {
    const { store } = leaderless().elect(2).poll()
    const { truncations, uncleanElections } = store.state.history.dataLoss
    const partitions = [{ partition: 0, leader: 2, from: 100, to: 300 }]
    expect(truncations).toEqual([{ at: store.now.wall, topic: 'orders', records: 200, partitionCount: 1, partitions }])
    expect(uncleanElections).toMatchObject([{ topic: 'orders', partitions: [{ partition: 0, leader: 2 }] }])
  })
})

describe('no loss is counted for', () => {
  it.each<Case>([
    ['a failover', () => twoReplicas().kill(1)],
    ['a tail that was never committed', () => twoReplicas().writeTail(50).poll().kill(1)],
    ["a new leader's high watermark lags", () => twoReplicas().kill(1).pollTopology().pollOffsets(20).pollEpochs()],
    ['a high watermark that lags after the check', () => twoReplicas().kill(1).poll().pollOffsets(20)],
    ['the topology lags behind the leader', () => twoReplicas().kill(2).write(70).pollOffsets().pollEpochs()],
    ['retention or DeleteRecords', () => startingAt(twoReplicas(), 100).poll().kill(1)],
    ['a new topic with another id', () => twoReplicas().recreate('id-2')],
    [
      'a new topic whose offsets arrive before its id',
      () => new ReplicatedLog().write(100).poll().recreate('id-2').pollOffsets().pollEpochs(),
    ],
    [
      'a new topic whose offsets arrive before its id, after a restart of its leader',
      () => new ReplicatedLog().write(100).poll().start(1).recreate('id-2').pollLiveness().pollOffsets().pollEpochs(),
    ],
    [
      "the old topic's offsets arrive after the new id",
      () => new ReplicatedLog().write(100).poll().recreate('id-2').pollTopology().pollOffsets(100),
    ],
    ['a new topic without an id, in a lower epoch', () => withoutId().kill(3).write(100).poll().recreate(undefined)],
    ['a new topic without an id, in the same epoch', () => withoutId().write(100).poll().recreate(undefined)],
    [
      'a new topic without an id that later passes the old epoch',
      () => withoutId().kill(3).write(100).poll().recreate(undefined).poll().elect(2).poll().elect(1),
    ],
    [
      'an unclean election of a replica that has all that was committed, and later a clean one in an idle epoch',
      () => twoReplicas().writeTail(9).kill(1).poll().kill(2).start(1).elect(1).poll().start(2).fetch(2).kill(1),
    ],
  ])('%s', (_, play) => {
    expect(play().poll().poll().poll().truncated).toBe(0)
  })

  it('a service whose ListOffsets always names epoch 0', () => {
    const log = new ReplicatedLog().write(100).elect(2).write(900)
    expect(log.pollTopology().pollOffsets(1_000, 0).pollEpochs().truncated).toBe(0)
  })

  it('leader epochs that are used again after a restore from a backup, in which a later loss is found', () => {
    const log = new ReplicatedLog().elect(2).elect(1).write(900).poll().recreate('id-1').write(50).poll()
    log.store.pass(600_000)
    expect(log.poll().elect(2).poll().elect(1).poll().poll().poll().truncated).toBe(0)
    expect(log.cut(2, 20).elect(2).poll().truncated).toBe(30)
  })

  it('reports a check that could compare only lengths', () => {
    const { store } = answering(leaderless(), 'refused').elect(2).write(900).poll()
    expect(store.state.history.dataLoss.incompleteCheck).toMatchObject({ reason: 'refused', topics: ['orders'] })
  })
})

describe('requests', () => {
  it('none are sent in a healthy cluster or in a stable degraded one', () => {
    expect(new ReplicatedLog().elect(2).poll().write(5).poll().asked).toEqual([])
    const degraded = twoReplicas()
    const before = degraded.asked.length
    expect(degraded.write(5).poll().write(5).poll().asked).toHaveLength(before)
  })

  it('a new epoch triggers one request, and its response triggers no other', () => {
    const log = new ReplicatedLog().write(5).poll()
    const calm = log.store.state.history
    const elected = log.kill(1).pollTopology().store.state.history
    expect(triggered(calm, elected).has('epochs')).toBe(true)
    expect(triggered(elected, log.pollEpochs().store.state.history).has('epochs')).toBe(false)
    expect(log.asked).toEqual([{ row: 0, leader: 2, currentEpoch: 1, epoch: 0 }])
  })
})

describe('random faults', () => {
  /** Plays one sequence of random faults, and returns the exporter's results beside the truth. */
  function night(seed: number) {
    const random = new Prng(seed)
    const log = new ReplicatedLog().poll()
    const wrongPredictions: string[] = []
    let committed: readonly number[] = []
    let lastLeaderLog: readonly number[] = []
    let lost = 0
    for (let step = 0; step < 60; step++) {
      const broker = 1 + random.below(3)
      const action = random.below(4)
      if (!log.isUp(broker)) {
        if (action === 0) log.cut(broker, 0).start(broker)
        else if (action === 1) log.start(broker)
        if (action === 0 && log.isr.length > 1) log.isr = log.isr.filter((id) => id !== broker)
      } else if (log.leader < 0) {
        const predicted = log.electionLosses[broker]
        const actual = lastLeaderLog.length - commonLength(lastLeaderLog, log.logOf(broker))
        if (predicted !== undefined && predicted !== actual) wrongPredictions.push(`${predicted} for ${actual}`)
        log.elect(broker)
      } else if (action === 0) log.kill(broker)
      else if (action === 1 && broker !== log.leader) log.fetch(broker)
      else if (action === 2) log.writeTail(1 + random.below(9))
      else log.write(1 + random.below(9))
      // Followers in the ISR truncate as soon as they learn of a new leader.
      for (const id of log.leader < 0 ? [] : log.isr) {
        log.cut(id, commonLength(log.logOf(id), log.logOf(log.leader)))
      }
      log.poll()
      if (log.leader < 0) continue
      lastLeaderLog = log.logOf(log.leader)
      lost += committed.length - commonLength(committed, lastLeaderLog)
      committed = lastLeaderLog.slice(0, log.highWatermark)
    }
    return { seed, wrongPredictions, counted: log.truncated, lost }
  }

  it('never counts more than was lost, and predicts exactly or not at all', () => {
    const nights = [...Array.from({ length: 20 }, (_, seed) => seed + 1), 52].map(night)
    expect(nights.filter(({ wrongPredictions }) => wrongPredictions.length > 0)).toEqual([])
    expect(nights.filter(({ counted, lost }) => counted > lost)).toEqual([])
    // With this seed three logs diverge from each other, in epochs whose end offsets are stored for no replica.
    expect(nights.filter(({ counted, lost }) => counted < lost)).toMatchObject([{ seed: 16, counted: 96, lost: 103 }])
    expect(nights.filter(({ lost }) => lost > 0).length).toBeGreaterThan(5)
  }, 300_000)
})
