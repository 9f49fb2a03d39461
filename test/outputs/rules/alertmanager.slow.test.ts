/** The routes of the shipped alertmanager.yaml, on the Alertmanager that is first on the PATH. */
import { execFileSync, execSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { resolveAfterMs } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { startAlertmanager } from '../../../testbed/monitoring/monitoring.ts'
import { messageOf, openingsOf } from '../../../testbed/monitoring/message.ts'
import { redirected, startReceivers, type Receivers } from '../../../testbed/monitoring/receivers.ts'
import { receiversOf, withTeamRoute } from './amtool.ts'
import { alertmanagerFile } from './receivers.ts'
import { printedRules, rules } from './rules.ts'
import { outageRoute } from '../../suites/docs/outage-route.ts'
import { textOfPage } from '../../suites/docs/saved-files.ts'

type Labels = Readonly<Record<string, string>>

interface Route {
  readonly group_interval?: string
  readonly repeat_interval?: string
  readonly routes?: readonly Route[]
}

interface File {
  readonly route: Route
  readonly receivers: readonly { readonly name: string }[]
}

const fileFor = (...flags: readonly string[]) => parse(printedRules('--format=alertmanager', ...flags)) as File
const shipped = fileFor()
const ours = shipped.route.routes?.[0]

const urgent = ['KafkaHaClusterUnreachable', 'KafkaQuorumLost', 'KafkaPartitionsLeaderless']

it('the file is the same for the plain and the full rules, and for any severities', () => {
  expect(fileFor('--plain', '--severity=KafkaBrokerDown=critical')).toEqual(shipped)
})

it('critical alerts are repeated every 4 hours, and warnings every 12', () => {
  expect(ours?.repeat_interval).toBe('12h')
  expect(JSON.stringify(ours?.routes).match(/"repeat_interval":"\w+"/g)).toEqual(['"repeat_interval":"4h"'])
})

it.each([
  ['5s', '75s', '80s'],
  ['30s', '100s', '105s'],
  ['60s', '130s', '135s'],
])(
  "with an interval of %s, shared messages wait %s or %s, which outlasts Prometheus' resends",
  (interval, ...waits) => {
    const [route] = fileFor(`--interval=${interval}`).route.routes ?? []
    expect([route?.group_interval, route?.routes?.[0]?.routes?.[0]?.group_interval]).toEqual(waits)
  },
)

it.each([[[]], [['--plain']]])('rules %j evaluates the warnings that share a message at its own interval', (flags) => {
  const { groups } = parse(printedRules(...flags), { merge: true, maxAliasCount: -1 }) as {
    groups: readonly { interval?: string; rules: readonly { alert?: string }[] }[]
  }
  const shared = /Consumer|Records|Commit|Address|Topic|Unclean|RemoteLogs/
  const slow = groups.filter(({ interval }) => interval !== '5s').flatMap((group) => group.rules)
  expect(slow.flatMap(({ alert = '' }) => (shared.test(alert) ? alert : []))).toEqual([])
})

it('a direct warning fires for long enough to be in the next shared message', () => {
  expect(Number.parseInt(ours?.group_interval ?? '') * 1_000).toBeLessThanOrEqual(resolveAfterMs)
})

it("every interval of the example and of the manual outlasts the wait of Alertmanager's third replica", () => {
  const texts = [stringify(shipped), textOfPage('alerts.md'), textOfPage('topics/rules.md')]
  const intervals = texts.map((text) => [...text.matchAll(/group_?interval: (\w+)/gi)].map(([, wait]) => wait))
  expect(intervals).toEqual([['75s', '45s', '80s'], ['80s', '45s'], ['75s']])
})

describe('amtool', () => {
  const own = 'alertname=KafkaBrokerDown component=kafka'

  it('accepts the file', () => {
    expect(execFileSync('amtool', ['check-config', alertmanagerFile], { encoding: 'utf8' })).toContain('SUCCESS')
  })

  it("routes the user's other alerts by their severity", () => {
    const alerts = ['critical', 'warning'].map((severity) => `alertname=DiskFull severity=${severity}`)
    expect(receiversOf(shipped, alerts)).toEqual(['page', 'chat'])
  })

  it("in a shared file, the first route takes only the exporter's alerts", () => {
    const shared = {
      route: { receiver: 'default', routes: [ours, { matchers: ['severity="critical"'], receiver: 'ops' }] },
      receivers: [{ name: 'default' }, { name: 'ops' }, ...shipped.receivers],
    }
    const others = ['alertname=DiskFull component=kafka', 'alertname=KafkaRunningOutOfSpace']
    const alerts = [own, ...others].flatMap((labels) => [`${labels} severity=critical`, `${labels} severity=warning`])
    expect(receiversOf(shared, alerts)).toEqual(['page', 'chat', 'ops', 'default', 'ops', 'default'])
  })

  it.each([
    ['alertname=KafkaPartitionsLeaderless component=kafka severity=critical', 'page'],
    ['alertname=KafkaQuorumLost component=quorum severity=critical', 'page'],
    ['alertname=KafkaBrokerDown component=kafka severity=warning', 'default'],
    ['alertname=KafkaRecordsTruncated component=kafka severity=critical', 'default'],
    ['alertname=KafkaConsumerGroupBehind component=kafka severity=critical consumergroup=g', 'default'],
    ['alertname=KafkaTopicSilent component=kafka severity=critical topic=t', 'default'],
    ['alertname=KafkaHaNoExporter component=exporter severity=critical', 'default'],
    ['alertname=DiskFull component=kafka severity=critical', 'default'],
  ])("with the manual's route for outages, %s goes to %s", (labels, receiver) => {
    const route = { receiver: 'default', routes: [outageRoute()] }
    expect(receiversOf({ route, receivers: [{ name: 'default' }, { name: 'page' }] }, [labels])).toEqual([receiver])
  })

  it("the manual's route takes a team's alerts, and no others", () => {
    const alerts = ['payments', 'search'].flatMap((team) =>
      ['critical', 'warning'].map((severity) => `${own} consumergroup=g team=${team} severity=${severity}`),
    )
    expect(receiversOf(withTeamRoute(), alerts)).toEqual(['payments', 'payments', 'page', 'chat'])
  })
})

/** Returns the route with short waits. Nothing else differs from the shipped file. */
function hurried({ routes, group_interval: interval, ...route }: Route): object {
  return { ...route, group_wait: '300ms', ...(interval && { group_interval: '1s' }), routes: routes?.map(hurried) }
}

describe.each([
  ['the default labels', shipped, 'job'],
  ['--cluster-labels=region', fileFor('--cluster-labels=region'), 'region'],
])('a real Alertmanager, with %s', (_, file, siteLabel) => {
  const directory = mkdtempSync(join(tmpdir(), 'alertmanager-'))
  let receivers: Receivers
  let alertmanager: Awaited<ReturnType<typeof startAlertmanager>>
  let clusters = 0

  beforeAll(async () => {
    receivers = await startReceivers()
    const routing = stringify({
      ...file,
      route: hurried(file.route),
      receivers: file.receivers.map((receiver) => redirected(receiver, receivers.url)),
    })
    alertmanager = await startAlertmanager({ directory, routing })
  })

  afterAll(async () => {
    await alertmanager?.stop()
    receivers.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  /** Each test has a cluster of its own. An alert is its name, followed by its further labels. */
  function cluster(common: Labels = { [siteLabel]: 'a' }) {
    const name = `cluster-${clusters++}`
    const startsAt = new Date(Date.now() - 1).toISOString()
    async function post(alerts: readonly string[], endsInMs: number): Promise<void> {
      const body = alerts.map((text) => {
        const [alertname = '', ...more] = text.split(' ')
        const { labels, annotations } = rules.find(({ alert }) => alert === alertname) ?? expect.fail(alertname)
        const own = Object.fromEntries(more.map((pair) => pair.split('=') as [string, string]))
        return {
          labels: { ...common, kafka_cluster: name, alertname, ...labels, ...own },
          annotations: { summary: annotations['summary'], description: `${text}.` },
          startsAt,
          endsAt: new Date(Date.now() + endsInMs).toISOString(),
        }
      })
      const response = await fetch(`http://${alertmanager?.address}/api/v2/alerts`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(60_000),
      })
      expect(response.status).toBe(200)
    }
    const messages = () =>
      receivers.received
        .map(messageOf)
        .filter(({ firing, resolved }) => [...firing, ...resolved][0]?.['kafka_cluster'] === name)
    const namesOf = (alerts: readonly Labels[]) => alerts.map(({ alertname = '' }) => alertname).sort()
    return {
      name,
      messages,
      fire: (...alerts: readonly string[]) => post(alerts, 3_600_000),
      end: (...alerts: readonly string[]) => post(alerts, 0),
      /** The alerts with which each incident at the pager was opened. */
      incidents: () => openingsOf(messages()).map(({ firing }) => namesOf(firing).join(' ')),
      /** The alerts that each notification lists as firing. */
      notified: () => messages().map(({ firing }) => namesOf(firing).join(' ')),
    }
  }

  it.concurrent.for(
    urgent.flatMap((name) => [{}, { job: 'kafka', region: 'a' }].map((labels) => [name, labels] as const)),
  )(
    '%s with the labels %j opens its own incident during another, and closes it',
    async ([name, labels], { expect }) => {
      const { fire, end, incidents, notified } = cluster(labels)
      await fire('KafkaPartitionsUnderMinIsr')
      await expect.poll(incidents).toHaveLength(1)
      await fire(name)
      await expect.poll(incidents).toEqual(['KafkaPartitionsUnderMinIsr', name])
      await end(name)
      await expect.poll(notified).toEqual(['KafkaPartitionsUnderMinIsr', name, ''])
    },
  )

  it.concurrent(
    "a cluster's other critical alerts share an incident, except for data loss, groups, silent topics and the monitoring",
    async ({ expect }) => {
      const { fire, incidents } = cluster()
      const shared = ['KafkaAcksAllWritesStalled', 'KafkaControllerUnableToAct', 'KafkaPartitionsUnderMinIsr']
      const alone = ['KafkaCanaryRecordsLost', 'KafkaHaBlind', 'KafkaHaNoExporter', 'KafkaRecordsTruncated']
      const groups = ['a', 'b'].map((id) => `KafkaConsumerGroupBehind severity=critical consumergroup=${id}`)
      await fire(...shared, ...alone, ...groups, 'KafkaTopicSilent severity=critical topic=t')
      const expected = [
        shared.join(' '),
        ...alone,
        'KafkaTopicSilent',
        'KafkaConsumerGroupBehind',
        'KafkaConsumerGroupBehind',
      ]
      await expect.poll(() => incidents().sort()).toEqual(expected.sort())
    },
  )

  it.concurrent('a dead broker does not hide a dead ZooKeeper server', async ({ expect }) => {
    const { fire, notified } = cluster()
    await fire('KafkaBrokerDown broker=3')
    await expect.poll(notified).toHaveLength(1)
    await fire('KafkaQuorumNoFailureMargin kind=zookeeper')
    await expect.poll(notified).toEqual(['KafkaBrokerDown', 'KafkaQuorumNoFailureMargin'])
  })

  it.concurrent.for([
    ['KafkaBrokerDown', 'broker'],
    ['KafkaHaRemoteLogsNotRead', 'address'],
    ['KafkaHaSourceStale', 'source'],
    ['KafkaHaExporterDown', 'instance'],
  ])('%s with several of %s shares a message, and a later one is not missed', async ([name, label], { expect }) => {
    const { fire, messages } = cluster()
    const counts = () => messages().map(({ firing }) => firing.length)
    await fire(...['1', '2', '3'].map((value) => `${name} ${label}=${value}`))
    await expect.poll(counts).toEqual([3])
    await fire(`${name} ${label}=4`)
    await expect.poll(counts).toEqual([3, 4])
  })

  it("the manual's silence covers one broker and its consequences", async () => {
    const { name, fire, notified, messages } = cluster()
    const command = /^amtool .*--comment=maintenance \\\n.*/m.exec(textOfPage('may-stop.md'))?.[0] ?? 'false'
    execSync(command.replace('URL', `http://${alertmanager?.address}`).replace('shop', name), { stdio: 'pipe' })
    await fire('KafkaNoBrokerFailureMargin', 'KafkaQuorumNoFailureMargin kind=kraft', 'KafkaPartitionsUnderMinIsr')
    await expect.poll(notified).toEqual(['KafkaPartitionsUnderMinIsr'])
    await fire('KafkaBrokerDown broker=2', 'KafkaBrokerDown broker=12')
    await expect.poll(notified).toEqual(['KafkaPartitionsUnderMinIsr', 'KafkaBrokerDown'])
    expect(messages()[1]?.firing).toMatchObject([{ broker: '12' }])
  })

  it.concurrent("a lasting warning does not hide a broker's recovery", async ({ expect }) => {
    const { fire, end, notified, messages } = cluster()
    await fire('KafkaCertificateExpiresSoon', 'KafkaBrokerDown broker=1')
    await expect.poll(notified).toHaveLength(2)
    await end('KafkaBrokerDown broker=1')
    await expect.poll(() => messages().at(-1)?.text).toContain('Resolved: KafkaBrokerDown 1')
  })
})
