import { describe, expect, it } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import { errorReport } from './error-report.ts'

const directories = ['/var/log/kafka', '/var/lib']

function load(argv: readonly string[], env: Record<string, string> = {}) {
  return loadConfig(
    argv,
    env,
    () => {
      throw new Error('nothing is read')
    },
    (path) => directories.includes(path),
  )
}

function valid(argv: readonly string[], env?: Record<string, string>) {
  const loaded = load(argv, env)
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

describe('the canary', () => {
  it('is off without a topic', () => {
    expect(valid([]).config.sources.canary).toBe(false)
    expect(JSON.stringify(valid(['--canary.create-topic']).warnings)).toContain('--canary.topic is not set')
  })

  it('writes once a second, and creates nothing by default', () => {
    const { config } = valid(['--canary.topic=ha.canary-1'])
    expect(config.sources.canary).toBe(true)
    expect(config.canary).toEqual({ topic: 'ha.canary-1', createsTopic: false, intervalMs: 1_000 })
  })

  it.each([
    [['--canary.topic=a b'], 'is not a valid topic name'],
    [['--canary.topic=..'], 'is not a valid topic name'],
    [['--canary.topic=__consumer_offsets'], 'is an internal topic'],
    [['--canary.topic=c', '--canary.interval=0'], 'must be between 50ms and 60s'],
    [['--canary.topic=c', '--canary.interval=2m'], 'must be between 50ms and 60s'],
  ])('rejects %j', (argv, problem) => {
    expect(() => valid(argv)).toThrow(problem)
  })
})

describe('log paths', () => {
  it('can be repeated or comma-separated, and commas inside braces belong to the glob', () => {
    const { config } = valid([
      '--logs.kafka=/a/{server,controller}.log, /b.log,',
      '--logs.kafka=/b.log',
      '--logs.kafka',
      '-',
      '--logs.zookeeper=/z/*.log',
    ])
    expect(config.logs).toEqual({
      kafka: ['/a/{server,controller}.log', '/b.log', '-'],
      zookeeper: ['/z/*.log'],
      positions: undefined,
      fromStart: false,
      timeZone: undefined,
      ignoredErrors: [],
    })
    expect(config.sources.logs).toBe(true)
  })

  it('cause a warning if a single file is mounted instead of its directory', () => {
    const mounts = '36 35 98:0 /var/log/kafka/server.log /logs/server.log ro,noatime - ext4 /dev/sda1 rw\n'
    const loaded = loadConfig(['--logs.kafka=/logs/server.log,/logs/controller.log'], {}, () => Buffer.from(mounts))
    expect(loaded).toMatchObject({
      warnings: [
        '--logs.kafka: "/logs/server.log" is mounted as a single file: new lines are missed after log rotation; mount its directory instead',
      ],
    })
  })

  it('can be set in the environment', () => {
    const { config } = valid([], { KAFKA_HA_LOGS_KAFKA: '/a.log,/b/{c,d}', KAFKA_HA_LOGS_FROM_START: 'true' })
    expect(config.logs).toMatchObject({ kafka: ['/a.log', '/b/{c,d}'], fromStart: true })
  })

  it('leave the log source off if they are empty or the source is disabled', () => {
    expect(valid([]).config.sources.logs).toBe(false)
    expect(valid(['--logs.kafka=a.log', '--no-source.logs']).config.sources.logs).toBe(false)
    expect(valid([], { KAFKA_HA_LOGS_KAFKA: ' , ' }).config.sources.logs).toBe(false)
  })
})

describe('a time zone', () => {
  it.each(['UTC', 'Europe/Berlin', 'Asia/Kolkata', '+02:00', '-09:30', '+14:00'])('may be %s', (zone) => {
    expect(valid(['--logs.kafka=a', `--logs.time-zone=${zone}`]).config.logs.timeZone).toBe(zone)
  })

  it.each(['Berlin', '+2', '+0200', '+15:00', '+02:60', '02:00', 'UTC+2', ' '])('rejects %j', (zone) => {
    expect(load(['--logs.kafka=a', `--logs.time-zone=${zone}`])).toEqual({
      ok: false,
      message: expect.stringContaining(`--logs.time-zone: ${JSON.stringify(zone)} `) as string,
    })
  })
})

it('an abbreviated time zone is accepted, with a warning that shows the full name', () => {
  const { config, warnings } = valid(['--logs.kafka=a', '--logs.time-zone=IST'])
  expect(config.logs.timeZone).toBe('IST')
  expect(warnings).toEqual([expect.stringMatching(/^--logs.time-zone: "IST" is taken as Asia\/Kolkata: /)])
})

it('BST is rejected, because Intl reads it as Bangladesh time', () => {
  expect(load(['--logs.kafka=a', '--logs.time-zone=BST'])).toEqual({
    ok: false,
    message: expect.stringMatching(/^--logs.time-zone: "BST" .*Europe\/London.*Asia\/Dhaka/) as string,
  })
})

it('rejects invalid log paths', async () => {
  const cases = [
    ['--logs.kafka=/var/log/kafka'],
    ['--logs.zookeeper=/x/'],
    ['--logs.kafka=file:///x'],
    ['--logs.kafka=a\0b'],
    ['--logs.kafka=-', '--logs.zookeeper=-'],
    ['--logs.kafka=/a.log', '--logs.zookeeper=/a.log'],
    ['--logs.kafka=a', '--logs.positions=/var/lib'],
    ['--logs.kafka=a', '--logs.positions=p/'],
    ['--logs.kafka=a', '--logs.positions=-'],
    ['--logs.kafka=a', '--logs.positions=a'],
  ]
  await expect(errorReport(cases, load)).toMatchFileSnapshot('__snapshots__/log-path-errors.txt')
})

describe('an option that has no effect causes a warning', () => {
  it.each<[string[], string[]]>([
    [
      ['--logs.from-start', '--logs.positions=p', '--logs.time-zone=UTC'],
      ['positions', 'from-start', 'time-zone'].map(
        (name) => `--logs.${name} has no effect: neither --logs.kafka nor --logs.zookeeper is set`,
      ),
    ],
    [
      ['--logs.kafka=-', '--logs.positions=p', '--logs.time-zone=UTC'],
      ['--logs.positions has no effect: standard input has no read position'],
    ],
    [['--logs.kafka=-,a.log', '--logs.positions=p'], []],
    [['--logs.kafka='], ['--logs.kafka has no effect: it names no log']],
    [['--logs.kafka=', '--logs.kafka', ' '], ['--logs.kafka has no effect: it names no log']],
    [['--logs.kafka=', '--logs.kafka=/a.log'], []],
    [
      ['--logs.kafka=/a.log', '--logs.zookeeper', ' , ', '--zookeeper.server='],
      ['--zookeeper.server has no effect: it names no server', '--logs.zookeeper has no effect: it names no log'],
    ],
  ])('%j', (argv, warnings) => expect(valid(argv).warnings.toSorted()).toEqual(warnings.toSorted()))

  it('--logs.positions is ignored if only standard input is followed', () => {
    expect(valid(['--logs.kafka=-', '--logs.positions=p']).config.logs.positions).toBeUndefined()
    expect(valid(['--logs.kafka=-,a.log', '--logs.positions=p']).config.logs.positions).toBe('p')
  })
})
