/** `npm run trial -- upgrade`: replaces an earlier release with this build in the middle of an outage. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { beginPreferred, drillCluster } from '../drills/cluster.ts'
import { commitOffset } from '../drills/kafka.ts'
import { BUILT, runSubcommand } from '../exporter/exporter.ts'
import { evidenceDirectory } from '../helpers/evidence.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { Cluster } from '../types.ts'
import { activeAlerts, nameOf, seriesOf } from './alerts.ts'
import type { Message } from './message.ts'
import { DEADLINE_MS, print, startSite, type Release, type Site } from './upgrade-site.ts'

const HELP = `npm run trial -- upgrade --from DIR [--by-steps] [--rollback] [--plain] [--local-logs]

DIR is a built checkout of 2.0.0. By default only the exporter is replaced: it keeps its flags and its state file, and the earlier
full rules, Alertmanager file, dashboards and sidecars stay in use. Takes about 10 minutes.

  --by-steps    follows the changelog: loads the new rules first, checks the settings, and replaces sidecars and dashboards
  --rollback    goes back to the earlier release before the outage ends
  --plain       starts with the earlier plain rules
  --local-logs  the exporter follows the log files itself

Exit code: 1 if an answer, an alert or a panel changes, a stored file loses data, a new fault does not page, or a page does not resolve.`

/** The wait after each replacement of the exporter: long enough for a wrongly ended alert to resolve in Prometheus. */
const HOLD_MS = 120_000
/** Three evaluations of the rules. */
const SETTLE_MS = 45_000
const FULL_RULES = 'alerts/kafka-ha.rules.yaml'
const CURRENT: Release = { checkout: dirname(dirname(BUILT)), rules: FULL_RULES }
const OUTAGE = ['KafkaPartitionsLeaderless', 'KafkaPartitionsUnderMinIsr']
/** With this alert, the rules report that they do not fit the exporter. */
const MISMATCH = 'KafkaHaNoDecisions'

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
async function answersOf(site: Site): Promise<string> {
  const { level, nextSteps } = status.parse(await site.json('/api/v1/status'))
  const critical = (await activeAlerts(site.prometheus)).filter(
    ({ state, labels }) => state === 'firing' && labels['severity'] === 'critical',
  )
  return JSON.stringify({
    level,
    nextSteps,
    ...incidents.parse(await site.json('/api/v1/incidents')),
    criticalAlerts: critical.map(nameOf).sort(),
  })
}

const pagesOf = ({ messages }: Site): readonly Message[] => messages.filter(({ dedupKey }) => dedupKey !== undefined)
const namesOf = (alerts: Message['firing']): readonly string[] => alerts.map(({ alertname = '' }) => alertname)

/** The alerts that have paged, and whose end the pager has not received. */
function unresolvedPages(site: Site): readonly string[] {
  const names = new Set<string>()
  for (const { firing, resolved } of pagesOf(site)) {
    for (const name of namesOf(resolved)) names.delete(name)
    for (const name of namesOf(firing)) names.add(name)
  }
  return [...names]
}

const findings: string[] = []
function find(...texts: readonly string[]): void {
  for (const text of texts) print(`FINDING: ${text}`)
  findings.push(...texts)
}

/** A missed deadline is a finding, so that the rest of the trial still runs. */
function expectSoon(what: string, condition: () => boolean): Promise<void> {
  return waitUntil(what, condition, DEADLINE_MS, 1_000).catch((error: unknown) => find(String(error)))
}

async function beginOutage(cluster: Cluster, site: Site): Promise<void> {
  print('the earlier release: kill broker 3, then broker 2')
  await cluster.act('kill', 'kafka3')
  await sleep(20_000)
  await cluster.act('kill', 'kafka2')
  await waitUntil('the pages', () => OUTAGE.every((name) => unresolvedPages(site).includes(name)), DEADLINE_MS, 1_000)
}

async function loseQuorum(cluster: Cluster, site: Site): Promise<void> {
  const controllers = ['controller2', 'controller3'] as const
  const isPaging = (): boolean => unresolvedPages(site).includes('KafkaQuorumLost')
  print('a new fault: kill two controllers')
  await Promise.all(controllers.map((unit) => cluster.act('kill', unit)))
  await expectSoon('the page for the new fault', isPaging)
  print('start the controllers')
  await Promise.all(controllers.map((unit) => cluster.act('start', unit)))
  await expectSoon("the end of the new fault's page", () => !isPaging())
}

async function endOutage(cluster: Cluster, site: Site): Promise<void> {
  const resolved = site.messages.flatMap((message) => namesOf(message.resolved))
  find(...OUTAGE.filter((name) => resolved.includes(name)).map((name) => `${name} resolved during the outage`))
  print('start brokers 2 and 3')
  await Promise.all([cluster.act('start', 'kafka2'), cluster.act('start', 'kafka3')])
  await expectSoon('the end of every page', () => unresolvedPages(site).length === 0)
  const { incidents: all } = incidents.parse(await site.json('/api/v1/incidents'))
  if (all.length !== 1 || all[0]?.until === null) find(`not one finished incident: ${JSON.stringify(all)}`)
  // The key of an incident depends on the route's matchers, so a changed route leaves the earlier incident open.
  const last = new Map(pagesOf(site).map(({ dedupKey = '', firing }) => [dedupKey.slice(0, 6), namesOf(firing)]))
  for (const [key, names] of last) if (names.length > 0) print(`still open at the pager: ${key} ${names.join()}`)
  for (const alert of await activeAlerts(site.prometheus)) print(`still ${alert.state}: ${nameOf(alert)}`)
}

