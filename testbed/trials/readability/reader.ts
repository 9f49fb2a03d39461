/** What the user of one exporter reads: its status, its alerts and its reports. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { sidecarPort } from '../../../src/model/facts/sidecar-page.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import { readStatus } from '../../demo/watch.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { freePorts } from '../../helpers/ports.ts'
import { withDeadline } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { onNode, openConsole } from './console.ts'

const DEADLINE_MS = 120_000
const SAMPLE_EVERY_MS = 500
/**
 * The status is sampled this many times for each scrape, because a scrape costs more, and alerts wait for many seconds.
 */
const SAMPLES_PER_SCRAPE = 4
const PHONE = { width: 390, height: 750 }
const NODE_PORT = 9308
const NOT_RUNNING = '(the exporter is not running)'

export interface Build {
  readonly name: string
  readonly checkout: string
}

export interface Sample {
  readonly at: number
  readonly level: Status['level']
  readonly headline: string
  readonly firstStep: string
  readonly steps: readonly string[]
  /** The alerts that this exporter has decided to fire. */
  readonly alerts: string
}

export interface Reader {
  readonly name: string
  /** The node on which the exporter runs. Undefined: it has a host of its own. */
  readonly node: number | undefined
  /** The `host:port` that Prometheus scrapes. */
  readonly target: string
  readonly samples: readonly Sample[]
  save(file: string, text: string): void
  /** Saves the output of `status`, and returns it. */
  status(phase: string): Promise<string>
  /** Saves the page, the newest report, the metrics and the output of `check`. Returns the opening of each report. */
  saveOutputs(phase: string, browser: Browser | undefined): Promise<readonly string[]>
  /** The exporter dies with its node, and starts again with its state file. */
  kill(): Promise<unknown>
  restart(): Promise<void>
  stop(): Promise<void>
}

async function readAlerts(exporter: Exporter): Promise<string> {
  const firing = firingAlertsIn(await exporter.text('/metrics'))
  return firing.map(({ name, labels }) => [name, ...Object.values(labels)].join(' ')).join(', ') || '(none)'
}

/** `alerts`: those of the last scrape, if no scrape is due. */
async function sampleOf(exporter: Exporter, alerts: string | undefined): Promise<Sample> {
  if (!exporter.isRunning)
    return { at: Date.now(), level: 'unknown', headline: NOT_RUNNING, firstStep: '(none)', steps: [], alerts: '(none)' }
  const { level, summary, brief, nextSteps } = await readStatus(exporter.url)
  const steps = nextSteps.map(({ text }) => text)
  const headline = `${level.toUpperCase()}: ${summary} ${brief.action}`.trim()
  return {
    at: Date.now(),
    level,
    headline,
    firstStep: steps[0] ?? '(none)',
    steps,
    alerts: alerts ?? (await readAlerts(exporter)),
  }
}

export async function startReader(cluster: Cluster, build: Build, out: string, node?: number): Promise<Reader> {
  const name = node === undefined ? build.name : `${build.name}-node${node}`
  const directory = join(out, name)
  mkdirSync(directory, { recursive: true })
  const [port = 0] = await freePorts(1)
  const origin = `http://127.0.0.1:${port}`
  const target = node === undefined ? `127.0.0.1:${port}` : `${cluster.brokers[node - 1]?.host}:${NODE_PORT}`
  const command = commandOf(mainOf(build.checkout))
  const placedCommand = node === undefined ? command : [...onNode(cluster, node), ...command]
  const closeConsole = node === undefined ? undefined : await openConsole(cluster, node, NODE_PORT, port)
  const servers = flagsOf(cluster, { withoutLogs: true })
  const flags = [
    ...servers,
    `--logs.sidecar=http://{host}:${sidecarPort}`,
    '--kafka.labels=kafka_cluster=shop',
    `--web.external-url=http://${target}`,
    `--web.listen-address=${node === undefined ? target : `0.0.0.0:${NODE_PORT}`}`,
    ...(node === undefined
      ? []
      : [`--state.file=${join(mkdtempSync(join(cluster.directory, 'state-')), 'state.json')}`]),
  ]
  const launch = async (): Promise<Exporter> => {
    const output = join(directory, 'exporter.log')
    const launched = await Exporter.launch(flags, {
      command: placedCommand,
      port,
      hasListenFlag: false,
      output,
      ledger: cluster.directory,
    })
    await launched.waitUntilReady(() => launched.text('/-/ready'), DEADLINE_MS, 500)
    return launched
  }
  let exporter = await launch()

  const samples: Sample[] = []
  const stopped = new AbortController()
  const sampleUntilStop = async (): Promise<void> => {
    while (!stopped.signal.aborted) {
      const alerts = samples.length % SAMPLES_PER_SCRAPE === 0 ? undefined : samples.at(-1)?.alerts
      const sample = await sampleOf(exporter, alerts).catch(() => undefined)
      if (sample !== undefined) samples.push(sample)
      await sleep(SAMPLE_EVERY_MS)
    }
  }
  const sampling = sampleUntilStop()

  const save = (file: string, text: string): void => writeFileSync(join(directory, file), text)
  const saveCommand = async (file: string, program: readonly string[], args: readonly string[]): Promise<string> => {
    const output = join(directory, file)
    save(file, '')
    const { exited } = await Exporter.launch(args, { command: program, hasListenFlag: false, output })
    await withDeadline(file, exited, DEADLINE_MS)
    return readFileSync(output, 'utf8')
  }
  let isKilled = false
  return {
    name,
    node,
    target,
    samples,
    save,
    status: async (phase) => (isKilled ? NOT_RUNNING : saveCommand(`${phase}-status.txt`, command, ['status', origin])),
    async saveOutputs(phase, browser) {
      if (isKilled) return []
      const { incidents } = (await exporter.json('/api/v1/incidents')) as IncidentListJson
      if (incidents[0] !== undefined)
        save(`${phase}-report.md`, await exporter.text(`/incidents/${incidents[0].id}.md`))
      save(`${phase}-metrics.txt`, await exporter.text('/metrics'))
      save(`${phase}-page.html`, await exporter.text('/'))
      await Promise.all([
        browser && screenshot(browser, origin, join(directory, `${phase}-phone.png`)),
        saveCommand(`${phase}-check.txt`, placedCommand, ['check', ...servers]),
      ])
      return incidents.map(
        ({ id, kind, title, summary }) => `${id} (${kind}) ${title}. ${summary.impact} ${summary.cause} ${summary.end}`,
      )
    },
    kill() {
      isKilled = true
      return exporter.stop('SIGKILL')
    },
    async restart() {
      exporter = await launch()
      isKilled = false
    },
    async stop() {
      stopped.abort()
      await Promise.all([exporter.stop(), sampling, closeConsole?.()])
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
