/** The restart plan of the whole exporter, against fake brokers. */
import { describe, expect, it } from 'vitest'
import type { RestartPlan } from '../../src/answers/may-stop/answers.ts'
import { fakeKafka, runningApp } from './reload/running-app.ts'
import { useSteppedClock } from '../support/stepped-clock.ts'

useSteppedClock()

async function watched() {
  const kafka = await fakeKafka()
  const exporter = await runningApp({ kafka: { server: kafka.servers } })
  await exporter.untilYes()
  return { kafka, plan: () => exporter.json<RestartPlan>('/api/v1/restart-plan') }
}

describe('the restart plan', () => {
  it('rests on the min ISR of this moment', async () => {
    const { kafka, plan } = await watched()
    await kafka.send({ do: 'topics', set: { minIsr: 3 } })
    expect((await plan()).steps?.[0]?.accept).toContain('strict-min-isr')
  })

  it('is read once for many callers', async () => {
    const { kafka, plan } = await watched()
    await kafka.send({ do: 'counts' })
    const plans = await Promise.all(Array.from({ length: 50 }, plan))
    expect(plans.every(({ rounds }) => rounds?.length === 3)).toBe(true)
    // A read is one request for the topics and one for each broker. The callers may arrive during several reads.
    expect(kafka.cluster.takeCounts()['DescribeConfigs']).toBeLessThanOrEqual(3 * 4)
  })
})
