import { describe, expect, it } from 'vitest'
import type { EventFields } from '../../../../src/model/facts/log-event.ts'
import type { TimedEvent, LogFileFacts, ParsedLogs } from '../../../../src/commands/analyze/parsed-logs.ts'
import { countUntil, between, lastUntil } from '../../../../src/commands/analyze/timeline/by-time.ts'
import { timelineOf } from '../../../../src/commands/analyze/timeline/timeline.ts'

type Line = readonly [at: number, file: string, event: string, fields?: EventFields]

let line = 0
const eventOf = ([at, file, event, fields = {}]: Line): TimedEvent => ({
  at: at * 1000,
  lastAt: at * 1000,
  repeats: 0,
  component: file.startsWith('zk') ? 'zookeeper' : 'kafka',
  level: 'info',
  event,
  class: 'failover',
  severity: 'major',
  fields,
  file,
  line: ++line,
  text: event,
})

/** The gaps between a file's lines. */
const silencesIn = (lines: readonly Line[], file: string): LogFileFacts['silences'] => {
  const times = lines.flatMap(([at, of]) => (of === file ? [at * 1000] : [])).sort((a, b) => a - b)
  return times.slice(1).map((to, index) => ({ from: times[index] ?? 0, to, line: 1, text: 'the last before' }))
}

const fileOf = (file: string, lastAt: number, lines: readonly Line[]): LogFileFacts => ({
  file,
  node: file.startsWith('zk') ? undefined : Number(file.at(-1)),
  myid: file.startsWith('zk') ? Number(file.at(-1)) : undefined,
  idFrom: 'lines',
  roles: [file.startsWith('zk') ? 'zookeeper' : file.startsWith('node') ? 'kraft' : 'broker'],
  version: undefined,
  clusters: [],
  peers: [],
  lines: 1000,
  bytes: 100_000,
  firstAt: 0,
  lastAt: lastAt * 1000,
  hasInfo: true,
  logsConnections: true,
  lastLine: { line: 1000, text: 'the last' },
  silences: silencesIn(lines, file),
  shiftMs: 0,
})

/** Logs that begin at 0 and end at 1000 s, unless `ends` says otherwise. */
const record = (lines: readonly Line[], ends: Readonly<Record<string, number>> = {}): ParsedLogs => ({
  files: [...new Set([...lines.map(([, file]) => file), ...Object.keys(ends)])].map((file) =>
    fileOf(file, ends[file] ?? 1000, lines),
  ),
  events: lines.map(eventOf).sort((a, b) => a.at - b.at),
})

const session = '0x1a'
const held: Line = [10, 'kafka1', 'zkc_session_established', { session }]
const stopped: readonly Line[] = [
  [100, 'kafka1', 'kafka_signal', { name: 'SIGTERM' }],
  [100.1, 'kafka1', 'kafka_shutting_down', { self: 1 }],
]
const eof: Line = [100, 'zk3', 'zk_cnxn_eof', { session }]
const expiry: Line = [116, 'zk3', 'zk_session_expired', { session, durationMs: 18_000 }]
const removed: Line = [116.1, 'kafka3', 'kafka_broker_failed', { peer: 1 }]
const readTimedOut: Line = [
  100,
  'zk3',
  'zk_learner_handler_error',
  { reason: 'java.net.SocketTimeoutException: Read timed out' },
]
const endOfFile: Line = [100, 'zk3', 'zk_learner_handler_error', { reason: 'java.io.EOFException' }]
const goodbye: Line = [100, 'zk3', 'zk_learner_goodbye', { address: '/10.0.0.1:33266' }]

