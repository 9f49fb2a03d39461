/** What the user of one build reads: its exporter, and a chat behind its own rules and Alertmanager file. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import { parse, stringify } from 'yaml'
import type { Status } from '../../src/answers/status/status-json.ts'
import { sidecarPort } from '../../src/model/facts/sidecar-page.ts'
import { readStatus } from '../demo/watch.ts'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { MissingTool } from '../helpers/missing-tool.ts'
import { freePorts } from '../helpers/ports.ts'
import { withDeadline } from '../helpers/wait.ts'
import { startMonitoring } from '../monitoring/monitoring.ts'
import { messageOf, type Message } from '../monitoring/transcripts/message.ts'
import { redirected, startReceivers, type AlertmanagerFile } from '../monitoring/transcripts/receivers.ts'
import type { Cluster } from '../types.ts'

const DEADLINE_MS = 120_000
const SAMPLE_EVERY_MS = 500
const PHONE = { width: 390, height: 750 }

export interface Build {
  readonly name: string
  readonly checkout: string
}

export interface Sample {
  readonly at: number
  readonly level: Status['level']
  readonly headline: string
  readonly firstStep: string
}

export interface Reader {
  readonly name: string
  readonly samples: readonly Sample[]
  messages(): readonly Message[]
  save(file: string, text: string): void
  /** Saves the output of `status`, and returns it. */
  status(phase: string): Promise<string>
  /** Saves the page, the newest report, the metrics and the output of `check`. */
  saveOutputs(phase: string, browser: Browser): Promise<void>
  stop(): Promise<void>
}

/** The shipped routes. Pages go to the chat too, so that all messages have one format. */
function routingOf(checkout: string, url: string): string {
  const shipped = parse(readFileSync(join(checkout, 'alerts/alertmanager.yaml'), 'utf8')) as AlertmanagerFile
  const chat = shipped.receivers.find(({ name }) => name === 'chat')
  const receivers = shipped.receivers.map((each) => (each.name === 'page' ? { ...chat, name: each.name } : each))
  return stringify({ ...shipped, receivers: receivers.map((each) => redirected(each, url)) })
}

async function sampleUntilExit(exporter: Exporter, samples: Sample[]): Promise<void> {
  while (exporter.isRunning) {
    const status = await readStatus(exporter.url).catch(() => undefined)
    if (status !== undefined) {
      const { level, summary, advice, nextSteps } = status
      const headline = `${level.toUpperCase()}: ${summary} ${status.brief?.action ?? advice}`.trim()
      samples.push({ at: Date.now(), level, headline, firstStep: nextSteps[0]?.text ?? '(none)' })
    }
    await sleep(SAMPLE_EVERY_MS)
  }
}

export async function startReader(cluster: Cluster, { name, checkout }: Build, out: string): Promise<Reader> {
  const directory = join(out, name)
  mkdirSync(directory, { recursive: true })
  const [port = 0] = await freePorts(1)
  const origin = `http://127.0.0.1:${port}`
  const command = commandOf(mainOf(checkout))
  const servers = flagsOf(cluster, { withoutLogs: true })
  const exporter = await Exporter.launch(
    [
      ...servers,
      `--logs.sidecar=http://{host}:${sidecarPort}`,
      '--kafka.labels=kafka_cluster=shop',
      `--web.external-url=${origin}`,
    ],
    { command, port, output: join(directory, 'exporter.log'), ledger: cluster.directory },
  )
  await exporter.waitUntilReady(() => exporter.text('/-/ready'), DEADLINE_MS)
  const chat = await startReceivers()
  const monitoring = await startMonitoring({
    directory: cluster.directory,
    files: mkdtempSync(join(cluster.directory, 'monitoring-')),
    exporters: [`127.0.0.1:${port}`],
    every: '5s',
    ruleFile: join(checkout, 'alerts/plain/kafka-ha.rules.yaml'),
    routing: routingOf(checkout, chat.url),
  })
  if (monitoring?.alertmanager === undefined) throw new MissingTool('Install Prometheus and Alertmanager.')
  const samples: Sample[] = []
  const sampling = sampleUntilExit(exporter, samples)

  const save = (file: string, text: string): void => writeFileSync(join(directory, file), text)
  const saveCommand = async (file: string, args: readonly string[]): Promise<string> => {
    const output = join(directory, file)
    save(file, '')
    const { exited } = await Exporter.launch(args, { command, hasListenFlag: false, output })
    await withDeadline(file, exited, DEADLINE_MS)
    return readFileSync(output, 'utf8')
  }
  return {
    name,
    samples,
    save,
    messages: () => chat.received.map(messageOf),
    status: (phase) => saveCommand(`${phase}-status.txt`, ['status', origin]),
    async saveOutputs(phase, browser) {
      const { incidents } = (await exporter.json('/api/v1/incidents')) as { incidents: readonly { id: string }[] }
      if (incidents[0] !== undefined)
        save(`${phase}-report.md`, await exporter.text(`/incidents/${incidents[0].id}.md`))
      save(`${phase}-metrics.txt`, await exporter.text('/metrics'))
      save(`${phase}-page.html`, await exporter.text('/'))
      await Promise.all([
        screenshot(browser, origin, join(directory, `${phase}-phone.png`)),
        saveCommand(`${phase}-check.txt`, ['check', ...servers]),
      ])
    },
    async stop() {
      await Promise.all([monitoring.stop(), exporter.stop(), sampling])
      chat.stop()
    },
  }
}

async function screenshot(browser: Browser, url: string, path: string): Promise<void> {
  const page = await browser.newPage({ viewport: PHONE })
  page.setDefaultTimeout(DEADLINE_MS)
  await page.goto(url)
  await page.screenshot({ path })
  await page.close()
}
