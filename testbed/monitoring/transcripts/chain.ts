/** One build's paths from the cluster to the receivers: one exporter, and for each route the build's own files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../../exporter/exporter.ts'
import { MissingTool } from '../../helpers/missing-tool.ts'
import { freePorts } from '../../helpers/ports.ts'
import type { ServerProcess } from '../../servers/server-process.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { seriesOf } from '../alerts.ts'
import { startAlertmanager, startMonitoring } from '../monitoring.ts'
import { redirected, type AlertmanagerFile } from './receivers.ts'
import type { Route } from './record.ts'
import { CLUSTER_NAME, type Story } from './stories.ts'

const DEADLINE_MS = 90_000

const MISSING_TOOLS =
  'Install Prometheus and Alertmanager. On Debian: sudo apt install prometheus prometheus-alertmanager'

const STACK_TARGET_LABELS = { namespace: 'kafka', team: 'platform' }

export interface ChainOptions {
  /** A built checkout. */
  readonly build: string
  /** An empty directory for the files and logs. */
  readonly directory: string
  /** The URL of each route's receivers. */
  readonly receiversOf: (route: Route) => string
}

export interface Chain {
  /** The URL of the exporter's page. */
  readonly page: string
  readonly prometheuses: readonly ServerProcess[]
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
function alertmanagerConfigOf(
  { owners, isOnSharedStack }: Story,
  build: string,
  file: string,
  receivers: string,
): string {
  const shipped = parse(readFileSync(file, 'utf8')) as AlertmanagerFile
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
    inhibit_rules: [...(shipped.inhibit_rules ?? []), ...(isOnSharedStack ? [stackInhibitionOf(build)] : [])],
    receivers: [...shipped.receivers, ...teams].map((receiver) => redirected(receiver, receivers)),
  })
}

function strangerConfigOf(receivers: string): string {
  const file = parse(readFileSync(new URL('stranger.yaml', import.meta.url), 'utf8')) as AlertmanagerFile
  return stringify({ ...file, receivers: file.receivers.map((receiver) => redirected(receiver, receivers)) })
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

interface Files {
  readonly rules: string
  readonly alertmanager: string
}

const filesOf = (build: string): Files => ({
  rules: join(build, 'alerts/kafka-ha.rules.yaml'),
  alertmanager: join(build, 'alerts/alertmanager.yaml'),
})

/** Resolves when each Prometheus has scraped the consumer groups. The processes exit with the cluster. */
export async function startChain(story: Story, cluster: Cluster, options: ChainOptions): Promise<Chain> {
  const { build, directory, receiversOf } = options
  const configFile = join(directory, 'exporter.yaml')
  mkdirSync(directory)
  writeFileSync(configFile, exporterConfigOf(story))
  const serversOf = (route: Route, { alertmanager }: Files) => ({
    directory: cluster.directory,
    files: join(directory, route),
    routing:
      route === 'stranger'
        ? strangerConfigOf(receiversOf(route))
        : alertmanagerConfigOf(story, build, alertmanager, receiversOf(route)),
  })
  const direct = await startAlertmanager(serversOf('direct-alerts', filesOf(build)))
  if (direct === undefined) throw new MissingTool(MISSING_TOOLS)

  const [port = 0] = await freePorts(1)
  const page = `http://127.0.0.1:${port}`
  const flags = [
    ...flagsOf(cluster, { stateFile: join(directory, 'state.json') }),
    `--config.file=${configFile}`,
    `--kafka.labels=kafka_cluster=${CLUSTER_NAME}`,
    `--web.external-url=${page}`,
    `--alert.webhook=${receiversOf('webhook')}/webhook/direct`,
    `--alertmanager.url=http://${direct.address}`,
  ]
  const launch = async (): Promise<Exporter> => {
    const [command, output] = [commandOf(mainOf(build)), join(directory, 'exporter.log')]
    const launched = await Exporter.launch(flags, { command, port, output, ledger: cluster.directory })
    await launched.waitUntilReady(() => launched.text('/metrics'), DEADLINE_MS)
    return launched
  }
  let exporter = await launch()
  const target = { targets: [`127.0.0.1:${port}`], labels: story.isOnSharedStack ? STACK_TARGET_LABELS : {} }
  const startRoute = async (route: Route, files: Files): Promise<ServerProcess> => {
    const monitoring = await startMonitoring({
      ...serversOf(route, files),
      exporters: [],
      jobs: [{ job_name: 'kafka-ha', static_configs: [target] }],
      replicas: story.alertmanagers,
      every: '15s',
      ruleFile: files.rules,
    })
    if (monitoring === undefined) throw new MissingTool(MISSING_TOOLS)
    const hasGroups = async () => (await seriesOf(monitoring.prometheus, 'kafka_ha_consumergroup_state')) > 0
    await waitUntil('the first scrapes', hasGroups, DEADLINE_MS, 1_000)
    return monitoring.prometheusProcess
  }
  const wanted = (['recommended', 'stranger'] as const).filter((route) => story.routes?.includes(route) ?? true)
  return {
    page,
    prometheuses: await Promise.all(wanted.map((route) => startRoute(route, filesOf(build)))),
    async restartExporter() {
      await exporter.stop()
      exporter = await launch()
    },
  }
}
