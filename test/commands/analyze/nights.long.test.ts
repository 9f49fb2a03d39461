import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { scratch } from './scratch.ts'
import { compareNight, halfOf, viewsOf, type Comparison } from '../../../testbed/nights/compare.ts'
import type { Night } from '../../../testbed/nights/truth.ts'
import { run, analyzeFiles, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'

// Recordings of random failures on real clusters (testbed/nights), with the true sequence of actions. Lines that match
// no rule were removed.
const root = join(import.meta.dirname, '../../fixtures/nights')
const { directory: temporary } = scratch('nights')

type Counts = readonly [right: number, unknown: number, missed: number, wrong: number, invented: number]
const countsOf = ({ right, unknown, missed, wrong, invented }: Comparison): Counts => [
  right,
  unknown,
  missed,
  wrong,
  invented,
]

/** The expected accuracy with the logs of only one node. */
const nights: readonly [name: string, ofOneNode: Counts][] = [
  ['2.6.0-2', [11, 4, 2, 0, 0]],
  ['2.6.0-3', [12, 4, 2, 1, 0]],
  ['3.9.1-2', [12, 4, 2, 0, 0]],
  ['3.9.1-3', [10, 3, 1, 1, 1]],
  ['4.4.0-2', [10, 0, 1, 1, 1]],
  ['4.4.0-3', [8, 4, 2, 0, 0]],
]

describe.each(nights)('the night %s', (name, ofOneNode) => {
  const directory = join(root, name)
  const night = JSON.parse(readFileSync(join(directory, 'night.json'), 'utf8')) as Night
  const [all, ofNode, ofBrokers] = viewsOf(night, directory)
  it('is reconstructed exactly', async () => {
    const { differences, lost } = await compareNight(night, all ?? { files: [], covers: () => true, hasAllLogs: true })
    expect(differences).toEqual([])
    expect(lost).toBeGreaterThan(10)
    expect((await analyzeFiles('--time-zone=UTC', directory)).warnings).toEqual([])
  })
  it('is reconstructed from logs that end in the middle', async () => {
    const half = halfOf(night, directory, join(temporary, name))
    expect((await compareNight(half.night, half.view)).differences).toEqual([])
  })
  it('is partly reconstructed from the logs of one node', async () => {
    if (ofNode === undefined) throw new Error('no logs of one node')
    expect(countsOf(await compareNight(night, ofNode))).toEqual(ofOneNode)
  })
  it.each([1, 2, 3])('reports no pause of node %d if its log has only warnings', async (node) => {
    const warnings = ['kafka', 'zk', 'controller']
      .map((role) => join(directory, `${role}${node}`))
      .filter((path) => existsSync(path))
      .flatMap((path) => readdirSync(path).map((file) => gunzipSync(readFileSync(join(path, file))).toString()))
      .flatMap((text) => text.split('\n').filter((line) => /^\[[^\]]+\] (WARN|ERROR) /.test(line)))
    const { out } = await run(['--format=json', '--time-zone=UTC', '-'], warnings.sort().join('\n'))
    const { incidents, warnings: doubts } = JSON.parse(out) as AnalyzeJson
    expect(doubts).toEqual([expect.stringContaining('these logs contain only warnings and errors')])
    expect(incidents.flatMap(({ losses }) => losses).filter(({ how }) => how === 'frozen')).toEqual([])
  })
  if (ofBrokers !== undefined) {
    it("has all broker losses reconstructed from the brokers' logs alone", async () => {
      expect((await compareNight(night, ofBrokers)).differences).toEqual([])
    })
  }
})

/** The known mistakes of `analyze` on the other recorded nights. */
const known: Readonly<Record<string, readonly string[]>> = {
  '4.4.0-603': ['09:01:23.9  missed: cut kafka1 until 09:01:51.7'],
}
const others = readdirSync(root).filter((name) => /^\d/.test(name) && !nights.some(([listed]) => listed === name))
describe('other random nights, ten of each version', () => {
  it.each(others)('%s is reconstructed exactly', async (name) => {
    const night = JSON.parse(readFileSync(join(root, name, 'night.json'), 'utf8')) as Night
    const [all] = viewsOf(night, join(root, name))
    if (all === undefined) throw new Error('no logs')
    expect((await compareNight(night, all)).differences).toEqual(known[name] ?? [])
  })
})

// Brokers 1 and 2 were killed at 02:01:10 and 02:01:11, broker 3 at 02:02:54. Then all of them were started again.
describe('a night in which all brokers crashed one after the other', () => {
  it('has three crashes and three returns', async () => {
    const { incidents } = await analyzeFiles('--from=2026-12-18T02:00', join(root, 'all-brokers'))
    const seconds = (time: string | null): string => time?.slice(11, 19) ?? ''
    expect(incidents.map(({ how, nodes, from }) => [how, ...nodes, seconds(from)])).toEqual([
      ['crash', 1, '02:01:09'],
      ['crash', 2, '02:01:11'],
      ['crash', 3, '02:02:54'],
    ])
    for (const { until } of incidents) expect(seconds(until) > '02:04:20' && seconds(until) < '02:05:05').toBe(true)
  })
})

// Kafka 4.4.0. Nodes 2 and 3 were killed, which cost the quorum. Node 3 was restarted and fetched for 9 s before the new
// controller fenced its old session. Broker 1 led `orders` and `audit`, and broker 3 led `payments`.
describe('a night in which a restarted follower fetched before it could register', () => {
  const secondsAtProducer = { orders: 34, audit: 34.3, payments: 43.5 }
  const logs = (node: number, ...names: string[]): string[] =>
    names.map((name) => join(root, 'restart-in-isr', `kafka${node}`, `${name}.log.gz`))
  const others = [1, 2].flatMap((node) => logs(node, 'server', 'controller', 'state-change'))
  it.each([
    ['all its logs', logs(3, 'server', 'controller', 'state-change'), 'Added fetcher to broker 1'],
    ['its server.log', logs(3, 'server'), 'Added fetcher to broker 1'],
    ['its state-change.log', logs(3, 'state-change'), 'Follower'],
    ['none of its logs', [], 'Becoming the active controller'],
  ])("has a lower bound close to the producer's time, with %s", async (_reason, ofFollower, lastLine) => {
    const [incident] = (await analyzeFiles(...others, ...ofFollower)).incidentReports
    expect(incident?.isLowerBound).toBe(true)
    const topicOf = (name: string) => incident?.topics.find(({ topic }) => topic === name)
    for (const [name, seconds] of Object.entries(secondsAtProducer)) {
      expect(topicOf(name)?.unwritableSeconds, name).toBeLessThanOrEqual(seconds)
      expect(topicOf(name)?.unwritableSeconds, name).toBeGreaterThan(seconds - 3)
    }
    expect(topicOf('audit')?.evidence?.at(-1)?.text).toContain(lastLine)
  })
})
