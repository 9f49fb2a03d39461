/**
 * `npm run trial -- alerts`: runs drills on real clusters, and compares the alerts and notifications with `outages.ts`.
 * For a story, transcripts/ judges the messages themselves.
 */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { relapseMs } from '../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames } from '../../src/engine/tracking/faults/alerts.ts'
import { modeOf } from '../cluster.ts'
import { beginPreferred, type Kind } from '../drills/cluster.ts'
import { runDrill } from '../drills/drill.ts'
import type { Scenario, Step, Target } from '../drills/scenario.ts'
import { SCENARIOS } from '../drills/scenarios/index.ts'
import { FOR_ALERTS } from '../drills/scenarios/for-alerts.ts'
import { reexecInObserver } from '../observer.ts'
import type { Mode } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { activeAlerts, alertHistory, nameOf, type AlertSpan } from './alerts.ts'
import type { Monitoring } from './monitoring.ts'
import { outagesOf, type Outage } from './outages.ts'
import { keepPages } from './pages.ts'
import { DIRECT, startSite, type Site } from './site.ts'
import { STORIES } from './transcripts/stories.ts'
import { judgeStories, playStories } from './transcripts/trial.ts'
import { redundantNotifications, type Delivery, type Webhook } from './webhook.ts'

const HELP = `npm run trial -- alerts [options] SCENARIO... | all

Breaks a real cluster as the drill of that name does, and keeps it broken for some minutes. Reports which alerts fired, which
receivers were notified, and whether all alerts resolved. Uses the shipped rules and routes, with a scrape interval of 15 s.
Needs root on Linux.

  --kafka VERSION    Default: 2.6.0.
  --kraft            Use KRaft instead of ZooKeeper. Kafka 4 always does.
  --minutes N        Duration of the scenario CALM. Default: 30.
  --pages DIRECTORY  Save the status page there whenever it changes.
  --help             Show this text.

Scenarios: ${outagesOf('zookeeper')
  .map(({ scenario }) => scenario)
  .join(', ')}.

npm run trial -- alerts [--beside DIR]... [--out DIR] STORY... | stories
npm run trial -- alerts --judge DIR

Plays an outage until up to seven minutes after its repair. Prints and judges the messages that PagerDuty, Slack and a webhook would
show, by each route: the shipped rules, the same with a stock Alertmanager, the direct webhook, and direct alerts. Needs no root.

  --beside DIR  Let this built checkout watch the same cluster. Its result does not change the exit code.
  --out DIR     Where the logs, deliveries and transcripts go. Default: a new temporary directory.
  --judge DIR   Only judge the stories that were saved there.

Stories: ${STORIES.map(({ name }) => name).join(', ')}.

Exit code: 0 if all was as expected, 1 if not, 2 for wrong usage.`

/** The rule group for outages has its own evaluation interval, independent of Prometheus' global one. */
const OUTAGE_RULES_EVERY_S = 5
/** The scrape and evaluation interval. */
const EVERY_S = 15
/** Covers the longest `keep_firing_for`, plus the delays of Prometheus and Alertmanager. */
const RESOLVED_WITHIN_MS = 5 * 60_000
/** Kafka's own defaults. */
const SESSION_MS = { zookeeper: 18_000, kraft: 9_000 }
const REPAIRS: readonly string[] = ['start', 'resume', 'heal']
/** A pause that lets every broker learn of one failure before the next one happens. */
const BETWEEN: Step = { seconds: 10, why: 'the next failure' }

/** One alert that fired, with its timing. */
export interface FiredAlert {
  readonly alert: string
  readonly severity: string
  readonly after: string
  /** Seconds from the act `after` until the alert fired. */
  readonly firedS: number
  /** Receiver -> seconds from the act until its first notification. Empty if the alert was muted. */
  readonly notifiedS: ReadonlyMap<string, number>
  /** The same for the exporters' direct alerts. */
  readonly directS: ReadonlyMap<string, number>
  /** Seconds from the last repair until the alert resolved. */
  readonly resolvedS: number
  readonly description: string
}

