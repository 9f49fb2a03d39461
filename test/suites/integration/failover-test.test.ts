import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'

const hasNamespaces = process.platform === 'linux' && process.getuid?.() === 0
const deadlineMs = 1_200_000

describe.runIf(hasNamespaces)('failover-test beside an independent producer', () => {
  it.each(['zookeeper', 'kraft'])('measures a stop, a kill and a cut with %s', { timeout: deadlineMs }, (mode) => {
    const argv = ['testbed/drills/failover-test.ts', mode]
    const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8', timeout: deadlineMs })
    expect(status, `${stderr}\n${stdout}`).toBe(0)
  })
})