const cases: readonly [
  what: string,
  lines: readonly Line[],
  ends: Readonly<Record<string, number>>,
  verdicts: readonly string[],
][] = [
  ['nothing but a start', [[10, 'kafka1', 'kafka_started', { self: 1 }]], {}, []],
  [
    'one failed connection',
    [[100, 'kafka2', 'kafka_fetch_session_error', { peer: 1, reason: 'disconnected' }]],
    {},
    [],
  ],
  ['a signal and a shutdown', [held, ...stopped, [102, 'kafka1', 'kafka_stopped', { self: 1 }]], {}, ['broker 1 stop']],
  ['a log that ends as its socket is closed', [held, eof, expiry, removed], { kafka1: 99 }, ['broker 1 crash']],
  [
    'a restart without a shutdown',
    [
      held,
      [20, 'kafka1', 'kafka_started', { self: 1 }],
      [200, 'kafka1', 'kafka_starting'],
      [203, 'kafka1', 'kafka_started', { self: 1 }],
    ],
    {},
    ['broker 1 crash'],
  ],
  [
    'a start after a shutdown is no crash',
    [
      held,
      ...stopped,
      [102, 'kafka1', 'kafka_stopped', { self: 1 }],
      [200, 'kafka1', 'kafka_starting'],
      [203, 'kafka1', 'kafka_started', { self: 1 }],
    ],
    {},
    ['broker 1 stop'],
  ],
  ['a fatal error before the shutdown', [held, [99.9, 'kafka1', 'kafka_fatal'], ...stopped], {}, ['broker 1 crash']],
  [
    'a node that keeps logging without a leader, while the others have one',
    [
      held,
      [11, 'zk3', 'zk_leading'],
      [11, 'zk1', 'zk_following'],
      [100, 'zk1', 'zk_follower_lost_leader', { reason: 'Read timed out' }],
      [100.1, 'zk1', 'zk_looking'],
      readTimedOut,
      goodbye,
      [106, 'kafka1', 'zkc_session_timed_out', { session }],
      expiry,
    ],
    {},
    ['zookeeper 1 cut', 'broker 1 cut'],
  ],
  [
    'a broker whose session timeout fired far too late',
    [
      [10, 'kafka1', 'zkc_session_established', { session, durationMs: 18_000 }],
      expiry,
      removed,
      [130, 'kafka1', 'zkc_session_timed_out', { session, durationMs: 31_000 }],
      [131, 'kafka1', 'kafka_broker_registered', { self: 1 }],
    ],
    {},
    ['broker 1 frozen'],
  ],
  [
    'a broker that fell silent while looking for ZooKeeper, which no peer noticed',
    [
      [10, 'kafka1', 'zkc_session_established', { session, durationMs: 18_000 }],
      [100, 'kafka1', 'zkc_reconnect'],
      [130, 'kafka1', 'zkc_connecting'],
      [131, 'kafka1', 'zkc_session_established', { session, durationMs: 18_000 }],
    ],
    {},
    ['broker 1 frozen'],
  ],
  [
    'a server that fell silent while looking for a leader, which no peer noticed',
    [
      [10, 'zk1', 'zk_following'],
      [90, 'zk1', 'zk_looking'],
      [100, 'zk1', 'zk_election_waiting', { durationMs: 3200 }],
      [130, 'zk1', 'zk_cnxn_not_running'],
      [131, 'zk1', 'zk_following'],
    ],
    {},
    ['zookeeper 1 frozen'],
  ],
  [
    'a server that fell silent in one file, but kept writing to another',
    [
      [10, 'zk1', 'zk_following'],
      [90, 'zk1', 'zk_looking'],
      [100, 'zk1', 'zk_election_waiting', { durationMs: 3200 }],
      ...[95, 100, 105, 110, 115, 120, 125, 130].map((at): Line => [at, 'zk-other1', 'anything']),
      [130, 'zk1', 'zk_cnxn_not_running'],
      [131, 'zk1', 'zk_following'],
    ],
    {},
    [],
  ],
  [
    'a server that logged again within its announced election timeout',
    [
      [10, 'zk1', 'zk_following'],
      [90, 'zk1', 'zk_looking'],
      [100, 'zk1', 'zk_election_waiting', { durationMs: 25_600 }],
      [125, 'zk1', 'zk_cnxn_not_running'],
      [126, 'zk1', 'zk_following'],
    ],
    {},
    [],
  ],
  [
    'a session that a minority leader expired, and that its broker used again',
    [held, expiry, [120, 'kafka1', 'zkc_session_established', { session }]],
    {},
    [],
  ],
  [
    'a server without a leader because the others had exited',
    [
      [11, 'zk3', 'zk_leading'],
      [11, 'zk1', 'zk_following'],
      [100, 'zk1', 'zk_follower_lost_leader', { reason: 'java.io.EOFException' }],
      [100.1, 'zk1', 'zk_looking'],
      [160, 'zk3', 'zk_started'],
      [161, 'zk3', 'zk_leading'],
      [161, 'zk1', 'zk_following'],
    ],
    {},
    ['zookeeper 3 ended'],
  ],
  ['an expired session without its broker\u2019s log', [eof, expiry], {}, ['client 0x1a crash']],
  [
    "a controlled shutdown request in the controller's log",
    [[100, 'kafka3', 'kafka_controlled_shutdown_req', { peer: 1 }], removed],
    {},
    ['broker 1 stop'],
  ],
  ['the controller removes a broker without a controlled shutdown', [removed], {}, ['broker 1 unknown']],
  ["a peer's socket closes", [endOfFile, goodbye], {}, ['zookeeper 10.0.0.1 ended']],
  ['a peer times out', [readTimedOut, goodbye], {}, ['zookeeper 10.0.0.1 silent']],
  [
    'a peer refuses connections',
    [[100, 'zk3', 'zk_peer_unreachable', { peer: 1, reason: 'Connection refused' }]],
    {},
    ['zookeeper 1 ended'],
  ],
  [
    'a peer has no route',
    [[100, 'zk3', 'zk_peer_unreachable', { peer: 1, reason: 'No route to host' }]],
    {},
    ['zookeeper 1 silent'],
  ],
  [
    'peers that are not yet started are not lost',
    [
      [10, 'zk3', 'zk_started'],
      [11, 'zk3', 'zk_peer_unreachable', { peer: 1, reason: 'Connection refused' }],
    ],
    {},
    [],
  ],
  [
    'a KRaft node that is fenced after its connections closed',
    [
      [100, 'node2', 'kafka_peer_disconnected', { peer: 1 }],
      [109, 'node2', 'kraft_broker_fenced', { peer: 1 }],
    ],
    {},
    ['node 1 crash'],
  ],
  [
    'a KRaft node that is fenced after time-outs',
    [
      [100, 'node2', 'kafka_peer_timed_out', { peer: 1 }],
      [100.2, 'node2', 'kafka_peer_disconnected', { peer: 1 }],
      [109, 'node2', 'kraft_broker_fenced', { peer: 1 }],
    ],
    {},
    ['node 1 silent'],
  ],
]

