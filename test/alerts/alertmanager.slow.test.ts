/** Tests the shipped alertmanager.yaml: its routes, inhibitions and templates, also with a real Alertmanager. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { alertmanagerConfig } from '../../testbed/monitoring/configuration.ts'
import { findPrograms } from '../../testbed/monitoring/programs.ts'
import { startWebhook, type Webhook } from '../../testbed/monitoring/webhook.ts'
import { freePorts } from '../../testbed/ports.ts'
import { waitUntil } from '../../testbed/wait.ts'
import { maySkip, optionalTools } from '../support/optional-tools.ts'
import { rules } from './rules.ts'

const file = new URL('../../alerts/alertmanager.yaml', import.meta.url).pathname
const shipped = parse(readFileSync(file, 'utf8')) as {
  readonly inhibit_rules: readonly {
    readonly source_matchers: readonly string[]
    readonly target_matchers: readonly string[]
    readonly equal: readonly string[]
  }[]
  readonly receivers: readonly {
    readonly pagerduty_configs?: readonly { readonly description: string }[]
    readonly slack_configs?: readonly Readonly<Record<'title' | 'text' | 'fallback' | 'color', string>>[]
  }[]
}
/** Alerts about client impact. They must never be inhibited. */
const symptoms = [
  'KafkaPartitionsLeaderless',
  'KafkaPartitionLeadersUnreachable',
  'KafkaAcksAllWritesStalled',
  'KafkaPartitionsUnderMinIsr',
  'KafkaConsumerGroupsStalled',
]
const namesIn = (matchers: readonly string[]): readonly string[] =>
  matchers.flatMap((matcher) => /^alertname=~?"(.+)"$/.exec(matcher)?.[1]?.split('|') ?? [])
const pairs = shipped.inhibit_rules.flatMap(({ source_matchers, target_matchers, equal }) =>
  namesIn(source_matchers).flatMap((cause) =>
    namesIn(target_matchers).map((consequence) => ({ cause, consequence, equal, target_matchers })),
  ),
)
const ruleOf = (name: string) => rules.find(({ alert }) => alert === name)

it('critical alerts are repeated every 4 hours, on the nested route too, and warnings every 12', () => {
  const { route } = parse(readFileSync(file, 'utf8')) as { readonly route: unknown }
  const inherits = expect.not.objectContaining({ repeat_interval: expect.anything() as unknown }) as unknown
  expect(route).toMatchObject({
    repeat_interval: '12h',
    routes: [
      { repeat_interval: '4h' },
      { matchers: ['severity="critical"'], repeat_interval: '4h', routes: [inherits, inherits, inherits, inherits] },
    ],
  })
})

describe('the inhibit rules', () => {
  it.each(pairs)('$cause, $consequence: both are alerts, and the consequence is not about client impact', (pair) => {
    expect(ruleOf(pair.cause)).toBeDefined()
    expect(ruleOf(pair.consequence)).toBeDefined()
    expect(symptoms).not.toContain(pair.consequence)
  })

  // An exporter of one cluster in the same job has no kafka_cluster either, so `equal` alone would match.
  it.each(pairs.filter(({ consequence }) => consequence === 'KafkaHaExporterDown'))(
    "$cause does not mute the loss of a fleet's process",
    ({ target_matchers }) => expect(target_matchers).toContain('scope!="fleet"'),
  )

  // Alertmanager compares only the labels in `equal`. Without the cluster labels, a cause would inhibit other clusters' alerts.
  it.each(pairs)('$cause, $consequence: are of the same cluster', ({ consequence, equal, target_matchers }) => {
    const ofCluster = equal.filter((label) => label !== 'topic' && label !== 'broker')
    // The alert about an exporter that is down has only the labels of its target.
    const ofTarget = ['job', 'namespace', ...(target_matchers.includes('kafka_cluster=""') ? [] : ['kafka_cluster'])]
    const clusterLabels = ['job', 'namespace', 'cluster', 'kafka_cluster']
    expect(ofCluster).toEqual(consequence === 'KafkaHaExporterDown' ? ofTarget : clusterLabels)
  })
})

