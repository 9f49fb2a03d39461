import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { unwritableSecondsOf } from '../../../src/engine/tracking/ledger/ledger.ts'
import { describeIncident } from '../../../src/answers/incidents/describe.ts'
import { IncidentRecorder, retentionMs } from '../../../src/answers/incidents/recorder.ts'
import { continuedRecords } from '../../../src/answers/incidents/repeats.ts'
import { maxIncidentRecords } from '../../../src/model/records/incident-ids.ts'
import type { Incident } from '../../../src/model/records/incident.ts'
import { takeTurn } from '../../../src/answers/turns/turns.ts'
import { stopOf } from '../../../src/model/records/turns.ts'
import type { EnsembleServer } from '../../../src/model/facts/zookeeper.ts'
import { dead, ensemble, follows, leads, notServing } from '../../../testbed/scenes/coordinators.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { divergedLogs, twoReplicas } from '../../support/replicated-log.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { crash as crashOf, recordOf, span } from './records.ts'
import { WatchedCluster, watchedCluster } from './watched-cluster.ts'

withoutDiskDeadlines()

type Play = (cluster: WatchedCluster) => unknown

const crash = (cluster: WatchedCluster, id: number): WatchedCluster => cluster.kill(id).pass(25).start(id).pass(10)
const allDie = (cluster: WatchedCluster): WatchedCluster => cluster.kill(1).pass(40).kill(2).pass(40).kill(3).pass(30)

function newest({ incidents: [incident] }: Pick<WatchedCluster, 'incidents'>): Incident {
  if (incident === undefined) throw new Error('no incident')
  return incident
}

function hide(cluster: WatchedCluster, brokers: readonly number[], seconds: number): WatchedCluster {
  cluster.hidden = brokers
  cluster.pass(seconds).hidden = []
  return cluster.pass(5)
}

function recorderOf({ store }: TestStore): IncidentRecorder {
  const recorder = new IncidentRecorder()
  store.subscribe((after, before) => recorder.observe(after, before))
  return recorder
}

