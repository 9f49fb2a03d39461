/**
 * The `test-alert` command: sends one test alert to each configured receiver, and reports whether the receiver accepted
 * it.
 */
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Config } from '../../config/config.ts'
import { destinationsOf } from '../../config/destinations.ts'
import { expandArgumentFiles } from '../../config/input/argument-files.ts'
import { parseFlags } from '../../config/input/flags.ts'
import { loadConfig } from '../../config/load.ts'
import { isInvalid } from '../../config/values/invalid.ts'
import { clusterNamesText } from '../../model/settings/fleet.ts'
import { proxyWarnings } from '../../collect/net/proxy.ts'
import type { Receiver } from '../../outputs/alerts/receiver.ts'
import { alertContextOf, receiversOf } from '../../outputs/alerts/receivers.ts'
import { calmSummary, type OutgoingAlert } from '../../outputs/alerts/outgoing-alerts.ts'
import { buildInfo } from './build-info.ts'

const help = `usage: kafka-ha-exporter test-alert [<flags>]

Sends one test alert to each configured receiver. Accepts the exporter's flags, environment variables
and configuration file. With --alert.severity=critical the alert is critical and may page on-call staff.

With clusters: in the file, each cluster sends its own alert. --cluster=NAME tests only that cluster.
If a receiver limits the rate of messages (HTTP status 429), the alert waits for up to 2 minutes.
`

/** How long one cluster's alert may wait for a rate limit. */
const maxWaitMs = 120_000
const maxAttempts = 5
/** The wait after a 429 without `Retry-After`. */
const defaultWaitMs = 10_000

const workflowNote =
  'the workflow has taken the request, which does not show that it posted a message. ' +
  "A Microsoft Teams workflow cannot show this exporter's messages: send them through Alertmanager 0.28 or newer (msteamsv2_configs)"

type Wait = (ms: number) => Promise<unknown>

/** Resolves with the exit code. */
export async function testAlert(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  write: (text: string) => void,
  wait: Wait = sleep,
): Promise<number> {
  const { cluster, flags: given } = withoutClusterFlag(argv)
  const expanded = expandArgumentFiles(given)
  if (isInvalid(expanded)) {
    write(`${expanded.problem}\n`)
    return 2
  }
  const { flags } = expanded
  if (parseFlags(flags).info) {
    write(help)
    return 0
  }
  const loaded = loadConfig(flags, env)
  if (!loaded.ok) {
    write(`${loaded.message}\n`)
    return 2
  }
  const all = loaded.clusters ? [...loaded.clusters.values()] : [loaded.config]
  const chosen = all.filter(({ labels }) => cluster.every((name) => name === labels['kafka_cluster']))
  if (chosen.length === 0) {
    const names = clusterNamesText(all.flatMap(({ labels }) => labels['kafka_cluster'] ?? []))
    write(`--cluster takes the name of one cluster: ${names || 'the configuration names none'}\n`)
    return 2
  }
  for (const warning of [...loaded.warnings, ...proxyWarnings(chosen.flatMap(destinationsOf), env)])
    write(`warning: ${warning}\n`)
  const results: (boolean | undefined)[] = []
  // One cluster after another, because chat webhooks limit the rate of messages.
  for (const config of chosen) {
    const writeForCluster = (text: string): void => write(config.name === undefined ? text : `${config.name}: ${text}`)
    results.push(await sendTest(config, writeForCluster, wait))
  }
  if (results.includes(false)) return 1
  return results.includes(true) ? 0 : 2
}

/** Separates the values of `--cluster` from the exporter's own flags. */
function withoutClusterFlag(argv: readonly string[]): { cluster: readonly string[]; flags: readonly string[] } {
  const cluster: string[] = []
  const flags: string[] = []
  const rest = [...argv]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--cluster') cluster.push(rest.shift() ?? '')
    else if (word.startsWith('--cluster=')) cluster.push(word.slice('--cluster='.length))
    else flags.push(word)
  }
  return { cluster, flags }
}

/** Whether all receivers of this cluster accepted the alert; undefined if it has no receiver. */
async function sendTest(config: Config, write: (text: string) => void, wait: Wait): Promise<boolean | undefined> {
  const { alerts } = config
  if (alerts === undefined) {
    write('no receiver is configured: set --alertmanager.url or --alert.webhook\n')
    return undefined
  }
  const about = alertContextOf(config, alerts)
  const { labels, runbookUrl } = about
  const now = { mono: performance.now(), wall: Date.now() }
  const description = `kafka-ha-exporter on ${hostname()} has sent this test. Nothing is wrong.`
  const test: OutgoingAlert = {
    labels: { ...labels, alertname: 'KafkaHaTest', severity: alerts.severity, component: 'exporter' },
    status: 'firing',
    holds: true,
    startsAt: now.wall,
    endsAt: undefined,
    name: 'KafkaHaTest',
    since: now.mono,
    rule: { forMs: 0 },
    isPlanned: false,
    isInherited: false,
    words: () => ({
      annotations: {
        summary: 'This is a test.',
        description,
        problem: description,
        runbook_url: runbookUrl,
      },
      problem: 'This is a test. Nothing is wrong.',
      advice: 'Check that the link below opens on your phone. If not, set --web.external-url or --alert.runbook-url.',
      isFixedByNextSteps: false,
    }),
  }
  // The test alert must expire by itself within minutes, because this command exits without resolving it.
  const { receivers } = receiversOf(alerts, about, {
    version: buildInfo.version,
    log: () => undefined,
    readsAlerts: false,
  })
  await Promise.all(
    receivers.map(async (receiver) => {
      await deliver(receiver, test, wait, write)
      const accepted = receiver.endpoint.isWorkflow ? workflowNote : `accepted, with severity ${alerts.severity}`
      write(`${receiver.name}: ${receiver.failure?.problem ?? accepted}\n`)
    }),
  )
  return receivers.every(({ isUp }) => isUp)
}

/**
 * Sends the test alert. It retries only after a 429, because the alerts of a fleet can exceed a chat service's rate
 * limit.
 */
async function deliver(
  receiver: Receiver,
  test: OutgoingAlert,
  wait: Wait,
  write: (text: string) => void,
): Promise<void> {
  let waitedMs = 0
  for (let attempt = 1; ; attempt++) {
    // Pass a time at which the receiver's own retry delay is over. That delay is meant for a running exporter, and is
    // longer than most services ask for.
    const now = { mono: Math.max(test.since, receiver.retryAt), wall: Date.now() }
    await receiver.notify([test], now, () => calmSummary)
    // If the first response revealed that the Alertmanager's clock is skewed, this call sends the alert again.
    // Otherwise it sends nothing.
    await receiver.notify([test], now, () => calmSummary)
    if (receiver.failure?.status !== 429 || attempt === maxAttempts) return
    const waitMs = receiver.failure.retryAfterMs ?? defaultWaitMs
    waitedMs += waitMs
    if (waitedMs > maxWaitMs) return
    write(`${receiver.name}: rate limited (HTTP status 429), trying again in ${Math.ceil(waitMs / 1_000)} s\n`)
    await wait(waitMs)
  }
}
