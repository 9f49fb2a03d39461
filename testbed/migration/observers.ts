/** The three exporters of a trial with their webhook, and what a trial expects of them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../src/answers/status/status-json.ts'
import { startWebhook, type Delivery, type Webhook } from '../monitoring/webhook.ts'
import { waitUntil } from '../helpers/wait.ts'
import { BROKERS, type MigratingCluster } from './cluster.ts'
import { falseAlarms, firing, nameOf, phaseDelays, wrongPhases, type FaultWindow, type Sample } from './judge.ts'
import type { Timeline } from './timeline.ts'
import { SETUPS, Watcher, type Setup } from './watcher.ts'

const POLL_MS = 500
const STATUS_DEADLINE_MS = 120_000
const ALERT_DEADLINE_MS = 240_000
/** How long to wait for the alerts to resolve. An alert resolves 75 s after its fault. */
const CALM_DEADLINE_MS = 240_000

export class Observers {
  readonly #watchers: readonly Watcher[]
  readonly #cluster: MigratingCluster
  readonly #timeline: Timeline
  readonly #webhook: Webhook
  readonly #samples: Record<Setup, Sample[]> = { both: [], old: [], bare: [] }
  readonly #faults: FaultWindow[] = []
  readonly #polling: Promise<unknown>
  #isRunning = true

  private constructor(watchers: readonly Watcher[], cluster: MigratingCluster, webhook: Webhook, timeline: Timeline) {
    this.#watchers = watchers
    this.#cluster = cluster
    this.#webhook = webhook
    this.#timeline = timeline
    this.#polling = Promise.all(watchers.map((watcher) => this.#follow(watcher)))
  }

  static async start(cluster: MigratingCluster, directory: string, timeline: Timeline): Promise<Observers> {
    const webhook = await startWebhook()
    const around = { layout: cluster.layout, directory, timeline, webhook: webhook.url }
    const watchers = await Promise.all(SETUPS.map((setup) => Watcher.start(setup, around)))
    for (const watcher of watchers)
      await waitUntil(
        `${watcher.setup} responds`,
        () => watcher.poll().then(() => watcher.status !== undefined),
        STATUS_DEADLINE_MS,
      )
    return new Observers(watchers, cluster, webhook, timeline)
  }

  each<Result>(setups: readonly Setup[], work: (watcher: Watcher) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.#watchers.filter(({ setup }) => setups.includes(setup)).map(work))
  }