describe('what is one incident', () => {
  it.each<[why: string, play: Play, summaries: readonly string[]]>([
    ['a healthy cluster has none', (c) => c.pass(60), []],
    ['a crash', (c) => crash(c, 2), ['outage: Broker 2 crashed']],
    [
      'it lasts until the replicas are in sync',
      (c) => c.kill(2).pass(25).start(2).pass(2),
      ['outage: Broker 2 crashed ...'],
    ],
    [
      'overlapping losses',
      (c) => c.kill(1).pass(40).kill(2).pass(40).start(1, 2).pass(10),
      ['outage: Broker 1 crashed; then broker 2 crashed'],
    ],
    ['a failure right after the recovery', (c) => crash(crash(c, 2), 2), ['outage: Broker 2 crashed 2 times']],
    [
      'a failure a minute later',
      (c) => crash(crash(c, 2).pass(60), 1),
      ['outage: Broker 2 crashed', 'outage: Broker 1 crashed'],
    ],
    ['a restart', (c) => c.restart(1), ['maintenance: Restart of broker 1']],
    [
      'a rolling restart',
      (c) => c.restart(1).pass(200).restart(2).restart(3),
      ['maintenance: Rolling restart of brokers 1, 2 and 3'],
    ],
    [
      'a rolling restart is one entry while it lasts',
      (c) => c.restart(1).pass(60).stop(2).pass(2),
      ['maintenance: Rolling restart of brokers 1 and 2 ...'],
    ],
    [
      'a crash is no part of a rolling restart',
      (c) => crash(c.restart(1).pass(60), 2),
      ['maintenance: Restart of broker 1', 'outage: Broker 2 crashed'],
    ],
    [
      'a crash during a stop ends the maintenance',
      (c) => c.restart(1).pass(60).stop(2).pass(10).kill(3).pass(25),
      ['maintenance: Restart of broker 1', 'outage: Broker 2 stopped cleanly; then broker 3 crashed ...'],
    ],
    [
      'clean stops that stop writes',
      (c) => c.stop(1).stop(2).pass(20),
      ['outage: Brokers 1 and 2 stopped cleanly ...'],
    ],
    [
      'a broker that stays stopped',
      (c) => c.stop(1).pass(10).pause(900).pass(5),
      ['reduced_redundancy: Broker 1 stopped cleanly ...'],
    ],
    ['a lost probe', (c) => hide(c, [2], 2), []],
    [
      'a broker that only the exporter cannot reach',
      (c) => hide(c, [2], 90),
      ['unconfirmed: Broker 2 did not respond to the exporter'],
    ],
    [
      "the exporter's network fails",
      (c) => hide(c, [1, 2, 3], 90),
      ['unconfirmed: Brokers 1, 2 and 3 did not respond to the exporter'],
    ],
    [
      'a proxy refuses connections',
      (c) => hide(Object.assign(c, { hiddenBy: 'refused' }), [2], 7),
      ['unconfirmed: Broker 2 did not respond to the exporter'],
    ],
    [
      'a proxy refuses connections during maintenance',
      (c) =>
        hide(Object.assign(c.stop(1).pass(2), { hiddenBy: 'refused' }), [3], 7)
          .start(1)
          .pass(10),
      ['reduced_redundancy: Broker 1 stopped cleanly'],
    ],
    ['a restart within the session timeout', (c) => c.kill(2).pass(7).start(2).pass(10), ['outage: Broker 2 crashed']],
    [
      'a broker that only the exporter cannot reach does not excuse a crash',
      (c) => hide(c.kill(1).pass(25), [2], 40).start(1).pass(10),
      ['outage: Broker 1 crashed'],
    ],
    [
      'a failure after an hour without writes is the same outage',
      (c) => c.kill(1).kill(2).pass(30).pause(3_600).pass(20).kill(3).pass(25),
      ['outage: Brokers 1 and 2 crashed; then broker 3 went down; all brokers were down ...'],
    ],
    [
      'a dead broker does not hide the failures of the next hour',
      (c) => c.kill(1).pass(30).pause(3_600).pass(20).kill(2).pass(25),
      ['outage: Broker 1 crashed', 'outage: Broker 1 crashed; then broker 2 crashed ...'],
    ],
  ])('%s', (_, play, summaries) => {
    const cluster = watchedCluster()
    play(cluster)
    expect(cluster.summaries).toEqual(summaries)
  })

  it('is none for a cluster that was never reached', () => {
    const store = new TestStore()
    const recorder = recorderOf(store)
    for (let second = 0; second < 60; second++) store.tick(1_000).receives('liveness', liveness({ 1: down() }))
    expect(recorder.incidents()).toEqual([])
  })

  it('keeps the address of each restart of a rolling restart', () => {
    const cluster = watchedCluster().restart(1).pass(60).restart(2)
    const second = cluster.log.recorder.current?.id ?? ''
    expect(second).not.toBe(newest(cluster).id)
    expect(cluster.pass(200).log.recorder.incident(second)).toBe(newest(cluster))
  })

  it.each([
    ['with a turn, which accepted it', true, 'maintenance'],
    ['without a turn', false, 'outage'],
  ])('a restart that takes a single replica offline, %s', (_, hasTurn, kind) => {
    const cluster = watchedCluster({ orders: { replicas: [1, 2, 3], minIsr: 2 }, single: { replicas: [1], minIsr: 1 } })
    const stop = stopOf([{ kind: 'broker', id: '1' }])
    const request = { stop, holder: 'ops', reason: undefined, isForced: false, durationMs: 300_000 }
    if (hasTurn) cluster.store.store.setTurns(takeTurn(cluster.store.state, request).turns)
    expect(newest(cluster.restart(1))).toMatchObject({ kind, topics: [{ topic: 'single', unwritableMs: 20_000 }] })
  })

  it('is an outage if writes had failed before the broker was stopped in a turn', () => {
    const cluster = watchedCluster()
    cluster.isStalled = true
    const stop = stopOf([{ kind: 'broker', id: '1' }])
    const request = { stop, holder: 'ops', reason: undefined, isForced: false, durationMs: 300_000 }
    cluster.pass(17).store.store.setTurns(takeTurn(cluster.store.state, request).turns)
    cluster.isStalled = false
    expect(newest(cluster.restart(1))).toMatchObject({ kind: 'outage', servers: [{ cause: 'clean_stop' }] })
  })

  it('is no crash if a broker behind a refusing proxy is then stopped cleanly', () => {
    const cluster = Object.assign(watchedCluster(), { hidden: [2], hiddenBy: 'refused' })
    cluster.pass(7).handOver(2).pass(2).stop(2).pass(10).hidden = []
    cluster.start(2).pass(10)
    expect(cluster.summaries).toEqual(['maintenance: Restart of broker 2'])
    expect(newest(cluster)).toMatchObject({ topics: [], servers: [{ cause: 'clean_stop' }] })
  })

  it('is a new one, and says why, if a failover test follows a recovery', () => {
    const cluster = crash(watchedCluster(), 1)
    cluster.log.recorder.beginTest([{ kind: 'broker', id: '2' }], cluster.store.now.wall)
    crash(crash(cluster, 2), 2).log.recorder.endTest()
    expect(
      crash(cluster.pass(60), 3).incidents.map(({ title, events }) => [
        title,
        events.map(({ text }) => text).filter((text) => text.includes('test')),
      ]),
    ).toEqual([
      ['Broker 3 crashed', []],
      ['Failover test of broker 2', ['A failover test of broker 2 was running.']],
      ['Broker 1 crashed', []],
    ])
  })

  it.each([
    ['briefly, as it waits for the lost one', 5_000, 'Broker 2 crashed'],
    ['beyond the failover', 28_000, 'Broker 2 crashed; broker 3 was not writing'],
  ])('has a title for a crash during which another broker looks degraded %s', (_, ms, title) => {
    const [record] = crash(watchedCluster(), 2).pass(130).log.recorder.finished
    if (record === undefined) throw new Error('no incident')
    const degraded = [{ id: '3', reason: 'not_writing', from: record.from, until: record.from + ms }] as const
    expect(describeIncident({ ...record, degraded }, record.from).title).toBe(title)
  })

  it.each([
    ['a degraded broker may have been killed', true, 'Broker 3 was not writing; then broker 3 stopped responding'],
    ['another broker hung', false, 'Broker 3 hung'],
  ])('claims no more than a silent port shows: %s', (_, wasDegraded, title) => {
    const [record] = watchedCluster().kill(3, 'hung').pass(25).start(3).pass(140).log.recorder.finished
    if (record === undefined) throw new Error('no incident')
    const period = { id: '3', reason: 'not_writing', from: record.from - 20_000, until: record.from + 1_000 } as const
    const incident = describeIncident({ ...record, degraded: wasDegraded ? [period] : [] }, record.from)
    expect([incident.title, incident.notes.some((note) => note.includes('killed'))]).toEqual([title, wasDegraded])
  })

  it('includes a lost quorum, and lasts until the quorum is back', () => {
    const cluster = watchedCluster()
    const pass = (seconds: number, ...servers: readonly EnsembleServer[]): void => {
      for (let i = 0; i < seconds; i++) cluster.pass(1).store.receives('zookeeper', ensemble(...servers))
    }
    pass(5, leads(2), follows(), follows())
    pass(20, notServing, dead(), dead())
    expect(newest(cluster)).toMatchObject({ kind: 'reduced_redundancy', until: undefined })
    pass(5, leads(2, 6), follows(6), follows(6))
    expect(cluster.incidents).toHaveLength(1)
    expect(newest(cluster).until).toBeDefined()
    expect(newest(cluster).worst?.text).toBe('No quorum for 20 s')
    expect(newest(cluster).events.map(({ text }) => text)).toEqual([
      'The ZooKeeper quorum was lost',
      'The ZooKeeper quorum is back',
    ])
  })

  it.each([
    ['continues an incident from which a degraded broker had recovered', true, 1],
    ['does not continue one that was cut off while the broker was degraded', false, 0],
  ])('%s', (_, hasRecovered, count) => {
    const [record] = crash(watchedCluster(), 2).pass(130).log.recorder.finished
    if (record === undefined) throw new Error('no incident')
    const [from, until] = [record.from, record.from + 60_000]
    const period = { id: '3', reason: 'not_writing', from } as const
    const earlier = { ...record, until, losses: [], degraded: [hasRecovered ? { ...period, until } : period] }
    const current = { ...record, from: until, until: undefined, losses: [], degraded: [{ ...period, from: until }] }
    expect(continuedRecords([earlier], current)).toHaveLength(count)
  })

  it.each([
    ['continues an outage in which the same broker exited without a known cause', true, 1],
    ['does not continue such an exit if clients did not notice, because it may have been planned', false, 0],
  ])('%s', (_, isDisruptive, count) => {
    const exitAt = (at: number) => ({
      ...recordOf([], {
        losses: [crashOf(2, at, at + 30, { cause: 'unknown', reason: 'too_many_files' })],
        isDisruptive,
      }),
      ...span(at, at + 40),
    })
    expect(continuedRecords([exitAt(0)], exitAt(116))).toHaveLength(count)
  })

  it('does not call a server removed that is in the cluster again', () => {
    const cluster = watchedCluster().kill(1).pass(20)
    const pass = (...servers: readonly EnsembleServer[]) => {
      for (let i = 0; i < 6; i++) cluster.pass(1).store.receives('zookeeper', ensemble(...servers))
      return cluster.log.recorder.current?.losses.find(({ kind }) => kind === 'zookeeper')
    }
    pass(leads(2), follows(), follows())
    pass(leads(1), follows(), dead())
    expect(pass(leads(1), follows())).toMatchObject({ isRemoved: true })
    expect(pass(leads(2), follows(), follows())).toMatchObject({
      isRemoved: undefined,
      backAt: expect.any(Number) as unknown,
    })
  })

  it('includes a degraded broker', () => {
    const { store } = watchedCluster()
    const recorder = new IncidentRecorder()
    for (let second = 0; second < 3; second++) {
      const before = store.state
      recorder.observe(withSymptoms(store.tick(1_000), { degraded: { 2: 'not_writing' } }), before)
    }
    expect(recorder.incidents()).toMatchObject([
      { title: 'Broker 2 was not writing', servers: [{ id: '2', cause: 'not_writing' }] },
    ])
  })
})