interface Plan {
  readonly earlier: Release
  readonly directory: string
  readonly isBySteps: boolean
  readonly hasRollback: boolean
}

async function play(cluster: Cluster, site: Site, { earlier, directory, isBySteps, hasRollback }: Plan): Promise<void> {
  const { prometheus } = site
  const evidenceOf = (name: string): string => mkdirSync(join(directory, name), { recursive: true }) ?? directory
  await beginOutage(cluster, site)
  // Any restart resets the series of log events, so the earlier release's own restart is the baseline of its dashboards.
  if (!isBySteps) await site.replaceExporter(earlier, evidenceOf('restart'))
  await sleep(isBySteps ? SETTLE_MS : HOLD_MS)
  const answers = await answersOf(site)
  const queries = isBySteps ? [] : await queriesWithData(prometheus, queriesOf(earlier.checkout))
  print(answers)

  const compare = async (name: string): Promise<void> => {
    const after = await answersOf(site)
    if (after !== answers) find(`the ${name} changed the answers to ${after}`)
    for (const [finding, query] of Object.entries(requiredSeries))
      if ((await seriesOf(prometheus, query)) === 0) find(`after the ${name}, ${finding}`)
    const read = await seriesOf(prometheus, 'kafka_ha_log_origin_up == 1')
    if (read !== site.sidecarCount) find(`after the ${name}, ${read} of ${site.sidecarCount} sidecars are read`)
  }
  const moveTo = async (name: string, release: Release): Promise<void> => {
    if (isBySteps) {
      print(`${name}: load the rules and the Alertmanager file`)
      await site.loadAlerting(release)
    }
    if (isBySteps && release === CURRENT) {
      await sleep(SETTLE_MS)
      await compare('reload')
      const { code, stdout, stderr } = await runSubcommand([...site.flags, '--config.check'])
      if (code !== 0) find(`--config.check rejects the earlier settings: ${stdout}${stderr}`)
    }
    print(`${name}: replace the exporter`)
    const evidence = evidenceOf(name)
    const losses = [
      ...(await site.replaceExporter(release, evidence)),
      ...(isBySteps ? await site.replaceSidecars(release, evidence) : []),
    ]
    // An earlier release need not understand all that a later one has written.
    if (release === CURRENT) find(...losses)
    await sleep(HOLD_MS)
    await compare(name)
    const shown = await queriesWithData(prometheus, isBySteps ? queriesOf(release.checkout) : queries)
    print(`${shown.length} queries of the dashboards have data`)
    if (shown.length === 0) find(`after the ${name}, the dashboards are empty`)
    find(...queries.filter((query) => !shown.includes(query)).map((query) => `${name}: no data for ${query}`))
  }

  await moveTo('upgrade', CURRENT)
  await loseQuorum(cluster, site)
  if (hasRollback) await moveTo('rollback', earlier)
  await endOutage(cluster, site)
  if (pagesOf(site).some(({ firing }) => namesOf(firing).includes(MISMATCH))) find(`${MISMATCH} has paged`)
}

/** Adds a topic that will be under min ISR, and a consumer group for the state file. */
async function prepare(cluster: Cluster): Promise<void> {
  await cluster.createTopic({ name: 'orders', replicaAssignment: '1:2:3', config: { 'min.insync.replicas': '2' } })
  await cluster.produce('orders', 0, 10)
  const commit = { group: 'billing', topic: 'orders', partition: 0, offset: 5 }
  const isCommitted = async (): Promise<boolean> =>
    (await Promise.all(cluster.brokers.map((broker) => commitOffset(broker, commit)))).includes(true)
  await waitUntil('a commit', isCommitted, DEADLINE_MS, 1_000)
  await beginPreferred(cluster)
}

async function main(): Promise<number> {
  const flag = { type: 'boolean', default: false } as const
  const { values } = parseArgs({
    options: {
      from: { type: 'string' },
      'by-steps': flag,
      rollback: flag,
      plain: flag,
      'local-logs': flag,
      help: flag,
    },
  })
  if (values.from === undefined || values.help) {
    console.log(HELP)
    return values.help ? 0 : 2
  }
  const earlier = {
    checkout: resolve(values.from),
    rules: values.plain ? 'alerts/plain/kafka-ha.rules.yaml' : FULL_RULES,
  }
  const directory = evidenceDirectory('upgrade')
  print(`the logs are in ${directory}`)
  const cluster = await drillCluster({
    kafka: '3.9.1',
    mode: 'kraft',
    controllers: 'separate',
    plan: 'loopback',
    sessionTimeoutMs: 9_000,
    whitelist: 'default',
  })
  try {
    await prepare(cluster)
    const site = await startSite(cluster, earlier, directory, !values['local-logs'])
    await play(cluster, site, { earlier, directory, isBySteps: values['by-steps'], hasRollback: values.rollback })
    console.log(['', ...findings, `${findings.length} findings`].join('\n'))
    return findings.length === 0 ? 0 : 1
  } finally {
    await cluster.destroy()
  }
}

// The exit closes the receivers.
process.exit(await main())