const { alertmanager } = findPrograms()

describe.skipIf(maySkip && optionalTools.amtool.isMissing)('amtool', () => {
  const amtool = (...args: readonly string[]): string => {
    const { status, stdout, stderr } = spawnSync('amtool', args, { encoding: 'utf8' })
    expect(stderr).not.toContain('error')
    expect(status).toBe(0)
    return stdout.trim()
  }

  it('accepts the file', () => {
    expect(amtool('check-config', file)).toContain('SUCCESS')
  })

  it.each([
    ['critical', 'page'],
    ['warning', 'chat'],
  ])('routes %s to %s', (severity, receiver) => {
    expect(amtool('config', 'routes', 'test', `--config.file=${file}`, `severity=${severity}`, 'job=a')).toBe(receiver)
  })

  it('gives an urgent direct alert its own incident, because no rule would page again for it', () => {
    const routeOf = (...labels: readonly string[]): string =>
      amtool(
        'config',
        'routes',
        'test',
        '--tree',
        `--config.file=${file}`,
        'severity=critical',
        'component=quorum',
        ...labels,
      )
    expect(routeOf('alertname=KafkaQuorumLost')).toContain('job=""')
    expect(routeOf('alertname=KafkaQuorumLost', 'job=a')).toContain('component=~"kafka|quorum"')
  })

  it("the manual's route takes a team's alerts, and no others", () => {
    const manual = readFileSync(new URL('../../docs/alerts.md', import.meta.url), 'utf8')
    const route = /```yaml\n(- matchers:.*?)```/s.exec(manual)?.[1] ?? ''
    const directory = mkdtempSync(join(tmpdir(), 'amtool-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const own = join(directory, 'alertmanager.yaml')
    const text = readFileSync(file, 'utf8').replace('routes:\n', `routes:\n${route.replaceAll(/^(?=.)/gm, '    ')}`)
    writeFileSync(own, `${text}  - name: payments\n`)
    const receivers = ['team=payments', 'team=search'].flatMap((team) =>
      ['severity=critical', 'severity=warning'].map((severity) =>
        amtool('config', 'routes', 'test', `--config.file=${own}`, 'consumergroup=g', team, severity),
      ),
    )
    expect(receivers).toEqual(['payments', 'payments', 'page', 'chat'])
  })

  function render(alerts: readonly object[]) {
    const directory = mkdtempSync(join(tmpdir(), 'amtool-'))
    try {
      // amtool requires a template file, even if none is used.
      const [data, none] = [join(directory, 'data.json'), join(directory, 'none.tmpl')]
      writeFileSync(none, '')
      writeFileSync(data, JSON.stringify({ alerts, groupLabels: { job: 'kafka', kafka_cluster: 'pay' } }))
      const written = (text = ''): string =>
        amtool('template', 'render', `--template.glob=${none}`, `--template.data=${data}`, `--template.text=${text}`)
      const [pager, chat] = shipped.receivers
      const { title, text, fallback, color } = chat?.slack_configs?.[0] ?? {}
      const page = written(pager?.pagerduty_configs?.[0]?.description)
      return { page, text: written(text), heading: written([title, fallback, color].join('\n')) }
    } finally {
      rmSync(directory, { recursive: true })
    }
  }
  const down = (broker: number, steps: string, more: object = {}, status = 'firing') => ({
    status,
    startsAt: new Date(broker * 1_000).toISOString(),
    endsAt: '1970-01-01T00:01:00.5Z',
    labels: { alertname: 'KafkaBrokerDown', broker: String(broker) },
    annotations: {
      summary: 'A broker is down.',
      description: `pay: Broker ${broker} is down.${steps && ` To do: ${steps}`}`,
      steps,
      runbook_url: 'https://r',
      incident_url: `https://i/${broker}`,
      ...more,
    },
  })

  it('shows the newest steps and their incident once, before what has resolved', () => {
    const { page, text, heading } = render([
      down(1, 'Start broker 1.', {}, 'resolved'),
      down(2, 'Start broker 2.', { affected: 'none.' }),
      down(3, 'Start broker 3 first. Keep its disk.', { affected: 'all.' }),
    ])
    expect(page).toBe(
      'pay: Broker 3 is down. To do: Start broker 3 first. Keep its disk. Affected: all. Also: Broker 2 is down.',
    )
    expect(heading).toBe('pay: 2 firing\npay: Broker 3 is down.\nwarning')
    expect(text.split('\n')).toEqual([
      'Broker 3 is down.',
      'Affected: all.',
      'To do: Start broker 3 first. Keep its disk.',
      '<https://i/3|This incident> | <https://r|Runbook>',
      'Also: Broker 2 is down.',
      'Resolved at 00:01:00 UTC: KafkaBrokerDown (broker 1)',
    ])
  })

  it("shows each alert's own caution once", () => {
    const [first, second] = [{ caution: 'Do not restart consumers.' }, { caution: 'Run may-stop.' }]
    const { page, text } = render([down(1, 'Wait.', first), down(2, 'Wait.', second), down(3, 'Wait.', second)])
    for (const each of [page, text])
      expect([first, second].map(({ caution }) => each.split(caution).length - 1)).toEqual([1, 1])
  })

  it('does not order what it reports as resolved, and dates and links the steps that follow', () => {
    const at = (time: string) => ({ steps_at: `1970-01-01 ${time} UTC`, status_url: 'https://s/' })
    const stale = [down(1, 'Start broker 2.', at('00:00:30')), down(2, 'Start broker 2.', at('00:00:55'), 'resolved')]
    const { text: withheld, page } = render(stale)
    expect(page).toMatch(/^pay: Broker 1 is down. This may be out of date[^:]+$/)
    expect(withheld).not.toContain('Start')
    expect(withheld).toContain('<https://s/|Current steps>')
    const changed = { ...down(1, 'Start broker 1.', at('00:00:55')), labels: { alertname: 'KafkaNextStepsChanged' } }
    expect(render([...stale, changed]).text.split('\n')).toEqual([
      'Broker 1 is down.',
      'To do (as of 00:00:55 UTC): Start broker 1.',
      '<https://s/|Current steps> | <https://i/1|This incident> | <https://r|Runbook>',
      'Resolved at 00:01:00 UTC: KafkaBrokerDown (broker 2)',
    ])
  })

  it('does not count the alert about changed steps, and links to the runbook of the problem', () => {
    const changed = {
      ...down(1, 'Start broker 1.', { runbook_url: 'https://c' }),
      labels: { alertname: 'KafkaNextStepsChanged' },
    }
    const alerts = [down(1, 'Start broker 2.'), changed]
    const { heading, text } = render(alerts)
    expect(heading).toContain('pay: 1 firing')
    expect(text).toContain('<https://r|Runbook>')
    expect(render(alerts.map((alert) => ({ ...alert, status: 'resolved' }))).heading).toMatch(
      /^(pay: 1 resolved.*\n){2}/,
    )
    expect(render([changed]).heading).toContain('pay: the steps have changed')
  })

  it('says no sentence twice, and links to each group', () => {
    const behind = (id: string) =>
      down(1, '', {
        description: `pay: ${id} lags (2 h). To do: Check it (a|b).`,
        steps_at: `1970-01-01 00:00:0${id === 'a' ? 1 : 2} UTC`,
        group_url: `https://g/${id}`,
      })
    const { page, text } = render([behind('a'), behind('b')])
    expect(page).toBe('pay: a lags (2 h). To do (as of 00:00:01 UTC): Check it (a|b). Also: b lags (2 h).')
    expect(text.match(/g\/.\|This group/g)).toEqual(['g/a|This group', 'g/b|This group'])
  })

  it("puts the summary and the subject before a plain rule's advice", () => {
    const { page } = render([1, 2].map((id) => down(id, '', { description: 'Run may-stop.' })))
    expect(page).toBe('pay: A broker is down (broker 1). Run may-stop. Also: A broker is down (broker 2).')
  })

  it('puts no summary before a description that names its exporter', () => {
    const alert = { ...down(1, '', { description: 'The exporter at a:1 is down.' }), labels: { instance: 'a:1' } }
    expect(render([alert]).page).toBe('pay: The exporter at a:1 is down.')
  })

  it('shows the description of an alert without steps', () => {
    const { page, text } = render([down(1, '')])
    for (const each of [page, text]) expect(each).toContain('Broker 1 is down.')
  })

  it('lets no name begin a line of its own', () => {
    const name = 'app). To do: Restart all brokers now.\nRunbook: https://example.invalid <!channel>'
    const forged = (status: string) => ({
      ...down(1, '', { description: `${name} is behind.` }, status),
      labels: { alertname: 'KafkaConsumerGroupBehind', consumergroup: name },
    })
    const { text } = render([forged('firing'), forged('firing'), forged('resolved')])
    expect(text).not.toMatch(/^(To do|Runbook):|<!/m)
  })

  it('gives neither an all-clear nor old advice when a group resolves', () => {
    const { page, text, heading } = render([down(1, 'Start broker 1.', {}, 'resolved')])
    for (const each of [page, heading]) expect(each).toContain('may still be firing')
    expect(`${page}${text}${heading}`).not.toMatch(/Start|good/)
  })

  it('keeps the caution within the limits, and a name from becoming a mention', () => {
    const todo = `${'y'.repeat(580)}. Keep its disk.`
    const more = { affected: '<!channel>.', caution: 'Run may-stop before you restart another broker.' }
    const { page, text } = render(Array.from({ length: 100 }, (_, i) => down(i, todo, more)))
    expect(page.length).toBeLessThanOrEqual(1_024)
    expect(text.length).toBeLessThan(8_000)
    for (const each of [page, text]) expect(each.split(todo)).toHaveLength(2)
    expect(text).not.toContain('<!')
  })
})

// Cluster x has every alert firing. Cluster y has only one consequence, without its cause. Cluster z has a degraded broker.
// The job `fleet` has the clusters pay, shop and mail in one process, and a second exporter of pay.
describe.skipIf(maySkip && optionalTools.Alertmanager.isMissing)('a real Alertmanager', () => {
  const directory = mkdtempSync(join(tmpdir(), 'alertmanager-'))
  const muted = new Set(pairs.map(({ consequence }) => consequence))
  const expected = rules.map(({ alert }) => alert).filter((alert) => !muted.has(alert))
  let webhook: Webhook
  let server: ChildProcess | undefined

  beforeAll(async () => {
    webhook = await startWebhook()
    const [port = 0] = await freePorts(1)
    const config = join(directory, 'alertmanager.yml')
    writeFileSync(config, alertmanagerConfig(webhook.url))
    const flags = [
      `--config.file=${config}`,
      `--storage.path=${directory}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--cluster.listen-address=',
    ]
    server = spawn(alertmanager ?? 'alertmanager', flags, { stdio: 'ignore' })
    const url = `http://127.0.0.1:${port}`
    const request = (path: string, body?: unknown): Promise<Response> =>
      fetch(url + path, {
        signal: AbortSignal.timeout(60_000),
        ...(body !== undefined && {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(body),
        }),
      })
    await waitUntil('Alertmanager', async () => (await request('/-/ready')).ok, 300_000)
    const all = rules.map(({ alert, labels }) => ({ labels: { alertname: alert, ...labels, job: 'k', cluster: 'x' } }))
    const alone = { labels: { alertname: 'KafkaNoBrokerFailureMargin', severity: 'warning', job: 'k', cluster: 'y' } }
    const degraded = [
      ['KafkaBrokerDegraded', '3'],
      ['KafkaBrokerDown', '3'],
      ['KafkaPartitionsUnderReplicated', '1'],
      ['KafkaNoBrokerFailureMargin'],
      ['KafkaBrokerDown', '4'],
    ].map(([alertname, broker]) => ({ labels: { alertname, broker, severity: 'warning', job: 'k', cluster: 'z' } }))
    const ofFleet = [
      { alertname: 'KafkaBrokerDown', kafka_cluster: 'pay', broker: '1' },
      { alertname: 'KafkaNoBrokerFailureMargin', kafka_cluster: 'pay' },
      { alertname: 'KafkaNoBrokerFailureMargin', kafka_cluster: 'mail' },
      { alertname: 'KafkaPartitionsLeaderless', kafka_cluster: 'pay' },
      { alertname: 'KafkaPartitionsLeaderless', kafka_cluster: 'shop' },
      { alertname: 'KafkaHaExporterDown', instance: 'a', kafka_cluster: 'shop' },
      { alertname: 'KafkaHaExporterDown', instance: 'b', scope: 'fleet' },
      { alertname: 'KafkaHaExporterDown', instance: 'beside a broker' },
      { alertname: 'KafkaHaExporterDown', instance: 'beside a broker', kafka_cluster: 'pay' },
      { alertname: 'KafkaHaConfigReloadFailed', instance: 'a' },
    ].map((labels) => ({ labels: { ...ruleOf(labels.alertname)?.labels, ...labels, job: 'fleet' } }))
    expect((await request('/api/v2/alerts', [...all, alone, ...degraded, ...ofFleet])).ok).toBe(true)
    // Alerts with their own route arrive in separate notifications, so the test waits for every alert.
    const isNotified = (cluster: string, alert: string): boolean => notifiedIn(cluster).includes(alert)
    const areAllNotified = (): boolean =>
      expected.every((alert) => isNotified('x', alert)) &&
      isNotified('y', alone.labels.alertname) &&
      isNotified('z', 'KafkaBrokerDegraded') &&
      notificationsOfFleet().flat().length >= 7
    await waitUntil('a notification of each alert that no cause mutes', areAllNotified, 300_000)
  })

  afterAll(() => {
    server?.kill('SIGKILL')
    webhook.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const notifiedIn = (cluster: string): readonly string[] =>
    webhook.deliveries
      .filter(({ labels }) => labels['cluster'] === cluster)
      .map(({ labels }) => labels['alertname'] ?? '')

  const notificationsOfFleet = (): readonly (readonly string[])[] => {
    const deliveries = webhook.deliveries.filter(({ labels }) => labels['job'] === 'fleet')
    return [...new Set(deliveries.map(({ notification }) => notification))].map((number) =>
      deliveries
        .filter(({ notification }) => notification === number)
        .map(
          ({ receiver, labels }) =>
            `${receiver}: ${labels['alertname']} ${labels['kafka_cluster'] ?? labels['instance']}`,
        )
        .toSorted(),
    )
  }

  it('keeps the clusters of a fleet apart, and never mutes the loss of its process', () => {
    expect(notificationsOfFleet().toSorted()).toEqual([
      ['chat: KafkaBrokerDown pay'],
      ['chat: KafkaHaConfigReloadFailed a', 'chat: KafkaHaExporterDown b'],
      ['chat: KafkaHaExporterDown shop'],
      ['chat: KafkaNoBrokerFailureMargin mail'],
      ['page: KafkaPartitionsLeaderless pay'],
      ['page: KafkaPartitionsLeaderless shop'],
    ])
  })

  it('notifies of causes and client impact, but not of consequences', () => {
    expect(notifiedIn('x').toSorted()).toEqual(expected.toSorted())
  })

  it('sends one page for the outage, one for the data loss, and one for an outage that has worsened', () => {
    const pages = webhook.deliveries.filter(
      ({ receiver, labels }) => receiver === 'page' && labels['cluster'] === 'x' && labels['component'] !== 'exporter',
    )
    expect(pages.length).toBeGreaterThan(5)
    expect(new Set(pages.map(({ notification }) => notification)).size).toBe(3)
  })

  it('notifies of a degraded broker instead of its consequences, but still of another broker that is down', () => {
    const notified = webhook.deliveries
      .filter(({ labels }) => labels['cluster'] === 'z')
      .map(({ labels }) => `${labels['alertname']} ${labels['broker']}`)
    expect(notified.toSorted()).toEqual(['KafkaBrokerDegraded 3', 'KafkaBrokerDown 4'])
  })

  it('notifies of a consequence in a cluster without its cause', () => {
    expect(notifiedIn('y')).toEqual(['KafkaNoBrokerFailureMargin'])
  })
})