describe('the impact', () => {
  it('of three brokers that die one after another', async () => {
    const cluster = allDie(watchedCluster()).pass(61).start(1, 2, 3).pass(100)
    const incident = newest(cluster)
    expect(cluster.incidents).toHaveLength(1)
    expect(incident.worst?.text).toBe('All 3 brokers down for 91 s')
    expect(incident.topics.map(({ topic }) => topic)).toEqual(['orders', 'logs', '__consumer_offsets'])
    for (const [topic, seconds] of cluster.truth) expect(cluster.secondsOf(topic)).toBe(seconds)
    await expect(`${JSON.stringify(incident, undefined, 1)}\n`).toMatchFileSnapshot('__snapshots__/total-outage.txt')
  })

  it('is labelled with its range in the timeline row once the number of partitions has varied', () => {
    const cluster = watchedCluster().kill(1).kill(2).pass(10)
    const label = () =>
      newest(cluster)
        .lanes.find(({ kind }) => kind === 'writes')
        ?.segments.at(-1)?.label
    expect(label()).toBe('3 partitions')
    cluster.pass(15)
    expect(label()).toBe('2 to 3 partitions')
  })

  it('of a stall counts from the first uncommitted record, and not from its detection', () => {
    const cluster = watchedCluster()
    cluster.isStalled = true
    cluster.pass(20).isStalled = false
    expect(newest(cluster.pass(5))).toMatchObject({
      kind: 'outage',
      topics: [{ topic: 'orders', unwritableMs: 20_000, unreadableMs: 0 }],
    })
  })

  it('of a stall after a failover ends between the two polls, and not when it is detected', () => {
    const cluster = watchedCluster().kill(2).pass(10)
    cluster.isStalled = true
    cluster.pass(15).isStalled = false
    expect([cluster.pass(5).truth.get('orders'), cluster.secondsOf('orders')]).toEqual([25, 24.5])
  })

  it('of a KRaft follower that fetches before it answers ends with the stall, and begins anew with the next fault', () => {
    const cluster = Object.assign(new WatchedCluster(), { isKraft: true }).pass(15)
    Object.assign(cluster, { hidden: [2], hiddenBy: 'refused', isStalled: true }).pass(12).isStalled = false
    expect(cluster.pass(10).secondsOf('orders')).toBe(11.5)
    expect(cluster.kill(1).pass(6).secondsOf('orders')).toBe(16.5)
  })

  it('of a KRaft follower that fetches before it answers begins anew when another follower fails', () => {
    const cluster = Object.assign(new WatchedCluster(), { isKraft: true }).pass(15)
    Object.assign(cluster, { hidden: [2], hiddenBy: 'refused', isStalled: true }).pass(12).isStalled = false
    expect(cluster.pass(10).kill(3).pass(6).secondsOf('orders')).toBe(16.5)
  })

  it.each([
    ['ends when a follower has caught up', false, 7, 0],
    ['is cut by no more than the delay of Metadata, as an idle follower only seems to have caught up', true, 7, -0.5],
    ['is too long by the rest of a longer delay', false, 10, 2.5],
  ])('under min ISR before Kafka 2.7 %s', (_, isIdle, isrDelaySeconds, errorSeconds) => {
    const cluster = Object.assign(new WatchedCluster(), { isIdle, isrDelaySeconds }).pass(15)
    cluster.stop(2).stop(3).pass(20).start(2, 3).pass(30)
    expect(cluster.secondsOf('orders') - (cluster.truth.get('orders') ?? 0)).toBe(errorSeconds)
    expect(newest(cluster).notes.join()).toContain('is an estimate')
  })

  it('of a clean stop does not include the wait for new metadata', () => {
    const cluster = watchedCluster()
    cluster.store.receives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
    expect(newest(cluster.stop(2).pause(2).pass(10))).toMatchObject({ kind: 'maintenance', topics: [] })
  })

  it('is not counted if only the exporter was cut off', () => {
    const incident = newest(hide(watchedCluster(), [1, 2, 3], 90))
    expect(incident).toMatchObject({ topics: [], impact: undefined, worst: undefined, isLowerBound: true })
    expect(incident.lanes.find(({ kind }) => kind === 'writes')?.segments.map(({ state }) => state)).not.toContain(
      'critical',
    )
  })

  it('of a power failure is counted once Kafka confirms it', () => {
    const cluster = watchedCluster().kill(1, 'timeout').kill(2, 'timeout').kill(3, 'timeout').pass(60)
    expect(newest(cluster)).toMatchObject({ kind: 'unconfirmed', topics: [] })
    cluster.start(1).pass(5).start(2, 3).pass(10)
    expect(newest(cluster)).toMatchObject({ kind: 'outage', isLowerBound: false })
    expect(cluster.secondsOf('orders')).toBe(cluster.truth.get('orders'))
  })

  it('lists a hundred topics, and counts the others', () => {
    const topics = Object.fromEntries(
      Array.from({ length: 250 }, (_, i) => [`t${i}`, { replicas: [1, 2, 3], minIsr: i === 200 ? 3 : 2 }]),
    )
    const incident = newest(crash(watchedCluster(topics), 1))
    expect([incident.topics.length, incident.moreTopics, incident.topics[0]?.topic]).toEqual([100, 150, 't200'])
  })
})

