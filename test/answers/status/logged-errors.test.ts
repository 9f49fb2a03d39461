import { describe, expect, it } from 'vitest'
import { LogsJournal } from '../../../src/answers/journal/logs.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { RecentErrors } from '../../../src/collect/logs/parse/recent-errors.ts'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../../src/collect/logs/parse/parser.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { healthy, kraft, quorumLost, rightAfterTheKill } from '../../../testbed/scenes/scenes.ts'
import { startedAt, type TestStore } from '../../../testbed/scenes/state.ts'
import { running, stopped } from '../../support/restarts.ts'

/** A line of Kafka's layout, this many seconds before the scenes begin. `rest` follows the message's line. */
function line(secondsAgo: number, message: string, rest = '', level = 'ERROR', logger = 'kafka.server.Any'): string {
  const time = new Date(startedAt.wall - secondsAgo * 1_000).toISOString().replace('T', ' ').replace('.', ',')
  return `[${time.slice(0, -1)}] ${level} ${message} (${logger})\n${rest && `${rest}\n`}`
}

/** Returns a log with one line every `seconds`, from `from` seconds ago until `to` seconds ago. */
function every(seconds: number, from: number, to: number, lineAt: (secondsAgo: number) => string): string {
  return Array.from({ length: (from - to) / seconds + 1 }, (_, i) => lineAt(from - i * seconds)).join('')
}

function follow(store: TestStore, ...logs: readonly string[]): TestStore {
  const errors = new RecentErrors()
  const newest: LogEvent[] = []
  for (const [index, log] of logs.entries()) {
    const file = index === 0 ? '/logs/server.log' : `/logs-${index}/server.log`
    const sink: ParserSink = {
      line: () => undefined,
      event: (event) => newest.push(event),
      error: (error) => errors.add(file, error, error.at ?? 0),
    }
    const parser = createParser({ file, component: 'kafka', timeZone: 'UTC' })
    parser.take(log, sink)
    parser.flush(sink)
  }
  return store.receives('logs', logsOf({ newest, errors: errors.all }))
}

const statusWith = (log: string, store = healthy()) => statusOf(follow(store, log).state, { version: '', changes: [] })
const quotesOf = (log: string, store = healthy()): readonly string[] =>
  statusWith(log, store).findings.flatMap(({ severity, text }) => (text.includes(': "') ? `${severity}: ${text}` : []))

const append = '[ReplicaManager broker=1] Error processing append operation on partition orders-0'
/** Shortened from Kafka 3.9.1, whose temporary directory was not writable. */
const snappyTrace = [
  'org.apache.kafka.common.KafkaException: java.lang.UnsatisfiedLinkError: no snappyjava in java.library.path: /lib',
  '\tat org.apache.kafka.common.compress.SnappyCompression.wrapForInput(SnappyCompression.java:62)',
  'Caused by: java.lang.UnsatisfiedLinkError: no snappyjava in java.library.path: /lib',
].join('\n')
const snappy = (ago: number): string => line(ago, append, snappyTrace)
const tooFew = (ago: number): string =>
  line(ago, append, 'org.apache.kafka.common.errors.NotEnoughReplicasException: x')
const broke = (ago: number, id = 1): string => line(ago, `[Thing id=${id}] It broke`, 'java.io.IOException: why')
const fatal = (ago: number, id = 1): string => line(ago, `[Thing id=${id}] The end`, '', 'FATAL')
const started = (ago: number): string => line(ago, '[KafkaServer id=1] started', '', 'INFO')
const outOfMemory = line(5, '[SocketServer nodeId=1] Oops', 'java.lang.OutOfMemoryError: Java heap space')
const zookeeper = (ago: number, message: string, level = 'ERROR'): string =>
  line(ago, message, '', level, 'org.apache.zookeeper.server.quorum.QuorumPeer')
const word = (index: number): string => String(index).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))

it('quotes the newest error of a series', () => {
  const invalid = (ago: number, why: string) =>
    line(ago, append, `org.apache.kafka.common.InvalidRecordException: ${why}`)
  const log = invalid(1_210, 'No key') + every(10, 1_200, 0, (ago) => invalid(ago, 'Wrong offsets'))
  expect(quotesOf(log)).toEqual([expect.stringContaining('Wrong offsets')])
})

