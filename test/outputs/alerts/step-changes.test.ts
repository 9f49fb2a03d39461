/** Receivers get the current steps during a repair, although no alert fires or resolves. */
import { expect, it } from 'vitest'
import { StepChanges } from '../../../src/outputs/alerts/step-changes.ts'
import { receiver, serve, textsOf, watched } from './watched.ts'

it('a webhook gets a changed next step within 20 s, and only once', async () => {
  const { url, received } = await receiver()
  const { pass } = watched([`--alert.webhook=${url}`])
  await pass(5)
  await pass(50, { dead: [2, 3] })
  received.length = 0
  await pass(20, { dead: [3] })
  expect(textsOf(received)).toEqual([expect.stringMatching(/UTC\): Start broker 3\./)])
  await pass(40, { dead: [3] })
  expect(received).toHaveLength(1)
})

it('an Alertmanager keeps no step that is done', async () => {
  let alerts: readonly { readonly annotations: Readonly<Record<string, string>> }[] = []
  const url = await serve(({ method, body }) => {
    if (method === 'POST') alerts = body as typeof alerts
    return { body: alerts.map((alert) => ({ ...alert, updatedAt: new Date().toISOString() })) }
  })
  const { pass } = watched([`--alertmanager.url=${url}`])
  await pass(5)
  await pass(50, { dead: [2, 3] })
  await pass(10, { dead: [3] })
  const [down, back] = alerts.map(({ annotations }) => annotations)
  expect(down?.['steps']).toMatch(/^Start broker 3\./)
  expect(down?.['steps_at']).toMatch(/^[\d-]{10} [\d:]{8} UTC$/)
  expect(back).toMatchObject({
    description:
      'pay: No longer seen: broker 2 down. The alert resolves soon, unless the fault returns. (As of 2026-11-22 12:00:56 UTC.)',
    ended: 'true',
  })
})

it('steps that alternate each minute stop causing messages', () => {
  const steps = new StepChanges()
  const sentAt: number[] = []
  for (let second = 0; second < 3_600; second += 5) {
    const now = { mono: 1_000 * second, wall: 0 }
    steps.observe(second % 120 < 60 ? 'start' : 'restart', now)
    if (!steps.isDue(now)) continue
    steps.recordMessage(false)
    sentAt.push(second)
  }
  expect(sentAt).toEqual([10, 70, 160, 220])
})

it('a restarted exporter sends one message, once it has confirmed its alerts', async () => {
  const { url, received } = await receiver()
  const { pass, sender } = watched([`--alert.webhook=${url}`])
  const alerts = [
    { name: 'KafkaBrokerDown', labels: { broker: '2' }, startsAt: 0 },
    { name: 'KafkaPartitionsLeaderless', labels: {}, startsAt: 0 },
  ]
  sender.section.read({ alerts }, 0)
  await pass(7, { dead: [2], isBlind: true, areDeadListed: true })
  await pass(20, { dead: [2], topics: { orders: [{ leader: -1, replicas: [2] }] } })
  expect(textsOf(received)).toEqual([expect.stringMatching(/^pay: CRITICAL: Partition orders-0 has no leader/)])
})
