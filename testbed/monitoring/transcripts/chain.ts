/** One build's way from the cluster to the receivers: its exporter, and Prometheus and Alertmanager with its own files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { flagsOf } from '../../exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../../exporter.ts'
import { MissingTool } from '../../missing-tool.ts'
import { freePorts } from '../../ports.ts'
import type { ServerProcess } from '../../server-process.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../wait.ts'
import { seriesOf } from '../alerts.ts'
import { startMonitoring } from '../monitoring.ts'
import { redirected, type AlertmanagerFile } from './receivers.ts'
import { CLUSTER_NAME, type Story } from './stories.ts'

const DEADLINE_MS = 90_000

const STACK_TARGET_LABELS = { namespace: 'kafka', team: 'platform' }

export interface ChainOptions {
  /** A built checkout. */
  readonly build: string
  /** An empty directory for the files and logs. */
  readonly directory: string
  /** The URL of the receivers. */
  readonly receivers: string
}

export interface Chain {
  readonly prometheus: ServerProcess
  restartExporter(): Promise<void>
}

/**
 * The only default inhibition of kube-prometheus-stack that applies to our severities; the others mute `info`. Like a
 * user, the trial adds the labels to `equal` that the build's manual asks for.
 */
function stackInhibitionOf(build: string): object {
  const manual = readFileSync(join(build, 'docs/alerts.md'), 'utf8')
  const added = /equal: \[namespace, alertname, (.+?)\]/.exec(manual)?.[1]?.split(', ') ?? []
  return {
    source_matchers: ['severity = critical'],
    target_matchers: ['severity =~ warning|info'],
    equal: ['namespace', 'alertname', ...added],
  }
}

/** Adds the manual's route for each team. A critical group's team has a pager, any other a chat. */
function alertmanagerConfigOf({ owners, isOnSharedStack }: Story, { build, receivers }: ChainOptions): string {
  const shipped = parse(readFileSync(join(build, 'alerts/alertmanager.yaml'), 'utf8')) as AlertmanagerFile
  const teams = owners.flatMap(({ team, severity }) => {
    const model = shipped.receivers.find(({ name }) => name === (severity === 'critical' ? 'page' : 'chat'))
    return team === undefined ? [] : [{ ...model, name: team }]
  })
  const routes = teams.map(({ name }) => ({
    matchers: [`team="${name}"`],
    receiver: name,
    group_by: ['job', 'namespace', 'cluster', 'kafka_cluster', 'consumergroup'],
  }))
  return stringify({
    ...shipped,
    route: { ...shipped.route, routes: [...routes, ...shipped.route.routes] },
    inhibit_rules: [...shipped.inhibit_rules, ...(isOnSharedStack ? [stackInhibitionOf(build)] : [])],
    receivers: [...shipped.receivers, ...teams].map((receiver) => redirected(receiver, receivers)),
  })
}

function exporterConfigOf({ owners }: Story): string {
  const limits = owners.map(({ group, severity, team }) => ({
    group,
    'max-lag': '30s',
    wait: '0s',
    severity,
    labels: team === undefined ? undefined : { team },
  }))
  return stringify(limits.length === 0 ? {} : { group: { limits } })
}

/** Resolves when Prometheus has scraped the consumer groups. The processes exit with the cluster. */
export async function startChain(story: Story, cluster: Cluster, options: ChainOptions): Promise<Chain> {
  const { build, directory, receivers } = options
  const [port = 0] = await freePorts(1)
  const configFile = join(directory, 'exporter.yaml')
  mkdirSync(directory)
  writeFileSync(configFile, exporterConfigOf(story))
  const flags = [
    ...flagsOf(cluster, { stateFile: join(directory, 'state.json') }),
    `--config.file=${configFile}`,
    `--kafka.labels=kafka_cluster=${CLUSTER_NAME}`,
    `--web.external-url=http://127.0.0.1:${port}`,
    `--alert.webhook=${receivers}/webhook/direct`,
  ]
  const launch = async (): Promise<Exporter> => {
    const [command, output] = [commandOf(mainOf(build)), join(directory, 'exporter.log')]
    const launched = await Exporter.launch(flags, { command, port, output, ledger: cluster.directory })
    await launched.waitUntilReady(() => launched.text('/metrics'), DEADLINE_MS)
    return launched
  }
  let exporter = await launch()
  const target = { targets: [`127.0.0.1:${port}`], labels: story.isOnSharedStack ? STACK_TARGET_LABELS : {} }
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    files: directory,
    exporters: [],
    jobs: [{ job_name: 'kafka-ha', static_configs: [target] }],
    every: '15s',
    ruleFile: join(build, 'alerts/kafka-ha.rules.yaml'),
    routing: alertmanagerConfigOf(story, options),
  })
  if (monitoring?.alertmanager === undefined)
    throw new MissingTool(
      'Install Prometheus and Alertmanager. On Debian: sudo apt install prometheus prometheus-alertmanager',
    )
  const hasGroups = async () => (await seriesOf(monitoring.prometheus, 'kafka_ha_consumergroup_state')) > 0
  await waitUntil('the first scrapes', hasGroups, DEADLINE_MS, 1_000)
  return {
    prometheus: monitoring.prometheusProcess,
    async restartExporter() {
      await exporter.stop()
      exporter = await launch()
    },
  }
}
