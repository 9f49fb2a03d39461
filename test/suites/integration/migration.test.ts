/** A whole migration from ZooKeeper to KRaft on a real cluster. The other trials run as recordings. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const DEADLINE_MS = 1_800_000

test('three set-ups of the exporter lead through a migration without a finding', { timeout: DEADLINE_MS }, () => {
  const args = [join(import.meta.dirname, '../../../testbed/migration/main.ts'), 'forward']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: DEADLINE_MS })
  expect(status, stdout + stderr).toBe(0)
})