export interface Report {
  readonly title: string
  readonly fired: readonly FiredAlert[]
  /** The number of notifications, including those for resolved alerts. */
  readonly messages: number
  readonly directMessages: number
  /** All steps succeeded, and all alerts have resolved. */
  readonly hasRecovered: boolean
  /** The differences from the expected outcome. */
  readonly problems: readonly string[]
}

/**
 * Adapts a drill for alerts: removes its checks of /metrics, and extends the outage by `seconds` before the first
 * repair.
 */
function withLongOutage({ steps, ...scenario }: Scenario, seconds: number): Scenario {
  const kept = steps.filter((step) => !['stage', 'secondExporter'].some((kind) => kind in step))
  const repair = kept.findIndex((step) => 'act' in step && REPAIRS.includes(step.act))
  const [, ...later] = kept.slice(0, Math.max(0, repair)).filter((step) => 'act' in step)
  const wait: readonly Step[] = seconds === 0 ? [] : [{ seconds, why: 'for alerts to fire' }]
  const acts = kept.toSpliced(repair, 0, ...wait)
  const isNext = (step: Step): boolean => seconds > 0 && 'act' in step && later.includes(step)
  return {
    ...scenario,
    reactions: [],
    holds: [],
    logs: [],
    steps: acts.flatMap((step) => (isNext(step) ? [BETWEEN, step] : [step])),
  }
}

/**
 * Adapts a drill to KRaft: acts on ZooKeeper servers apply to separate controllers instead, and `follower` steps are
 * dropped.
 */
function withKraft({ steps, ...scenario }: Scenario): Scenario {
  const isServer = (target: Target): boolean => target.startsWith('zk')
  const replaced = steps
    .filter((step) => !('follower' in step))
    .map((step): Step => {
      if (!('act' in step)) return step
      // Keep the act's ZooKeeper name, because later steps refer to it.
      const { as = `${step.act} ${step.on.join(' ')}` } = step
      return { ...step, as, on: step.on.map((target) => target.replace(/^zk/, 'controller') as Target) }
    })
  const isSeparate = steps.some((step) => 'act' in step && step.on.some(isServer))
  return { ...scenario, ...(isSeparate && { controllers: 'separate' }), steps: replaced }
}

/** A scenario that stops only the exporter and leaves the cluster alone. */
function withoutExporter(seconds: number, { start, stop }: Site): Scenario {
  return {
    name: 'EXPORTER',
    title: 'the only exporter stopped',
    plan: 'loopback',
    steps: [
      { change: 'stop the exporter', run: stop },
      { seconds, why: 'for alerts to fire' },
      { change: 'start the exporter', run: start },
    ],
  }
}

interface Options {
  readonly kafka?: string
  readonly mode?: Mode
  readonly calmMs?: number
  /** The directory in which copies of the status page are saved. */
  readonly pages?: string
  /** The scrape and evaluation interval. */
  readonly everyS?: number
  /** Called with Prometheus' URL before the outage begins. */
  readonly whenHealthy?: (prometheus: string) => Promise<void>
  readonly print?: (line: string) => void
}

function scenarioOf(name: string, mode: Mode): Scenario | undefined {
  const drill = [...FOR_ALERTS, ...SCENARIOS].find((candidate) => candidate.name === name)
  return drill && mode === 'kraft' ? withKraft(drill) : drill
}

/** The cluster that an outage needs. */
function kindOf({ scenario }: Outage, { kafka = '2.6.0', mode: wanted }: Options): Kind {
  const mode = modeOf({ kafka, ...(wanted && { mode: wanted }) })
  const { controllers, plan = 'loopback' } = scenarioOf(scenario, mode) ?? {}
  const sessionTimeoutMs = SESSION_MS[mode]
  return {
    kafka,
    mode,
    controllers: mode === 'kraft' ? controllers : undefined,
    plan,
    sessionTimeoutMs,
    whitelist: 'default',
  }
}

