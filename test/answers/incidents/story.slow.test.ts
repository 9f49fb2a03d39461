import { readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import {
  bounded,
  maxItems,
  totalOf,
  type DegradedPeriod,
  type IncidentRecord,
  type ServerFailure,
  type ImpactRun,
} from '../../../src/answers/incidents/record.ts'
import type { CauseKind } from '../../../src/answers/incidents/cause-kinds.ts'
import type { Category, Ending, Incident } from '../../../src/model/records/incident.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { crash, fault, noWrites, notWriting, span, stop, told } from './records.ts'
import { watchedCluster } from './watched-cluster.ts'

withoutDiskDeadlines()

const test = { ...span(0, 200), servers: ['broker 2'] }
const paused = crash(2, 0, 23, { cause: 'hung', hasEnded: false })

describe('the story', () => {
  it.each<[why: string, incident: Incident, category: Category, causes: CauseKind[], ending: Ending['kind']]>([
    ['a crash', told([noWrites(0, 9)], { losses: [crash(2, 0, 60)] }), 'failover', ['crash'], 'failover'],
    [
      'an ISR shrink ends a stall that has outlasted the return of another broker',
      told([noWrites(0, 9), noWrites(28, 39)], {
        losses: [crash(4, 0, 30)],
        faults: [fault('link_broken', [3, 1], 28, 200)],
        demotions: [9_000, 39_000],
      }),
      'outage',
      ['crash', 'link_broken'],
      'failover',
    ],
    ['a pause', told([noWrites(0, 9)], { losses: [paused] }), 'failover', ['hung'], 'failover'],
    [
      'all brokers at once',
      told([noWrites(0, 31)], { losses: [1, 2, 3].map((id) => crash(id, 0, 30)) }),
      'outage',
      ['crash'],
      'server_back',
    ],
    [
      'the restart after a disk failure is listed after it',
      told([noWrites(0, 30)], {
        faults: [fault('disk_failed', [3], 20, 47)],
        degraded: [notWriting(3, 1, 30)],
        losses: [stop(3, 47, 70)],
        demotions: [30_000],
      }),
      'outage',
      ['disk_failed', 'clean_stop'],
      'failover',
    ],
    [
      'a full disk ends the process',
      told([noWrites(0, 9)], { losses: [crash(3, 0, 60, { reason: 'disk_full' })] }),
      'outage',
      ['disk_full'],
      'failover',
    ],
    [
      'the kill after a hung disk is listed after it',
      told([noWrites(0, 49)], { degraded: [notWriting(3, 0, 40)], losses: [crash(3, 40, 90)] }),
      'outage',
      ['not_writing', 'crash'],
      'server_stopped',
    ],
    [
      'a cut link',
      told([noWrites(0, 20)], { faults: [fault('link_broken', [1, 2], 0, 21)] }),
      'outage',
      ['link_broken'],
      'fault_cleared',
    ],
    [
      'a lost quorum and what waits for it are consequences',
      told([noWrites(0, 9), noWrites(30, 95)], {
        losses: [crash(2, 0, 90), crash(3, 30, 90)],
        faults: [fault('quorum_lost', [1, 2, 3], 30, 88), fault('controller_down', [], 30, 88)],
        degraded: [notWriting(1, 31, 95)],
      }),
      'outage',
      ['crash', 'crash'],
      'quorum_back',
    ],
    [
      'a controller that does not act',
      told([noWrites(0, 60)], { faults: [fault('controller_down', [], 0, 59)] }),
      'outage',
      ['controller_down'],
      'fault_cleared',
    ],
    [
      'a raised min ISR, and a restart in vain',
      told([noWrites(0, 90)], { faults: [fault('min_isr_raised', [], 0, 90)], losses: [stop(1, 30, 50)] }),
      'outage',
      ['min_isr_raised', 'clean_stop'],
      'fault_cleared',
    ],
    [
      'an expired session',
      told([], {
        faults: [fault('session_expired', [2], 0, 40)],
        losses: [crash(2, 3, 40, { cause: 'unreachable', hasEnded: false })],
      }),
      'reduced_redundancy',
      ['session_expired'],
      'server_back',
    ],
    [
      'a restart with a wrong address',
      told([], { losses: [stop(3, 0, 90)], faults: [fault('address_wrong', [3], 20, 80)] }),
      'reduced_redundancy',
      ['clean_stop', 'address_wrong'],
      'server_back',
    ],
    [
      'an address that was wrong all along',
      told([noWrites(0, 9)], {
        losses: [crash(2, 0, 60)],
        faults: [{ ...fault('address_wrong', [3], 0, 300), isOlder: true }],
      }),
      'failover',
      ['crash'],
      'failover',
    ],
    [
      'two unrelated faults',
      told([noWrites(0, 9), noWrites(40, 70)], { losses: [crash(2, 0, 200)], degraded: [notWriting(1, 40, 70)] }),
      'outage',
      ['crash', 'not_writing'],
      'fault_cleared',
    ],
    ['no fault', told([noWrites(0, 30)]), 'outage', [], 'unknown'],
    [
      'a restart does not explain the stall before it',
      told([noWrites(0, 30)], { losses: [stop(1, 30, 50)] }),
      'outage',
      ['unknown', 'clean_stop'],
      'server_stopped',
    ],
    [
      'nor does a crash',
      told([noWrites(0, 39)], { losses: [crash(1, 30, 90)] }),
      'outage',
      ['unknown', 'crash'],
      'server_stopped',
    ],
    [
      'a removed broker',
      told([noWrites(10, 19)], { losses: [stop(4, 0, 99, { isSpare: true }), crash(1, 10, 90)] }),
      'failover',
      ['crash'],
      'failover',
    ],
    [
      'a restart in a turn, for which another broker waits',
      told([noWrites(0, 7)], {
        degraded: [notWriting(2, 0, 7)],
        losses: [stop(3, 7, 70, { isInTurn: true })],
        isDisruptive: false,
      }),
      'maintenance',
      ['clean_stop'],
      'server_back',
    ],
    [
      'a hung disk in a turn',
      told([noWrites(20, 45)], {
        degraded: [notWriting(2, 20, 45)],
        losses: [stop(3, 0, 70, { isInTurn: true })],
        isDisruptive: false,
      }),
      'outage',
      ['clean_stop', 'not_writing'],
      'fault_cleared',
    ],
    ['a test', told([noWrites(0, 9)], { test, losses: [crash(2, 0, 60)] }), 'failover_test', ['crash'], 'failover'],
    [
      'a test without a failover',
      told([noWrites(0, 61)], { test, losses: [crash(2, 0, 60)] }),
      'outage',
      ['crash'],
      'server_back',
    ],
    [
      'another crash in a test',
      told([noWrites(0, 9), noWrites(20, 29)], { test, losses: [crash(2, 0, 60), crash(1, 20, 60)] }),
      'outage',
      ['crash', 'crash'],
      'failover',
    ],
  ])('%s', (_, incident, category, causes, ending) => {
    expect([incident.category, incident.causes.map(({ kind }) => kind), incident.ending.kind]).toEqual([
      category,
      causes,
      ending,
    ])
  })

  it('says what is not known', () => {
    expect(told([noWrites(0, 30)]).title).toContain('cause not known')
    const { summary } = told([noWrites(0, 30)], {
      isStartSeen: false,
      losses: [crash(1, 0, 30, { cause: 'unknown', isFoundLost: true })],
    })
    expect(summary.impact).toContain('at least 30 s')
    expect(summary.cause).toContain('not known')
  })

  it('names request.timeout.ms only if connections stayed open', () => {
    const sentences = [paused, crash(2, 0, 23)].map((loss) => told([noWrites(0, 9)], { losses: [loss] }).summary.impact)
    expect(sentences.map((text) => text.includes('request.timeout.ms'))).toEqual([true, false])
  })

  it.each<[why: string, runs: ImpactRun[], worst: ReturnType<typeof span>]>([
    [
      'minutes without writes, not seconds offline',
      [{ ...noWrites(0, 10, 26), severity: 'unreadable' }, noWrites(0, 10, 56), noWrites(30, 217, 56)],
      span(30, 217),
    ],
    [
      'a total outage within a small one',
      [noWrites(0, 100, 1), noWrites(100, 160, 56), noWrites(160, 250, 1)],
      span(100, 160),
    ],
    ['minutes of one partition, not the failover before', [noWrites(0, 9, 56), noWrites(20, 280, 1)], span(20, 280)],
  ])('the worst moment is %s', (_, runs, worst) => {
    expect(told(runs).worst).toMatchObject(worst)
  })

  it('marks short-lived symptoms and advice as brief', () => {
    const advice = [
      { at: 0, text: 'Start.' },
      { at: 20_000, text: 'Check.' },
      { at: 25_000, text: 'Start.' },
      { at: 60_000, until: 62_000, text: 'Wait.' },
    ]
    const incident = told([], { advice, losses: [crash(2, 0, 60)], degraded: [notWriting(1, 20, 25)] })
    expect(incident.advice.map(({ isBrief }) => isBrief)).toEqual([undefined, true, true, true])
    expect(incident.servers.map(({ isBrief }) => isBrief)).toEqual([undefined, true])
  })

  it('keeps the total duration if there are more periods than it lists', () => {
    const { periods = [], unlistedMs = 0 } = bounded({
      periods: Array.from({ length: 150 }, (_, i) => span(2 * i, 2 * i + 1)),
    })
    expect([periods.length, totalOf(periods) + unlistedMs]).toEqual([maxItems.periods, 150_000])
  })

  it('is provisional until nothing can be added', () => {
    const cluster = watchedCluster().kill(2).pass(25).start(2).pass(10)
    expect(cluster.incidents).toMatchObject([{ isProvisional: true, category: 'failover' }])
    expect(cluster.pass(120).incidents).toMatchObject([{ isProvisional: true }])
    expect(cluster.pass(480).incidents).toMatchObject([{ isProvisional: false }])
  })

  it('is one outage for a crash loop, and the ids of the merged incidents still lead to it', () => {
    const cluster = watchedCluster()
    const crashOnce = (upSeconds: number) => cluster.kill(3).pass(7).start(3).pass(upSeconds).incidents
    const ids = [...crashOnce(150), ...crashOnce(30)].map(({ id }) => id)
    crashOnce(30)
    expect(crashOnce(30)).toMatchObject([{ category: 'outage', title: 'Broker 3 crashed 4 times', impactMs: 28_000 }])
    expect(ids.map((id) => cluster.log.recorder.incident(id)?.id)).toEqual([ids[1], ids[1]])
  })

  it.each([
    ['this release', []],
    [
      'a release that saved no periods, faults or tests',
      ['periods', 'stretches', 'unlistedMs', 'faults', 'test', 'demotions'],
    ],
  ])('is the same from a state file of %s', async (_, missing: string[]) => {
    const cluster = watchedCluster()
    cluster.log.recorder.beginTest([{ kind: 'broker', id: '2' }], cluster.store.now.wall)
    cluster.kill(2).pass(25).start(2).pass(10).log.recorder.endTest()
    cluster.pass(20).kill(1).pass(40).kill(2).pass(60).start(1, 2).pass(130)
    const stories = () =>
      cluster.incidents.map(({ category, title, summary, impactMs }) => ({ category, title, summary, impactMs }))
    const before = stories()
    expect(before).toMatchObject([{ category: 'outage', impactMs: 82_000 }, { category: 'failover_test' }])
    await cluster.restartExporter((path) => {
      const keys = new RegExp(`"(${missing.join('|')})":`, 'g')
      writeFileSync(path, readFileSync(path, 'utf8').replace(keys, '"unknown_$1":'))
    })
    expect(stories()).toEqual(before)
  })
})

it.each([
  [[1, 2], [], 'reduced_redundancy', /went down; then/],
  [[1, 2], ['2'], 'reduced_redundancy', /went down; then/],
  [[1, 2, 3], ['2', '3'], 'maintenance', /^Rolling restart/],
])('reports exits of ZooKeeper servers %j without turns, merged from %j, as %s', (ids, aliases, kind, title) => {
  const losses = ids.map((id) => crash(id, id * 40, id * 40 + 10, { kind: 'zookeeper', cause: 'unknown' }))
  const incident = told([], { losses, aliases })
  expect(incident.kind).toBe(kind)
  expect(incident.title).toMatch(title)
})

describe('a consequence', () => {
  const zookeeper = (id: number, at: number): ServerFailure =>
    crash(id, at, 280, { kind: 'zookeeper', cause: 'unknown' })
  const twoBrokers = [crash(1, 0, 280), crash(2, 30, 280)]
  const noQuorum: ImpactRun = { ...noWrites(120, 280, 1), severity: 'quorum_lost' }
  const allDown: ImpactRun = { ...noWrites(260, 280, 3), severity: 'all_brokers_down' }
  const underMinIsr = { wasUnderMinIsr: true, underMinIsrAt: 48_000 }

  it.each<[why: string, runs: ImpactRun[], changes: Partial<IncidentRecord>, cause: RegExp]>([
    [
      'follows the cause before it',
      [noQuorum],
      { ...underMinIsr, losses: [...twoBrokers, zookeeper(1, 120), zookeeper(2, 120)] },
      /broker 2 crashed, so partitions fell under [\w.]+\. Then, 90 s later, ZooKeeper [^,]+, so the quorum was lost\.$/,
    ],
    [
      'skips a cause that cannot bring it about',
      [],
      { ...underMinIsr, losses: [...twoBrokers, zookeeper(1, 40)] },
      /broker 2 crashed, so partitions [^,]+\. Then, 10 s later, ZooKeeper 1 went down\.$/,
    ],
    [
      'skips a broker that had recovered',
      [],
      { ...underMinIsr, losses: [crash(1, 0, 280), crash(2, 10, 25)] },
      /broker 1 crashed, so partitions [^,]+\. Then, 10 s later, broker 2 crashed\.$/,
    ],
    [
      'has no cause if an earlier release did not date it',
      [],
      { wasUnderMinIsr: true, losses: twoBrokers },
      /broker 2 crashed\. During the incident, partitions fell/,
    ],
    [
      'can be a total outage that is shorter than the worst moment',
      [allDown],
      { losses: [...twoBrokers, crash(3, 260, 280)] },
      /broker 3 crashed, so all brokers were down\.$/,
    ],
  ])('%s', (_, runs, changes, cause) => {
    expect(told([noWrites(0, 280), ...runs], changes).summary.cause).toMatch(cause)
  })
})

it('a listener that takes no new connections is an outage', () => {
  const { kind, summary } = told([], { faults: [fault('no_new_connections', [2], 0, 90)] })
  expect(kind).toBe('outage')
  expect(summary.impact).toMatch(/^New connections failed/)
})

it('repeated crashes are an outage and not a routine failover, however short each is', () => {
  expect(told([noWrites(0, 9), noWrites(40, 49)], { losses: [crash(3, 0, 20), crash(3, 40, 60)] }).category).toBe(
    'outage',
  )
})

it.each<[why: string, degraded: DegradedPeriod, foundAt: number, first: CauseKind]>([
  ['its own symptom, as its replicas left their ISRs', notWriting(2, 10, 40), 14, 'disk_failed'],
  ['it hung for a while', notWriting(2, 0, 40), 14, 'not_writing'],
  [
    'failed fetches from before the last poll',
    { ...notWriting(2, 0, 40), reason: 'not_replicating' },
    35,
    'not_replicating',
  ],
  ['the isolation of another broker', { ...notWriting(1, 0, 18), reason: 'isolated' }, 15, 'isolated'],
])('the first cause, if a failed disk is found after %s', (_, degraded, foundAt, first) => {
  const { causes } = told([noWrites(0, 40)], {
    degraded: [degraded],
    demotions: [(foundAt - 1) * 1_000],
    faults: [fault('disk_failed', [2], foundAt, 90)],
  })
  expect(causes[0]?.kind).toBe(first)
})

it('a fault that begins after an election is not an effect of the election, so the incident is not maintenance', () => {
  const facts = { losses: [stop(3, 0, 12)], faults: [fault('controller_down', [], 0, 2)], isDisruptive: false }
  expect(told([noWrites(8, 28)], { ...facts, degraded: [notWriting(1, 8, 28)] }).kind).toBe('outage')
})

it.each([
  ['its node', 'node1', 'maintenance'],
  ['another node', 'node2', 'reduced_redundancy'],
])('a voter that exits as a broker stops on %s', (_, host, kind) => {
  const voter = crash(1, 0, 20, { kind: 'zookeeper', cause: 'unknown', host: 'node1' })
  expect(told([], { losses: [voter, stop(1, 4, 20, { host })] }).kind).toBe(kind)
})

const stillDown = { backAt: undefined, overAt: undefined }

it.each([
  ['has not alerted yet', stop(3, 270, 0, stillDown), undefined, 'maintenance'],
  ['alerts', stop(3, 250, 0, stillDown), undefined, 'reduced_redundancy'],
  ['has a turn', stop(3, 250, 0, { ...stillDown, isInTurn: true }), undefined, 'maintenance'],
  ['is in sync within its turn', stop(3, 0, 20, { isInTurn: true, turnUntil: 60_000 }), 300_000, 'maintenance'],
  [
    'is out of sync for longer than its turn',
    stop(3, 0, 20, { isInTurn: true, turnUntil: 60_000, overAt: undefined }),
    undefined,
    'reduced_redundancy',
  ],
  ['is back only after its turn', stop(3, 0, 90, { isInTurn: true, turnUntil: 60_000 }), 300_000, 'reduced_redundancy'],
  ['has turned out to be a restart', stop(3, 100, 200), 300_000, 'maintenance'],
])('the kind of a clean stop that %s', (_, loss, until, kind) => {
  expect(told([], { losses: [loss], until }).kind).toBe(kind)
})

it('a broker that stalls writes and is then killed in its turn is no maintenance', () => {
  const facts = {
    losses: [crash(2, 7, 14, { isInTurn: true }), stop(1, 17, 23)],
    degraded: [notWriting(2, 0, 7)],
    isDisruptive: false,
  }
  expect(told([noWrites(0, 6)], facts).kind).toBe('outage')
})

const isolated = (id: number, from: number, until: number): DegradedPeriod => ({
  ...notWriting(id, from, until),
  reason: 'isolated',
})
const olderDisk = { ...fault('disk_failed', [2], 0, 90), isOlder: true }

it.each<[why: string, facts: Partial<IncidentRecord>, causes: CauseKind[]]>([
  [
    'an old fault that explains a crash',
    { faults: [olderDisk], losses: [crash(2, 3, 90), crash(1, 30, 90)] },
    ['disk_failed', 'crash', 'crash'],
  ],
  [
    'a fault that the exporter found at its start',
    { faults: [olderDisk], losses: [crash(1, 3, 90)], isStartSeen: false },
    ['disk_failed', 'crash'],
  ],
  [
    "a cut link before a third broker's disk",
    { faults: [fault('link_broken', [3, 4], 0, 90), fault('disk_failed', [1], 15, 90)] },
    ['link_broken', 'disk_failed'],
  ],
  [
    'a cut link before a crash at its end',
    { faults: [fault('link_broken', [3, 4], 0, 8)], losses: [crash(4, 8, 90)] },
    ['link_broken', 'crash'],
  ],
  [
    'a brief fault before two stops',
    { degraded: [isolated(3, 0, 8)], losses: [stop(3, 8, 90), stop(4, 19, 90)], demotions: [7_000, 18_000] },
    ['isolated', 'clean_stop', 'clean_stop'],
  ],
  [
    'a crash long before a failed disk',
    { losses: [crash(3, 6, 90)], faults: [fault('disk_failed', [1], 25, 90)] },
    ['crash', 'disk_failed'],
  ],
])('a later cause does not displace %s', (_, facts, causes) => {
  expect(told([noWrites(0, 8)], facts).causes.map(({ kind }) => kind)).toEqual(causes)
})

it('a restart stays a cause if a voter exited during it', () => {
  const voter = crash(3, 10, 90, { kind: 'zookeeper', cause: 'unknown' })
  const { causes } = told([noWrites(20, 50)], { losses: [stop(4, 0, 12), voter], degraded: [isolated(2, 20, 50)] })
  expect(causes.map(({ kind }) => kind)).toEqual(['clean_stop', 'down', 'isolated'])
})

it('a shutdown is not backdated to the time when the broker stopped responding', () => {
  const loss = stop(1, 0, 60, { hasEnded: false, neededAt: 15_000, givenUpAt: 17_000 })
  expect(told([noWrites(0, 17)], { losses: [loss] }).title).toBe(
    'Broker 1 stopped responding and later stopped cleanly',
  )
})

it.each([28, 90])('a link that fails from just after a restart until %i s is no maintenance', (until) => {
  const faults = [fault('session_expired', [1], 12, 12), fault('link_broken', [1, 2], 15, until)]
  const facts = { faults, losses: [stop(1, 0, 12, { isInTurn: true })], isDisruptive: false }
  expect(told([noWrites(15, 28)], facts).kind).toBe('outage')
})

it.each([
  [20, 'Restart of broker 3'],
  [90, 'Broker 3 was stopped and did not recover in time'],
])('the title of a restart of %i s in a turn of 60 s', (seconds, title) => {
  const losses = [stop(3, 0, seconds, { isInTurn: true, turnUntil: 60_000 })]
  expect(told([], { losses, until: 300_000 }).title).toBe(title)
})
