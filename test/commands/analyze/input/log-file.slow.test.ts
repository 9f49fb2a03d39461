import { buffer } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { pack } from 'tar-stream'
import { describe, expect, it } from 'vitest'
import { scratch } from '../scratch.ts'
import { fixtures, recorded } from '../../../collect/logs/lines.ts'
import { run, analyzeFiles, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const { written } = scratch('log-file')
const archive = (name: string): string => fileURLToPath(new URL(`packed/${name}`, fixtures))

interface Line {
  readonly node: string
  readonly line: string
  readonly index: number
  /** The time of this line, or else of the previous one. */
  readonly time: string
  readonly iso: string
}
const linesOf = (scenario: string): Line[] =>
  ['kafka1', 'kafka2', 'kafka3', 'zk1', 'zk2', 'zk3'].flatMap((node) => {
    let time = ''
    return recorded(`${scenario}/${node}`)
      .trimEnd()
      .split('\n')
      .map((line, index) => {
        time = /^\[([^\]]*)\]/.exec(line)?.[1] ?? time
        return { node, line, index, time, iso: `${time.replace(' ', 'T').replace(',', '.')}Z` }
      })
  })
const inOrder = (all: readonly Line[]): Line[] =>
  [...all].sort((a, b) => (a.time === b.time ? 0 : a.time < b.time ? -1 : 1))
/** In this scenario node 1 was killed. */
const lines = linesOf('2.6.0/G')
const byTime = inOrder(lines)
const text = (among: readonly Line[], write: (one: Line) => string): string =>
  among.map((one) => `${write(one)}\n`).join('')
