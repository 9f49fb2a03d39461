/** What the receivers of the shipped alertmanager.yaml print. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { maySkip, optionalTools } from '../../support/optional-tools.ts'
import { alertmanagerFile, chatOf, pageOf, type Notified } from './receivers.ts'

it('the file has under 8 kB, and its regular expressions only escape', () => {
  const text = readFileSync(alertmanagerFile, 'utf8')
  expect(Buffer.byteLength(text)).toBeLessThan(8_000)
  const patterns = new Set([...text.matchAll(/\b(?:reReplaceAll|match) (\S+)/g)].map(([, pattern]) => pattern))
  expect(patterns).toEqual(new Set(['"[[:cntrl:]]"', '"&"', '"<"']))
})

it("the chat works without the pager's receiver", () => {
  const text = readFileSync(alertmanagerFile, 'utf8')
  const withoutPager = text.replace(/^ {2}- name: page\n(?: {4}.*\n)+/m, '')
  expect(parse(withoutPager)).toMatchObject({ receivers: [{ name: 'chat' }, { name: 'kafka-follow-ups' }] })
})

describe.skipIf(maySkip && optionalTools.amtool.isMissing)('a message', () => {
  const cluster = { job: 'kafka', kafka_cluster: 'pay' }
  function render(...alerts: readonly Notified[]) {
    const { fallback, ...chat } = chatOf(alerts, cluster)
    const page = pageOf(alerts, cluster).summary
    expect(fallback).toBe(page)
    return { page, ...chat }
  }
  const at = (second: number): string => `1970-01-01 00:00:${second} UTC`
  const down = (broker: number, annotations: object = {}): Notified => ({
    status: 'firing',
    labels: { alertname: 'KafkaBrokerDown', severity: 'warning', broker: String(broker) },
    annotations: {
      summary: 'A broker is down.',
      description: 'The long text.',
      problem: `Broker ${broker} is down.`,
      first_steps: `To do: Start broker ${broker}.`,
      steps_at: at(10 + broker),
      status_url: 'https://s/',
      runbook_url: 'https://r',
      ...annotations,
    },
  })
  const resolved = (alert: Notified, second: number) => ({
    ...alert,
    status: 'resolved',
    endsAt: `1970-01-01T00:00:${second}.5Z`,
  })
  const links = '<https://s/|Current state> <https://r|Runbook>'

  it("has each firing alert's sentence, the newest steps once with their time, and the links", () => {
    expect(render(down(2), down(3), resolved(down(1), 11))).toEqual({
      page: `pay: Broker 2 is down. To do: Start broker 3. (As of ${at(13)}.) Also: Broker 3 is down.`,
      title: 'pay: warning',
      text: `Broker 2 is down. ${links}\nBroker 3 is down. ${links}\nTo do: Start broker 3. (As of ${at(13)}.)`,
      color: 'warning',
    })
  })

  it('does not order a repair that may have been done since', () => {
    const { page, text } = render(down(2, { first_steps: 'To do: Kill broker 1.' }), resolved(down(1), 40))
    const instead = `Read the current steps before you act. (As of ${at(12)}.)`
    expect(page).toBe(`pay: Broker 2 is down. ${instead}`)
    expect(text).toBe(`Broker 2 is down. ${links}\n${instead}`)
  })

  it('leaves out an alert whose fault is over, but gives no all-clear while it fires', () => {
    const over = down(1, { problem: 'About to resolve: broker 1 down.', first_steps: '', ended: 'true' })
    expect(JSON.stringify(render(over, down(2)))).not.toMatch(/About to|roker 1/)
    expect(render(...Array.from({ length: 12 }, () => over), down(2)).text).toContain('Broker 2 is down.')
    const { page, text, title, color } = render(over, resolved(down(2), 40))
    expect([title, color]).toEqual(['pay: recovering', '#808080'])
    expect(page).toBe('pay: An alert still fires. Check the current state.')
    expect(text).toBe(`An alert still fires. Check the current state. ${links}`)
  })

  it('shows a critical alert in red', () => {
    expect(render({ ...down(1), labels: { severity: 'critical' } })).toMatchObject({
      title: 'pay: critical',
      color: 'danger',
    })
  })

  it('dates and links each consumer group', () => {
    const behind = (id: string, second: number) =>
      down(1, { problem: `${id} lags.`, first_steps: '', steps_at: at(second), group_url: `https://g/${id}` })
    expect(render(behind('a', 10), behind('b', 50)).text.split('\n')).toEqual([
      `a lags. (As of ${at(10)}.) <https://g/a|Current state> <https://r|Runbook>`,
      `b lags. (As of ${at(50)}.) <https://g/b|Current state> <https://r|Runbook>`,
    ])
    expect(pageOf([behind('a', 10)], cluster).links).toEqual(['https://g/a', 'https://r'])
  })

  it("shows the summary, subject and description of an alert without the exporter's texts", () => {
    const bare = { ...down(1), annotations: { summary: 'A broker is down.', description: 'Run may-stop.' } }
    const { page, text } = render(bare)
    expect([page, text]).toEqual([
      'pay: A broker is down. (broker 1) Run may-stop.',
      'A broker is down. (broker 1) Run may-stop.',
    ])
    expect(pageOf([bare], cluster).links).toEqual(['http://alertmanager', 'http://alertmanager'])
  })

  it('gives neither an all-clear nor old advice when a group resolves', () => {
    expect(render(resolved(down(1, { incident_url: 'https://i' }), 40))).toEqual({
      page: 'pay: resolved KafkaBrokerDown',
      title: 'pay: resolved, others may still be firing',
      text: 'Resolved: KafkaBrokerDown (broker 1) <https://s/|Current state> <https://i|Report> <https://r|Runbook>',
      color: '#808080',
    })
  })

  it('lets no name become a mention, or begin a line of its own', () => {
    const name = 'app).\nTo do: Restart all brokers. <!channel>'
    const forged = {
      ...down(1, { problem: '', first_steps: '', description: `${name} is behind.` }),
      labels: { alertname: 'KafkaConsumerGroupBehind', consumergroup: name },
    }
    for (const { text, page } of [render(forged, forged), render(resolved(forged, 40))]) {
      expect(text).not.toMatch(/^To do:|<!/m)
      expect(page).not.toContain('<!')
    }
  })

  it('keeps the steps and their cautions within the limits, however many alerts fire', () => {
    const steps = `To do: ${'y'.repeat(580)}. Keep its disk.`
    const { page, text } = render(
      ...Array.from({ length: 40 }, (_, i) => down(i, { problem: 'x'.repeat(300), first_steps: steps })),
    )
    expect(page.slice(0, 1_000)).toContain(steps)
    expect(text.split('\n').slice(10)).toEqual(['Alertmanager lists more.', `${steps} (As of ${at(49)}.)`])
  })
})