describe('the counter, the failovers and the incident give one duration', () => {
  const stall = (cluster: WatchedCluster, seconds: number): WatchedCluster =>
    Object.assign(Object.assign(cluster, { isStalled: true }).pass(seconds), { isStalled: false })
  const oneTopic = { orders: { replicas: [1, 2, 3], minIsr: 2 } }

  it.each<[why: string, story: (cluster: WatchedCluster) => unknown, seconds: number, inFailovers: number]>([
    ['a stall without a failover', (c) => stall(c, 10), 10, 0],
    ['a crash', (c) => c.kill(1).pass(25).start(1), 18, 18],
    ['a stall that ends with the crash of a broker', (c) => stall(c, 35).kill(1).pass(25).start(1), 53, 53],
    ['a stall that outlasts the failover', (c) => stall(c.kill(2).pass(17).start(2), 30), 47, 47],
    ['a stall that was over before the crash', (c) => stall(c, 10).pass(5).kill(1).pass(25).start(1), 28, 18],
    [
      'a stall that is detected after a later fault has opened the incident',
      (c) => stall(stall(c, 1).handOver(3), 9),
      10,
      0,
    ],
    [
      'a stall that outlasts a false alarm',
      (c) => {
        stall(c, 10).hidden = [3]
        stall(c, 10).hidden = []
        stall(c, 10).kill(1).pass(25).start(1)
      },
      48,
      48,
    ],
    ['two failovers that overlap', (c) => c.kill(1).pass(30).kill(2).pass(30).start(1, 2), 52, 52],
    [
      'a late ISR',
      (c) => Object.assign(c, { isrDelaySeconds: 7 }).pass(2).stop(2).stop(3).pass(20).start(2, 3),
      24,
      24,
    ],
  ])('%s', (_, story, seconds, inFailovers) => {
    const cluster = watchedCluster(oneTopic)
    const counted: number[] = []
    cluster.store.store.subscribe(({ ledger }) => counted.push(unwritableSecondsOf(ledger, 'orders')))
    story(cluster)
    const { ledger, failovers } = cluster.pass(20).store.state
    expect(counted).toEqual(counted.toSorted((a, b) => a - b))
    expect({
      topic: counted.at(-1),
      partitions: ledger.partitionSeconds.unwritable,
      incident: cluster.secondsOf('orders'),
      failovers: failovers.records.reduce((sum, { cost }) => sum + cost.unwritableMs / 1_000, 0),
    }).toEqual({ topic: seconds, partitions: seconds, incident: seconds, failovers: inFailovers })
  })
})

