/** Two exporters on one real cluster, with Prometheus, Alertmanager and the shipped rules and routes. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parse, stringify } from 'yaml'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { openSlowLink } from '../../faults/slow-link.ts'
import { MissingTool } from '../../helpers/missing-tool.ts'
import { freePorts } from '../../helpers/ports.ts'
import { startMonitoring } from '../../monitoring/monitoring.ts'
import { messageOf, type Message } from '../../monitoring/transcripts/message.ts'
import { redirected, startReceivers, type AlertmanagerFile } from '../../monitoring/transcripts/receivers.ts'
import type { Cluster } from '../../types.ts'

export const DEADLINE_MS = 420_000
/** Long enough for a scrape to fail. */
const DOWN_MS = 20_000
const ROUTES = new URL('../../../alerts/alertmanager.yaml', import.meta.url)

export interface Site {
  readonly cluster: Cluster
  readonly prometheus: string
  /** What the pager and the chat have received. */
  readonly messages: readonly Message[]
  readonly a: Exporter
  /** The methods below act on this exporter. */
  readonly b: Exporter
  restartWithoutState(): Promise<void>
  cutOff(): Promise<void>
  reconnect(): Promise<void>
}

/** The processes end with the cluster. Their logs are kept in `out`. */
export async function startSite(cluster: Cluster, out: string, onMessage: (message: Message) => void): Promise<Site> {
  const messages: Message[] = []
  const receivers = await startReceivers((request) => {
    const message = messageOf(request)
    messages.push(message)
    onMessage(message)
  })
  const servers = [...cluster.brokers, ...cluster.controllers, ...cluster.zookeepers]
  const link = await openSlowLink(servers, 0)
  const [portOfA = 0, portOfB = 0] = await freePorts(2)
  const stateFileOf = (name: string): string => join(out, `${name}.state.json`)

  async function launch(name: string, port: number, gid?: number): Promise<Exporter> {
    const flags = [
      ...flagsOf(cluster, { stateFile: stateFileOf(name), withoutLogs: true }),
      '--kafka.labels=kafka_cluster=shop',
      `--web.external-url=http://127.0.0.1:${port}`,
    ]
    const output = join(out, `${name}.log`)
    const exporter = await Exporter.launch(flags, { name, port, gid, output, ledger: cluster.directory })
    await exporter.waitUntilReady(() => exporter.text('/-/ready'), DEADLINE_MS)
    return exporter
  }
  const a = await launch('a', portOfA)
  let b = await launch('b', portOfB, link.gid)

  const shipped = parse(readFileSync(ROUTES, 'utf8')) as AlertmanagerFile
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    files: out,
    exporters: [portOfA, portOfB].map((port) => `127.0.0.1:${port}`),
    every: '15s',
    routing: stringify({ ...shipped, receivers: shipped.receivers.map((each) => redirected(each, receivers.url)) }),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')

  return {
    cluster,
    prometheus: monitoring.prometheus,
    messages,
    a,
    get b() {
      return b
    },
    async restartWithoutState() {
      await b.stop('SIGKILL')
      rmSync(stateFileOf('b'))
      await sleep(DOWN_MS)
      b = await launch('b', portOfB, link.gid)
    },
    cutOff: () => link.impair(servers, 'dropped'),
    reconnect: () => link.repair(),
  }
}
