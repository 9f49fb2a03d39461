import { describe, expect, it } from 'vitest'
import { clusterId } from '../../../testbed/scenes/facts.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { receiver, serve, textsOf, watched } from './watched.ts'

describe('a webhook', () => {
  it('does not get a resolution that was due when the broker failed again', async () => {
    let status = 200
    const { url, received } = await receiver(() => status)
    const { pass } = watched([`--alert.webhook=${url}`])
    await pass(2)
    await pass(45, { dead: [2] })
    status = 500
    await pass(85)
    status = 200
    await pass(60, { dead: [1, 2] })
    expect(JSON.stringify(received)).not.toMatch(/resolved/i)
    expect(textsOf(received).at(-1)).toContain('Brokers 1 and 2 do not answer.')
  })

  it('gets no all-clear while the page is critical', async () => {
    const { url, received } = await receiver()
    const { pass } = watched([`--alert.webhook=${url}`])
    await pass(2)
    await pass(45, { dead: [2] })
    await pass(60)
    await pass(130, { topics: { single: [{ leader: -1, replicas: [1] }] } })
    expect(textsOf(received)).toEqual([
      expect.stringMatching(/^pay: WARNING/),
      expect.stringMatching(/^pay: CRITICAL: .*no leader.*Resolved: broker 2 down/s),
    ])
  })

  it('is not notified that writes have recovered when their last broker dies', async () => {
    const { url, received } = await receiver()
    const { pass } = watched([`--alert.webhook=${url}`])
    await pass(2)
    await pass(15, { dead: [1, 2], minIsr: { orders: 2 } })
    await pass(130, { dead: [1, 2, 3] })
    expect(JSON.stringify(received[0])).toContain('KafkaPartitionsUnderMinIsr')
    expect(JSON.stringify(received)).not.toContain('resolved')
  })

  it('gets the resolution of an alert from before a restart, once, and no new alert', async () => {
    const { url, received } = await receiver()
    const before = watched([`--alert.webhook=${url}`])
    await before.pass(2)
    await before.pass(45, { dead: [2] })
    const after = watched([`--alert.webhook=${url}`])
    after.sender.section.read(JSON.parse(JSON.stringify(before.sender.section.write()?.parts)) as never, 0)
    await after.pass(60)
    expect(textsOf(received).slice(1)).toEqual([expect.stringMatching(/^pay: RESOLVED \(broker 2 down\)/)])
  })

  it('gets a separate description for each broker', async () => {
    const { url, received } = await receiver()
    const { pass } = watched([`--alert.webhook=${url}`])
    await pass(2)
    await pass(45, { dead: [1, 3] })
    const { alerts } = received[0]?.body as { alerts: { annotations: { description: string } }[] }
    expect(alerts.map(({ annotations }) => annotations.description.replace(/Affected.*To do: /, ''))).toEqual([
      'pay: Broker 1 does not answer (connection refused). Start brokers 1 and 3. Do not restart running brokers. (As of 2026-11-22 12:00:43 UTC.)',
      'pay: Broker 3 does not answer (connection refused). Start brokers 1 and 3. Do not restart running brokers. (As of 2026-11-22 12:00:43 UTC.)',
    ])
  })
})

describe('an Alertmanager', () => {
  interface Posted {
    readonly labels: Readonly<Record<string, string>>
    readonly startsAt: string
    readonly endsAt: string
  }

  const labels = {
    alertname: 'KafkaBrokerDown',
    broker: '2',
    severity: 'warning',
    component: 'kafka',
    kafka_cluster: 'pay',
  }

  /** Starts an exporter while the Alertmanager has these alerts, which always look recently updated. */
  async function startWith(...active: readonly object[]) {
    const posted: Posted[] = []
    let now = (): number => startedAt.wall
    const url = await serve(({ method, body }) => {
      if (method === 'POST') posted.push(...(body as Posted[]))
      const time = new Date(now()).toISOString()
      const common = { labels, annotations: { cluster_id: clusterId }, startsAt: time, updatedAt: time, endsAt: time }
      return { body: active.map((alert) => ({ ...common, ...alert })) }
    })
    const exporter = watched([`--alertmanager.url=${url}`])
    now = () => exporter.store.now.wall
    const hoursLeft = (): readonly number[] =>
      posted.map(({ endsAt }) => Math.round(Math.abs(Date.parse(endsAt) - now()) / 3_600_000))
    return { ...exporter, posted, hoursLeft }
  }

  it('gets an end time that outlasts the death of the exporter', async () => {
    const { pass, hoursLeft } = await startWith()
    await pass(2)
    await pass(45, { dead: [2] })
    expect(hoursLeft()).toEqual([24])
  })

  it('gets the resolution of an alert that an earlier process left behind', async () => {
    const { pass, posted, hoursLeft } = await startWith({})
    await pass(45)
    expect(posted).toMatchObject([{ labels }])
    expect(hoursLeft()).toEqual([0])
  })

  it('gets none while the new process cannot see the broker', async () => {
    const { pass, posted } = await startWith({ annotations: {} })
    await pass(60, { isBlind: true })
    expect(posted.filter((alert) => alert.labels['broker'] === '2')).toEqual([])
  })

  it.each([
    ['another cluster', { annotations: { cluster_id: 'other' } }],
    ['other labels', { labels: { ...labels, region: 'eu' } }],
    ['Prometheus', { generatorURL: 'http://prometheus/graph' }],
  ])('gets none for an alert of %s', async (_, alert) => {
    const { pass, posted } = await startWith(alert)
    await pass(45)
    expect(posted).toEqual([])
  })

  it('does not get a second text for an alert that Prometheus sends', async () => {
    const { pass, posted } = await startWith({ generatorURL: 'http://prometheus/graph' })
    await pass(2)
    await pass(50, { dead: [2] })
    expect(posted).toEqual([])
  })
})