const composed = ({ node, line }: Line): string => `${node.padEnd(9)}| ${line}`
const killed = ['17:31:14', expect.stringMatching(/^Node 1 \(broker and ZooKeeper server\) crashed \(/) as string]

const farBehind = `\n${'\tname = value\n'.repeat(40_000)}`

describe('the logs of all nodes in one file', () => {
  it.each([
    ['docker compose logs', text(byTime, composed)],
    [
      'docker compose logs, the second container far behind the first',
      text(lines.slice(0, 1), composed) + 'kafka1   | \tname = value\n'.repeat(12_000) + text(lines.slice(1), composed),
    ],
    ['kubectl logs --prefix', text(lines, ({ node, line }) => `[pod/${node}/log] ${line}`)],
    ['grep -rn', text(lines, ({ node, index, line }) => `${node}.log:${index + 1}:${line}`)],
    ['grep over whole paths', text(byTime, ({ node, line }) => `/tmp/incident/${node}/server.log:${line}`)],
    ['cat', text(lines, ({ line }) => line)],
    ['cat, the second log far behind the first', text(lines, ({ line }) => line).replace('\n', farBehind)],
    [
      'filebeat',
      text(byTime, ({ node, iso, line }) => JSON.stringify({ '@timestamp': iso, host: { name: node }, message: line })),
    ],
    [
      'Kibana, the newest first',
      `@timestamp,host.name,message\n${text([...byTime].reverse(), ({ node, iso, line }) => `${iso},${node},"${line.replaceAll('"', '""')}"`)}`,
    ],
    [
      'Grafana, with the labels in one cell',
      `labels,Time,Line\n${text(byTime, ({ node, iso, line }) => `"{""app"":""kafka"",""pod"":""${node}""}",${iso},"${line.replaceAll('"', '""')}"`)}`,
    ],
    [
      'Graylog',
      `timestamp,source,message\n${text(byTime, ({ node, iso, line }) => `${iso},${node},"${line.replaceAll('"', '""')}"`)}`,
    ],
  ])('are separated: %s', async (_, all) => {
    const { incidents, notes } = await analyzeFiles(written('all.log', all))
    expect(incidents.map(({ from, title }) => [from.slice(11, 19), title])).toEqual([killed])
    expect(notes.join()).not.toContain('contains lines from several nodes')
  })

  it('are reported as mixed if no line identifies its writer, and no loss is invented', async () => {
    const report = await analyzeFiles(
      written(
        'all.log',
        text(byTime, ({ line }) => line),
      ),
    )
    expect(report.incidents.map(({ from, title }) => [from.slice(11, 19), title])).toEqual([killed])
    expect(report.notes.join('\n')).toContain(
      'all.log contains lines from several nodes (1, 2, 3) and does not identify the writer',
    )
  })
})

it("the first start of a server is not a loss, even if the log's writer is unknown", async () => {
  const all = text(inOrder(linesOf('3.9.1/C')), ({ line }) => line)
  const { incidents } = await analyzeFiles(written('all.log', all))
  expect(incidents.map(({ scope, nodes }) => [scope, ...nodes])).toEqual([
    ['broker', 1],
    ['broker', 2],
  ])
})

describe('compressed logs and archives', () => {
  it('are read entry by entry', async () => {
    const report = await analyzeFiles(archive('logs.tar.gz'), archive('node-logs.zip'))
    expect(report.incidents.map(({ from, title }) => [from.slice(11, 19), title])).toEqual([killed])
    expect(report.files.map(({ file }) => file.slice(file.indexOf('packed/')))).toEqual([
      'packed/logs.tar.gz/../../kafka1/server.log',
      'packed/logs.tar.gz/kafka3/server.log.1.gz',
      'packed/logs.tar.gz/zk1/zookeeper.log',
      'packed/logs.tar.gz/zk3/zookeeper.log',
      'packed/node-logs.zip/kafka2/server.log',
      'packed/node-logs.zip/zk2/server.log',
    ])
  })

  it('are kept separate if two entries have the same name', async () => {
    const tar = pack()
    for (const node of ['kafka1', 'kafka2']) tar.entry({ name: 'server.log' }, recorded(`2.6.0/G/${node}`))
    tar.finalize()
    const { files } = await analyzeFiles(written('logs.tar', await buffer(tar)))
    expect(files.map(({ node }) => node)).toEqual([1, 2])
  })

  it('are detected even if the first chunk from a pipe is short', async () => {
    const tar = pack()
    for (const node of ['kafka1', 'kafka2']) tar.entry({ name: `${node}.log` }, recorded(`2.6.0/G/${node}`))
    tar.finalize()
    const bytes = await buffer(tar)
    const { out } = await run(['--format=json', '-'], [bytes.subarray(0, 100), bytes.subarray(100)])
    expect((JSON.parse(out) as AnalyzeJson).files.map(({ node }) => node)).toEqual([1, 2])
  })

  it('are read with zstd', async () => {
    expect((await analyzeFiles(archive('server.log.1.zst'))).incidents).toHaveLength(1)
  })

  it.each([
    ['server.log.1.xz', 'xz -d'],
    ['server.log.1.bz2', 'bunzip2'],
  ])('in unsupported formats are rejected with the command to extract them: %s', async (name, tool) => {
    const { code, err } = await run([archive(name)])
    expect([code, err]).toEqual([1, expect.stringContaining(`extract the file first (${tool})`)])
  })
})

describe('a file', () => {
  const lost =
    '[2026-11-22 17:31:33,166] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n'
  it.each([
    ['UTF-16 of PowerShell', Buffer.from(`\ufeff${lost}`, 'utf16le')],
    ['UTF-16 without a byte order mark', Buffer.from(lost, 'utf16le')],
    ['UTF-16BE', Buffer.from(`\ufeff${lost}`, 'utf16le').swap16()],
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${lost}`)],
  ])('has its first line read: %s', async (_, bytes) => {
    expect((await analyzeFiles(written('a.log', bytes))).incidents).toHaveLength(1)
  })

  it('gets its node id from its name if the line prefixes have none', async () => {
    const client =
      '[2026-11-22 17:31:33,166] INFO Opening socket connection to server zk1/10.0.0.1:2181. (org.apache.zookeeper.ClientCnxn)'
    for (const before of ['', 'kafka  | ', 'Nov 22 17:31:33 host kafka.sh[812]: ']) {
      const { files } = await analyzeFiles(written('kafka-2.log', `${before}${client}\n`.repeat(3)))
      expect(files.map(({ node }) => node)).toEqual([2])
    }
  })

  it('is not taken for a warnings-only log if its INFO lines are not events', async () => {
    const unreachable = Array.from(
      { length: 6 },
      (_, minute) =>
        `[2026-11-22 17:3${minute}:33,166] WARN [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Connection to node 2 (kafka2/10.0.0.2:9092) could not be established. Broker may not be available. (org.apache.kafka.clients.NetworkClient)\n`,
    ).join('')
    const rolled =
      '[2026-11-22 17:36:33,166] INFO [LocalLog partition=t-1, dir=/data] Rolled new log segment at offset 9 in 2 ms. (kafka.log.LocalLog)\n'
    expect((await analyzeFiles(written('a.log', unreachable))).warnings).toHaveLength(1)
    expect((await analyzeFiles(written('a.log', unreachable + rolled))).warnings).toEqual([])
  })

  const ofOne = lines.filter(({ node }) => node === 'kafka3')
  it.each([
    ['JSON', JSON.stringify(ofOne.map(({ line, iso }) => ({ line, date: iso })))],
    ['text', ofOne.map(({ line }) => line).join(' ')],
  ])('may be one line of any length: %s', async (_, all) => {
    expect((await analyzeFiles(written('explore.txt', all))).incidents).toHaveLength(1)
  })

  it('is reported with its first line if it cannot be parsed', async () => {
    const path = written('a.log', lost.replace('[2026-11-22 ', '['))
    const { code, out, err } = await run([path])
    expect(code).toBe(1)
    for (const one of [out, err]) {
      expect(one).toContain(
        'a.log: its timestamps have no readable date: "[17:31:33,166] INFO [Controller id=3] Broker failure',
      )
    }
  })
})
