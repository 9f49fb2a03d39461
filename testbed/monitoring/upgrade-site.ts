/** The exporter, sidecars, Prometheus and Alertmanager of an earlier release, each of which can be replaced. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { startSidecar } from '../exporter/sidecar.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import { freePorts } from '../helpers/ports.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { Cluster } from '../types.ts'
import { seriesOf } from './alerts.ts'
import { startMonitoring } from './monitoring.ts'
import { messageOf, type Message } from './message.ts'
import { redirectedFile, startReceivers } from './receivers.ts'
import { wrongFigures } from './upgrade-figures.ts'
import { fileWarningsIn, watchFile } from './upgrade-files.ts'

export const DEADLINE_MS = 300_000

export interface Release {
  /** A built checkout. */
  readonly checkout: string
  /** The rule file's path in the checkout. */
  readonly rules: string
}

export const print = (text: string): void => console.log(`${new Date().toISOString().slice(11, 19)}  ${text}`)

export type Site = Awaited<ReturnType<typeof startSite>>

export async function startSite(cluster: Cluster, earlier: Release, directory: string, hasSidecars: boolean) {
  const messages: Message[] = []
  const receivers = await startReceivers((request) => {
    const message = messageOf(request)
    messages.push(message)
    const namesOf = (alerts: Message['firing']): string => alerts.map(({ alertname }) => alertname).join() || 'none'
    const alerts = `firing ${namesOf(message.firing)}, resolved ${namesOf(message.resolved)}`
    print(`  ${message.receiver} ${message.dedupKey?.slice(0, 6) ?? ''} (${alerts}): ${message.firstLine}`)
  })
  const routingOf = ({ checkout }: Release) => redirectedFile(join(checkout, 'alerts/alertmanager.yaml'), receivers.url)

  const [port = 0] = await freePorts(1)
  const nodes = hasSidecars ? [1, 2, 3] : []
  const sidecars = await Promise.all(
    nodes.map((node) => startSidecar(cluster, node, [], { main: mainOf(earlier.checkout) })),
  )
  const [stateFile, positionsFile] = [join(directory, 'state.json'), join(directory, 'positions.json')]
  const flags = [
    ...flagsOf(cluster, { stateFile, withoutLogs: hasSidecars }),
    ...(hasSidecars ? sidecars.map(({ url }) => `--logs.sidecar=${url}`) : [`--logs.positions=${positionsFile}`]),
    '--kafka.labels=kafka_cluster=shop',
    `--web.external-url=http://127.0.0.1:${port}`,
  ]
  const launch = async ({ checkout }: Release, output: string): Promise<Exporter> => {
    const options = { command: commandOf(mainOf(checkout)), port, output, ledger: cluster.directory }
    const launched = await Exporter.launch(flags, options)
    await launched.waitUntilReady(() => launched.text('/-/ready'), DEADLINE_MS)
    return launched
  }
  let exporter = await launch(earlier, join(directory, 'exporter.log'))

  const ruleFile = join(directory, 'rules.yaml')
  copyFileSync(join(earlier.checkout, earlier.rules), ruleFile)
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    files: directory,
    exporters: [`127.0.0.1:${port}`],
    every: '15s',
    ruleFile,
    routing: routingOf(earlier),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')
  const { prometheus, prometheusProcess, alertmanager } = monitoring
  const isScraped = async () => (await seriesOf(prometheus, 'kafka_ha_leaderless_partitions')) > 0
  await waitUntil('the first scrape', isScraped, DEADLINE_MS, 1_000)

  const request = async (url: string, method = 'GET'): Promise<string> => {
    const response = await fetch(url, { method, signal: AbortSignal.timeout(DEADLINE_MS) })
    if (!response.ok) throw new Error(`${url}: status ${response.status}: ${await response.text()}`)
    return response.text()
  }
  /** Changes only when a reload has succeeded. */
  const reloadedAt = async () =>
    /^prometheus_config_last_reload_success_timestamp_seconds .*/m.exec(await request(`${prometheus}/metrics`))?.[0]

  return {
    flags,
    prometheus,
    messages,
    sidecarCount: sidecars.length,
    json: (path: string): Promise<unknown> => exporter.json(path),

    /** Replaces the rules and the Alertmanager file, and reloads both servers. */
    async loadAlerting(release: Release): Promise<void> {
      const before = await reloadedAt()
      copyFileSync(join(release.checkout, release.rules), ruleFile)
      if (prometheusProcess.pid === undefined) throw new Error('Prometheus has exited')
      process.kill(prometheusProcess.pid, 'SIGHUP')
      await waitUntil('the reload of the rules', async () => (await reloadedAt()) !== before, DEADLINE_MS, 1_000)
      writeFileSync(join(directory, 'alertmanager/alertmanager.yml'), routingOf(release))
      await request(`${alertmanager}/-/reload`, 'POST')
    },

    /** Returns the findings about the stored files. `evidence` is a directory for the log and for copies of the files. */
    async replaceExporter(release: Release, evidence: string): Promise<readonly string[]> {
      const startedAt = performance.now()
      const reports = await exporter.json('/api/v1/incidents')
      await exporter.stop()
      const files = [stateFile, ...(hasSidecars ? [] : [positionsFile])].map((file) => watchFile(file, evidence))
      const log = join(evidence, 'exporter.log')
      exporter = await launch(release, log)
      const losses = await Promise.all(files.map((lossesOf) => lossesOf()))
      const upgraded = await exporter.json('/api/v1/incidents')
      const figures = wrongFigures(reports, upgraded, (performance.now() - startedAt) / 1_000)
      return [...losses.flat(), ...figures, ...fileWarningsIn(readFileSync(log, 'utf8').split('\n'))]
    },

    /** Like `replaceExporter`. Each sidecar keeps its address. */
    async replaceSidecars({ checkout }: Release, evidence: string): Promise<readonly string[]> {
      const findings: string[] = []
      for (const [index, { url, process: old }] of sidecars.entries()) {
        await old.stop()
        const lossesOf = watchFile(join(cluster.directory, `sidecar${index + 1}.json`), evidence)
        const sidecar = await startSidecar(cluster, index + 1, [], {
          main: mainOf(checkout),
          port: Number(new URL(url).port),
        })
        sidecars[index] = sidecar
        findings.push(...(await lossesOf()), ...fileWarningsIn(sidecar.process.lastLines))
      }
      return findings
    },
  }
}
