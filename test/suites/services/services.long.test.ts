import { describe, expect, it } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { lag, recordsPerSecond } from '../../../testbed/fake-kafka/services/mock.ts'
import { ruleFailures } from './rules.ts'
import type { Service } from '../../../testbed/fake-kafka/services/service.ts'
import { services } from '../../../testbed/fake-kafka/services/services.ts'
import { watch } from './watch.ts'

/** `npm run suite -- services` waits for the slow alerts, and evaluates Prometheus' rules too. */
const isFull = process.env['SERVICES'] === 'full'
const calmSeconds = isFull ? 600 : 30
const all = Object.entries<Service>(services)
const valuesOf = (scrape: string, family: string): number[] =>
  [...parseExposition(scrape).series.values()].filter(({ name }) => name === family).map(({ value }) => value)
/** The sentences of an output that match. */
const sentences = (output: unknown, pattern: RegExp): string[] =>
  [...new Set(JSON.stringify(output).split(/"|(?<=\.) /))].filter((sentence) => pattern.test(sentence))

const operatorsAdvice = /\b(re)?start (the |a )?(broker|leader|controller|it\b)|server\.properties|--zookeeper\./i

describe('a service', () => {
  it.each(all)(`%s: is calm for ${calmSeconds} s, then has a partition offline`, async (name, service) => {
    const watched = await watch(service)
    const { mock, view, alerts, warnings, scrapes } = watched
    const calm = await watched.run(calmSeconds)
    const calmCount = scrapes.length
    expect.soft(view.status().cluster.service?.name ?? 'kafka').toBe(name.replace(/-(zookeeper|express)$/, ''))
    expect.soft(alerts).toEqual([])
    expect.soft(warnings).toEqual([])
    expect.soft(view.status().level).toBe('ok')
    expect.soft(view.incidents()).toHaveLength(0)
    expect.soft(calm.match(/^kafka_ha_config_risk.*/gm)).toBeNull()
    expect.soft(calm.match(/^kafka_ha_\w+(changes_total\S* [1-9]|margin\S* -).*/gm)).toBeNull()
    expect.soft(calm.match(/^kafka_ha_source_(up\S* 0|errors_total\S* [1-9]).*/gm)).toBeNull()
    expect.soft(valuesOf(calm, 'kafka_consumergroup_lag')).toEqual([lag, lag, lag])
    // Within 5 s, because the record ages between the poll and the scrape.
    const lagSeconds: unknown = expect.closeTo(lag / recordsPerSecond, -1)
    expect.soft(valuesOf(calm, 'kafka_ha_consumergroup_lag_seconds')).toEqual([lagSeconds, lagSeconds, lagSeconds])
    const checked = await watched.check()
    expect.soft(checked).toMatchObject({ level: 'ok', exitCode: 0, risks: [], late: [], refused: [], denied: [] })
    expect.soft(sentences([checked, view.status()], operatorsAdvice)).toEqual([])

    mock.takePartitionOffline()
    await watched.run(isFull ? 60 : 30)
    const alert = 'KafkaPartitionsLeaderless'
    expect.soft(alerts.map(({ labels }) => labels.alertname)).toContain(alert)
    if (isFull) expect.soft(ruleFailures(scrapes, calmCount, alert)).toBe('')
    const outage = await watched.check()
    expect.soft(outage.level).toBe('critical')
    const advice = sentences([alerts, view.status(), outage], operatorsAdvice)
    if (service.isManaged) expect.soft(advice).toEqual([])
    if (service === services.kafka) expect.soft(advice).not.toEqual([])
    expect.soft([...mock.unexpected]).toEqual([])
  })
})

it.each(['event-hubs', 'warpstream'] as const)('alerts if %s names a leader that refuses', async (name) => {
  const { mock, run, alerts } = await watch({ ...services[name], outage: 'refusal' })
  await run(15)
  mock.takePartitionOffline()
  await run(45)
  expect(alerts.map(({ labels }) => labels.alertname)).toContain('KafkaPartitionsLeaderless')
})

it.each(['confluent-cloud', 'redpanda', 'automq'] as const)('only warns of a clean failover on %s', async (name) => {
  const { mock, run, alerts, view } = await watch(services[name])
  await run(15)
  mock.killBrokers(1)
  expect(valuesOf(await run(60), 'kafka_consumergroup_lag')).toEqual([lag, lag, lag])
  expect(alerts.map(({ labels }) => labels.alertname)).toEqual(['KafkaBrokerDown'])
  expect(view.status().level).toBe('warning')
  if (name === 'redpanda') expect(JSON.stringify(view.status())).not.toMatch(/stopped cleanly|crashed/)
})

it('keeps the lag of a group that Event Hubs no longer lists, until its commits are gone', async () => {
  const { mock, run } = await watch(services['event-hubs'])
  await run(15)
  mock.stopConsumers()
  const stopped = await run(60)
  expect(valuesOf(stopped, 'kafka_consumergroup_members')).toEqual([0])
  expect(valuesOf(stopped, 'kafka_consumergroup_lag')[0]).toBeGreaterThan(lag + 40 * recordsPerSecond)
  mock.deleteGroup()
  expect(valuesOf(await run(30), 'kafka_consumergroup_members')).toEqual([])
})

it('raises no alert when WarpStream scales in', async () => {
  const { mock, run, alerts, view } = await watch(services.warpstream)
  await run(15)
  mock.removeBroker()
  expect(valuesOf(await run(60), 'kafka_consumergroup_lag')).toEqual([lag, lag, lag])
  expect(alerts).toEqual([])
  expect(view.status().level).toBe('ok')
})

it.each(['msk-serverless', 'event-hubs', 'warpstream'] as const)('runs the canary on %s', async (name) => {
  const { mock, run, view } = await watch(services[name], ['--canary.topic=canary', '--canary.create-topic'])
  await run(30)
  expect(mock.written).toBeGreaterThan(0)
  expect(view.status().level, view.status().summary).toBe('ok')
  expect([...mock.unexpected]).toEqual([])
})