describe("the exporter's absence", () => {
  it.each<[why: string, away: (cluster: WatchedCluster) => unknown, missedSeconds: number]>([
    ['a short restart is bridged', (c) => c.restartExporter(() => c.pause(4)), 0],
    ['a short pause is bridged', (c) => c.pause(30), 0],
    ['a long restart is not counted', (c) => c.restartExporter(() => c.pause(299)), 300],
  ])('%s, and marked', async (_, away, missedSeconds) => {
    const cluster = allDie(watchedCluster())
    const { id } = newest(cluster)
    await away(cluster)
    cluster.pass(20).start(1, 2, 3).pass(20)
    expect(cluster.incidents).toMatchObject([{ id, isLowerBound: true, servers: [{}, {}, {}] }])
    // A restarted exporter has a second gap, from the first broker's return until the first metadata.
    const [, ...laterGaps] = newest(cluster).gaps.map(({ from, until = Infinity }) => until - from)
    expect(newest(cluster).gaps).not.toEqual([])
    expect([[], [1_000]]).toContainEqual(laterGaps)
    expect(newest(cluster).worst?.text).toMatch(
      missedSeconds === 0 ? /^All 3 brokers down for at least/ : /for at least/,
    )
    expect(cluster.secondsOf('orders')).toBe((cluster.truth.get('orders') ?? 0) - missedSeconds)
  })

  describe.each<[how: string, away: (cluster: WatchedCluster, meanwhile: () => unknown) => unknown]>([
    ['pause', (_, meanwhile) => meanwhile()],
    ['restart', (c, meanwhile) => c.restartExporter(meanwhile)],
  ])('the end after a long %s', (_how, away) => {
    it.each<[why: string, meanwhile: Play, after: Play, seconds: number, isUnseen: boolean]>([
      ['the broker recovered in the gap', (c) => c.start(2).pause(599), (c) => c.pass(20), 100, true],
      ['the broker is still down', (c) => c.pause(599), (c) => c.pass(8).start(2).pass(20), 712, false],
      ['the broker is still catching up', (c) => c.pause(599).start(2), (c) => c.pass(20), 704, false],
    ])('%s', async (_, meanwhile, after, seconds, isUnseen) => {
      const cluster = watchedCluster().kill(2).pass(101)
      await away(cluster, () => meanwhile(cluster))
      after(cluster)
      const { from, until = Infinity, notes } = newest(cluster)
      expect((until - from) / 1_000).toBe(seconds)
      expect(notes.some((note) => note.includes('while the exporter was away'))).toBe(isUnseen)
    })
  })

  it('is not counted as impact if only leaders and ISRs changed during it', () => {
    const cluster = watchedCluster().kill(1).kill(2).pass(10).pause(29).pass(20).start(1, 2).pass(20)
    expect(cluster.secondsOf('orders')).toBe((cluster.truth.get('orders') ?? 0) - 30)
  })

  it('is not bridged if one outage may have ended in it and another begun', async () => {
    const cluster = watchedCluster().kill(1).pass(10)
    await cluster.restartExporter(() => cluster.pause(25).kill(2).pause(2))
    cluster.pass(20).start(1, 2).pass(20)
    expect(cluster.secondsOf('orders')).toBeLessThanOrEqual(cluster.truth.get('orders') ?? 0)
    expect(newest(cluster).isLowerBound).toBe(true)
  })

  it('is not bridged on the metadata from before a pause', () => {
    const cluster = watchedCluster().kill(1).pass(8).pause(11).pass(10)
    expect(cluster.secondsOf('orders')).toBeLessThan(cluster.truth.get('orders') ?? 0)
  })

  it('between a recovery and a relapse is marked', async () => {
    const cluster = watchedCluster().kill(1).pass(25).start(1).pass(7)
    expect(newest(cluster).until).toBeDefined()
    await cluster.restartExporter(() => cluster.pause(4))
    expect(cluster.pass(2).kill(2).pass(10).incidents).toMatchObject([{ isLowerBound: true, gaps: [{}] }])
  })

  it('for days is no calm time', () => {
    const cluster = watchedCluster()
    const resumedAt = cluster.store.pass(3 * 86_400_000).now.wall
    expect(cluster.pass(2).log.recorder.recordedSince).toBe(resumedAt)
  })

  it('does not stretch an incident that ended meanwhile', async () => {
    const cluster = watchedCluster().kill(1).pass(30)
    await cluster.restartExporter(() => cluster.start(1).pause(7_200))
    const { from, until = Infinity, isLowerBound } = newest(cluster.pass(20))
    expect([cluster.incidents.length, until - from, isLowerBound]).toEqual([1, 29_000, true])
  })

  it('at the beginning makes the figures lower bounds', () => {
    const cluster = new WatchedCluster().kill(1).pause(30).pass(10)
    expect(newest(cluster)).toMatchObject({ isLowerBound: true, dataLoss: { state: 'unknown' } })
  })

  it('does not include a crash right after the first healthy polls', () => {
    expect(newest(new WatchedCluster().pass(3).kill(1).pass(10))).toMatchObject({ isLowerBound: false, notes: [] })
  })

  it('leaves a hole in the lanes, which survive the restart', async () => {
    const cluster = watchedCluster()
    await cluster.restartExporter(() => cluster.pause(59))
    const lanes = cluster.pass(10).log.recorder.lanes(600_000, cluster.store.now.wall)
    const [before, after] = lanes[0]?.segments ?? []
    expect(lanes.map(({ name }) => name)).toEqual(['broker 1', 'broker 2', 'broker 3', 'writes'])
    expect((after?.from ?? 0) - (before?.until ?? 0)).toBe(60_000)
  })

  it('is not invented when the system clock is set back', () => {
    const cluster = watchedCluster().kill(1).pass(10)
    cluster.store.setClock(-3_600_000)
    const { from, until = 0, gaps, servers } = newest(cluster.pass(15).start(1).pass(10))
    expect([until - from, gaps.length, servers.length, cluster.secondsOf('orders')]).toEqual([29_000, 0, 1, 18])
  })
})

