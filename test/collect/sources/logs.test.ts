import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { FactName } from '../../../src/model/view.ts'
import { emptyView } from '../../../src/model/view.ts'
import type { LogFollower, FollowerEvents, LinesSink, LogStream } from '../../../src/collect/logs/follow/follower.ts'
import { LogsSource, type LogsOptions } from '../../../src/collect/sources/logs.ts'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import type { LogParser, ParserOptions, ParserSink } from '../../../src/collect/logs/parse/parser.ts'
import { logEvent, logFile } from '../../../testbed/scenes/logs.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { running } from '../../support/restarts.ts'
import { exitOfBroker } from '../../../src/engine/questions/servers/exits.ts'

const stream = (id: number, path = '/logs/server.log'): LogStream => ({ id, path, component: 'kafka' })

/** Emits each line as an event named after the line. A line that ends in `+` is held until the next line. */
class FakeParser implements LogParser {
  isWaiting = false
  readonly isHolding = false
  readonly coverage = { timed: 0, recognized: 0, unreadable: 0, firstUnreadableLine: undefined }
  unreadable: string | undefined
  #pendingLine = ''
  readonly options: ParserOptions
  constructor(options: ParserOptions) {
    this.options = options
  }
  take(text: string, sink: ParserSink): void {
    for (const line of text.split('\n').slice(0, -1)) {
      this.flush(sink)
      if (line === 'defect') throw new Error('a defect')
      sink.line({ component: 'kafka', level: 'warn', at: now.wall, line: 1, text: line, source: '' })
      if (!line.endsWith('+')) this.#emit(line, sink)
      else [this.#pendingLine, this.isWaiting] = [line, true]
    }
  }
  flush(sink: ParserSink): void {
    if (!this.isWaiting) return
    this.isWaiting = false
    this.#emit(this.#pendingLine, sink)
  }
  unreadableReason(): string | undefined {
    return this.unreadable
  }
  #emit(line: string, sink: ParserSink): void {
    const severity = line.startsWith('noise') ? 'noise' : line.startsWith('major') ? 'major' : 'info'
    const at = now.wall + (line === 'hour ahead' ? 3_600_000 : 0)
    const component = line === 'zookeeper' ? 'zookeeper' : 'kafka'
    sink.event(logEvent(line, { severity, at, file: this.options.file, component }), '')
  }
}

const now = { mono: 5_000, wall: Date.UTC(2026, 10, 27) }

/** Runs one of the test's `steps` for each call of `read`. */
class FakeFollower implements LogFollower {
  readonly steps: ((sink: LinesSink) => void)[] = []
  readonly commits: (readonly number[])[] = []
  readonly events: FollowerEvents
  reads = 0
  closed = 0
  isHanging = false
  readonly isUntouched = (): boolean => false
  readonly asked: number[] = []
  file = logFile('/logs/server.log')
  onRead: () => void = () => undefined
  constructor(events: FollowerEvents) {
    this.events = events
  }
  read(bytes: number, signal: AbortSignal, sink: LinesSink): Promise<boolean> {
    this.asked.push(bytes)
    this.reads++
    this.onRead()
    if (this.isHanging) return new Promise((resolve) => signal.addEventListener('abort', () => resolve(false)))
    this.steps.shift()?.(sink)
    return Promise.resolve(this.steps.length > 0)
  }
  files() {
    return [this.file]
  }
  committed(waiting: ReadonlySet<number>): Promise<void> {
    this.commits.push([...waiting])
    return Promise.resolve()
  }
  close(): Promise<void> {
    this.closed++
    return Promise.resolve()
  }
}

function setup(createParser: LogsOptions['createParser'] = (options) => new FakeParser(options)) {
  const counters = new TestCounters()
  const busy = vi.spyOn(counters, 'busy')
  const triggered: FactName[] = []
  const parsers: FakeParser[] = []
  const poll = vi.fn()
  const warn = vi.fn()
  let follower: FakeFollower | undefined
  const source = new LogsSource({
    createFollower: (events) => (follower = new FakeFollower(events)),
    createParser: (options) => {
      const parser = createParser(options)
      if (parser instanceof FakeParser) parsers.push(parser)
      return parser
    },
    countable: [{ component: 'kafka', event: 'never_seen' }],
    timeZone: '+02:00',
    positions: '/positions.json',
    clock: () => now,
    alert: (name) => triggered.push(name),
    trigger: poll,
    counters,
    warn,
    pace: paceOf({}),
  })
  if (follower === undefined) throw new Error('no follower')
  const observe = () => source.observe(pollOf(emptyView))
  return { source, follower, counters, busy, triggered, parsers, poll, warn, observe }
}

