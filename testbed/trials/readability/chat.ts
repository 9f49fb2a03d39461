/** A chat behind a real Prometheus and Alertmanager, with the rules and routes of one build. Both run outside the nodes. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { MissingTool } from '../../helpers/missing-tool.ts'
import { startMonitoring } from '../../monitoring/monitoring.ts'
import { messageOf, type Message } from '../../monitoring/transcripts/message.ts'
import { redirected, startReceivers, type AlertmanagerFile } from '../../monitoring/transcripts/receivers.ts'
import type { Cluster } from '../../types.ts'

export interface Chat {
  readonly prometheus: string
  messages(): readonly Message[]
  stop(): Promise<void>
}

/** The shipped routes. Pages go to the chat too, so that all messages have one format. */
function routingOf(checkout: string, url: string): string {
  const shipped = parse(readFileSync(join(checkout, 'alerts/alertmanager.yaml'), 'utf8')) as AlertmanagerFile
  const chat = shipped.receivers.find(({ name }) => name === 'chat')
  const receivers = shipped.receivers.map((each) => (each.name === 'page' ? { ...chat, name: each.name } : each))
  return stringify({ ...shipped, receivers: receivers.map((each) => redirected(each, url)) })
}

/** Starts the chat. `exporters` has the `host:port` of each exporter. */
export async function startChat({ directory }: Cluster, checkout: string, exporters: readonly string[]): Promise<Chat> {
  const receivers = await startReceivers()
  const monitoring = await startMonitoring({
    directory,
    files: mkdtempSync(join(directory, 'monitoring-')),
    exporters,
    every: '5s',
    ruleFile: join(checkout, 'alerts/kafka-ha.rules.yaml'),
    routing: routingOf(checkout, receivers.url),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')
  return {
    prometheus: monitoring.prometheus,
    messages: () => receivers.received.map(messageOf),
    async stop() {
      await monitoring.stop()
      receivers.stop()
    },
  }
}