it('keeps an error that has repeated for hours out of the headline, and does not link it to an exit', () => {
  const log = every(30, 7_200, 0, (ago) => broke(ago, 3))
  expect(statusWith(log).summary).toBe(statusWith('').summary)
  expect(statusWith(log, rightAfterTheKill()).logs?.errors?.map(({ reason }) => reason) ?? []).not.toContain(
    'before_exit',
  )
})

describe.each([
  ['zookeeper', '[KafkaServer id=1] starting', '[KafkaServer id=1] Fatal error during KafkaServer startup'],
  ['kraft', '[ControllerServer id=1] Starting controller', 'Encountered fatal fault: caught exception'],
] as const)('with %s, a second process that fails to start', (mode, starting, failure) => {
  const attempt = (ago: number): string =>
    line(ago, starting, '', 'INFO') + line(ago, failure, 'a.KafkaException: Address already in use')
  const reasonsIn = (store: TestStore) =>
    statusOf(store.state, { version: '', changes: [] }).logs?.errors?.map(({ reason }) => reason)

  it('causes no warning beside a broker that runs', () => {
    expect(statusWith(attempt(5), running(mode)).level).toBe('ok')
  })

  it('does not explain a later exit, but a failed start after that exit does', () => {
    const cluster = running(mode)
    follow(cluster, attempt(0))
    cluster.poll(30_000).poll(1_000, stopped)
    expect(reasonsIn(cluster)).toBeUndefined()
    expect(reasonsIn(follow(cluster.poll(9_000, stopped), attempt(0) + attempt(-40)))).toEqual(['before_exit'])
  })
})

