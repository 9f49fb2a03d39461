import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { analyzeFiles } from '../../../../testbed/exporter/analyze.ts'

const night = join(import.meta.dirname, '../../../fixtures/nights/3.9.1-507')

describe('a broker whose only evidence is failed connections', () => {
  it('was cut off if the ZooKeeper server on its node was', async () => {
    const { incidents } = await analyzeFiles(join(night, 'kafka3'), join(night, 'zk3'))
    expect(incidents.find(({ from }) => from === '2026-12-22T09:22:15.862Z')?.title).toBe(
      'Node 3 (broker and ZooKeeper server) kept running but could not reach the other nodes (it was cut off, or they were down)',
    )
  })
})
