import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { analyzeFiles, run } from '../../../../testbed/exporter/analyze.ts'

const fixtures = join(import.meta.dirname, '../../../fixtures')

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', '#39': "'" }
const unescaped = (html: string): string => html.replace(/&(#?\w+);/g, (whole, name: string) => entities[name] ?? whole)

async function reportAs(format: string, path: string): Promise<string> {
  return (await run([`--format=${format}`, '--time-zone=UTC', join(fixtures, path)])).out
}

describe.each([
  ['an election outside any outage', 'logs/rolling-restart-then-outage'],
  ['many partitions without a leader', 'nights/2.6.0-2'],
  ["a client's session", 'nights/all-brokers'],
])('logs with %s', (_reason, path) => {
  it('have every line of the text in the HTML, and a chart of the whole period', async () => {
    const html = unescaped(await reportAs('html', path))
    const lines = (await reportAs('text', path)).split('\n')
    expect(lines.filter((line) => !html.includes(line.trimEnd()))).toEqual([])
    const [chart] = /The whole period<\/h2>[^]*?<\/figure>/.exec(html) ?? []
    expect(chart).toMatch(/leaders: \d+ partitions? without a leader \(critical\)/)
    expect(chart).toMatch(/writes: \d+ partitions? \(critical\)/)
  })
  it.each(['html', 'markdown'])('have each election and each leaderless partition in %s', async (format) => {
    const { quorum, leaderless } = await analyzeFiles(join(fixtures, path))
    const report = (await reportAs(format, path)).replace(/<pre>[^]*?<\/pre>|`/g, '')
    const periods = [
      ...quorum.map(
        ({ kind, from }) => `${kind === 'lost' ? 'without a quorum' : 'electing a leader'}: ${from.slice(11, 23)}`,
      ),
      ...leaderless.map(({ partition, from }) => `${partition} without a leader: ${from.slice(11, 23)}`),
    ]
    expect(Math.min(quorum.length, leaderless.length)).toBeGreaterThan(0)
    expect(periods.filter((period) => !report.includes(period))).toEqual([])
  })
  it('have the earliest leaderless partitions in the text, besides the longest', async () => {
    const { leaderless } = await analyzeFiles(join(fixtures, path))
    const text = await reportAs('text', path)
    for (const { partition, from } of leaderless.slice(0, 10))
      expect(text).toContain(`${partition} without a leader: ${from.slice(11, 23)}`)
  })
})

// ZooKeeper had its quorum back at 03:37:07. The logs do not show that broker 1 was lost.
it.each(['text', 'json', 'html', 'markdown'])('lists changes that belong to no loss in %s', async (format) => {
  const report = await reportAs(format, 'nights/2.6.0-2')
  expect(report).toContain('node 3 became the controller, epoch 2')
  expect(report).toContain('broker 1 joined the ISR of 1 partition')
  expect(report).toContain('broker 1 joined the ISR of 7 partitions')
})

it('says which system reacted first if the crashed broker was the last controller', async () => {
  const { incidents } = await analyzeFiles('--from=2026-12-18T02:00', join(fixtures, 'nights/all-brokers'))
  expect(incidents.at(-1)?.order).toMatchObject({
    first: 'zookeeper',
    kafkaAt: expect.stringContaining('02:04:24') as string,
  })
})