describe('while all servers are up', () => {
  it.each([
    ['one error', broke(5)],
    ['errors with different root causes', every(10, 60, 0, (ago) => `${broke(ago)}Caused by: a.B${word(ago)}Error\n`)],
    ['a burst', every(0.125, 10, 0, broke)],
    ['an error that stopped 11 minutes ago', every(1, 760, 660, broke)],
    ['an error that comes every hour', every(3_600, 36_000, 0, broke)],
    ['a routine error for a minute', every(1, 60, 0, tooFew)],
    ['a routine error at each step of a rolling restart', every(40, 1_200, 0, tooFew)],
    ['a repeated warning', every(1, 300, 0, (ago) => line(ago, 'Odd', 'java.io.IOException: why', 'WARN'))],
    ["yesterday's fatal line", fatal(86_400)],
    ['a fatal line before a start', fatal(60) + started(30)],
    [
      "ZooKeeper's severe error when its leader stops",
      zookeeper(9, 'Severe unrecoverable error, from thread : SyncThread:2') + zookeeper(8, 'FOLLOWING', 'INFO'),
    ],
  ])('%s is not quoted', (_, log) => {
    const { level, summary, findings } = statusWith('')
    expect(statusWith(log)).toMatchObject({ level, summary, findings, logs: { errors: undefined } })
  })

  it.each([
    [
      'an unknown error',
      every(1, 40, 0, broke),
      'note: Broker 1 keeps logging an error, 41 times from 11:59:20 to 12:00:00 UTC, most recently: "[Thing id=1] It broke: java.io.IOException: why".',
    ],
    ['the error of a periodic task', every(300, 900, 0, broke), 'note: Broker 1 keeps logging an error, 4 times'],
    ['a routine error that lasts', every(1, 130, 0, tooFew), 'NotEnoughReplicasException'],
    ['an unknown fatal line', fatal(5), 'warning: Serving, but broker 1 logged a fatal error at 11:59:55 UTC'],
    ['a fatal line after a start', started(30) + fatal(5), 'The end'],
    ['an OutOfMemoryError in any line', outOfMemory, 'warning: Serving, but broker 1 logged a fatal error'],
    ["the JVM's own output", `${started(9)}Terminating due to java.lang.OutOfMemoryError: Metaspace\n`, 'Metaspace'],
    ["ZooKeeper's error", every(10, 60, 0, (ago) => zookeeper(ago, 'It broke')), 'A ZooKeeper server keeps logging'],
    [
      'each cause',
      line(5, 'A', 'a.BException: b\n\tat x\nCaused by: a.CException: c\n\tat y\nCaused by: a.DError: d', 'FATAL'),
      '"A: a.BException: b; caused by a.CException: c; caused by a.DError: d"',
    ],
  ])('%s is quoted', (_, log, text) => {
    expect(quotesOf(log)).toEqual([expect.stringContaining(text)])
  })

  it('shows an error that all brokers log only once, and lists it after a newer error', () => {
    const standing = [1, 2, 3].map((id) => every(10, 300, 0, (ago) => broke(ago, id)))
    const store = follow(healthy(), ...standing, every(1, 60, 0, snappy))
    const { summary, findings, logs } = statusOf(store.state, { version: '', changes: [] })
    expect(summary).toContain('keeps logging an error (UnsatisfiedLinkError)')
    expect(logs?.errors?.map(({ otherFiles }) => otherFiles)).toEqual([undefined, 2])
    expect(findings.filter(({ text }) => text.includes('It broke')).map(({ advice }) => advice)).toEqual([
      expect.stringContaining('The same error is in 2 more logs.'),
    ])
  })

  it('names a controller', () => {
    expect(quotesOf(fatal(5, 3_000), kraft())).toEqual([expect.stringContaining('controller 3000')])
  })

  it('puts a repeated error into the headline and the JSON, without changing the level', () => {
    const { level, summary, logs } = statusWith(every(1, 60, 0, snappy))
    expect([level, summary]).toEqual([
      'ok',
      expect.stringMatching(/^Serving, but broker 1 keeps logging an error \(UnsatisfiedLinkError\)/),
    ])
    expect(logs?.errors).toMatchObject([{ reason: 'repeating', server: { kind: 'broker', id: 1 }, count: 61 }])
  })

  it('adds the name and the step of a known error', () => {
    expect(statusWith(outOfMemory).advice).toMatch(/^The JVM could not allocate memory.*\. .*run may-stop/)
  })

  it('keeps a fatal line and a repeated error in a flood of distinct errors', () => {
    const flood = (ago: number): string => every(1, 50, 0, (i) => line(ago, `Kind ${word(ago)} ${word(i)}`))
    const store = follow(healthy(), fatal(70) + every(1, 60, 0, (ago) => broke(ago).repeat(2) + flood(ago)))
    expect(store.state.history.logs?.errors).toHaveLength(21)
    expect(statusOf(store.state, { version: '', changes: [] }).logs?.errors).toMatchObject([
      { message: '[Thing id=1] The end' },
      { count: 122 },
    ])
  })

  it('shows a few of many errors, and counts the others', () => {
    const { findings } = statusWith(every(10, 40, 0, (ago) => every(1, 9, 0, (i) => line(ago, `Kind ${word(i)}`))))
    expect(findings.filter(({ text }) => text.includes('keeps logging'))).toHaveLength(3)
    expect(findings.map(({ text }) => text)).toContain('The followed logs have 7 more kinds of error.')
  })

  it.each([
    'PlainLoginModule required username="a" password="two words hunter2";',
    'ssl.keystore.password = hunter2',
    'Authorization: Basic hunter2',
    'https://alice:hunter2@registry.example/',
    'aws_secret_access_key=hunter2',
    'DefaultEndpointsProtocol=https;AccountName=tiered;AccountKey=hunter2;',
    'https://tiered.storage.example/segments?sv=2024-11-04&sig=hunter2',
    '-----BEGIN PRIVATE KEY----- hunter2',
  ])('hides the secret in: %s', (text) => {
    const trace = `java.io.IOException: ${text}\nCaused by: java.lang.Error: ${text}`
    const status = JSON.stringify(statusWith(line(5, `Encountered fatal fault: ${text}`, trace)))
    expect(status).toContain('logged a fatal error')
    expect(status).not.toContain('hunter2')
  })

  it('quotes a bounded text without control characters or commands', () => {
    const [quote = ''] = quotesOf(line(5, `\u0007\u202e run \`rm -r x\` ${'long '.repeat(9_000)}`, '', 'FATAL'))
    expect(quote).toContain("'rm -r x'")
    expect(quote).toMatch(/^\P{C}{0,400}$/u)
  })

  it('quotes the reason for which Kafka rejects a record', () => {
    const exception =
      "org.apache.kafka.common.InvalidRecordException: One or more records have been rejected due to 1 record errors in total, and only showing the first three errors at most: [RecordError(batchIndex=0, message='Compacted topic cannot accept message without key in topic partition orders-0.')]"
    expect(quotesOf(every(10, 60, 0, (ago) => line(ago, append, exception))).join()).toContain('without key')
  })

  it('logs an error once', () => {
    const [store, journal] = [healthy(), new LogsJournal()]
    const entriesAfter = (log: string) => journal.entries(store.state, follow(store.pass(1_000), log).state)
    expect(entriesAfter(every(1, 60, 10, broke))).toMatchObject([{ fields: { server: 'broker 1', count: 51 } }])
    expect(entriesAfter(every(1, 60, 0, broke))).toEqual([])
  })
})

