/** The exporter with an entry for each case, its webhook, and a Prometheus with the shipped rules. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { z } from 'zod'
import { MissingTool } from '../helpers/missing-tool.ts'
import { activeAlerts, type Alert } from '../monitoring/alerts.ts'
import { startMonitoring } from '../monitoring/monitoring.ts'
import { findPrograms } from '../monitoring/programs.ts'
import type { Webhook } from '../monitoring/webhook.ts'
import { ObservedExporter } from '../nights/oracle/exporter.ts'
import { freePorts } from '../helpers/ports.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { LIMIT_SECONDS, type Case } from './case.ts'
import { groupAnswer, teamOf, type Labels, type Statement } from './record.ts'

const DEADLINE_MS = 60_000
const groupList = z.object({ groups: z.array(groupAnswer).default([]) })

export interface WatcherOptions {
  readonly cases: readonly Case[]
  /** The exporter's built checkout. */
  readonly build: string
  /** Where the logs go. */
  readonly directory: string
}

export interface Watcher {
  readonly url: string
  restart(): Promise<void>
  read(): Promise<(group: string) => Statement>
}

function configOf(cases: readonly Case[]): string {
  const limits = cases.map(({ group, entry }) => ({
    group: `${group}*`,
    'max-lag': `${LIMIT_SECONDS}s`,
    wait: '0s',
    labels: { team: teamOf(group) },
    ...entry,
  }))
  // The first matching entry applies, so a longer pattern must precede its prefix.
  return stringify({ group: { limits: limits.sort((a, b) => b.group.length - a.group.length) } })
}

/** Resolves when the exporter lists groups. The processes exit with the cluster. */
export async function startWatcher(cluster: Cluster, webhook: Webhook, options: WatcherOptions): Promise<Watcher> {
  const { cases, build, directory } = options
  const [port = 0] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const configFile = join(directory, 'exporter.yaml')
  writeFileSync(configFile, configOf(cases))
  const flags = [
    ...cluster.bootstrap.map((address) => `--kafka.server=${address}`),
    `--config.file=${configFile}`,
    `--state.file=${join(cluster.directory, 'state.json')}`,
    `--alert.webhook=${webhook.url}`,
  ]
  const logFile = join(directory, 'exporter.log')
  const exporter = new ObservedExporter(
    { build, port, flags, logFile, ledger: cluster.directory },
    { add: () => undefined },
  )
  await exporter.start()
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    exporters: [`127.0.0.1:${port}`],
    every: '5s',
    ruleFile: join(build, 'alerts/kafka-ha.rules.yaml'),
    programs: { ...findPrograms(), alertmanager: undefined },
  })
  if (monitoring === undefined) throw new MissingTool('Install Prometheus. On Debian: sudo apt install prometheus')
  const get = (path: string) => fetch(`${url}${path}`, { signal: AbortSignal.timeout(DEADLINE_MS) })
  const readText = async (path: string) => (await get(path)).text()
  const readGroups = async () => groupList.parse(await (await get('/api/v1/groups')).json()).groups
  const pages = new Map<string, { answer: string; offersSkip: boolean }>()
  /** Reads a group's page whenever its answer has changed. */
  const readPages = async (groups: z.infer<typeof groupAnswer>[]): Promise<void> => {
    for (const group of groups) {
      const answer = JSON.stringify(group)
      if (pages.get(group.id)?.answer === answer) continue
      const page = await readText(`/groups?group=${encodeURIComponent(group.id)}`)
      pages.set(group.id, { answer, offersSkip: page.includes('--to-offset') })
    }
  }
  await waitUntil('the list of groups', async () => (await readGroups()).length > 0, DEADLINE_MS, 500)
  return {
    url,
    async restart() {
      await exporter.stop('stop')
      await exporter.start()
    },
    async read() {
      const [groups, ruled] = await Promise.all([readGroups(), firingInPrometheus(monitoring.prometheus)])
      const direct = firingAtWebhook(webhook)
      const skippedTotals = skippedTotalsIn(await readText('/metrics'))
      await readPages(groups)
      return (group) => ({
        answer: groups.find(({ id }) => id === group),
        offersSkip: pages.get(group)?.offersSkip ?? false,
        skippedTotal: skippedTotals.get(group),
        webhook: direct.filter((labels) => labels['consumergroup'] === group),
        prometheus: ruled.filter((labels) => labels['consumergroup'] === group),
      })
    },
  }
}

function skippedTotalsIn(exposition: string): Map<string, number> {
  const series = /^kafka_ha_consumergroup_skipped_records_total\{.*consumergroup="([^"]+)".*\} (\S+)$/gm
  return new Map([...exposition.matchAll(series)].map(([, group = '', value]) => [group, Number(value)]))
}

function firingAtWebhook({ deliveries }: Webhook): Labels[] {
  const latest = new Map(deliveries.map((alert) => [JSON.stringify(Object.entries(alert.labels).sort()), alert]))
  return [...latest.values()].filter(({ status }) => status === 'firing').map(({ labels }) => labels)
}

async function firingInPrometheus(prometheus: string): Promise<Labels[]> {
  let alerts: readonly Alert[] = []
  // Retry, because one request has a deadline of 2 s, which a busy machine can exceed.
  const responds = async (): Promise<boolean> => {
    alerts = await activeAlerts(prometheus)
    return true
  }
  await waitUntil("Prometheus' alerts", responds, DEADLINE_MS)
  return alerts.filter(({ state }) => state === 'firing').map(({ labels }) => labels)
}