describe('data loss', () => {
  it('is reported with its topics', () => {
    const log = twoReplicas()
    const recorder = recorderOf(log.store)
    divergedLogs(log.poll()).start(1).poll().elect(1).poll()
    expect(recorder.incidents()).toMatchObject([
      { kind: 'outage', dataLoss: { state: 'lost', records: 500, topics: [{ records: 500 }] } },
    ])
  })

  it('is unknown if the check does not run', () => {
    expect(newest(crash(watchedCluster(), 1)).dataLoss.state).toBe('unknown')
  })
})

describe('a broker that stops responding while another topic takes no writes', () => {
  const stopped = (): WatchedCluster =>
    watchedCluster({ orders: { replicas: [3, 1, 2], minIsr: 1 }, payments: { replicas: [2, 3], minIsr: 2 } })
      .stop(2)
      .pass(5)

  it.each<[why: string, play: Play]>([
    ['only the exporter times out', (c) => hide(c, [3], 25)],
    ['only the exporter is refused', (c) => hide(Object.assign(c, { hiddenBy: 'refused' }), [3], 25)],
    ['it has crashed', (c) => crash(c, 3)],
    ['it restarts within its session', (c) => c.kill(3).pass(8).start(3).pass(10)],
  ])('records for each topic the downtime that a producer saw if %s', (_, play) => {
    const cluster = stopped()
    play(cluster)
    const { truth, log } = cluster.start(2).pass(10)
    expect(newest(cluster).gaps).toEqual([])
    for (const topic of ['orders', 'payments']) {
      const seconds = truth.get(topic) ?? 0
      expect(cluster.secondsOf(topic)).toBe(seconds)
      expect(log.recorder.availability.report(topic)?.topics[0]?.unwritableMs).toBe(seconds * 1_000)
    }
  })
})

