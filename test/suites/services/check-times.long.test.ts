/** What `check` reports about slow and hung brokers in the time that it has, and how long it takes. */
import { describe, expect, it } from 'vitest'
import { slowCluster } from './slow-cluster.ts'

const all = [1, 2, 3]

describe.each(['kraft', 'zookeeper'] as const)('with %s', (mode) => {
  async function checked(ids: readonly number[], delayMs: number | ((api: string) => number), ...flags: string[]) {
    const cluster = await slowCluster(mode)
    cluster.delay(ids, ({ api }) => (typeof delayMs === 'number' ? delayMs : delayMs(api)))
    const startedAt = performance.now()
    const result = await cluster.check(...flags)
    return { ...result, seconds: (performance.now() - startedAt) / 1_000 }
  }

  it.each([
    { ids: all, delayMs: 3_000, unchecked: 'log directories' },
    { ids: [1], delayMs: 7_000, unchecked: 'coordinators and log directories' },
  ])('warns if brokers $ids need $delayMs ms, and names what it did not check', async ({ ids, delayMs, unchecked }) => {
    const { exitCode, summary, brief } = await checked(ids, delayMs)
    expect(exitCode).toBe(1)
    expect(summary).toMatch(/^Serving, but brokers? [^.]+ responds? slowly/)
    expect(brief?.also.map(({ text }) => text)).toContain(`Not checked in time: ${unchecked}.`)
  })

  it('does not pass --fail-on=critical without the log directories', async () => {
    expect(await checked(all, 3_000, '--fail-on=critical')).toMatchObject({ exitCode: 3, late: ['disks'] })
  })

  it('is not OK if only the log directories of prompt brokers are late', async () => {
    const result = await checked(all, (api) => (api === 'DescribeLogDirs' ? 4_000 : 0), '--timeout=3s')
    expect(result).toMatchObject({ exitCode: 3, late: ['disks'] })
  })

  it.each(['ListOffsets', 'DescribeConfigs'])('is unknown if slow brokers have not answered %s', async (lateApi) => {
    const { exitCode, summary } = await checked(all, (api) => (api === lateApi ? 25_000 : 1_500), '--timeout=28s')
    expect(exitCode).toBe(3)
    expect(summary).not.toMatch(/^Serving/)
  })

  it.each([
    { flags: [], maxSeconds: 33 },
    { flags: ['--timeout=7s'], maxSeconds: 7 },
    { flags: ['--timeout=2m'], maxSeconds: 33 },
  ])('reports a hung broker that Kafka still lists within $maxSeconds s with $flags', async ({ flags, maxSeconds }) => {
    const { exitCode, seconds, late } = await checked([1], Infinity, ...flags)
    expect(exitCode).toBe(2)
    expect(seconds).toBeLessThanOrEqual(maxSeconds)
    // The hung broker is the ZooKeeper cluster's controller, which alone lists the reassignments.
    expect(late.filter((name) => mode === 'kraft' || name !== 'reassignments')).toEqual([])
  })

  it('reports a cluster whose brokers all hang within 33 s', async () => {
    const { exitCode, seconds } = await checked(all, Infinity)
    expect(exitCode).toBe(2)
    expect(seconds).toBeLessThanOrEqual(33)
  })

  it('reports a hung broker as soon as Kafka has dropped it', async () => {
    const cluster = await slowCluster(mode)
    cluster.delay([1], () => Infinity)
    // The broker leaves the metadata, and its port stays open.
    cluster.mock.broker(1).kill = () => undefined
    setTimeout(() => cluster.mock.killBrokers(1), 9_000)
    const startedAt = performance.now()
    expect((await cluster.check()).summary).toMatch(/broker 1 does not answer/i)
    expect(performance.now() - startedAt).toBeLessThan(20_000)
  })

  it.each([
    { ids: [1], delayMs: 8_000, exitCode: 1 },
    { ids: [1], delayMs: 25_000, exitCode: 3 },
    { ids: all, delayMs: 8_000, exitCode: 3 },
    { ids: all, delayMs: 25_000, exitCode: 3 },
    { ids: all, delayMs: 28_000, exitCode: 3 },
  ])('calls brokers $ids slow if they need $delayMs ms', async ({ ids, delayMs, exitCode }) => {
    const result = await checked(ids, delayMs)
    expect(result.summary).toMatch(/responds? slowly/)
    expect(result.exitCode).toBe(exitCode)
  })

  it('does not call a broker hung that needs 12 s, with --timeout=5m', async () => {
    const { exitCode, summary } = await checked([1], 12_000, '--timeout=5m')
    expect(exitCode).toBe(1)
    expect(summary).toContain('broker 1 responds slowly')
  })
})

it('does not report a request as unanswered that a slow broker has refused', async () => {
  const cluster = await slowCluster('kraft')
  cluster.delay(all, ({ api, socket }) => {
    if (api !== 'DescribeLogDirs') return 1_500
    setTimeout(() => {
      socket.destroy()
      cluster.mock.activity++
    }, 1_500)
    return Infinity
  })
  const result = await cluster.check()
  expect(result.summary).toMatch(/^Serving, but brokers 1, 2 and 3 respond slowly/)
  expect(JSON.stringify(result)).not.toMatch(/unanswered|has not answered|Do not repeat/)
})