describe('the cause of a loss', () => {
  it.each(cases)('%s', (_what, lines, ends, verdicts) => {
    const { failovers } = timelineOf(record(lines, ends))
    const found = failovers.flatMap(({ losses }) =>
      losses.map(({ process, how }) => `${process.role} ${process.id ?? process.name} ${how}`),
    )
    expect(found).toEqual(verdicts)
  })
})

describe('the time of a loss', () => {
  it('ignores an idle connection that closed a minute earlier', () => {
    const lines: readonly Line[] = [
      held,
      [20, 'kafka1', 'kafka_started', { self: 1 }],
      [40, 'kafka2', 'kafka_peer_disconnected', { peer: 1 }],
      [100, 'kafka2', 'kafka_peer_disconnected', { peer: 1 }],
      [100.1, 'kafka2', 'kafka_peer_unreachable', { peer: 1 }],
      [200, 'kafka1', 'kafka_starting'],
      [203, 'kafka1', 'kafka_started', { self: 1 }],
    ]
    const { failovers } = timelineOf(record(lines))
    expect(failovers.map(({ from, until, how }) => [how, from, until])).toEqual([['crash', 100_000, 203_000]])
  })
})

// No line shows the broker's return.
describe('a broker that is fenced twice', () => {
  const fenced = (at: number, epoch?: number): Line => [
    at,
    'node2',
    'kraft_broker_fenced',
    epoch === undefined ? { peer: 1 } : { peer: 1, epoch },
  ]
  const seconds = (...lines: readonly Line[]): readonly number[] =>
    timelineOf(record(lines, { node2: 80_000 })).failovers.map(({ from }) => from / 1000)
  it('was lost once if it is fenced again while it starts', () => {
    expect(seconds(fenced(100, 10), fenced(170, 500))).toEqual([100])
  })
  it('was lost twice if that is hours later', () => {
    expect(seconds(fenced(3600, 10), fenced(72_000, 10))).toEqual([3600, 72_000])
    expect(seconds(fenced(3600, 10), fenced(72_000, 500))).toEqual([3600, 72_000])
  })
  it('was lost twice if the broker epoch is the same or not logged', () => {
    expect(seconds(fenced(100, 10), fenced(170, 10))).toEqual([100, 170])
    expect(seconds(fenced(100), fenced(170))).toEqual([100, 170])
  })
})

it('a fatal error is not reported as an unexplained crash', () => {
  const fatal: Line = [99.9, 'kafka1', 'kafka_fatal']
  expect(timelineOf(record([held, fatal, ...stopped])).failovers.map(({ title }) => title)).toEqual([
    'Broker 1 exited with a fatal error (see its log)',
  ])
})