/** Runs one outage on a cluster of its own. */
export async function tryOutage(outage: Outage, options: Options = {}): Promise<Report> {
  const site = await startSite(kindOf(outage, options), options.everyS ?? EVERY_S)
  try {
    await options.whenHealthy?.(site.monitoring.prometheus)
    return await tryOutageAt(site, outage, options)
  } finally {
    await site.destroy()
  }
}

async function tryOutageAt(site: Site, outage: Outage, options: Options): Promise<Report> {
  const { calmMs = 0, everyS = EVERY_S, pages, print = () => undefined } = options
  const { cluster, monitoring, webhook } = site
  const drill = scenarioOf(outage.scenario, cluster.mode)
  const scenario = drill === undefined ? withoutExporter(outage.lastsS, site) : withLongOutage(drill, outage.lastsS)
  const end = new AbortController()
  const kept = pages === undefined ? undefined : keepPages(site.url, join(pages, outage.scenario), end.signal)
  try {
    const times = new Map<string, number>()
    const deliveriesBefore = webhook.deliveries.length
    const startedAt = Date.now()
    const { checks } = await runDrill(scenario, cluster, {
      sessionTimeoutMs: SESSION_MS[cluster.mode],
      calmMs,
      isWatched: true,
      print: ({ column, text }) => {
        if (column !== 'act') return
        times.set(text.replace(/: done$/, ''), Date.now())
        print(`${seconds(Date.now() - startedAt)}  ${text}`)
      },
    })
    const undone = checks
      .filter(({ kind, ok }) => kind === 'step' && !ok)
      .map(({ name, detail }) => `${name}: ${detail}`)
    const repairedAt = Date.now()
    const left = await resolved(monitoring, webhook)
    const all = webhook.deliveries.slice(deliveriesBefore)
    const notified = all.filter(({ receiver }) => !receiver.startsWith(DIRECT))
    const direct = all.filter(({ receiver }) => receiver.startsWith(DIRECT))
    const evaluatedS = Math.max(everyS, OUTAGE_RULES_EVERY_S)
    const spans = await alertHistory(monitoring.prometheus, (Date.now() - startedAt) / 1_000, evaluatedS)
    const firing = spans.filter(({ labels }) => labels['alertstate'] === 'firing')
    const fired = firing.map((span) => firedAlertOf(span, { outage, times, repairedAt, startedAt, notified, direct }))
    const texts = all.filter(({ annotations }) => /<no value>|<error|\s{2}/.test(JSON.stringify(annotations)))
    return {
      title: `${outage.scenario}: ${outage.what}`,
      fired,
      messages: countMessages(notified),
      directMessages: countMessages(direct),
      hasRecovered: undone.length + left.length === 0,
      problems: [
        ...undone,
        ...left,
        ...differences(outage, fired),
        ...unexpectedDirectly(outage, direct),
        ...texts.map((delivery) => `text: ${describe(delivery)}`),
        ...redundantNotifications(all).map((alerts) => `a redundant notification: ${alerts.map(nameOf).join(', ')}`),
      ],
    }
  } finally {
    end.abort()
    await kept
  }
}

/** Groups the outages that need the same kind of cluster. */
function sortedByKind(outages: readonly Outage[], options: Options): readonly Outage[] {
  const kinds = outages.map((outage) => JSON.stringify(kindOf(outage, options)))
  return [...new Set(kinds)].flatMap((kind) => outages.filter((_, index) => kinds[index] === kind))
}

/** Reuses a recovered site for the next outage that needs the same kind of cluster. */
class SharedSite {
  #current: { readonly kind: string; readonly site: Site } | undefined

