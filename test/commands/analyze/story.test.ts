/** The logs are from real clusters. The first two have min ISR 2, the canary, a producer on `orders` and none on `idle`. */
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { analyzeFiles, analyzeInput, run, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'

const stories = join(import.meta.dirname, '../../fixtures/stories')

describe('a failed directory and its repair, two crashes, and a pause of the only controller (Kafka 4.4.0)', () => {
  let reports: AnalyzeJson['incidentReports']
  beforeAll(async () => {
    reports = (await analyzeFiles(join(stories, 'disk-crashes-pause'))).incidentReports
  })

  it('are titled by their first causes, without repairs and consequences', () => {
    expect(reports.map(({ title }) => title)).toEqual([
      'Broker 1 became unreachable',
      'Broker 2 crashed; then broker 3 crashed',
      'A log directory of broker 3 failed (/data/kafka3/data2/replication-offset-checkpoint.tmp (Not a directory))',
      'Restart of broker 3',
    ])
    expect(reports.map(({ until }) => until)).not.toContain(null)
  })
  it('add up the pauses of 9 s and 55 s that the producer had, and call the longer one the worst', () => {
    expect(reports[1]?.summary.impact).toContain('at least 64 s in 2 periods')
    expect(reports[1]?.worst?.text).toMatch(/without writes for at least 5[45] s/)
    expect(reports[1]?.summary.end).toBe('The impact ended when broker 2 came back.')
  })
  it('point out what the logs cannot show: an idle topic under min ISR, and the stall after the directory failed', () => {
    expect(reports[1]?.notes[0]).toMatch(/idle, had one in-sync replica for up to 45 s/)
    expect(reports[2]?.isLowerBound).toBe(true)
    expect(reports[2]?.summary.impact).toContain('but brokers do not log the stalls')
  })
  it('keep the canary and internal topics out of the summary and the worst moment', () => {
    expect(JSON.stringify(reports.map(({ summary, worst }) => [summary, worst]))).not.toMatch(/canary|__consumer/)
  })
  it("have the same outage in the exporter's log, where --canary.topic names the canary", async () => {
    const log = join(stories, 'disk-crashes-pause.exporter.log.gz')
    const { incidentReports } = await analyzeFiles('--canary.topic=orders', log)
    expect(incidentReports[1]?.summary.impact).toContain('at least 64 s in 2 periods')
    expect(incidentReports[1]?.summary.impact).not.toContain('orders')
  })
})

it('calls a rolling restart maintenance, and two stops at once an outage (Kafka 3.9.1)', async () => {
  const { incidentReports, unrecognizedErrors } = await analyzeFiles(join(stories, 'restarts-with-one-controller'))
  expect(incidentReports).toMatchObject([
    { kind: 'outage', worst: { text: '6 partitions without writes for at least 45 s' } },
    { kind: 'maintenance', title: 'Rolling restart of brokers 1, 2 and 3' },
  ])
  expect(unrecognizedErrors.lines).toBe(0)
})

it('does not blame brokers that are fenced by a replaced controller with a hung disk (Kafka 4.1.1)', async () => {
  const { incidentReports } = await analyzeFiles(join(stories, 'hung-disk'))
  // Broker 2 was isolated a minute later.
  expect(incidentReports.at(-1)?.causes).toMatchObject([{ servers: [{ id: '3' }] }, { servers: [{ id: '2' }] }])
  expect(incidentReports.at(-1)?.summary.impact).toContain('at least 33 s')
})

const line = (second: number, message: string): string =>
  `[${new Date(Date.UTC(2026, 10, 22) + second * 1000).toISOString().slice(0, 19).replace('T', ' ')},000] INFO ${message} (kafka.server.Any)\n`

it('counts the wait for a follower in a failed directory until its leader removes it', async () => {
  const { incidentReports } = await analyzeInput(
    line(0, '[Controller id=2] Handling log directory failure for brokers 3') +
      line(35, '[Partition a-0 broker=2] Shrinking ISR from 2,1,3 to 2,1. Leader: (highWatermark: 5, endOffset: 6).') +
      line(35, '[Partition a-0 broker=2] ISR updated to 2,1 and version updated to 4'),
  )
  expect(incidentReports).toMatchObject([
    {
      title: 'A log directory of broker 3 failed',
      impactSeconds: 35,
      summary: { end: 'The impact ended when Kafka removed broker 3 from the ISR.' },
    },
  ])
})

it('begins with a summary of one screen, also with 100 incidents', async () => {
  const loss = (second: number): string =>
    line(second, '[QuorumController id=9] Fencing broker 1 because its session has timed out.') +
    line(
      second + 30,
      '[QuorumController id=9] The request from broker 1 to unfence has been granted because it has caught up.',
    )
  const log = Array.from({ length: 100 }, (_, index) => loss(index * 600)).join('')
  const { out } = await run(['--summary', '-'], log)
  expect(out).toContain('100 INCIDENTS')
  expect(
    out
      .trimEnd()
      .split('\n')
      .reduce((rows, { length }) => rows + Math.max(1, Math.ceil(length / 120)), 0),
  ).toBe(24)
  expect((await run(['-'], log)).out.slice(0, out.length)).toBe(out)
  expect((await run(['--summary', '--format=json', '-'], log)).code).toBe(2)
})

it('does not call a controlled shutdown a loss of contact', async () => {
  const { out } = await run([join(stories, '../logs/3.9.1/B')])
  expect(out).toContain('learned that broker 1 was shutting down')
  expect(out).not.toMatch(/lost contact.*\n.*Shutting down broker/)
})

it.each([
  ['has been replaced', 8, 0],
  ['has just been elected again', 9, 1],
])('counts a fencing only by the active controller, if the one that logs it %s', async (_, last, losses) => {
  const elected = (second: number, id: number): string =>
    line(second, `[QuorumController id=${id}] Becoming the active controller at epoch ${second}, next write offset 1.`)
  const fencing = line(600, '[QuorumController id=9] Fencing broker 1 because its session has timed out.')
  const { incidents } = await analyzeInput(elected(1, 9) + elected(300, 8) + elected(600, last) + fencing)
  expect(incidents.flatMap((incident) => incident.losses).filter(({ id }) => id === 1)).toHaveLength(losses)
})
