/** Logs of real clusters. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { run } from '../../../testbed/exporter/analyze.ts'

const summaryOf = async (...names: string[]): Promise<string> =>
  (await run(['--summary', ...names.map((name) => `test/fixtures/logs/exits/${name}`)])).out

it("sees no crash if a running broker's start script is run again", async () => {
  const summary = await summaryOf('second-process.log.gz')
  expect(summary).toMatch(/A SECOND PROCESS FAILED TO START .*Failed to acquire lock/)
  expect(summary).not.toMatch(/incident|crash|may have been lost/i)
})

it('sees no crash if that second process fails on the port instead', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'exits-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const log = gunzipSync(readFileSync('test/fixtures/logs/exits/second-process.log.gz')).toString()
  const onPort = 'Socket server failed to bind to 0.0.0.0:9093: Address already in use.'
  writeFileSync(join(directory, 'server.log'), log.replaceAll(/Failed to acquire lock.*/g, onPort))
  const { out } = await run(['--summary', join(directory, 'server.log')])
  expect(out).toMatch(/A START FAILED.*Address already in use/)
  expect(out).not.toMatch(/incident|crash/i)
})

it("names ZooKeeper's full disk, and counts the whole time without a quorum", async () => {
  const summary = await summaryOf(...[1, 2, 3].map((id) => `full-disk-zk${id}.log.gz`))
  expect(summary).toContain('exited: disk full')
  expect(summary).toContain('without a quorum for 108 s')
})

it('has an unclean election in the summary', async () => {
  expect(await summaryOf('unclean-election.log')).toMatch(/unclean/i)
})