describe('a process that exited while no peer was running', () => {
  const lives = (file: string, lastAt: number, startedAt: number): readonly Line[] => [
    [20, file, 'kafka_started'],
    [lastAt, file, 'kafka_isr_expand'],
    [startedAt, file, 'kafka_starting'],
    [startedAt + 10, file, 'kafka_started'],
  ]
  const begins = (missedAt: number): unknown =>
    timelineOf(
      record([
        ...lives('node1', 100, 130),
        ...lives('node2', 110, 200),
        [missedAt, 'node1', 'kafka_peer_disconnected', { peer: 2 }],
        [missedAt + 20, 'node1', 'kraft_broker_fenced', { peer: 2 }],
      ]),
    ).failovers.map(({ nodes, from, isFromLastLine }) => [...nodes, from / 1000, isFromLastLine])
  it('is dated by its last line, not by a peer that started later', () => {
    expect(begins(132)).toEqual([
      [1, 100, true],
      [2, 110, true],
    ])
  })
  it('is dated by a peer that had reached it before', () => {
    expect(begins(160)).toEqual([
      [1, 100, true],
      [2, 160, false],
    ])
  })
})

it('a crashed controller is inferred from its successor, which logs only its restart', () => {
  const { files, events } = record([
    [5, 'kafka2', 'kafka_controller_elected', { self: 2 }],
    [6, 'kafka2', 'kafka_broker_started', { self: 2, peer: 3 }],
    [100, 'kafka3', 'kafka_controller_elected', { self: 3 }],
    [140, 'kafka3', 'kafka_broker_started', { self: 3, peer: 2 }],
  ])
  const report = timelineOf({ files: files.map((file) => ({ ...file, logsConnections: false })), events })
  expect(report.failovers.map(({ title }) => title)).toEqual([
    'Broker 2 was already down when broker 3 became the controller',
  ])
})

it('the session of an unidentified client is dated by its expiry', () => {
  const { failovers } = timelineOf(record([expiry]))
  expect(failovers.map(({ scope, isFromLastLine }) => [scope, isFromLastLine])).toEqual([['client', false]])
})

describe('the lines of all KRaft nodes in one file, by time', () => {
  const summarize = (lines: readonly Line[]): Summary => {
    const all = record([[10, 'node1', 'kraft_raft_leader', { self: 1, leader: 1 }], ...lines])
    const { failovers, quorumGaps } = timelineOf({
      files: all.files.map((file) => ({ ...file, node: undefined })),
      // As if each line were repeated every second.
      events: all.events.map((event) => Object.assign(event, { repeats: 9, lastAt: event.at + 9000 })),
    })
    return [failovers.map(({ title }) => title), quorumGaps.length]
  }
  type Summary = readonly [titles: readonly string[], quorumGaps: number]
  const leaving: readonly Line[] = [
    [100, 'node1', 'kafka_shutting_down', { self: 2 }],
    [101, 'node1', 'kraft_broker_fenced', { self: 1, peer: 2 }],
    [102, 'node1', 'kafka_stopped', { self: 2 }],
  ]
  it('a node that logs a shutdown was stopped cleanly, unless a fatal error came first', () => {
    expect(summarize(leaving)[0]).toEqual(['Node 2 was stopped cleanly'])
    expect(summarize([[99.9, 'node1', 'kafka_fatal', { self: 2 }], ...leaving])[0]).toEqual([
      'Node 2 exited with a fatal error (see its log)',
    ])
  })
  it('members that miss a heartbeat still have a leader', () => {
    const follows: Line = [11, 'node1', 'kraft_raft_follower', { self: 2, leader: 1 }]
    const missed = [1, 2].map((self): Line => [100 + self, 'node1', 'kraft_heartbeat_lost', { self }])
    expect(summarize([follows, ...missed])).toEqual([[], 0])
  })
  it('a node that fails to connect to itself is not listed among the peers that missed it', () => {
    const missed = [1, 3].map((self): Line => [100 + self, 'node1', 'kafka_peer_unreachable', { self, peer: 3 }])
    expect(summarize(missed)[0]).toEqual(['Node 3 was unreachable from node 1 (cause unknown)'])
  })
})

