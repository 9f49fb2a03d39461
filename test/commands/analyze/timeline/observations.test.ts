import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { analyzeFiles } from '../../../../testbed/exporter/analyze.ts'

const nights = join(import.meta.dirname, '../../../fixtures/nights')

describe("a session that ends twice in ZooKeeper's logs", () => {
  it('expired at the first line if the second comes from a former leader that resumed after a pause', async () => {
    const { incidents } = await analyzeFiles(join(nights, '2.6.0-402'))
    const crash = incidents.find(({ from }) => from.includes('08:50:32'))
    expect(crash?.phases.find(({ name }) => name === 'session expired')?.at).toBe('2026-12-22T08:50:48.302Z')
  })
  it('ended at the first line if that is a close request from its client', async () => {
    const { incidents } = await analyzeFiles(...['zk1', 'zk2', 'zk3'].map((name) => join(nights, '2.6.0-9005', name)))
    expect(incidents.find(({ title }) => title.includes('0x10000f70f730001'))?.from).toBe('2026-12-22T13:12:39.659Z')
  })
})
