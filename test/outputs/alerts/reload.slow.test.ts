import { expect, it } from 'vitest'
import type { WebhookMessage } from '../../../src/outputs/alerts/webhook-formats.ts'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { receiver, serve, textsOf, watched } from './watched.ts'

/** After a minute without an election, the next step changes, and a webhook gets a second message. */
const leaderless = { topics: { orders: [{ leader: -1, replicas: [1, 2] }] } }

function configOf(labels: string, ...flags: readonly string[]): Config {
  const loaded = loadConfig([`--kafka.labels=kafka_cluster=pay,${labels}`, ...flags], {})
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

it('an open alert keeps its labels until it has resolved, and the next one has the new labels', async () => {
  const hook = await receiver()
  const { pass, reconfigure } = watched([`--alert.webhook=${hook.url}`])
  await pass(30, leaderless)
  reconfigure(configOf('cluster=ams', `--alert.webhook=${hook.url}`))
  await pass(200, leaderless)
  await pass(500)
  await pass(30, leaderless)
  const sent = hook.received.map(({ body }) => body as WebhookMessage)
  expect(sent.map(({ status, commonLabels }) => [status, commonLabels['cluster']])).toEqual([
    ['firing', undefined],
    ['firing', undefined],
    ['resolved', undefined],
    ['firing', 'ams'],
  ])
})

it('only a new webhook is told of an open alert, and a removed one gets no all-clear', async () => {
  const [kept, removed, added] = [await receiver(), await receiver(), await receiver()]
  const flags = (...hooks: readonly { readonly url: string }[]) => hooks.map(({ url }) => `--alert.webhook=${url}`)
  const { pass, reconfigure } = watched(flags(kept, removed))
  await pass(30, leaderless)
  reconfigure(configOf('dc=fra', ...flags(added, kept)))
  await pass(20, leaderless)
  await pass(200)
  const kinds = [kept, removed, added].map(({ received }) => textsOf(received).map((text) => /[A-Z]+/.exec(text)?.[0]))
  expect(kinds).toEqual([['CRITICAL', 'RESOLVED'], ['CRITICAL'], ['CRITICAL', 'RESOLVED']])
})

it('an Alertmanager has one alert across a change of labels, and is told when it resolves', async () => {
  interface Posted {
    readonly labels: Readonly<Record<string, string>>
    readonly startsAt: string
    readonly endsAt: string
  }
  const alerts = new Map<string, Posted>()
  const url = await serve(({ method, path, body }) => {
    if (method === 'POST') for (const alert of body as Posted[]) alerts.set(JSON.stringify(alert.labels), alert)
    const filters = new URL(path, 'http://any').searchParams.getAll('filter').slice(1)
    const matches = ({ labels }: Posted): boolean =>
      filters.every((filter) => Object.entries(labels).some(([name, value]) => filter === `${name}="${value}"`))
    return { body: [...alerts.values()].filter(matches).map((alert) => ({ ...alert, updatedAt: alert.endsAt })) }
  })
  const { pass, reconfigure } = watched([`--alertmanager.url=${url}`])
  const hoursOpen = () =>
    [...alerts.values()].map(({ startsAt, endsAt }) => Math.round((Date.parse(endsAt) - Date.parse(startsAt)) / 3.6e6))
  await pass(30, leaderless)
  reconfigure(configOf('cluster=ams', `--alertmanager.url=${url}`))
  await pass(100, leaderless)
  expect(hoursOpen()).toEqual([24])
  await pass(100)
  expect(hoursOpen()).toEqual([0])
})