  async try(outage: Outage, options: Options): Promise<Report> {
    const kind = kindOf(outage, options)
    const text = JSON.stringify(kind)
    // An alert fires without its wait if the condition returns within `relapseMs`, so even a quick restart would trigger
    // it.
    if (this.#current?.kind === text) await sleep(relapseMs)
    else {
      await this.end()
      this.#current = { kind: text, site: await startSite(kind, options.everyS ?? EVERY_S) }
    }
    const { site } = this.#current
    await beginPreferred(site.cluster)
    const report = await tryOutageAt(site, outage, options)
    if (!report.hasRecovered) await this.end()
    return report
  }

  async end(): Promise<void> {
    const site = this.#current?.site
    this.#current = undefined
    await site?.destroy()
  }
}

const describe = ({ annotations }: Delivery): string => annotations['description'] ?? ''

/** Waits until no alert is active, and every receiver has been notified that its alerts have resolved. */
async function resolved({ prometheus }: Monitoring, { deliveries }: Webhook): Promise<readonly string[]> {
  const open = (): readonly string[] => {
    const newest = new Map(deliveries.map((delivery) => [`${delivery.receiver}: ${nameOf(delivery)}`, delivery.status]))
    return [...newest].filter(([, status]) => status === 'firing').map(([name]) => name)
  }
  const isOver = async (): Promise<boolean> => (await activeAlerts(prometheus)).length === 0 && open().length === 0
  try {
    await waitUntil('all resolved', isOver, RESOLVED_WITHIN_MS, 1_000)
    return []
  } catch (error) {
    const active = (await activeAlerts(prometheus)).map((alert) => `${nameOf(alert)} is ${alert.state}`)
    return [String(error), ...active, ...open().map((name) => `${name} was never sent as resolved`)]
  }
}

interface Run {
  readonly outage: Outage
  readonly notified: readonly Delivery[]
  readonly direct: readonly Delivery[]
  /** Act -> its time. */
  readonly times: ReadonlyMap<string, number>
  readonly startedAt: number
  readonly repairedAt: number
}

function firedAlertOf({ labels, from, to }: AlertSpan, run: Run): FiredAlert {
  const { outage, notified, direct, times, startedAt, repairedAt } = run
  const { alertstate, ...alertLabels } = labels
  const alert = nameOf({ labels: alertLabels })
  const after = outage.expected[alert]?.after ?? ''
  const began = times.get(after) ?? startedAt
  const isOfAlert = (delivery: Delivery): boolean => delivery.status === 'firing' && nameOf(delivery) === alert
  const deliveries = notified.filter(isOfAlert)
  const afterS = (all: readonly Delivery[]) =>
    new Map(all.toReversed().map(({ receiver, at }) => [receiver, (at - began) / 1_000]))
  return {
    alert,
    severity: labels['severity'] ?? alertstate ?? '',
    after,
    firedS: (from - began) / 1_000,
    notifiedS: afterS(deliveries),
    directS: afterS(direct.filter(isOfAlert)),
    resolvedS: (to - repairedAt) / 1_000,
    description: deliveries[0] === undefined ? '' : describe(deliveries[0]),
  }
}

function differences({ expected }: Outage, fired: readonly FiredAlert[]): readonly string[] {
  const missing = Object.keys(expected).filter((name) => !fired.some(({ alert }) => alert === name))
  return [
    ...missing.map((name) => `${name} did not fire`),
    ...fired.flatMap(({ alert, firedS, notifiedS }) => {
      const wanted = expected[alert]
      if (wanted === undefined) return [`${alert} fired`]
      const to = [...notifiedS.keys()].join(' and ') || 'muted'
      return [
        ...(firedS > wanted.withinS
          ? [`${alert} fired after ${seconds(firedS * 1_000)}, not ${wanted.withinS} s`]
          : []),
        ...(to === wanted.to ? [] : [`${alert}: ${to}, not ${wanted.to}`]),
      ]
    }),
  ]
}

function countMessages(notified: readonly Delivery[]): number {
  return new Set(notified.map(({ notification }) => notification)).size
}

/** The exporters' direct alerts must reach the same receivers as the alerts from Prometheus' rules. */
function unexpectedDirectly({ expected }: Outage, direct: readonly Delivery[]): readonly string[] {
  const isDirectAlert = (name: string): boolean => alertNames.some((directName) => directName === name.split(' ', 1)[0])
  const wanted = Object.entries(expected).flatMap(([name, { to, isConsequence }]) =>
    isConsequence === true || !isDirectAlert(name) ? [] : [`${name}: ${DIRECT}/${to}`],
  )
  const fired = new Set(
    direct.flatMap((delivery) =>
      delivery.receiver.endsWith('plain') ? [] : [`${nameOf(delivery)}: ${delivery.receiver}`],
    ),
  )
  return [
    ...wanted.filter((entry) => !fired.has(entry)).map((entry) => `${entry} was not notified`),
    ...[...fired].filter((entry) => !wanted.includes(entry)).map((entry) => `${entry} was notified unexpectedly`),
  ]
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}

const HEADER = `| outage | alert | fires after | receiver, notified after | direct alert | resolves after the repair | notifications |
| --- | --- | --- | --- | --- | --- | --- |`

/** Rows of a Markdown table. */
function rowsOf({ title, fired, messages, directMessages }: Report): string {
  const sent = `${messages}, ${directMessages} direct`
  if (fired.length === 0) return `| ${title} | none | | | | | ${sent} |`
  return fired
    .map(({ alert, firedS, notifiedS, directS, resolvedS }, index) => {
      const notified = (to: ReadonlyMap<string, number>): string =>
        [...to].map(([receiver, at]) => `${receiver.replace(`${DIRECT}/`, '')}, ${seconds(at * 1_000)}`).join('; ') ||
        'muted'
      const [first, last] = index === 0 ? [title, sent] : ['', '']
      const cells = [
        first,
        alert,
        seconds(firedS * 1_000),
        notified(notifiedS),
        notified(directS),
        seconds(resolvedS * 1_000),
        last,
      ]
      return `| ${cells.join(' | ')} |`
    })
    .join('\n')
}

async function main(argv: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      kafka: { type: 'string', default: '2.6.0' },
      kraft: { type: 'boolean', default: false },
      minutes: { type: 'string', default: '30' },
      pages: { type: 'string' },
      beside: { type: 'string', multiple: true, default: [] },
      out: { type: 'string' },
      judge: { type: 'string' },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) {
    console.log(HELP)
    return 0
  }
  if (values.judge !== undefined) return judgeStories(values.judge) ? 0 : 1
  const stories = STORIES.filter(({ name }) => positionals[0] === 'stories' || positionals.includes(name))
  if (stories.length > 0 && stories.length >= positionals.length) {
    const builds = [join(import.meta.dirname, '../..'), ...values.beside].map((build) => resolve(build))
    const directory = resolve(values.out ?? mkdtempSync(join(tmpdir(), 'kafka-ha-alerts-')))
    await playStories(stories, builds, directory)
    return judgeStories(directory, stories) ? 0 : 1
  }
  const { kafka, pages } = values
  const mode = modeOf({ kafka, ...(values.kraft && { mode: 'kraft' }) })
  const all = outagesOf(mode)
  const wanted = positionals[0] === 'all' ? all.map(({ scenario }) => scenario) : positionals
  const outages = all.filter(({ scenario }) => wanted.includes(scenario))
  if (outages.length === 0 || outages.length < wanted.length) {
    console.error(HELP)
    return 2
  }
  const code = await reexecInObserver([kafka])
  if (code !== undefined) return code
  let isExpected = true
  const options = { kafka, mode, calmMs: Number(values.minutes) * 60_000, ...(pages && { pages }), print: console.log }
  const rows = new Map<Outage, string>()
  const site = new SharedSite()
  for (const outage of sortedByKind(outages, options)) {
    const report = await site.try(outage, options)
    rows.set(outage, rowsOf(report))
    // Print the rows immediately, because the next outage may crash this process.
    console.log(rowsOf(report))
    for (const { alert, description } of report.fired) console.log(`${alert}: ${description || 'muted'}`)
    for (const problem of report.problems) console.log(`NOT AS EXPECTED: ${problem}`)
    isExpected &&= report.problems.length === 0
  }
  await site.end()
  console.log(`\n${HEADER}\n${outages.map((outage) => rows.get(outage)).join('\n')}`)
  return isExpected ? 0 : 1
}

if (process.argv[1] === fileURLToPath(import.meta.url)) process.exit(await main(process.argv.slice(2)))
