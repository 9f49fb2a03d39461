/** The exporter with default settings, and a real Prometheus and Alertmanager with the shipped rules and routes. */
import { join } from 'node:path'
import { readStatus } from '../../demo/watch.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { MissingTool } from '../../helpers/missing-tool.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { activeAlerts, alertChanges, alertHistory, nameOf, seriesOf, type Alert } from '../../monitoring/alerts.ts'
import { startMonitoring } from '../../monitoring/monitoring.ts'
import { messageOf, type Message } from '../../monitoring/transcripts/message.ts'
import { redirectedFile, startReceivers } from '../../monitoring/transcripts/receivers.ts'
import type { Cluster } from '../../types.ts'

export const DEADLINE_MS = 300_000
const SCRAPE_SECONDS = 15

const timeOf = (at: number): string => new Date(at).toISOString().slice(11, 19)
export const print = (text: string): void => console.log(`${timeOf(Date.now())}  ${text}`)

export type Watcher = Awaited<ReturnType<typeof startWatcher>>

export async function startWatcher(cluster: Cluster, out: string) {
  const { directory } = cluster
  const pages: Message[] = []
  const receivers = await startReceivers((request) => {
    const message = messageOf(request)
    if (message.dedupKey !== undefined) pages.push(message)
    print(`${message.receiver.toUpperCase()}: ${message.firstLine}`)
  })
  const flags = flagsOf(cluster, { stateFile: join(out, 'state.json') })
  const exporter = await Exporter.launch(flags, { output: join(out, 'exporter.log'), ledger: directory })
  await exporter.waitUntilReady(() => exporter.text('/-/ready'), DEADLINE_MS)
  const monitoring = await startMonitoring({
    directory,
    files: out,
    exporters: [new URL(exporter.url).host],
    every: `${SCRAPE_SECONDS}s`,
    routing: redirectedFile(join(import.meta.dirname, '../../../alerts/alertmanager.yaml'), receivers.url),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')
  const { prometheus } = monitoring
  const hasDisks = async (): Promise<boolean> => (await seriesOf(prometheus, 'kafka_ha_log_dir_usable_bytes')) > 0
  await waitUntil('the first scrape with disks', hasDisks, DEADLINE_MS, 1_000)

  const summaries = new Map<string, string | undefined>()
  let alerts: readonly Alert[] = []
  let headline = ''
  return {
    exporter,
    pages,

    /** Prints what has changed in the alerts and in the status. */
    async poll(): Promise<void> {
      const current = await activeAlerts(prometheus)
      for (const change of alertChanges(alerts, current)) print(change)
      for (const alert of current) summaries.set(nameOf(alert), alert.annotations['summary'])
      alerts = current
      const { level, summary } = await readStatus(exporter.url)
      if (`${level}: ${summary}` !== headline) print(`status ${(headline = `${level}: ${summary}`)}`)
    },

    /** The alerts that have fired, from Prometheus' own record. */
    async fired(lastSeconds: number): Promise<readonly { readonly severity: string; readonly text: string }[]> {
      const spans = await alertHistory(prometheus, lastSeconds, SCRAPE_SECONDS)
      return spans.flatMap(({ labels: { alertstate, ...labels }, from, to }) => {
        const [name, severity = ''] = [nameOf({ labels }), labels['severity']]
        const period = `${timeOf(from)} for ${Math.round((to - from) / 1_000) + SCRAPE_SECONDS} s`
        const text = `${severity} ${name}, ${period}: ${summaries.get(name) ?? ''}`
        return alertstate === 'firing' ? { severity, text } : []
      })
    },
  }
}