const lines =
  (text: string, from = stream(1)) =>
  (sink: LinesSink) =>
    sink.lines(from, text)
const countsOf = (events: readonly { event: string; count: number }[]) =>
  Object.fromEntries(events.map(({ event, count }) => [event, count]))

// Freeze the clock, because a busy machine would reach the poll's time limits.
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

describe('the logs source', () => {
  it('counts lines and events, and reports 0 for an event that has not occurred', async () => {
    const { follower, observe } = setup()
    expect(countsOf((await observe()).events)).toEqual({ never_seen: 0 })
    follower.steps.push(lines('a\nb\n'), lines('a\nnoise\n'))
    const { events, lines: byLevel, newest, totalEvents: taken } = await observe()
    expect(countsOf(events)).toEqual({ never_seen: 0, a: 2, b: 1 })
    expect(byLevel.find(({ level }) => level === 'warn')).toMatchObject({ component: 'kafka', count: 4 })
    expect(byLevel.find(({ level }) => level === 'error')).toMatchObject({ component: 'kafka', count: 0 })
    expect(newest.map(({ event }) => event)).toEqual(['a', 'b', 'a'])
    expect(taken).toBe(3)
  })

  it('does not mutate a fact that it has returned', async () => {
    const { follower, observe } = setup()
    follower.steps.push(lines('a\n'))
    const first = await observe()
    follower.steps.push(lines('a\nb\n'))
    await observe()
    expect(countsOf(first.events)).toEqual({ never_seen: 0, a: 1 })
    expect(first.newest).toHaveLength(1)
  })

  it('creates a parser per file, with the path, the component and the time zone', async () => {
    const { follower, observe, parsers } = setup()
    follower.steps.push(lines('a\n'), lines('b\n', stream(2, '/logs/other.log')), lines('c\n'))
    const { newest } = await observe()
    expect(parsers.map(({ options }) => options)).toMatchObject([
      { file: '/logs/server.log', component: 'kafka', timeZone: '+02:00' },
      { file: '/logs/other.log', component: 'kafka', timeZone: '+02:00' },
    ])
    expect(newest.map(({ file }) => file)).toEqual(['/logs/server.log', '/logs/other.log', '/logs/server.log'])
  })

  it('counts two lines about the same occurrence as one event, even across a rotation', async () => {
    const { follower, observe } = setup(createParser)
    const fetch = (time: string, rest: string) =>
      `[2026-11-27 09:06:${time}] INFO [ReplicaFetcher replicaId=3, leaderId=1, fetcherId=0] Error ${rest}\njava.io.IOException: Connection refused\n`
    const sent =
      'sending fetch request (sessionId=1, epoch=1) to node 1: (org.apache.kafka.clients.FetchSessionHandler)'
    const answered = 'in response for fetch request (type=FetchRequest) (kafka.server.ReplicaFetcherThread)'
    const [rotated, next] = [stream(1), stream(2)]
    follower.steps.push(lines(fetch('03,072', sent), rotated), (sink) => sink.ended(rotated))
    follower.steps.push(lines(fetch('03,073', answered) + fetch('05,076', sent), next), (sink) => sink.quiet(next))
    // The same occurrence in another log counts separately.
    follower.steps.push(lines(fetch('03,073', answered), stream(3, '/logs/b2.log')), (sink) => sink.ended(stream(3)))
    await observe()
    expect(countsOf((await observe()).events)).toMatchObject({ kafka_fetch_session_error: 3 })
  })

  it('does not save a position after a fatal line until its event has been reported', async () => {
    const { source, follower, observe } = setup(createParser)
    const fatal = '[2026-11-27 09:06:03,072] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)'
    const after = async (step: (sink: LinesSink) => void) => {
      follower.steps.push(step)
      const { newest } = await observe()
      await source.committed()
      return [newest.length, follower.commits.length]
    }
    expect(await after(lines(`${fatal}\njava.io.IOException: no\n\tat a.B.c(B.java:1)\n`))).toEqual([0, 0])
    expect(await after((sink) => sink.quiet(stream(1)))).toEqual([1, 1])
  })

  it("keeps a broker's exit cause, however much other brokers log afterwards", async () => {
    const { follower, observe } = setup(createParser)
    const line = (rest: string): string => `[2026-11-27 09:06:03,072] ${rest}\n`
    const elsewhere = line('INFO [KafkaServer id=3] started (kafka.server.KafkaServer)')
    follower.steps.push(
      lines(line('INFO [KafkaServer id=2] shutting down (kafka.server.KafkaServer)')),
      lines(
        `${line('ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)')}java.lang.OutOfMemoryError: Java heap\n`,
      ),
      (sink) => sink.quiet(stream(1)),
      lines(elsewhere.repeat(5_000), stream(2, '/logs/other.log')),
    )
    let logs = await observe()
    while (logs.totalEvents < 5_002) logs = await observe()
    expect(logs.newest.slice(0, 3).map(({ event }) => event)).toEqual([
      'kafka_shutting_down',
      'kafka_fatal',
      'kafka_started',
    ])
    const { state } = running()
      .poll(5_000, { silent: { 2: 'refused' } })
      .receives('logs', logs)
    expect(exitOfBroker(state, 2)).toMatchObject({ cause: 'out_of_memory', detail: 'OutOfMemoryError: Java heap' })
    expect((await observe()).newest).toBe(logs.newest)
  })

  it('reports a file as down while its timestamps have no date', async () => {
    const { follower, counters, observe } = setup(createParser)
    const line = 'INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)'
    follower.steps.push(lines(`17:31:33.166 ${line}\n`))
    const [file] = (await observe()).files
    expect(file).toMatchObject({ up: false, failure: expect.stringContaining('no readable date') as string })
    await observe()
    expect(counters.failures).toHaveLength(1)
    follower.steps.push(lines(`2026-11-27 17:31:33.166 ${line}\n`))
    expect((await observe()).files).toMatchObject([{ up: true }])
  })

  it("reports a file as down until a line is recognized as Kafka's", async () => {
    const { follower, counters, observe } = setup(createParser)
    follower.steps.push(lines('2026-11-27 17:31:33,166 INFO shop.Cart - item added\n'.repeat(50)))
    const failure = expect.stringContaining('no line is recognized') as string
    expect((await observe()).files).toMatchObject([{ up: false, failure }])
    expect(counters.failures).toHaveLength(1)
    follower.steps.push(lines('2026-11-27 17:31:34,166 INFO kafka.log.Log - nothing to do\n'))
    expect((await observe()).files).toMatchObject([{ up: true }])
  })

  it('completes a line that may get a stack trace when the file goes quiet or ends', async () => {
    const { follower, observe, parsers } = setup()
    follower.steps.push(
      lines('a+\n'),
      lines('b+\n', stream(2)),
      (sink) => sink.quiet(stream(1)),
      (sink) => sink.ended(stream(2)),
      (sink) => sink.quiet(stream(3)),
    )
    const { newest } = await observe()
    expect(newest.map(({ event }) => event)).toEqual(['a+', 'b+'])
    follower.steps.push(lines('c\n', stream(2)))
    await observe()
    // The parser of an ended stream was discarded.
    expect(parsers).toHaveLength(3)
  })
})