describe('retention', () => {
  it('an outage older than 30 days neither evicts a recent restart nor falls in the period reported as free of incidents', () => {
    const cluster = crash(watchedCluster(), 1).pass(20).restart(2).pass(130)
    const { recorder } = cluster.log
    const [outage, restart] = recorder.finished
    if (outage === undefined || restart === undefined) throw new Error('two incidents expected')
    const old = { ...outage, id: 'old', from: outage.from - retentionMs - 1, until: outage.from - retentionMs }
    const restarts = Array.from({ length: maxIncidentRecords - 1 }, (_, i) => ({ ...restart, id: `${i}` }))
    recorder.restore([old, ...restarts], { recordedSince: 0, sampledAt: cluster.store.now.wall, lanes: [] })
    expect(recorder.recordedSince).toBe(old.until)
    crash(cluster.pass(10), 3).pass(130)
    expect(recorder.finished[0]?.id).toBe('0')
  })

  it('keeps 30 days', () => {
    const cluster = crash(watchedCluster(), 1).pass(130)
    cluster.store.pass(retentionMs - 600_000)
    expect(cluster.pass(2).incidents).toHaveLength(1)
    cluster.store.pass(600_000)
    expect(cluster.pass(2).incidents).toEqual([])
  })

  it('keeps the history while the system clock is wrong by a year', () => {
    const cluster = crash(watchedCluster(), 1).pass(130)
    cluster.store.setClock(365 * 86_400_000)
    expect(cluster.pass(70).incidents).toHaveLength(1)
    cluster.store.pass(retentionMs)
    expect(cluster.pass(2).incidents).toEqual([])
  })

  it('drops restarts before outages if there are too many', () => {
    const cluster = crash(watchedCluster(), 1).pass(20).restart(2).pass(130)
    const { recorder } = cluster.log
    const [outage, restart] = recorder.finished
    if (outage === undefined || restart === undefined) throw new Error('two incidents expected')
    recorder.restore(
      [outage, ...Array.from({ length: maxIncidentRecords - 1 }, (_, i) => ({ ...restart, id: `${i}` }))],
      recorder.save(),
    )
    crash(cluster.pass(10), 3).pass(130)
    expect([recorder.finished.length, recorder.finished[0]]).toEqual([maxIncidentRecords, outage])
    expect(recorder.recordedSince).toBe(restart.until)
  })

  it('bounds the lanes of a broker that flaps', () => {
    const store = new TestStore().receives('topology', topology())
    const recorder = recorderOf(store)
    for (let i = 0; i < 600; i++)
      store.tick(1_000).receives('liveness', liveness({ 1: i % 2 ? down() : up(), 2: up(), 3: up() }))
    const [{ segments } = { segments: [] }] = recorder.lanes(3_600_000, store.now.wall)
    expect(segments.length).toBeGreaterThan(100)
    expect(segments.length).toBeLessThanOrEqual(200)
    expect(newest({ incidents: recorder.incidents() }).servers.length).toBeLessThanOrEqual(301)
  })
})

