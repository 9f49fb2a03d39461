import { expect, it } from 'vitest'
import { cpuMsSince } from '../../../testbed/helpers/cpu.ts'
import { expired, run } from '../../../testbed/exporter/analyze.ts'

it('takes linear time: 60,000 sessions that expire at the same moment', async () => {
  const costOf = async (count: number): Promise<number> => {
    const lines = Array.from({ length: count }, (_, i) => expired('01:08:13,397', `0x${(i + 4096).toString(16)}`))
    const start = process.cpuUsage()
    const { out } = await run(['-'], lines.join(''))
    expect(out).toContain('Session 0x1000 expired')
    return cpuMsSince(start)
  }
  const short = await costOf(15_000)
  // Quadratic work would take sixteen times as long.
  expect(await costOf(60_000)).toBeLessThan(9 * short)
})
