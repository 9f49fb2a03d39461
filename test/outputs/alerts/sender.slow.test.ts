import { describe, expect, it } from 'vitest'
import { testAlert } from '../../../src/commands/cli/test-alert.ts'
import { webhookNotifier } from '../../../src/outputs/alerts/webhook.ts'
import { alertRules } from '../../../src/engine/tracking/faults/alerts.ts'
import { calmSummary, type OutgoingAlert } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { liveness } from '../../../testbed/scenes/facts.ts'
import { receiver, serve, textsOf, watched } from './watched.ts'

/** Like `watched`, with one partition of three replicas. */
function withOrders(flags: readonly string[]) {
  const exporter = watched(flags)
  const pass = (seconds: number, leader: number, dead: readonly number[] = [], disk?: object): Promise<void> => {
    const orders = { leader, replicas: [1, 2, 3], isr: [1, 2, 3].filter((id) => !dead.includes(id)) }
    return exporter.pass(seconds, { dead, topics: { 'a_b.<!channel>\n_@all': [orders] }, ...(disk && { disk }) })
  }
  return { ...exporter, pass }
}

function firing(labels: OutgoingAlert['labels'], text: string): OutgoingAlert {
  return {
    labels,
    status: 'firing',
    holds: true,
    startsAt: 0,
    endsAt: undefined,
    name: '',
    since: 0,
    rule: { forMs: 0 },
    isPlanned: false,
    isInherited: false,
    words: () => ({
      annotations: { summary: '', description: '', runbook_url: 'http://r' },
      problem: text,
      advice: '',
      isFixedByNextSteps: true,
    }),
  }
}