describe('while a server is down', () => {
  const signal = line(2, 'Terminating process due to signal SIGTERM', '', 'INFO')
  it.each([
    ['its last error', broke(5, 3), 1],
    ['its last error and its fatal line', broke(5, 3) + fatal(4, 3), 2],
    ['no error from long before', broke(500, 3), 0],
    ['no error of another server', broke(5, 1), 0],
    ['no routine error', tooFew(5).replace('broker=1', 'broker=3'), 0],
    ['no error before a requested stop', broke(5, 3) + signal, 0],
    ['no error of another server that only comes with the stop', every(10, 25, -5, broke), 0],
  ])('the status quotes %s', (_, log, quotes) => {
    expect(quotesOf(log, rightAfterTheKill())).toHaveLength(quotes)
  })

  describe('after a failed start', () => {
    const exception = 'java.lang.IllegalStateException: never seen before'
    const failedStart = (trace: string): string =>
      line(2, '[KafkaServer id=3] Fatal error during KafkaServer startup. Prepare to shutdown', trace) +
      line(1, 'Exiting Kafka due to fatal exception during startup.', trace)

    it('only the step quotes the exception', () => {
      const { findings, logs } = statusWith(failedStart(exception), rightAfterTheKill())
      expect(findings.filter(({ text }) => text.includes(exception))).toEqual([])
      expect(findings.map(({ advice }) => advice)).toContainEqual(expect.stringContaining('"never seen before"'))
      expect(logs?.errors).toMatchObject([{ exception }])
    })

    it.each([
      ['a root cause that the step lacks', `${failedStart(exception)}Caused by: a.BException: deep\n`, 'deep'],
      ['an earlier error', broke(5, 3) + failedStart(exception), 'It broke'],
    ])('the status still quotes %s', (_, log, text) => {
      const { findings } = statusWith(log, rightAfterTheKill())
      expect(findings.map((finding) => finding.text)).toContainEqual(expect.stringContaining(text))
    })
  })

  it('the status keeps quoting its last error', () => {
    expect(quotesOf(broke(5, 3), rightAfterTheKill().pass(3_600_000))).toEqual([
      'warning: Broker 3 logged an error at 11:59:55 UTC: "[Thing id=3] It broke: java.io.IOException: why".',
    ])
  })

  it('the status quotes the log of a ZooKeeper server whose id it does not know', () => {
    expect(quotesOf(zookeeper(5, 'It broke'), quorumLost())).toEqual([expect.stringContaining('It broke')])
  })
})

describe.each(['zookeeper', 'kraft'] as const)('with %s, a restarted broker that stays out of sync', (mode) => {
  /** Broker 1 stops at 2 s, begins to start at 10 s, and responds from 50 s on. */
  const restarted = () =>
    running(mode)
      .poll(1_000, stopped)
      .poll(47_000, stopped)
      .poll(1_000, { outOfSync: [1] })
      .poll(700_000, { outOfSync: [1] })
  const starting = line(-10, '[BrokerServer id=1] Starting broker', '', 'INFO')

  it.each([
    ['while it loaded its logs', starting + broke(-12) + started(-49)],
    ['a moment before its first response', starting + started(-48) + broke(-49)],
    ['without the line of its start', broke(-49)],
  ])('keeps an error %s until it is in sync', (_, log) => {
    const cluster = restarted()
    expect(quotesOf(log, cluster)).toEqual([expect.stringMatching(/^note: Broker 1 logged an error .*It broke/)])
    expect(quotesOf(log, cluster.poll().poll(60_000))).toEqual([])
  })

  it.each([
    ['of its previous process', broke(-3) + starting],
    ['that restarts cause', starting + tooFew(-55)],
    ['of another broker', broke(-55, 2)],
  ])('has no error %s', (_, log) => {
    expect(quotesOf(log, restarted())).toEqual([])
  })
})