describe('positions', () => {
  it('are committed only up to a line that is still incomplete', async () => {
    const { source, follower, observe } = setup()
    follower.steps.push(lines('a\n'), lines('b+\n', stream(2)))
    await observe()
    expect(follower.commits).toEqual([])
    await source.committed()
    follower.steps.push((sink) => sink.quiet(stream(2)))
    await observe()
    await source.committed()
    expect(follower.commits).toEqual([[2], []])
  })

  it('are not committed on close for lines that the store has not accepted', async () => {
    const { source, follower, observe } = setup()
    follower.steps.push(lines('a\n'))
    const polling = observe()
    const closing = source.close()
    expect(follower.closed).toBe(0)
    await Promise.all([polling, closing])
    expect(follower).toMatchObject({ closed: 1, commits: [] })
  })
})

describe('a backlog', () => {
  it('is read in slices that yield to the event loop, for a fraction of a second per poll', async () => {
    const { follower, observe, poll, busy } = setup()
    let iterations = 0
    let done = false
    const count = (): void => {
      iterations++
      if (!done) setImmediate(count)
    }
    setImmediate(count)
    for (let i = 0; i < 1_000; i++) follower.steps.push(lines('a\n'))
    follower.onRead = () => void vi.advanceTimersByTime(1)
    const { totalEvents: taken } = await observe()
    done = true
    expect(taken).toBe(250)
    expect(iterations).toBeGreaterThan(200)
    expect(busy).toHaveBeenCalledTimes(250)
    // The rest is left for the next poll, which is triggered immediately.
    expect(poll).toHaveBeenCalledTimes(1)
  })

  it('triggers no further poll once it is read completely', async () => {
    const { follower, observe, poll } = setup()
    follower.steps.push(lines('a\n'), lines('a\n'))
    await observe()
    expect(follower.reads).toBe(2)
    expect(poll).not.toHaveBeenCalled()
  })

  it("is abandoned on a hung disk, well before the poll's deadline", async () => {
    const { follower, observe } = setup()
    follower.isHanging = true
    const polling = observe()
    await vi.advanceTimersByTimeAsync(1_000)
    setFlagsFromString('--expose-gc')
    ;(runInNewContext('gc') as () => void)()
    await vi.advanceTimersByTimeAsync(1_000)
    expect((await polling).files).toHaveLength(1)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('is no longer read once the poll is aborted', async () => {
    const { source, follower } = setup()
    for (let i = 0; i < 10; i++) follower.steps.push(lines('a\n'))
    const aborter = new AbortController()
    follower.onRead = () => {
      if (follower.reads === 3) aborter.abort()
    }
    await source.observe({ signal: aborter.signal, view: emptyView })
    expect(follower.reads).toBe(3)
  })
})

describe('failures', () => {
  it('an unreadable file is counted as a failure', () => {
    const { follower, counters } = setup()
    follower.events.failed('/logs/server.log', { reason: 'auth', detail: 'permission denied' })
    expect(counters.failures).toEqual([['/logs/server.log', 'auth']])
  })

  it('an unwritable positions file is logged, and is not listed as a followed file', async () => {
    const { follower, observe, warn } = setup()
    follower.events.failed('/positions.json', { reason: 'closed', detail: 'no space left' })
    expect((await observe()).files).toEqual([logFile('/logs/server.log')])
    const message = 'the positions file cannot be written: a restart may skip or repeat log lines'
    expect(warn).toHaveBeenCalledWith(message, { detail: 'no space left' })
  })

  it('a warning from the follower is logged', () => {
    const { follower, warn } = setup()
    follower.events.warn('lines are lost', { lines: 3 })
    expect(warn).toHaveBeenCalledWith('lines are lost', { lines: 3 })
  })

  it('an exception in a parser fails the poll, but other files are still read', async () => {
    const { follower, observe } = setup()
    follower.steps.push(lines('a\ndefect\n'), lines('b\n', stream(2)))
    await expect(observe()).rejects.toThrow('a defect')
    expect(countsOf((await observe()).events)).toEqual({ never_seen: 0, a: 1, b: 1 })
  })
})

it("warns about a log in another time zone, even if ZooKeeper's log is in the configured zone", async () => {
  const { follower, observe, warn } = setup()
  const before = { ...now }
  for (let i = 0; i < 6; i++) {
    now.wall = before.wall + i * 10_000
    follower.steps.push(lines('hour ahead\nzookeeper\n'))
    await observe()
  }
  Object.assign(now, before)
  expect(warn.mock.calls).toEqual([
    [
      'log timestamps are in a different time zone: set --logs.time-zone',
      { file: '/logs/server.log', minutes: 60, in_use: '+02:00', fits: '+03:00' },
    ],
  ])
})

it('a fresh line about an outage triggers the sources that can confirm it', async () => {
  const { follower, observe, triggered } = setup()
  follower.steps.push(lines('a\n'))
  await observe()
  expect(triggered).toEqual([])
  follower.steps.push(lines('major\n'))
  await observe()
  expect(triggered).toEqual(['liveness', 'topology', 'zookeeper', 'quorum'])
})

describe('an error', () => {
  const outOfMemory = 'Terminating due to java.lang.OutOfMemoryError: Metaspace\n'
  const lineAt = (day: string): string => `[${day} 02:00:00,000] ERROR It broke (kafka.server.Any)\n`
  const whole = (text: string) => (sink: LinesSink) => {
    sink.lines(stream(1), text)
    sink.quiet(stream(1))
  }
  const yesterday = now.wall - 86_400_000

  it.each([
    ['is dated by its line', [lineAt('2026-11-26')], [yesterday]],
    ['is never dated in the future', [lineAt('2026-11-28')], [now.wall]],
    ['of the JVM is as old as its backlog', [lineAt('2026-11-26') + outOfMemory], [yesterday, yesterday]],
    ['of the JVM is otherwise dated now', [lineAt('2026-11-26'), outOfMemory], [yesterday, now.wall]],
  ])('%s', async (_, polls, times) => {
    const { follower, observe } = setup(createParser)
    for (const text of polls) {
      follower.steps.push(whole(text))
      await observe()
    }
    expect((await observe()).errors?.map(({ lastAt }) => lastAt)).toEqual(times)
  })
})