describe('an Alertmanager that allows only POST', () => {
  it('gets the same alert as from the rules, a repeat each minute, and the resolution', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([
      `--alertmanager.url=${url}/am/`,
      '--alert.labels=job=kafka',
      '--alert.runbook-url=http://r/x',
    ])
    await pass(10, 1)
    expect(received).toEqual([])
    await pass(15, -1)
    expect(received).toHaveLength(1)
    expect(received[0]).toMatchObject({
      path: '/am/api/v2/alerts',
      body: [
        {
          labels: {
            alertname: 'KafkaPartitionsLeaderless',
            severity: 'critical',
            component: 'kafka',
            job: 'kafka',
            kafka_cluster: 'pay',
          },
          annotations: {
            summary: alertRules.KafkaPartitionsLeaderless.summary,
            runbook_url: 'http://r/x#kafkapartitionsleaderless',
          },
        },
      ],
    })
    const [alert] = received[0]?.body as readonly { startsAt: string; endsAt: string; labels: object }[]
    expect(alert?.labels).not.toHaveProperty('dc')
    expect(Date.parse(alert?.endsAt ?? '') - Date.parse(alert?.startsAt ?? '')).toBe(240_000)
    await pass(65, -1)
    expect(received).toHaveLength(2)
    await pass(70, 1)
    // The resolution is delayed, because another exporter may still report the condition.
    expect(received).toHaveLength(2)
    await pass(15, 1)
    expect(received).toHaveLength(3)
    const [over] = received[2]?.body as readonly { startsAt: string; endsAt: string }[]
    expect(over?.startsAt).toBe(alert?.startsAt)
  })

  it('gets a disk warning whose lease outlasts a restart, and which is left to expire', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alertmanager.url=${url}`])
    await pass(310, 1, [], { usableBytes: 90 * 2 ** 20 })
    expect(received).toHaveLength(1)
    await pass(200, 1, [], {})
    expect(received).toHaveLength(1)
    const [alert] = received[0]?.body as readonly { startsAt: string; endsAt: string; labels: object }[]
    expect(alert?.labels).toMatchObject({ alertname: 'KafkaDiskFullSoon', severity: 'warning' })
    expect(Date.parse(alert?.endsAt ?? '') - Date.parse(alert?.startsAt ?? '')).toBe(450_000)
  })

  it('is logged once while it fails, and gets the current state when it is back', async () => {
    let status = 500
    const { url, received } = await receiver(() => status)
    const { sender, log, pass } = withOrders([`--alertmanager.url=${url.replace('//', '//user:secret@')}`])
    await pass(15, -1)
    expect(sender.receivers[0]?.isUp).toBe(false)
    await pass(30, -1)
    expect(log).toEqual([expect.stringMatching(/^alert delivery failed .*127\.0\.0\.1:\d+.*HTTP status 500/)])
    expect(log.join()).not.toContain('secret')
    status = 200
    await pass(15, -1)
    expect(sender.receivers[0]?.isUp).toBe(true)
    expect(received).toHaveLength(1)
    expect(log).toHaveLength(2)
  })
})

describe('a webhook', () => {
  it('gets the reason why the exporter cannot authenticate', async () => {
    const { url, received } = await receiver()
    const { sender, store } = withOrders([`--alert.webhook=${url}`])
    const failure = { reason: 'auth', detail: 'Password expired', isExporterSide: true } as const
    for (let second = 0; second < 85; second++) {
      store.tick(1_000).receives('liveness', liveness({ 1: { up: false, failure } }))
      await sender.tick(store.state)
    }
    expect(received).toHaveLength(1)
    expect(textsOf(received)[0]).toMatch(/CRITICAL: .*Password expired.*\nTo do \(as of .{12}\): \S/s)
  })

  it('gets one message when an incident begins, one when it worsens, one for a new step, and one when it resolves', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([
      `--alert.webhook=${url}/T0/slack`,
      '--alert.runbook-url=http://runbook',
      '--web.external-url=http://status',
    ])
    await pass(50, 1, [3])
    expect(received).toHaveLength(1)
    await pass(20, -1, [3])
    expect(received).toHaveLength(2)
    await pass(200, -1, [3])
    await pass(85, 1)
    expect(received).toHaveLength(4)
    const texts = textsOf(received)
    await expect(`${texts.join('\n\n')}\n`).toMatchFileSnapshot('__snapshots__/webhook-incident.txt')
    expect(texts.join()).not.toMatch(/<!|@all/)
  })

  it('gets the resolution and recurrence of one alert while another keeps firing', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`])
    await pass(50, 1, [3])
    expect(received).toHaveLength(1)
    await pass(20, -1, [3])
    expect(received).toHaveLength(2)
    await pass(400, 1, [3])
    expect(received).toHaveLength(4)
    expect(textsOf(received)[2]).toContain('UTC): Start broker 3')
    expect(received[3]?.body).toMatchObject({
      status: 'firing',
      text: expect.stringMatching(
        /^pay: WARNING: Resolved: offline partitions\..* Still firing: broker 3 down\.\n/,
      ) as string,
      alerts: [{ status: 'firing' }, { status: 'resolved', labels: { alertname: 'KafkaPartitionsLeaderless' } }],
    })
    await pass(20, -1, [3])
    expect(received).toHaveLength(5)
    expect(received[4]?.body).toMatchObject({ alerts: [{}, { labels: { alertname: 'KafkaPartitionsLeaderless' } }] })
  })

  it('gets a broker failure during a critical alert, but no second message for a broker already listed', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`])
    await pass(200, 1, [], { isOnline: false })
    await pass(10, 1, [3], { isOnline: false })
    await pass(200, 1, [2, 3], { isOnline: false })
    expect(textsOf(received)).toEqual([
      expect.stringMatching(/CRITICAL: .*\/data.*#kafkalogdiroffline/s),
      expect.stringContaining('Brokers 2 and 3 do not answer.'),
    ])
  })

  it('gets an unreachable cluster immediately, even right after another message', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`])
    await pass(16, -1)
    await pass(40, -1, [1, 2, 3])
    expect(received).toHaveLength(2)
    expect(JSON.stringify(received[1]?.body)).toContain('KafkaHaClusterUnreachable')
  })

  it('gets no resolution of a disk warning when the disk has filled up', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`])
    await pass(310, 1, [], { usableBytes: 900 * 2 ** 20 })
    await pass(200, 1, [], { isOnline: false })
    expect(textsOf(received)).toEqual([
      expect.stringContaining('#kafkadiskfullsoon'),
      expect.stringContaining('CRITICAL'),
    ])
    expect(textsOf(received).join()).not.toMatch(/resolved/i)
  })

  it('gets no resolution when a disk is no longer reported', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`])
    await pass(100, 1, [], { isOnline: false })
    await pass(500, 1)
    expect(textsOf(received)).toEqual([expect.stringMatching(/\/data.*#kafkalogdiroffline/s)])
  })

  it('other than Slack gets the fields of an Alertmanager', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}/hook`])
    await pass(15, -1)
    expect(received).toHaveLength(1)
    expect(received[0]?.body).toMatchObject({
      status: 'firing',
      text: expect.stringContaining('a_b.\u2039!channel>\ufffd_\uff20all-0') as string,
      alerts: [{ status: 'firing', labels: { alertname: 'KafkaPartitionsLeaderless' } }],
    })
  })

  it('gets nothing below the minimum severity', async () => {
    const { url, received } = await receiver()
    const { pass } = withOrders([`--alert.webhook=${url}`, '--alert.severity=critical'])
    await pass(60, 1, [3])
    await pass(15, -1, [3])
    expect(received).toHaveLength(1)
    expect(received[0]?.body).toMatchObject({ alerts: [{ labels: { severity: 'critical' } }] })
  })
})

it('a chat message is short enough for Discord', () => {
  const alerts = Array.from({ length: 10 }, (_, i) =>
    firing({ alertname: 'KafkaConsumerGroupBehind', consumergroup: String(i) }, `${'x'.repeat(500)}${i}`),
  )
  const page = { ...calmSummary, downBrokers: [3], todo: `${'y'.repeat(570)}. Keep its disk.` }
  const message = webhookNotifier('http://chat/slack').next(alerts, { mono: 0, wall: 0 }, () => page)
  const { text } = message?.body as { readonly text: string }
  expect(text.length).toBeLessThan(2_000)
  expect(text).toContain('Broker 3 does not answer.')
  expect(text).toContain(page.todo)
  expect(text).toMatch(/Runbook: http:\/\/r$/)
})

it.each([
  ['critical', [0, 4, 8, 12]],
  ['warning', [0]],
])('a webhook gets a %s alert that keeps firing at the hours %j', (severity, expected) => {
  const alert = firing({ alertname: 'KafkaQuorumLost', severity }, 'The quorum is lost.')
  const notifier = webhookNotifier('http://chat/slack')
  const sentAt: number[] = []
  for (let hour = 0; hour <= 13; hour += 0.5) {
    const message = notifier.next([alert], { mono: hour * 3_600_000, wall: 0 }, () => calmSummary)
    if (message === undefined) continue
    expect(JSON.stringify(message.body)).toContain('The quorum is lost.')
    message.delivered(0)
    sentAt.push(hour)
  }
  expect(sentAt).toEqual(expected)
})

it('a chat message fits even if the first step does not, and links to the status page without an incident', () => {
  const page = {
    ...calmSummary,
    cautions: ['Do not restart running brokers.'],
    todo: `Start ${'y'.repeat(5_000)}. Do not restart running brokers.`,
  }
  const notifier = webhookNotifier('http://chat/slack', { labels: {}, externalUrl: 'http://status' })
  const message = notifier.next(
    [firing({ alertname: 'KafkaQuorumLost' }, 'No quorum.')],
    { mono: 0, wall: 0 },
    () => page,
  )
  expect((message?.body as { text: string }).text.split('\n').slice(1)).toEqual([
    'To do: Follow the steps on the status page. Do not restart running brokers.',
    'Current steps: http://status',
    'Runbook: http://r',
  ])
})

it('an old alert for a broker that is now in maintenance does not read as a lasting failure', () => {
  const alert = { ...firing({ alertname: 'KafkaBrokerDown', broker: '2' }, ''), isPlanned: true }
  const page = { ...calmSummary, summary: 'ZooKeeper on zk1 does not answer.' }
  const message = webhookNotifier('http://chat/slack').next([alert], { mono: 0, wall: 50_000 }, () => page)
  expect((message?.body as { text: string }).text).toContain(`WARNING: Now: ${page.summary}`)
})

it('an alert that is sent again after a restart does not read as a new one', () => {
  const alert = firing({ alertname: 'KafkaRecordsTruncated' }, 'Data loss.')
  const message = webhookNotifier('http://chat/slack').next([alert], { mono: 0, wall: 600_000 }, () => ({
    ...calmSummary,
    at: 600_000,
  }))
  expect(JSON.stringify(message?.body)).toContain('Data loss. The first alert fired 10 min ago.')
})

describe('test-alert', () => {
  it('sends a test alert to each receiver, and reports which accepted it', async () => {
    const { url, received } = await receiver()
    const away = await receiver(() => 403)
    let output = ''
    const code = await testAlert(
      [`--alertmanager.url=${url}`, `--alert.webhook=${url}/hook`, `--alert.webhook=${away.url}/T0/secret-token`],
      {},
      (line) => (output += line),
    )
    expect(code).toBe(1)
    expect(output.split('\n').filter((line) => line.endsWith(': accepted, with severity warning'))).toHaveLength(2)
    expect(output).toContain('HTTP status 403')
    expect(output).toContain('#2: accepted')
    expect(output).not.toContain('secret')
    expect(JSON.stringify(received)).toMatch(/KafkaHaTest.*Nothing is wrong/)
    expect(received.map(({ path }) => path).sort()).toEqual(['/api/v2/alerts', '/hook'])
  })

  it.each([
    ['waits as long as it is asked to', '3', 2, [3_000, 3_000], 0],
    ['waits without Retry-After too', undefined, 1, [10_000], 0],
    ['gives up at its deadline', '50', Infinity, [50_000, 50_000], 1],
    ['does not wait beyond its deadline', '3600', Infinity, [], 1],
    ['gives up if it is always asked to try again at once', '0', Infinity, [0, 0, 0, 0], 1],
  ])('at a rate limit, %s', async (_, retryAfter, rejections, expectedWaits, code) => {
    let requests = 0
    const headers = retryAfter === undefined ? {} : { 'retry-after': retryAfter }
    const url = await serve(() => (requests++ < rejections ? { status: 429, headers } : {}))
    const waits: number[] = []
    let output = ''
    const wait = (ms: number): Promise<number> => Promise.resolve(waits.push(ms))
    expect(await testAlert([`--alert.webhook=${url}`], {}, (line) => (output += line), wait)).toBe(code)
    expect([waits, requests]).toEqual([expectedWaits, expectedWaits.length + 1])
    expect(output.includes('accepted')).toBe(code === 0)
  })

  it('does not claim that a Teams workflow has shown the alert', async () => {
    const url = await serve(() => ({ status: 202 }))
    let output = ''
    const flag = `--alert.webhook=${url}/workflows/0a1b/triggers/manual/paths/invoke?sig=secret`
    expect(await testAlert([flag], {}, (line) => (output += line))).toBe(0)
    expect(output).toMatch(/does not show that it posted a message.*Alertmanager 0\.28 or newer/)
    expect(output).not.toMatch(/accepted|secret/)
  })

  it.each([-20, 20])('reaches an Alertmanager whose clock is %i minutes ahead', async (minutes) => {
    const { url, received } = await receiver(undefined, minutes * 60_000)
    expect(await testAlert([`--alertmanager.url=${url}`], {}, () => undefined)).toBe(0)
    const [alert] = received[1]?.body as readonly { startsAt: string; endsAt: string }[]
    const minutesFromNow = (time = '') => Math.round((Date.parse(time) - Date.now()) / 60_000)
    expect([minutesFromNow(alert?.startsAt), minutesFromNow(alert?.endsAt)]).toEqual([minutes, minutes + 4])
  })

  it.each([
    [['--alert.labels=job:kafka'], 2, 'warning: --alert.labels: "job:kafka"'],
    [[], 2, 'no receiver is configured'],
    [['--alertmanager.url=example'], 2, 'is not an http:// or https:// URL'],
    [['--help'], 0, 'usage:'],
  ])('%j: exit code %i', async (flags, code, expected) => {
    let output = ''
    expect(await testAlert(flags, {}, (line) => (output += line))).toBe(code)
    expect(output).toContain(expected)
  })
})
