/** Logs of real clusters. */
import { expect, it } from 'vitest'
import { run } from '../../../testbed/exporter/analyze.ts'

const summaryOf = async (...names: string[]): Promise<string> =>
  (await run(['--summary', ...names.map((name) => `test/fixtures/logs/exits/${name}`)])).out

it("sees no crash if a running broker's start script is run again", async () => {
  const summary = await summaryOf('second-process.log.gz')
  expect(summary).toMatch(/A SECOND PROCESS FAILED TO START .*Failed to acquire lock/)
  expect(summary).not.toMatch(/incident|crash|may have been lost/i)
})

it("names ZooKeeper's full disk, and counts the whole time without a quorum", async () => {
  const summary = await summaryOf(...[1, 2, 3].map((id) => `full-disk-zk${id}.log.gz`))
  expect(summary).toContain('exited: disk full')
  expect(summary).toContain('without a quorum for 108 s')
})

it('has an unclean election in the summary', async () => {
  expect(await summaryOf('unclean-election.log')).toMatch(/unclean/i)
})