  async expect(what: string, holds: (status: Status) => boolean, setups: readonly Setup[] = SETUPS): Promise<void> {
    await this.each(setups, (watcher) =>
      this.#timeline.expect(
        `${watcher.setup}: ${what}`,
        () => watcher.status !== undefined && holds(watcher.status),
        STATUS_DEADLINE_MS,
      ),
    )
  }

  /** Expects each exporter to report the phase. `next` is the instruction that the trial is about to carry out. */
  async expectPhase(phase: string, next: RegExp, setups: readonly Setup[] = SETUPS): Promise<void> {
    await this.expect(
      `phase ${phase} with ${next.source}`,
      ({ migration }) => migration?.phase === phase && next.test(migration.next),
      setups,
    )
    await this.each(setups, ({ setup }) => {
      const agrees = (): boolean => {
        const { truth, reported } = this.#samples[setup].at(-1) ?? {}
        return truth === undefined || truth === reported
      }
      return this.#timeline.expect(`${setup}: the controller's ZkMigrationState`, agrees, STATUS_DEADLINE_MS)
    })
  }

  /** Returns the first next step of the best-informed exporter. All must print the instruction in that place. */
  async expectStep(instruction: RegExp, setups: readonly Setup[] = SETUPS): Promise<string> {
    const textOf = (status?: Status): string => `${status?.nextSteps[0]?.text} ${status?.nextSteps[0]?.why}`
    await this.expect(`the step ${instruction.source}`, (status) => instruction.test(textOf(status)), setups)
    const text = this.#watchers.map(({ status }) => textOf(status)).find((each) => instruction.test(each))
    if (text === undefined) throw new Error('no exporter prints the step')
    this.#timeline.note(`STEP ${text}`)
    return text
  }

  async expectAlert(anyOf: readonly string[], setups: readonly Setup[] = SETUPS): Promise<void> {
    await this.each(setups, ({ setup }) => {
      const fires = (): boolean => firing(this.#alertsOf(setup)).some((name) => anyOf.includes(name))
      return this.#timeline.expect(`${setup}: the alert ${anyOf.join(' or ')}`, fires, ALERT_DEADLINE_MS)
    })
  }

  async expectCheck(exitCodes: Readonly<Partial<Record<Setup, number>>>): Promise<void> {
    await this.each(Object.keys(exitCodes) as Setup[], async (watcher) => {
      const { exitCode, summary } = await watcher.check()
      if (exitCode !== exitCodes[watcher.setup])
        this.#timeline.find(`${watcher.setup}: check --migration exits with ${exitCode}: ${summary}`)
    })
  }

  /** The lines that `check --migration` prints for the controllers' config. */
  async printedSettings(setup: Setup): Promise<Readonly<Record<string, string>>> {
    const result = await this.#watchers.find((watcher) => watcher.setup === setup)?.check()
    const {
      text,
      advice,
      properties = [],
    } = result?.migrationConditions?.find(({ name }) => name === 'controller_settings') ?? {}
    this.#timeline.note(`CHECK ${setup}: ${text} ${advice} ${properties.join(' | ')}`)
    const lines = properties.filter((line) => !line.startsWith('#'))
    return Object.fromEntries(lines.map((line) => line.split('=', 2) as [string, string]))
  }

  /** `work` causes a fault and cures it. Only meanwhile are the alerts and problems in `names` true. */
  async duringFault(names: readonly string[], work: () => Promise<void>): Promise<void> {
    // The cluster may have started with the fault.
    const window = { names, from: Date.now() - POLL_MS, until: Infinity }
    this.#faults.push(window)
    await work()
    window.until = Date.now()
  }

  async expectCalm(): Promise<void> {
    await this.each(SETUPS, async (watcher) => {
      const isCalm = async (): Promise<boolean> => {
        const { status, setup } = watcher
        const open = [
          ...(status?.level === 'ok' ? [] : [`status ${status?.summary}`]),
          ...(status?.turns ?? []).map(({ text }) => `turn ${text}`),
          ...firing(this.#alertsOf(setup)).map((name) => `alert ${name}`),
          ...(await watcher.incidents()).filter(({ until }) => until === null).map(({ title }) => `incident ${title}`),
        ]
        if (open.length > 0) throw new Error(open.join('; '))
        return true
      }
      await this.#timeline.expect(`${watcher.setup}: nothing is open`, isCalm, CALM_DEADLINE_MS)
      for (const { category, title } of await watcher.incidents())
        this.#timeline.note(`INCIDENT ${watcher.setup}: ${category}: ${title}`)
    })
  }

  async stopAndJudge(): Promise<void> {
    this.#isRunning = false
    await this.#polling
    await this.each(SETUPS, (watcher) => watcher.stop())
    this.#webhook.stop()
    for (const setup of SETUPS) {
      for (const alarm of falseAlarms(this.#samples[setup], this.#alertsOf(setup), this.#faultsSeenBy(setup)))
        this.#timeline.find(`${setup}: ${alarm}`)
      for (const phase of wrongPhases(this.#samples[setup])) this.#timeline.find(`${setup}: ${phase}`)
      for (const [state, ms] of phaseDelays(this.#samples[setup])) {
        const text = `DELAY ${setup}: ${state} ${(ms / 1_000).toFixed(1)} s`
        if (ms > STATUS_DEADLINE_MS) this.#timeline.find(text)
        else this.#timeline.note(text)
      }
    }
  }

  /**
   * The fault windows, each extended until this exporter saw the cure. A problem is not false just because the exporter
   * has yet to see its cure, but it is false if it returns afterwards.
   */
  #faultsSeenBy(setup: Setup): readonly FaultWindow[] {
    return this.#faults.map(({ names, from, until }) => {
      const cured = this.#samples[setup].find(
        ({ at, problems }) => at > until && !problems.some((name) => names.includes(name)),
      )
      return { names, from, until: Math.min(cured?.at ?? until, until + STATUS_DEADLINE_MS) }
    })
  }

  #alertsOf(setup: Setup): readonly Delivery[] {
    return this.#webhook.deliveries.filter(({ receiver }) => receiver === setup)
  }

  async #follow(watcher: Watcher): Promise<void> {
    const { setup } = watcher
    let noted = 0
    while (this.#isRunning) {
      const truth = this.#cluster.zkMigrationState
      this.#timeline.noteChange('TRUTH ZkMigrationState', truth ?? 'none')
      // Without --kafka.controller, only a broker's config leads to the controllers.
      const knowsControllers =
        setup === 'both' || BROKERS.some((id) => (this.#cluster.modeOf(id) ?? 'zookeeper') !== 'zookeeper')
      await watcher.poll()
      const { zkMigrationState: reported, problems = [] } = watcher.status?.migration ?? {}
      this.#samples[setup].push({ at: Date.now(), truth: knowsControllers ? truth : undefined, reported, problems })
      const alerts = this.#alertsOf(setup)
      for (const alert of alerts.slice(noted))
        this.#timeline.note(`ALERT ${setup}: ${nameOf(alert)} ${alert.status}: ${alert.annotations['summary']}`)
      noted = alerts.length
      await sleep(POLL_MS)
    }
  }
}