it('agrees with the model for any sequence of failures and restarts', async () => {
  const step = fc.record({
    act: fc.constantFrom('kill', 'kill', 'stop', 'start', 'start', 'start', 'restart exporter', 'pause exporter'),
    broker: fc.integer({ min: 1, max: 3 }),
    seconds: fc.integer({ min: 2, max: 45 }),
  })
  const property = fc.property(fc.array(step, { maxLength: 10 }), async (steps) => {
    const cluster = watchedCluster()
    let awaySeconds = 0
    const listed = new Set<string>()
    for (const { act, broker, seconds } of steps) {
      if (act === 'restart exporter') await cluster.restartExporter(() => cluster.pause(seconds))
      else if (act === 'pause exporter') cluster.pause(seconds)
      else if (cluster.isUp(broker) !== (act === 'start')) cluster[act](broker)
      if (act.endsWith('exporter')) awaySeconds += seconds + 1
      for (const { id } of cluster.pass(seconds).incidents) listed.add(id)
    }
    const incidents = cluster.start(1, 2, 3).pass(40).incidents.toReversed()

    for (const id of listed) expect(cluster.log.recorder.incident(id)).toBeDefined()
    incidents.forEach(({ from, until = Infinity, topics, lanes }, i) => {
      expect(until).toBeLessThanOrEqual(incidents[i + 1]?.from ?? cluster.store.now.wall)
      for (const { unwritableMs, unreadableMs } of topics) {
        expect(unreadableMs).toBeLessThanOrEqual(unwritableMs)
        expect(unwritableMs).toBeLessThanOrEqual(until - from)
      }
      const times = lanes.map(({ segments }) => segments.flatMap((segment) => [segment.from, segment.until ?? 0]))
      for (const ofLane of times) expect(ofLane).toEqual(ofLane.toSorted((a, b) => a - b))
    })
    for (const topic of ['orders', 'logs']) {
      const missed = (cluster.truth.get(topic) ?? 0) - cluster.secondsOf(topic)
      expect(missed).toBeGreaterThanOrEqual(0)
      expect(missed).toBeLessThanOrEqual(incidents.some(({ isLowerBound }) => isLowerBound) ? awaySeconds : 5)
    }
  })
  await fc.assert(property, { seed: 33, numRuns: 30 })
})
