import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { entry, isKindName, logFields } from '../../../src/answers/journal/kinds.ts'
import { logfmt } from '../../../src/answers/journal/logger.ts'
import { exporterEvent } from '../../../src/commands/analyze/input/exporter-log.ts'
import { compareNight, viewsOf, type Comparison } from '../../../testbed/nights/compare.ts'
import type { Night } from '../../../testbed/nights/truth.ts'
import { analyzeInput, run, analyzeFiles, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'

const root = join(import.meta.dirname, '../../fixtures/nights')
const decompressed = (...path: readonly string[]): string => gunzipSync(readFileSync(join(root, ...path))).toString()

const summaryOf = ({ incidents }: AnalyzeJson): readonly string[] =>
  incidents.map(({ how, nodes, scope, from }) => `${from.slice(11, 19)} ${scope} ${nodes.join()} ${how}`)

type Counts = readonly [right: number, unknown: number]
const currentLog = 'exporter.log.gz'
/** The exporter was stopped twice, for 12 s. */
const restartedLog = 'exporter-restarted.log.gz'

describe.each<[name: string, why: string, files: Readonly<Record<string, Counts>>]>([
  ['2.6.0-102', 'two ZooKeeper servers hung', { [currentLog]: [11, 0] }],
  ['3.9.1-101', 'a ZooKeeper server hung', { [currentLog]: [11, 0] }],
  ['4.4.0-103', 'without a quorum a stop looks like a crash', { [currentLog]: [7, 3] }],
  ['4.4.0-107', 'a broker died again 2 s after it was back', { [currentLog]: [8, 2], [restartedLog]: [8, 2] }],
])('the night %s: %s', (name, _, files) => {
  const directory = join(root, name)
  const night = JSON.parse(readFileSync(join(directory, 'night.json'), 'utf8')) as Night
  const [all] = viewsOf(night, directory)
  const compare = (paths: readonly string[], hasAllLogs: boolean): Promise<Comparison> =>
    compareNight(night, { files: paths, covers: () => true, hasAllLogs })
  it.each(Object.entries(files))('is reconstructed from %s alone', async (file, [right, unknown]) => {
    const comparison = await compare([join(directory, file)], false)
    expect(comparison).toMatchObject({ right, unknown, missed: 0, wrong: 0, invented: 0 })
  })
  it.each(Object.keys(files))('has no duplicate losses with all logs and %s', async (file) => {
    expect((await compare([...(all?.files ?? []), join(directory, file)], true)).differences).toEqual([])
  })
})

describe("the exporter's log", () => {
  const lines = decompressed('3.9.1-101', 'exporter.log.gz').trimEnd().split('\n')
  const timeOf = (line: string): string => /\d{4}-[\d:T.-]+Z/.exec(line)?.[0] ?? ''
  const json = lines.map((message) => {
    const { event = '', level, facts } = exporterEvent({ message }) ?? {}
    const journal = event.replace('exporter_', '')
    return JSON.stringify({ level, time: timeOf(message), msg: journal, journal, ...facts })
  })
  it.each<[what: string, wrap: (line: string) => string]>([
    ['kubectl logs --timestamps', (line) => `${timeOf(line).replace('Z', '123456Z')} ${line}`],
    ['kubectl logs --prefix', (line) => `[pod/kafka-ha-exporter-5d9c7-x2x/exporter] ${line}`],
    ['docker compose logs', (line) => `exporter-1  | ${line}`],
    ["Docker's own files", (line) => JSON.stringify({ log: `${line}\n`, stream: 'stderr', time: timeOf(line) })],
    ['the files of containerd', (line) => `${timeOf(line)} stderr F ${line}`],
    ['journalctl', (line) => `Dec 23 06:35:02 node1 kafka-ha-exporter[4711]: ${line}`],
  ])('is read in the format of %s', async (_, wrap) => {
    for (const plain of [lines, json]) {
      const expected = summaryOf(await analyzeInput(plain.join('\n')))
      expect(expected).toHaveLength(10)
      expect(summaryOf(await analyzeInput(plain.map(wrap).join('\n')))).toEqual(expected)
    }
  })
  it.each([
    ['logfmt', logfmt],
    ['JSON', (line: string) => `${line}\n`],
  ])('gives the same incidents with the current messages, in %s', async (_, format) => {
    const reworded = lines.map((message) => {
      const { event = '', level, facts = {} } = exporterEvent({ message }) ?? {}
      const kind = event.replace('exporter_', '')
      const found = isKindName(kind) ? entry(kind, facts as never) : undefined
      const fields = found === undefined ? { ...facts, msg: kind } : { ...logFields(found), msg: found.message }
      return format(JSON.stringify({ level, time: timeOf(message), ...fields }))
    })
    const [before, after] = [await analyzeInput(lines.join('\n')), await analyzeInput(reworded.join(''))]
    expect(summaryOf(after)).toEqual(summaryOf(before))
    expect(after.incidents.map(({ figures }) => figures)).toEqual(before.incidents.map(({ figures }) => figures))
  })
  it('gets a warning if it lacks the field journal', async () => {
    const { warnings } = await analyzeInput(lines.join('\n').replaceAll(/ journal=\w+/g, ''))
    expect(warnings).toEqual([expect.stringContaining('report no event of the cluster')])
  })
  it('shows the impact on partitions', async () => {
    const { incidents, files, notes } = await analyzeInput(lines.join('\n'))
    const crash = incidents.find(({ how }) => how === 'crash')
    expect(crash?.phases.find(({ name }) => name === 'partitions unavailable')?.text).toBe(
      '1 partition with an unreachable leader and 8 partitions without a leader (6 of orders, 3 of test-topic)',
    )
    expect(crash?.figures['partitions unavailable']).toBe(60_398)
    expect(files).toMatchObject([{ roles: ['exporter'], version: '0.1.0', node: null }])
    expect(notes).toEqual([expect.stringContaining("only the exporter's log")])
  })
  it('shows how long a session outlived its broker', async () => {
    const { incidents } = await analyzeInput(decompressed('2.6.0-102', currentLog))
    expect(incidents[1]?.figures['until the session ended']).toBe(8942)
    expect(incidents[1]?.phases.map(({ name }) => name)).toContain('session expired')
  })
  it.each<[zone: string, apart: readonly string[]]>([
    ['UTC', []],
    ['Europe/Berlin', ['the same losses 1 h 0 min after the other logs']],
    ['America/New_York', ['the same losses 5 h 0 min before the other logs']],
  ])('warns if the other logs are not in the zone %s', async (zone, apart) => {
    const files = ['exporter.log.gz', 'kafka2/server.log.gz'].map((name) => join(root, '2.6.0-102', name))
    const { out } = await run(['--format=json', `--time-zone=${zone}`, ...files])
    expect((JSON.parse(out) as AnalyzeJson).warnings).toEqual(
      apart.map((text) => expect.stringContaining(text) as string),
    )
  })
  it('reports each loss once, although a partitioned ZooKeeper leader expired all sessions', async () => {
    const files = ['exporter.log.gz', 'zk1', 'zk2', 'zk3'].map((name) => join(root, '3.9.1-101', name))
    const { out } = await run(['--format=json', '--time-zone=UTC', ...files])
    const losses = (JSON.parse(out) as AnalyzeJson).incidents.flatMap(({ losses }) => losses)
    const ofBrokers = losses.filter(({ role }) => role === 'broker')
    expect(ofBrokers.map(({ id, how, from }) => `${from.slice(14, 19)} ${id} ${how}`)).toEqual([
      '35:02 3 silent',
      '35:33 3 stop',
      '35:53 2 crash',
      '36:02 1 stop',
      '36:23 3 stop',
      '37:01 2 stop',
      '37:01 1 crash',
    ])
  })
  it("identifies the broker whose session expired in ZooKeeper's log", async () => {
    const files = ['exporter.log.gz', 'zk1', 'zk2', 'zk3'].map((name) => join(root, '2.6.0-102', name))
    const { incidents } = await analyzeFiles(...files)
    expect(incidents.filter(({ from }) => from.includes('T06:42:22')).map(({ title }) => title)).toEqual([
      expect.stringMatching(/^Broker 3 crashed \(/),
    ])
  })
  it('does not extend an earlier loss that only another broker logged', async () => {
    const late = decompressed('4.4.0-107', 'exporter.log.gz').split('\n').slice(93).join('\n')
    const argv = ['--format=json', '--time-zone=UTC', join(root, '4.4.0-107', 'kafka1'), '-']
    const { incidents } = JSON.parse((await run(argv, late)).out) as AnalyzeJson
    const ofBroker3 = incidents.flatMap(({ losses }) => losses).filter(({ id }) => id === 3)
    expect(ofBroker3.at(0)).toMatchObject({ from: expect.stringContaining('07:09:42') as string, backAt: null })
    expect(ofBroker3.at(-1)?.backAt).toContain('07:14:02')
  })
  it("is not confused with Kafka's JSON logs, which have the same field names", async () => {
    const line = (second: number, msg: string): string =>
      JSON.stringify({
        time: `2026-12-23T06:10:0${second}.000Z`,
        level: 'info',
        msg,
        logger: 'kafka.server.KafkaServer',
      })
    const texts = [
      '[KafkaServer id=2] started',
      '[KafkaServer id=2] shutting down',
      '[KafkaServer id=2] shut down completed',
    ]
    const { incidents, files } = await analyzeInput(texts.map((text, index) => line(index, text)).join('\n'))
    expect(incidents.map(({ title }) => title)).toEqual(['Broker 2 was stopped cleanly'])
    expect(files).toMatchObject([{ roles: ['broker'] }])
  })
  it('may contain extremely long values', async () => {
    const silent =
      'time=2026-12-23T06:10:00.000Z level=warn msg="broker does not answer" journal=broker_silent address=k2:9092 broker=2 reason=refused'
    const { incidents } = await analyzeInput(
      `${silent} ${'a'.repeat(300_000)}\n${silent} detail="${'a'.repeat(20_000_000)}`,
    )
    expect(incidents.map(({ nodes }) => nodes)).toEqual([[2]])
  })
  it('cannot send escape sequences to a terminal', async () => {
    const { incidents } = await analyzeInput(
      String.raw`time=2026-12-23T06:10:00.000Z level=warn msg="broker does not answer" journal=broker_silent address=k2:9092 broker=2 reason="\u001b[31m\u202e"`,
    )
    expect(JSON.stringify(incidents)).toContain('stop responding (\ufffd[31m\ufffd)')
  })
})

/** Builds a log from entries such as `06:00:05 warn kind|key=value ...`. */
const log = (...entries: readonly string[]): string =>
  entries
    .map((entry) => {
      const [, time = '', level = '', kind = '', rest = ''] = /^(\S+) (\S+) ([^|]+)\|?(.*)$/.exec(entry) ?? []
      return `time=2026-12-23T${time}.000Z level=${level} msg=${kind} journal=${kind} ${rest}\n`
    })
    .join('')

const start = ['06:00:00 info cluster_answers|cluster_id=abc', '06:00:00 info broker_answers|address=k1:9092']

describe('a broker that exited', () => {
  const lost = (reason = ''): string =>
    log(
      ...start,
      '06:31:10 warn broker_silent|address=k2:9092 broker=2 reason=refused',
      `06:31:28 warn server_lost|kind=broker member=2 cause=crash ${reason} losses=1 lost_at=2026-12-23T06:31:10.000Z`,
      '06:35:05 info broker_answers|address=k2:9092 broker=2',
    )
  it("is dated by the exporter's log, not by the last line of its own", async () => {
    const lines = [
      '05:50:00,000] INFO [KafkaServer id=2] started',
      '06:20:30,000] INFO x',
      '06:35:00,000] INFO starting',
    ]
    const brokerLog = lines.map((line) => `[2026-12-23 ${line} (kafka.server.KafkaServer)\n`).join('')
    const { incidents } = await analyzeInput(brokerLog + lost())
    expect(incidents.map(({ from }) => from)).toEqual(['2026-12-23T06:31:10.000Z'])
  })
  it.each([
    'msg="partitions are unavailable" journal=partitions_unavailable leaderless=0 unreach',
    'msg="broker does not answer" journal=broker_silent address=k9:9092 broker=',
  ])('is reported even if the last line is truncated: %s', async (cut) => {
    const { incidents } = await analyzeInput(`${lost()}time=2026-12-23T06:35:06.000Z level=warn ${cut}`)
    expect(incidents.map(({ nodes }) => nodes)).toEqual([[2]])
  })
  it('has the exit cause that the exporter logged', async () => {
    const { incidents } = await analyzeInput(lost('reason=disk_full'))
    expect(incidents.map(({ title }) => title)).toEqual(['Broker 2 exited: disk full'])
  })
})

describe('a dedicated controller', () => {
  it('is reported lost although the quorum survives', async () => {
    const loss = 'kind=controller member=c2:9093 cause=crash losses=1 lost_at=2026-12-23T06:09:58.000Z'
    const { incidents } = await analyzeInput(
      log(
        ...start,
        `06:10:00 warn server_lost|${loss}`,
        `06:12:00 info server_back|${loss} back_at=2026-12-23T06:12:00.000Z`,
      ),
    )
    expect(incidents.flatMap(({ losses }) => losses)).toMatchObject([
      { name: 'c2:9093', how: 'crash', from: '2026-12-23T06:09:58.000Z', backAt: '2026-12-23T06:12:00.000Z' },
    ])
  })
})

describe('an exporter that', () => {
  it('was cut off itself yields no loss', async () => {
    const { incidents, warnings } = await analyzeInput(
      log(
        ...start,
        '06:10:00 warn broker_silent|address=k1:9092 broker=1 reason=timeout',
        '06:10:01 warn zookeeper_silent|address=z1:2181 reason=timeout',
        '06:10:01 warn no_broker_answers',
        '06:10:01 warn broker_silent|address=k2:9092 broker=2 reason=timeout',
        '06:12:00 info cluster_answers|cluster_id=abc',
        '06:12:00 info broker_answers|address=k1:9092 broker=1',
        '06:12:00 info broker_answers|address=k2:9092 broker=2',
        '06:12:01 info zookeeper_answers|address=z1:2181',
      ),
    )
    expect(incidents).toEqual([])
    expect(warnings).toEqual([expect.stringContaining('may have been cut off itself')])
  })
  it('was cut off itself is not trusted about hung brokers', async () => {
    const { incidents, warnings } = await analyzeInput(
      log(
        ...start,
        '06:10:00 warn broker_silent|address=k1:9092 broker=1 reason=hung',
        '06:10:01 warn no_broker_answers',
        '06:10:06 warn server_lost|kind=broker member=1 cause=hung losses=1 lost_at=2026-12-23T06:10:00.000Z',
      ),
    )
    expect(incidents).toEqual([])
    expect(warnings).toEqual([expect.stringContaining('may have been cut off itself')])
  })
  it('alone lost contact with a broker yields an unconfirmed loss', async () => {
    const { incidents } = await analyzeInput(
      log(
        ...start,
        '06:10:00 warn broker_silent|address=k2:9092 broker=2 reason=timeout',
        '06:12:00 info broker_answers|address=k2:9092 broker=2',
      ),
    )
    expect(incidents.map(({ title, how }) => [how, title])).toEqual([
      ['unknown', 'Broker 2 did not respond to the exporter (no other log confirms a loss)'],
    ])
  })
  it('restarted during an outage yields one incident', async () => {
    const { incidents } = await analyzeInput(
      log(
        ...start,
        '06:10:00 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        '06:10:06 warn session_expired|broker=2 session=0x1 ended_at=2026-12-23T06:10:06.000Z',
        '06:11:00 info stopping|signal=SIGTERM',
        '06:11:30 info listening|version=0.1.0',
        ...start.map((line) => line.replace('06:00', '06:11')),
        '06:11:31 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        '06:15:00 info broker_answers|address=k2:9092 broker=2',
      ),
    )
    expect(incidents.map(({ how, nodes, from, until }) => [how, nodes, from, until])).toEqual([
      ['crash', [2], '2026-12-23T06:10:00.000Z', '2026-12-23T06:15:00.000Z'],
    ])
  })
  it('logged only warnings yields each loss with its cause', async () => {
    const lost = (cause: string, at: string): string =>
      `server_lost|kind=broker member=2 cause=${cause} losses=1 lost_at=2026-12-23T${at}.000Z`
    const { incidents } = await analyzeInput(
      log(
        '06:10:00 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        `06:10:01 warn ${lost('clean_stop', '06:10:00')}`,
        '06:20:00 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        `06:20:18 warn ${lost('crash', '06:20:00')}`,
        '06:20:18 warn session_expired|broker=2 session=0x1 ended_at=2026-12-23T06:20:18.000Z',
        '06:30:00 warn broker_silent|address=k2:9092 broker=2 reason=hung',
        `06:30:18 warn ${lost('hung', '06:30:00')} given_up_at=2026-12-23T06:30:18.000Z`,
        '06:40:00 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        `06:40:01 warn ${lost('clean_stop', '06:40:00')}`,
      ),
    )
    expect(incidents.map(({ how, nodes, from }) => [how, nodes, from])).toEqual([
      ['stop', [2], '2026-12-23T06:10:00.000Z'],
      ['crash', [2], '2026-12-23T06:20:00.000Z'],
      ['silent', [2], '2026-12-23T06:30:00.000Z'],
      ['stop', [2], '2026-12-23T06:40:00.000Z'],
    ])
  })
  it('restarted without its state file yields no second loss', async () => {
    const { incidents } = await analyzeInput(
      log(
        ...start,
        '06:10:00 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        '06:10:10 info listening|version=0.1.0',
        '06:10:11 warn broker_silent|address=k2:9092 broker=2 reason=refused',
        '06:10:18 warn server_lost|kind=broker member=2 cause=crash losses=1 lost_at=2026-12-23T06:10:11.000Z',
      ),
    )
    expect(incidents.map(({ how, nodes, from }) => [how, nodes, from])).toEqual([
      ['crash', [2], '2026-12-23T06:10:00.000Z'],
    ])
  })
})
