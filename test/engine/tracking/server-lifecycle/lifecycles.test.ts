/** One lifecycle record decides a server's state for all outputs, so each case is checked through the outputs. */
import { describe, expect, it } from 'vitest'
import { failureRunsOf } from '../../../../src/engine/questions/servers/unstable.ts'
import { restoreTurn, savedTurn, saveTurn } from '../../../../src/answers/turns/saved-turns.ts'
import { exitOfServer, lifecycleOf } from '../../../../src/engine/questions/servers/exits.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import type { PodReport } from '../../../../src/model/facts/pod-state.ts'
import { dead, ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import type { LogFile } from '../../../../src/model/facts/logs.ts'
import { logFile, logsOf } from '../../../../testbed/scenes/logs.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'
import { parseText } from '../../../collect/logs/lines.ts'
import { statusIn } from '../../../support/outages.ts'
import { killed, Restarts, running, stopped } from '../../../support/restarts.ts'
import type { LoggedError } from '../../../../src/model/facts/log-errors.ts'
import { shownErrors } from '../../../../src/engine/questions/servers/logged-errors.ts'

const week = 7 * 86_400_000
const signal = 'INFO Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)'
const starting = 'INFO [BrokerServer id=1] Starting broker (kafka.server.BrokerServer)'
const started = 'INFO [KafkaServer id=1] started (kafka.server.KafkaServer)'
const failure = (error: string): string =>
  `ERROR [KafkaServer id=1] Fatal error during KafkaServer startup. Prepare to shutdown (kafka.server.KafkaServer)\n${error}`
const wrongSetting = failure('org.apache.kafka.common.config.ConfigException: No security protocol defined')
const locked = failure('org.apache.kafka.common.KafkaException: Failed to acquire lock on file .lock')
const damagedCheckpoint = `ERROR Error while reading checkpoint file /data/c (kafka.server.LogDirFailureChannel)
java.io.IOException: Malformed line in checkpoint file [/data/c]: x`
const allDirsFailed = 'ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)'
const attempting = { ...stopped, silent: { 1: 'hung' } } as const

/** Appends to the log of a host, or to a local one. */
function logs(
  cluster: Restarts,
  lines: readonly string[],
  { agoMs = 0, host }: { agoMs?: number; host?: string | undefined } = {},
): Restarts {
  const time = new Date(cluster.now.wall - agoMs).toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')
  const { events } = parseText(lines.map((line) => `[${time}] ${line}\n`).join(''), { file: `${host}:server.log` })
  const newest: LogEvent[] = [
    ...(cluster.state.history.logs?.newest ?? []),
    ...events.map((each) => ({ ...each, host })),
  ]
  const origins = ['kafka1', 'zk1'].map((name) => ({ name, host: name, isListed: false, up: true }))
  return cluster.receives('logs', logsOf({ newest, origins }))
}

const rowOf = (cluster: Restarts) =>
  statusIn(cluster)
    .nodes.flatMap(({ servers }) => servers)
    .find(({ name }) => name === 'broker 1')?.text
const actionsOf = (cluster: Restarts) => statusIn(cluster).nextSteps.map(({ action }) => action)
const mayStopText = (cluster: Restarts) => cluster.requests().mayStop(new URLSearchParams('broker=2'))?.text

function failsStarts(cluster: Restarts, line: string): Restarts {
  for (let i = 0; i < 4; i++)
    logs(cluster.poll(5_000, attempting), [
      starting,
      line,
      ...(line === damagedCheckpoint ? [allDirsFailed] : []),
    ]).poll(500, stopped)
  return cluster
}

describe.each(['zookeeper', 'kraft'] as const)('a failed start with %s', (mode) => {
  const failing = (line = wrongSetting) => failsStarts(running(mode).turn([1]).poll(500, stopped), line)

  it('is still reported in every output during the next attempt', () => {
    const cluster = logs(failing().poll(1_000, attempting), [starting])
    expect(rowOf(cluster)).toBe('cannot start: No security protocol defined. Another start has begun')
    expect(actionsOf(cluster)).toEqual(['repair', 'start'])
    expect(cluster.maintenance).toEqual([])
    expect(mayStopText(cluster)).toMatch(/^Not .*Broker 1 cannot start: No security protocol defined\./)
  })

  it('the advice is to let the next attempt finish if that attempt lasts', () => {
    const cluster = logs(failing().poll(1_000, attempting), [starting])
    expect(statusIn(cluster).advice).not.toContain('let the current start finish')
    expect(statusIn(cluster.poll(60_000, attempting)).advice).toContain('let the current start finish')
  })

  it('is still reported if its log lines are gone, as when its pod is replaced', () => {
    expect(rowOf(failing().receives('logs', logsOf()))).toMatch(/^cannot start: No security/)
  })

  it.each([
    ['a wrong setting is disproved', wrongSetting, []],
    ['a damaged checkpoint file is disproved', damagedCheckpoint, []],
    ['too little memory is not disproved', failure('java.lang.OutOfMemoryError: Java heap space'), [{ failures: 4 }]],
  ])('%s by a start that succeeds', (_, line, runs) => {
    expect(failureRunsOf(failing(line).state)).toMatchObject([{ failures: 4 }])
    expect(failureRunsOf(failing(line).poll(5_000).poll().state)).toMatchObject(runs)
  })

  it('whose cause may persist stays in the advice after the next start', () => {
    const cluster = failing(failure('java.lang.OutOfMemoryError: Java heap space')).poll(5_000).poll()
    expect(JSON.stringify(statusIn(cluster).findings)).toContain(
      'the cause of its last failure is fixed: out of memory',
    )
  })

  it('does not explain a kill just after the next start', () => {
    expect(exitOfServer(failing().poll(3_000).poll(500, killed).state, 'broker', 1)).toBeUndefined()
  })
})

describe.each([undefined, 'kafka1'])('an old line from %s', (host) => {
  const after = (lines: readonly string[], cluster = running()) =>
    logs(cluster, [started, ...lines], { agoMs: week, host })

  it('does not turn a kill during a turn into maintenance', () => {
    expect(after([signal]).turn([1]).poll(500, killed).poll(20_000, stopped).maintenance).toEqual([])
  })

  it.each([starting, locked])('does not hide a shutdown from may-stop (%#)', (line) => {
    const cluster = after([line]).poll(30_000)
    expect(outcome(cluster, 'broker=2')).toMatch(/^yes/)
    expect(outcome(logs(cluster, [signal], { host }).poll(100), 'broker=2')).toBe('unknown open-fault')
  })

  it('is not taken as the exit cause of a broker that was never seen to respond, but a recent line is', () => {
    const cluster = after([locked], new Restarts()).poll(500, stopped).poll(500, stopped)
    expect(actionsOf(cluster)).toEqual(['start'])
    expect(actionsOf(logs(cluster, [locked], { agoMs: 300_000, host }))).toEqual(['repair', 'start'])
  })
})

it.each([
  ['kafka1', 'cannot_start'],
  ['zk1', 'down'],
])('a failure of a broker 1 on the host %s leaves our broker 1 %s', (host, state) => {
  const cluster = logs(running().poll(500, stopped), [wrongSetting], { host })
  expect(lifecycleOf(cluster.state, 'broker', 1)?.state).toBe(state)
  const { wall } = cluster.now
  const error = {
    file: 'server.log',
    host,
    component: 'kafka',
    self: 1,
    level: 'fatal',
    message: 'Halting',
    firstAt: wall,
    lastAt: wall,
  } as LoggedError
  cluster.receives('logs', logsOf({ ...cluster.state.history.logs, errors: [error] }))
  expect(shownErrors(cluster.state).shown).toHaveLength(Number(host === 'kafka1'))
})

describe('a report of Kubernetes in a turn', () => {
  function isOomKilled(cluster: Restarts, id: string): Restarts {
    const { wall } = cluster.now
    const termination: PodReport = { cause: 'oom_killed', at: wall, startedAt: wall - 2_000, detail: 'OOMKilled' }
    const pod = {
      namespace: 'shop',
      name: 'p-0',
      servers: [id],
      restarts: 0,
      isRunning: false,
      isBackingOff: false,
      unreadySince: wall,
      termination,
      obstacle: undefined,
    }
    return cluster.receives('logs', logsOf({ origins: [{ name: 'p', host: 'p', isListed: false, up: true, pod }] }))
  }

  it("ends a broker's maintenance, and is still shown during the next start attempt", () => {
    const cluster = isOomKilled(running().turn([1]).poll(500, stopped).poll(30_000, stopped), '1')
    expect(cluster.maintenance).toEqual([])
    expect(rowOf(cluster.poll(5_000, attempting))).toBe('cannot start: OOMKilled (pod p-0). Another start has begun')
  })

  it("ends a ZooKeeper server's maintenance", () => {
    const cluster = running().receives('zookeeper', ensemble(follows(), leads(2), follows()))
    cluster.turn([{ kind: 'zookeeper', id: 'zk1:2181' }]).receives('zookeeper', ensemble(dead(), leads(1), follows()))
    expect(cluster.maintenance).toEqual(['zk1:2181'])
    expect(isOomKilled(cluster, 'zk1:2181').maintenance).toEqual([])
  })
})

describe('six minutes after a clean stop in a turn of 30 minutes', () => {
  async function stopsWith(query: string): Promise<Restarts> {
    const cluster = running().poll(30_000)
    expect(await cluster.requests().take(`broker=1&turn=30m${query}`)).toMatchObject({ answer: 'yes' })
    return cluster.poll(500, stopped)
  }

  it('the broker is in maintenance, and the status says where to look', async () => {
    const cluster = (await stopsWith('')).poll(360_000, stopped)
    expect(cluster.maintenance).toEqual([1])
    expect(statusIn(cluster).advice).toMatch(/Broker 1 has been down for over 6 min.*service's output/)
  })

  it.each<[string, (cluster: Restarts) => Restarts, number[]]>([
    ['shows no start', (cluster) => cluster.poll(360_000, stopped), []],
    ['has opened its port', (cluster) => cluster.poll(360_000, attempting), [1]],
    ['has logged its start', (cluster) => logs(cluster, [starting]).poll(360_000, stopped), [1]],
    ['has just started', (cluster) => logs(logs(cluster, [starting]).poll(360_000, stopped), [started]), [1]],
    ['dies in its starts', (cluster) => logs(logs(cluster, [starting]).poll(360_000, stopped), [starting]), []],
    ['catches up', (cluster) => cluster.poll(9_000, { outOfSync: [1] }).poll(360_000, { outOfSync: [1] }), [1]],
  ])('with start-within=5m, a broker that %s', async (_, happens, maintenance) => {
    expect(happens(await stopsWith('&start-within=5m')).maintenance).toEqual(maintenance)
  })

  it('after start-within, the step says where to look, and a note says how long the broker has been down', async () => {
    const { advice, findings } = statusIn((await stopsWith('&start-within=5m')).poll(360_000, stopped))
    expect(advice).toMatch(/^Start broker 1\. If broker 1 was started .* service's output/)
    expect(findings.map(({ text }) => text)).toContain('Broker 1 has been down for over 6 min.')
  })

  it('start-within is saved with the turn, and must be a time', async () => {
    const { state, now } = await stopsWith('&start-within=5m')
    const saved = state.turns.map((turn) => restoreTurn(savedTurn.parse(saveTurn(turn, state)), now.wall, now))
    expect(saved).toMatchObject([{ startWithinMs: 300_000 }])
    for (const time of ['soon', '0s'])
      expect(await running().requests().take(`broker=1&start-within=${time}`)).toBeUndefined()
  })
})

it.each(['hung', 'refused'] as const)('a signal still blocks other stops after a probe that was %s', (reason) => {
  const cluster = logs(running().poll(30_000), [started, signal]).poll(2_000, { silent: { 1: reason } })
  // Only the signal makes the answer unknown. The quiet minute after a hang alone would make it no.
  expect(outcome(cluster.poll(4_000).poll().poll(), 'broker=2')).toMatch(/^unknown open-fault/)
})

it('starts that died without a log line still count as failures after a start succeeds', () => {
  const cluster = running().poll(500, stopped)
  for (let i = 0; i < 3; i++) cluster.poll(5_000, attempting).poll(500, stopped)
  expect(failureRunsOf(cluster.poll(5_000).poll().state)).toMatchObject([{ failures: 3 }])
})

it('a broker that keeps responding long after its leadership handover counts as stopped cleanly', () => {
  const handedOver = { outOfSync: [1] }
  const cluster = running().turn([1]).poll().poll(500, handedOver).poll(14_000, handedOver)
  expect(cluster.poll(500, { ...killed, ...handedOver }).poll(14_000, stopped).maintenance).toEqual([1])
})

const completed = 'INFO [KafkaServer id=1] shut down completed (kafka.server.KafkaServer)'
const stateOf = (cluster: Restarts) => lifecycleOf(cluster.state, 'broker', 1)?.state
const lossOf = (cluster: Restarts) => cluster.state.failovers.records[0]?.members[0]
const crashes = (cluster: Restarts) => cluster.poll(500, killed).poll(4_000, killed).poll(20_000, stopped)

describe.each(['zookeeper', 'kraft'] as const)('with %s', (mode) => {
  const recovering = () => logs(crashes(running(mode)), [starting], { host: 'kafka1' }).poll(120_000, stopped)

  it('a start that only the log shows is starting, in every output', () => {
    const cluster = recovering()
    expect(rowOf(cluster)).toBe('is starting, according to its log')
    expect(actionsOf(cluster)).toEqual(['wait'])
    expect(mayStopText(cluster)).toMatch(/roker 1 is still starting/)
  })

  it('a logged start counts for 15 minutes, and the step then warns against a second process', () => {
    const cluster = recovering()
    expect(statusIn(cluster.poll(300_000, stopped)).advice).toContain('If its log shows no progress')
    expect(stateOf(cluster.poll(500_000, stopped))).toBe('down')
    expect(statusIn(cluster).advice).toContain('Start broker 1 unless its process is running.')
  })

  it('a log that cannot be read shows no start', () => {
    const cluster = recovering()
    const origins = [{ name: 'kafka1', host: 'kafka1', isListed: false, up: false }]
    expect(stateOf(cluster.receives('logs', logsOf({ ...cluster.state.history.logs, origins })))).toBe('down')
  })

  it.each<[string, Partial<LogFile>, string]>([
    ['cannot be read', { up: false }, 'down'],
    ['is behind', { lagBytes: 1e6 }, 'starting'],
  ])('a logged start whose file %s', (_, more, state) => {
    const cluster = recovering()
    const files = [logFile('kafka1:server.log', { origin: 'kafka1', ...more })]
    expect(stateOf(cluster.receives('logs', logsOf({ ...cluster.state.history.logs, files })))).toBe(state)
  })

  it('a kill after a signal is a crash, and no maintenance', () => {
    const cluster = logs(running(mode).turn([1]), [started, signal])
    for (let second = 0; second < 30; second++) cluster.poll(1_000)
    expect(crashes(cluster).maintenance).toEqual([])
    expect(lossOf(cluster)?.cause).toBe('crash')
  })

  const interruptsStart = (cluster: Restarts): Restarts => {
    logs(cluster.poll(5_000, stopped), [starting]).poll(30_000, attempting)
    return logs(cluster, [signal, failure('java.lang.IllegalStateException: closed'), completed]).poll(500, stopped)
  }

  it('one signal during a start is no failure', () => {
    const cluster = interruptsStart(running(mode).turn([1]).poll(500, stopped))
    expect(rowOf(cluster)).toContain('a signal ended its start')
    expect(stateOf(logs(cluster.poll(2_000, stopped), [starting]).poll(45_000, attempting))).toBe('starting')
    expect(cluster.maintenance).toEqual([1])
  })

  it('a signal during each start suggests a liveness probe, and does not explain the earlier crash', () => {
    const cluster = interruptsStart(interruptsStart(crashes(running(mode))))
    expect(rowOf(cluster)).toBe('cannot start: a signal ended its start')
    expect(statusIn(cluster).advice).toContain('no liveness probe or start timeout')
    expect(lossOf(cluster)).toMatchObject({ cause: 'crash', reason: 'start_interrupted' })
  })
})

describe("a tool's exception in the start script", () => {
  const exception = `${completed}\nException in thread "main" java.lang.RuntimeException: Invalid cluster.id in: /data`
  const throwing = () => logs(running('kraft').poll(9_000).turn([1]).poll(500, stopped), [exception])

  it('is no failure if a start follows it', () => {
    const cluster = logs(throwing().poll(4_000, stopped), [starting]).poll(60_000, stopped)
    expect([stateOf(cluster), cluster.maintenance]).toEqual(['starting', [1]])
  })

  it('is a failed start otherwise, until a start is logged', () => {
    const cluster = throwing().poll(21_000, stopped)
    expect([stateOf(cluster), cluster.maintenance]).toEqual(['cannot_start', []])
    expect(stateOf(logs(cluster, [starting]))).toBe('starting')
  })
})

describe('in a turn', () => {
  const signalled = (mode?: 'zookeeper' | 'kraft') =>
    logs(running(mode).poll(9_000).turn([1]).poll(), [started, signal])

  it.each(['zookeeper', 'kraft'] as const)(
    'a stop behind a load balancer that refuses first is maintenance (%s)',
    (mode) => {
      const cluster = signalled(mode).poll(500, killed).poll(14_000, killed).poll(500, stopped).poll(3_000, stopped)
      expect(logs(cluster, [completed]).poll(60_000, stopped).maintenance).toEqual([1])
      expect(lossOf(cluster)?.cause).toBe('clean_stop')
    },
  )

  it('a kill after the handover is a crash once the broker has left without logging a completed shutdown', () => {
    const closing = { ...killed, outOfSync: [1] }
    const cluster = signalled().poll(500, closing).poll(45_000, closing)
    expect(cluster.maintenance).toEqual([1])
    expect(cluster.poll(500, stopped).poll(16_000, stopped).maintenance).toEqual([])
    expect(lossOf(cluster)?.cause).toBe('crash')
  })

  it('a kill after the handover is a crash even if a supervisor starts the broker again at once', () => {
    const closing = { ...killed, outOfSync: [1] }
    const cluster = signalled().poll(500, closing).poll(45_000, closing).poll(500, stopped).poll(3_000, stopped)
    expect(logs(cluster, [starting]).poll(16_000, stopped).maintenance).toEqual([])
    expect(lossOf(cluster)?.cause).toBe('crash')
  })

  it('an interrupted start has failed if no other follows it', () => {
    const cluster = logs(logs(signalled().poll(500, stopped), [completed, starting]).poll(9_000, stopped), [signal])
    expect(cluster.poll(61_000, stopped).maintenance).toEqual([])
    expect(rowOf(cluster)).toBe('cannot start: a signal ended its start')
  })
})

it.each([undefined, 'kafka1'])('a start without an id, from %s, belongs to the only unresponsive broker', (host) => {
  expect(stateOf(logs(crashes(running()), ['INFO starting (kafka.server.KafkaServer)'], { host }))).toBe('starting')
})

it('a ZooKeeper server of unknown myid is still starting once it has loaded its database', () => {
  const cluster = running().receives('zookeeper', ensemble(follows(), leads(2), follows()))
  cluster
    .pass(500)
    .receives('zookeeper', ensemble(dead(), leads(1), follows()))
    .pass(1_000)
  const line = {
    at: cluster.now.wall,
    component: 'zookeeper',
    level: 'info',
    class: 'lifecycle',
    severity: 'info',
    fields: {},
    file: 'zk.log',
    line: 1,
    text: '',
  } as const
  for (const events of [['zk_started'], ['zk_started', 'zk_snapshot']]) {
    cluster.receives('logs', logsOf({ newest: events.map((event) => ({ ...line, event })) }))
    expect(lifecycleOf(cluster.state, 'zookeeper', 'zk1:2181')?.state, events.join()).toBe('starting')
  }
})

describe.each([undefined, 'kafka1'])('a slow stop without its last line, in the log of host %s', (host) => {
  const file = (name: string, more: Partial<LogFile> = {}) => logFile(`${host}:${name}`, { origin: host, ...more })
  const withFiles = (cluster: Restarts, files: readonly LogFile[]) =>
    cluster.receives('logs', logsOf({ ...cluster.state.history.logs, files }))
  function stopsSlowly(files: readonly LogFile[]): Restarts {
    const cluster = withFiles(logs(running().poll(9_000).turn([1]).poll(), [started, signal], { host }), files)
    for (let second = 0; second < 70; second++)
      cluster.poll(1_000, second < 45 ? { ...killed, outOfSync: [1] } : stopped)
    return cluster
  }

  it.each<[why: string, files: readonly LogFile[], isCrash: boolean]>([
    ['the file is read', [file('server.log')], true],
    ['only another file cannot be read', [file('server.log'), file('zookeeper.log', { up: false })], true],
    ['the file cannot be read', [file('server.log', { up: false })], false],
    ['the file is no longer followed', [file('zookeeper.log')], false],
    ['the line may be among the unread ones', [file('server.log', { lagBytes: 1e6 })], false],
  ])('%s', (_, files, isCrash) => {
    const cluster = stopsSlowly(files)
    expect(lossOf(cluster)?.cause === 'crash').toBe(isCrash)
    expect(cluster.maintenance).toEqual(isCrash ? [] : [1])
  })

  it('is a crash once the file can be read again, and stays one', () => {
    const unreadable = [file('server.log', { up: false })]
    const cluster = withFiles(stopsSlowly(unreadable), [file('server.log')]).poll(1_000, stopped)
    expect(lossOf(cluster)?.cause).toBe('crash')
    expect(lifecycleOf(withFiles(cluster, unreadable).poll(1_000, stopped).state, 'broker', 1)?.outage?.stop).toBe(
      'unclean',
    )
  })
})
