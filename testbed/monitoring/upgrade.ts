/** `npm run trial -- upgrade`: replaces an earlier release with this build in the middle of an outage, and goes back. */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { parse, stringify } from 'yaml'
import { z } from 'zod'
import { beginPreferred, drillCluster } from '../drills/cluster.ts'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { BUILT, commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import { freePorts } from '../helpers/ports.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { Cluster } from '../types.ts'
import { activeAlerts, nameOf, seriesOf } from './alerts.ts'
import { startMonitoring } from './monitoring.ts'
import { messageOf, type Message } from './transcripts/message.ts'
import { redirected, startReceivers, type AlertmanagerFile } from './transcripts/receivers.ts'
import { startSidecar } from '../exporter/sidecar.ts'

const HELP = `npm run trial -- upgrade --from DIR [--local-logs]

DIR is a built checkout of an earlier release. Its plain rules, Alertmanager file, dashboards and sidecars stay in use throughout,
and both exporters get the same flags and state file. Takes about 10 minutes.

  --local-logs  the exporter follows the log files itself, as it must before 1.4.0

Exit code: 1 if the upgrade or the rollback changes an answer, an alert or a panel.`

const DEADLINE_MS = 300_000
/** The wait after each replacement of the exporter: long enough for a wrongly ended alert to resolve in Prometheus. */
const HOLD_MS = 120_000

/**
 * The series that must exist, by the finding that their absence means. A firing alert does not prove them, because the
 * rules keep an alert for 5 minutes after its series have vanished.
 */
const requiredSeries = {
  'the exporter does not fire the alert': 'kafka_ha_alert_state{alertname="KafkaPartitionsLeaderless"} == 2',
  'the rules find no text for the alert': 'kafka_ha_alert_firing_text_id{alertname="KafkaPartitionsLeaderless"} > 1',
  'the state file is not in use': 'kafka_ha_state_file_up == 1',
}

const status = z.object({
  level: z.string(),
  nextSteps: z.array(z.object({ action: z.string(), targets: z.unknown() })),
})
const incidents = z.object({
  incidents: z.array(z.object({ id: z.string(), from: z.string(), until: z.string().nullable() })),
})

/** Every query of the build's dashboards, with "All" selected in each variable. */
function queriesOf(build: string): readonly string[] {
  const directory = join(build, 'dashboards')
  const queries = new Set<string>()
  for (const name of readdirSync(directory).filter((file) => /^kafka-ha-.*\.json$/.test(file)))
    JSON.parse(readFileSync(join(directory, name), 'utf8'), (key, value: unknown) => {
      if (key === 'expr' && typeof value === 'string') queries.add(value)
      return value
    })
  const variable = /\$(job|namespace|cluster|kafka_cluster|instance|team)\b/g
  return [...queries].map((query) => query.replaceAll(/\$__\w+/g, '1m').replaceAll(variable, '.*'))
}

async function queriesWithData(prometheus: string, queries: readonly string[]): Promise<readonly string[]> {
  const found: string[] = []
  for (const query of queries) if ((await seriesOf(prometheus, query)) > 0) found.push(query)
  return found
}

/** What must be the same under both releases. */
async function answersOf(exporter: Exporter, prometheus: string): Promise<string> {
  const { level, nextSteps } = status.parse(await exporter.json('/api/v1/status'))
  const critical = (await activeAlerts(prometheus)).filter(
    ({ state, labels }) => state === 'firing' && labels['severity'] === 'critical',
  )
  return JSON.stringify({
    level,
    nextSteps,
    ...incidents.parse(await exporter.json('/api/v1/incidents')),
    criticalAlerts: critical.map(nameOf).sort(),
  })
}

const isAboutOutage = (labels: Message['firing']): boolean =>
  labels.some(({ alertname }) => alertname === 'KafkaPartitionsLeaderless')

/** Returns the findings. */
async function play(
  cluster: Cluster,
  earlier: string,
  directory: string,
  hasSidecars: boolean,
): Promise<readonly string[]> {
  const messages: Message[] = []
  const receivers = await startReceivers((request) => {
    const message = messageOf(request)
    messages.push(message)
    console.log(`  ${message.receiver}: ${message.firstLine}`)
  })
  const [port = 0] = await freePorts(1)
  const nodes = hasSidecars ? [1, 2, 3] : []
  const sidecars = await Promise.all(nodes.map((node) => startSidecar(cluster, node, [], mainOf(earlier))))
  const flags = [
    ...flagsOf(cluster, { stateFile: join(directory, 'state.json'), withoutLogs: hasSidecars }),
    ...(hasSidecars
      ? sidecars.map(({ url }) => `--logs.sidecar=${url}`)
      : [`--logs.positions=${join(directory, 'positions.json')}`]),
    '--kafka.labels=kafka_cluster=shop',
    `--web.external-url=http://127.0.0.1:${port}`,
  ]
  const launch = async (main: string): Promise<Exporter> => {
    const output = join(directory, 'exporter.log')
    const launched = await Exporter.launch(flags, { command: commandOf(main), port, output, ledger: cluster.directory })
    await launched.waitUntilReady(() => launched.text('/-/ready'), DEADLINE_MS)
    return launched
  }
  let exporter = await launch(mainOf(earlier))
  const shipped = parse(readFileSync(join(earlier, 'alerts/alertmanager.yaml'), 'utf8')) as AlertmanagerFile
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    files: directory,
    exporters: [`127.0.0.1:${port}`],
    every: '15s',
    ruleFile: join(earlier, 'alerts/plain/kafka-ha.rules.yaml'),
    routing: stringify({ ...shipped, receivers: shipped.receivers.map((each) => redirected(each, receivers.url)) }),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')
  const { prometheus } = monitoring
  const isScraped = async () => (await seriesOf(prometheus, 'kafka_ha_leaderless_partitions')) > 0
  await waitUntil('the first scrape', isScraped, DEADLINE_MS, 1_000)
  const pages = () => messages.filter(({ dedupKey }) => dedupKey !== undefined)

  console.log('the earlier release: kill broker 3, then broker 2')
  await cluster.act('kill', 'kafka3')
  await sleep(20_000)
  await cluster.act('kill', 'kafka2')
  await waitUntil('the page', () => pages().some(({ firing }) => isAboutOutage(firing)), DEADLINE_MS, 1_000)
  const replaceWith = async (main: string): Promise<void> => {
    await exporter.stop()
    exporter = await launch(main)
    await sleep(HOLD_MS)
  }
  // Any restart resets the series of log events, so the earlier release's own restart is the baseline.
  await replaceWith(mainOf(earlier))
  const answers = await answersOf(exporter, prometheus)
  const queries = await queriesWithData(prometheus, queriesOf(earlier))
  console.log(`  ${answers}\n  ${queries.length} queries of the dashboards have data`)

  const findings: string[] = []
  if (queries.length === 0) findings.push('no query of the earlier dashboards has data')
  for (const [name, main] of Object.entries({ upgrade: BUILT, rollback: mainOf(earlier) })) {
    console.log(name)
    await replaceWith(main)
    const after = await answersOf(exporter, prometheus)
    if (after !== answers) findings.push(`the ${name} changed the answers to ${after}`)
    const kept = await queriesWithData(prometheus, queries)
    findings.push(...queries.filter((query) => !kept.includes(query)).map((query) => `${name}: no data for ${query}`))
    for (const [finding, query] of Object.entries(requiredSeries))
      if ((await seriesOf(prometheus, query)) === 0) findings.push(`after the ${name}, ${finding}`)
    const read = await seriesOf(prometheus, 'kafka_ha_log_origin_up == 1')
    if (read !== sidecars.length) findings.push(`after the ${name}, ${read} of ${sidecars.length} sidecars are read`)
  }
  if (messages.some(({ resolved }) => isAboutOutage(resolved))) findings.push('the alert resolved during the outage')
  if (pages().some(({ firing }) => firing.length === 0)) findings.push("the pager's incident closed during the outage")

  console.log('start brokers 2 and 3')
  await cluster.act('start', 'kafka2')
  await cluster.act('start', 'kafka3')
  await waitUntil('the resolution', () => pages().some(({ resolved }) => isAboutOutage(resolved)), DEADLINE_MS, 1_000)
  const { incidents: all } = incidents.parse(await exporter.json('/api/v1/incidents'))
  if (all.length !== 1 || all[0]?.until === null) findings.push(`not one finished incident: ${JSON.stringify(all)}`)
  return findings
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      from: { type: 'string' },
      'local-logs': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.from === undefined || values.help) {
    console.log(HELP)
    return values.help ? 0 : 2
  }
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-upgrade-'))
  const cluster = await drillCluster({
    kafka: '3.9.1',
    mode: 'kraft',
    controllers: 'separate',
    plan: 'loopback',
    sessionTimeoutMs: 9_000,
    whitelist: 'default',
  })
  try {
    await beginPreferred(cluster)
    const findings = await play(cluster, resolve(values.from), directory, !values['local-logs'])
    console.log(['', ...findings, `${findings.length} findings; the logs are in ${directory}`].join('\n'))
    return findings.length === 0 ? 0 : 1
  } finally {
    await cluster.destroy()
  }
}

// The exit closes the receivers.
process.exit(await main())