it('a log gets a time zone note only if it is at least half an hour away from the others', () => {
  const notes = (laterAt: number): readonly string[] => {
    const { files, events } = record([], { kafka1: 10, kafka2: 30, kafka3: laterAt + 10 })
    const begins = [0, 20, laterAt]
    return timelineOf({ events, files: files.map((file, i) => ({ ...file, firstAt: (begins[i] ?? 0) * 1000 })) }).notes
  }
  expect(notes(40).join()).not.toContain('another outage')
  expect(notes(3600).filter((note) => note.includes('another outage'))).toEqual([expect.stringContaining('kafka3')])
})

describe('an expiry that only a partitioned ZooKeeper leader logged', () => {
  it('is no loss of a broker that keeps running with the session', () => {
    expect(timelineOf(record([held, expiry])).failovers).toEqual([])
  })
  it('is a loss if the broker learns of it', () => {
    const learned: Line = [130, 'kafka1', 'zkc_session_expired', { session }]
    expect(timelineOf(record([held, expiry, learned])).failovers.map(({ nodes }) => nodes)).toEqual([[1]])
  })
})

it('a server that restarts without a quorum and then crashes was lost twice', () => {
  const lines: readonly Line[] = [
    [50, 'zk1', 'zk_following'],
    [100, 'zk1', 'zk_process'],
    [101, 'zk1', 'zk_looking'],
    [300, 'zk1', 'zk_process'],
    [301, 'zk1', 'zk_looking'],
    [302, 'zk1', 'zk_following'],
  ]
  const losses = timelineOf(record(lines)).failovers.flatMap((incident) => incident.losses)
  expect(losses.map(({ backAt }) => backAt)).toEqual([101_000, 302_000])
})

describe('grouping into incidents', () => {
  const nodes = (lines: readonly Line[]): unknown =>
    timelineOf(record(lines)).failovers.map(({ scope, nodes: ids }) => [scope, ...ids])
  const lost = (at: number, peer: number): Line => [at, 'zk3', 'zk_sendworker_left', { peer }]
  it('joins the broker and the server of one node that exit within seconds', () => {
    expect(nodes([...stopped, lost(101, 1)])).toEqual([['node', 1]])
  })
  it('separates losses a minute apart, or on different nodes', () => {
    expect(nodes([...stopped, lost(160, 1)])).toEqual([
      ['broker', 1],
      ['zookeeper', 1],
    ])
    expect(nodes([...stopped, lost(101, 2)])).toEqual([
      ['broker', 1],
      ['zookeeper', 2],
    ])
  })
})

describe('the order of ZooKeeper and Kafka', () => {
  const elected = (at: number): Line => [
    at,
    'kafka3',
    'kafka_partition_online',
    { partition: 'a-0', leader: 2, epoch: 2, isr: [2] },
  ]
  const led: Line = [20, 'kafka1', 'kafka_leader_starts', { partition: 'a-0', epoch: 1, self: 1, isr: [1, 2] }]
  const order = (lines: readonly Line[]): string | undefined =>
    timelineOf(record(lines, { kafka1: 99 })).failovers[0]?.order?.text
  it('compares the end of the session with the first new leader, and warns if clock skew could matter', () => {
    expect(order([held, led, eof, expiry, elected(116.2)])).toMatch(
      /^ZooKeeper reacted first: .* 200 ms later \(measured across two/,
    )
    expect(order([held, led, eof, expiry, elected(118)])).toMatch(/^ZooKeeper reacted first: .* 2\.0 s later$/)
    expect(
      order([held, led, ...stopped, elected(101), [105, 'zk3', 'zk_session_close_submitted', { session }]]),
    ).toMatch(/^Kafka reacted first, 4\.0 s before/)
  })
  it('is omitted if either time is unknown', () => {
    expect(order([held, led, eof, expiry])).toBeUndefined()
  })
})

describe('lists sorted by time', () => {
  const list = [1, 2, 2, 5].map((at) => ({ at }))
  it.each([
    [0, 0, undefined],
    [1, 1, 1],
    [2, 3, 2],
    [4, 3, 2],
    [9, 4, 5],
  ])('at %i', (at, index, last) => {
    expect(countUntil(list, at)).toBe(index)
    expect(lastUntil(list, at)?.at).toBe(last)
  })
  it('between two times, both included', () => {
    expect(between(list, 2, 5).map(({ at }) => at)).toEqual([2, 2, 5])
    expect(between(list, 3, 4)).toEqual([])
  })
})
