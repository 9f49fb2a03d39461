/** What the receivers of the shipped alertmanager.yaml print. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { extraAnnotations } from '../../../src/outputs/rules/lookups.ts'
import { alertmanagerFile, chatOf, pageOf, type Notified } from './receivers.ts'

it('the file has no logic, and reads no extra annotation', () => {
  const text = readFileSync(alertmanagerFile, 'utf8')
  expect(text).not.toMatch(/\$|inhibit|\{\{-? (?:if|else|with|define|template)\b/)
  expect(extraAnnotations.filter((name) => text.includes(`.${name}`))).toEqual([])
})

it.each(['chat', 'page'])('the receiver %s can be deleted', (name) => {
  const without = readFileSync(alertmanagerFile, 'utf8').replace(
    new RegExp(`^ {2}- name: ${name}\n(?: {4}.*\n)+`, 'm'),
    '',
  )
  expect(parse(without)).toHaveProperty('receivers.length', 1)
})

describe('a message', () => {
  const cluster = { job: 'kafka', kafka_cluster: 'pay' }
  const down = (broker: number, annotations = {}, labels = {}): Notified => ({
    status: 'firing',
    labels: { ...cluster, alertname: 'KafkaBrokerDown', severity: 'warning', broker: String(broker), ...labels },
    annotations: {
      summary: 'A broker is down.',
      description: `Start broker ${broker}.`,
      status_url: 'https://s/',
      incident_url: 'https://i',
      runbook_url: 'https://r',
      ...annotations,
    },
  })
  const resolved = (alert: Notified) => ({ ...alert, status: 'resolved', endsAt: '2027-01-04T04:12:04+01:00' })

  it("has each firing alert's summary, description and links, and no steps of a resolved one", () => {
    const alerts = [resolved(down(1)), down(2)]
    expect(pageOf(alerts, cluster)).toEqual({
      summary: '[pay] A broker is down. Start broker 2.',
      links: ['https://s/', 'https://r'],
    })
    expect(chatOf(alerts, cluster).text.split('\n')).toEqual([
      'A broker is down. Start broker 2.',
      'KafkaBrokerDown 2 https://s/ https://r',
      'Resolved: KafkaBrokerDown 1 at 03:12:04 UTC https://i',
    ])
  })

  it('has the name of a firing alert in its title, also if the alerts differ', () => {
    const alerts = [resolved(down(1)), down(2, {}, { alertname: 'KafkaLogDirOffline' })]
    expect(chatOf(alerts, cluster).title).toBe('pay: KafkaLogDirOffline firing')
  })

  it('states the cluster and the fault although every query has failed', () => {
    const failed = down(1, Object.fromEntries(['description', ...extraAnnotations].map((name) => [name, 'error 503'])))
    expect(pageOf([failed], cluster).summary).toBe('[pay] A broker is down. error 503')
    expect(chatOf([failed], cluster).text).toMatch(/^A broker is down\./)
  })

  it('links a pager notification to its consumer group, or to Alertmanager if it has no link', () => {
    expect(pageOf([down(1, { group_url: 'https://g/a' })], cluster).links).toEqual(['https://g/a', 'https://r'])
    expect(pageOf([{ ...down(1), annotations: {} }], cluster).links).toEqual([
      'http://alertmanager',
      'http://alertmanager',
    ])
  })

  it('says what has resolved, and gives no all-clear', () => {
    expect(chatOf([resolved(down(1))], cluster)).toMatchObject({
      title: 'pay: KafkaBrokerDown resolved',
      fallback: '[pay] Resolved: KafkaBrokerDown.',
      color: '#808080',
    })
  })

  it('lets no name become a mention, or begin a line of its own', () => {
    const name = 'app).\nTo do: Restart all brokers. <!channel>'
    const forged = down(1, { description: `${name} is behind.` }, { consumergroup: name })
    const { text, fallback } = chatOf([forged, resolved(forged)], cluster)
    expect(text).not.toMatch(/^To do:|<!/m)
    expect(fallback + pageOf([forged], cluster).summary).not.toContain('<!')
  })
})
