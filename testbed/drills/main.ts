/** `npm run trial -- drill`: runs scenarios in order. Consecutive scenarios that need the same kind of cluster share it. */
import { writeFileSync } from 'node:fs'
import { modeOf } from '../cluster.ts'
import { reexecInObserver } from '../observer.ts'
import type { Cluster } from '../types.ts'
import { beginPreferred, drillCluster, waitForAbandonedSessions, type Kind } from './cluster.ts'
import { tableOf } from './degraded/table.ts'
import { runDrill } from './drill.ts'
import { HELP, parseOptions, sessionTimeoutOf, UsageError, versionsFor, type Options } from './options.ts'
import { hasOutage, type Scenario } from './scenario.ts'
import { SCENARIOS } from './scenarios/index.ts'
import { formatChecks, formatRow, header, verdict, type Report } from './timeline.ts'

interface Job {
  readonly scenario: Scenario
  readonly kind: Kind
}

/** Reuses a healthy cluster for the next drill of the same kind, and starts a new cluster otherwise. */
class SharedCluster {
  #current: { readonly kind: string; readonly cluster: Cluster; last?: Scenario } | undefined

  async for({ scenario, kind }: Job): Promise<Cluster> {
    const text = JSON.stringify(kind)
    if (this.#current?.kind !== text) {
      await this.drop()
      this.#current = { kind: text, cluster: await drillCluster({ ...kind, isShared: true }) }
    }
    const { cluster, last } = this.#current
    await Promise.all([beginPreferred(cluster), last && waitForAbandonedSessions(cluster, last)])
    this.#current.last = scenario
    return cluster
  }

  async drop(): Promise<void> {
    const cluster = this.#current?.cluster
    this.#current = undefined
    await cluster?.destroy()
  }
}

function jobsOf(options: Options): readonly Job[] {
  const jobs = options.scenarios.flatMap((scenario) =>
    versionsFor(scenario, options).flatMap((kafka): Job[] => {
      const mode = scenario.mode ?? modeOf({ kafka, ...(options.withKraft ? { mode: 'kraft' } : {}) })
      const controllers = mode === 'kraft' ? scenario.controllers : undefined
      const sessionTimeoutMs = sessionTimeoutOf(scenario, kafka, options.sessionTimeoutMs, mode)
      const whitelist = scenario.whitelist ?? options.whitelist
      const kind = { kafka, mode, controllers, plan: scenario.plan, sessionTimeoutMs, whitelist }
      if (!hasOutage(scenario)) return [{ scenario, kind }]
      return options.canaries.map((hasCanary) => ({ scenario, kind: { ...kind, isDegradable: true, hasCanary } }))
    }),
  )
  const versions = [...new Set(jobs.map(({ kind }) => kind.kafka))]
  const canaryLast = jobs.toSorted((a, b) => Number(a.kind.hasCanary ?? false) - Number(b.kind.hasCanary ?? false))
  return versions.flatMap((kafka) => canaryLast.filter(({ kind }) => kind.kafka === kafka))
}

async function drill({ scenario, kind }: Job, shared: SharedCluster, { calmMs }: Options): Promise<Report> {
  const { kafka, mode, plan, sessionTimeoutMs, hasCanary = false } = kind
  const where = `${kafka}${mode === 'kraft' ? ' (KRaft)' : ''}${hasCanary ? ' with the canary' : ''}`
  console.log(
    `\n${scenario.name} on Kafka ${where}: ${scenario.title} (${plan}, session timeout ${sessionTimeoutMs} ms)\n`,
  )
  let cluster: Cluster
  try {
    cluster = await shared.for({ scenario, kind })
  } catch (error) {
    await shared.drop()
    return withoutCluster({ scenario, kind }, error)
  }
  console.log(header())
  const report = await runDrill(scenario, cluster, {
    sessionTimeoutMs,
    calmMs,
    hasCanary,
    print: (row) => console.log(formatRow(row)),
  })
  // A failed drill may have left the cluster broken, so the next drill gets a new one.
  if (!report.ok) await shared.drop()
  return report
}

function withoutCluster({ scenario, kind }: Job, error: unknown): Report {
  const { kafka, mode, sessionTimeoutMs } = kind
  const detail = error instanceof Error ? error.message : String(error)
  return {
    scenario: scenario.name,
    title: scenario.title,
    kafka,
    mode,
    sessionTimeoutMs,
    ok: false,
    seconds: 0,
    checks: [{ kind: 'step', name: 'the cluster starts', ok: false, isSetup: true, detail }],
    exporterLog: [],
    timeline: [],
  }
}

function printed(report: Report): Report {
  console.log(['', ...formatChecks(report.checks)].join('\n'))
  if (!report.ok) for (const line of report.exporterLog) console.log(`exporter: ${line}`)
  if (report.evidence !== undefined) console.log(`evidence: ${report.evidence}`)
  return report
}

async function runAll(options: Options): Promise<boolean> {
  const shared = new SharedCluster()
  const reports: Report[] = []
  try {
    for (const job of jobsOf(options)) {
      const report = printed(await drill(job, shared, options))
      reports.push(report)
      if (options.json !== undefined) writeFileSync(options.json, JSON.stringify({ reports }, null, 2))
      // Print the result after writing the JSON report, because the test suite reads the report when it sees this line.
      console.log(verdict(report))
    }
  } finally {
    await shared.drop()
  }
  for (const line of tableOf(reports)) console.log(line)
  return reports.every(({ ok }) => ok)
}

async function main(argv: readonly string[]): Promise<number> {
  const options = parseOptions(argv, SCENARIOS)
  if (options.mode === 'help') console.log(HELP)
  if (options.mode === 'list')
    for (const { name, plan, title } of SCENARIOS) console.log(`${name.padEnd(17)}  ${plan.padEnd(10)}  ${title}`)
  if (options.mode !== 'run') return 0
  if (options.scenarios.some(({ plan }) => plan === 'namespaces')) {
    const code = await reexecInObserver(jobsOf(options).map(({ kind }) => kind.kafka))
    if (code !== undefined) return code
  }
  return (await runAll(options)) ? 0 : 1
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (error) {
  console.error(error instanceof UsageError ? `drill: ${error.message}` : error)
  process.exitCode = error instanceof UsageError ? 2 : 1
}
