/** Runs one scenario on one cluster: starts an exporter, performs the steps, and stops the exporter. */
import { rmSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter } from '../exporter/exporter.ts'
import type { Cluster, Unit, Verb } from '../types.ts'
import { membersOf } from '../servers/units.ts'
import { waitUntil } from '../helpers/wait.ts'
import { serving } from './conditions.ts'
import { CHECKS } from './degraded/judge.ts'
import type { Outage } from './degraded/outage.ts'
import { playOutage } from './degraded/play.ts'
import type { FailoverRecord } from './failovers.ts'
import type { Check, Condition, Failure, RunningDrill, Scenario, Stage, Step, Target } from './scenario.ts'
import { Session } from './session.ts'
import { checkStage } from './stage.ts'
import type { Report, Row } from './timeline.ts'
import { controllerOf, leadingNode, type UnitState } from './truth.ts'
import { longest } from './writers.ts'

const EXPORTER_DEADLINE_S = 15
const FOLLOWS_DEADLINE_S = 60
/** How long the exporter gets to read the last log lines. */
const LOGS_DEADLINE_S = 5
/** How long scrapes may continue after the last step. It exceeds every time limit of `LeaderWatch`. */
const SETTLED_DEADLINE_S = 12
/** How long the exporter gets to close its last failover record after the cluster has recovered. */
const FAILOVERS_DEADLINE_MS = 15_000

/** A step failed because of the exporter, not because of the cluster or the machine. */
class ExporterError extends Error {}

export interface DrillOptions {
  readonly sessionTimeoutMs: number
  /** How long a `calm` step takes. */
  readonly calmMs: number
  /** The caller runs its own exporter. The drill starts none, and does not check /metrics. */
  readonly isWatched?: boolean
  /** The exporter runs its canary. */
  readonly hasCanary?: boolean
  readonly print: (row: Row) => void
}

/** A server's state during each action, and after it. A kill is immediate, but a stop can take half a minute. */
const STATES: Readonly<Record<Verb, readonly [during: UnitState, after: UnitState]>> = {
  start: ['starting', 'up'],
  stop: ['stopping', 'stopped'],
  kill: ['stopped', 'stopped'],
  pause: ['paused', 'paused'],
  resume: ['starting', 'up'],
  cut: ['cut', 'cut'],
  heal: ['starting', 'up'],
}

class Drill {
  readonly #scenario: Scenario
  readonly #cluster: Cluster
  readonly #options: DrillOptions
  readonly #session: Session
  readonly #checks: Check[] = []
  #exporter: Exporter | undefined
  readonly #further: Exporter[] = []

  constructor(scenario: Scenario, cluster: Cluster, options: DrillOptions) {
    this.#scenario = scenario
    this.#cluster = cluster
    this.#options = options
    this.#session = new Session(scenario, cluster, options.sessionTimeoutMs, options.print)
  }

  async run(): Promise<Report> {
    const { name, title, steps } = this.#scenario
    const { kafka, mode } = this.#cluster
    this.#session.start()
    rmSync(this.#stateFile, { force: true })
    try {
      const hasExporter = this.#options.isWatched === true || steps.some((step) => 'exporter' in step)
      if (!hasExporter) await this.#startExporter()
      for (const step of steps) await this.#step(step)
      await this.#compareFailovers()
    } catch (error) {
      const failure = error instanceof ExporterError ? undefined : 'setup'
      this.#check('every step completes', false, error instanceof Error ? error.message : String(error), failure)
    } finally {
      await this.#end()
      this.#scenario.cleanUp?.(this.#cluster)
    }
    const checks = [...this.#checks, ...this.#session.checks()]
    const exporterLog = this.#exporter?.lastLines ?? []
    const evidence = await this.#session.evidence.close(checks, this.#cluster.directory)
    return {
      scenario: name,
      title,
      kafka,
      mode,
      hasCanary: this.#options.hasCanary === true,
      sessionTimeoutMs: this.#options.sessionTimeoutMs,
      ok: checks.every(({ ok }) => ok),
      seconds: this.#session.now / 1000,
      checks,
      exporterLog,
      evidence,
      timeline: this.#session.rows,
    }
  }

  get #stateFile(): string {
    return join(this.#cluster.directory, 'exporter-state.json')
  }

  get #runningExporter(): Exporter {
    if (this.#exporter === undefined) throw new Error('this step needs an exporter that the drill has started')
    return this.#exporter
  }

  get #running(): RunningDrill {
    return {
      moment: () => this.#session.moment,
      command: (args) => this.#runningExporter.command(args).catch(blameExporter),
      json: (path) => this.#runningExporter.json(path).catch(blameExporter),
      act: (verb, unit) => this.#act(verb, [unit]),
      print: (text) => this.#session.print('act', text),
      hasCanary: this.#options.hasCanary === true,
    }
  }

  #check(name: string, ok: boolean, detail: string, failure?: Failure): void {
    this.#session.print('act', `${name}: ${ok ? 'yes' : 'NO'}`)
    this.#checks.push({ kind: 'step', name, ok, detail, ...(!ok && failure !== undefined && { failure }) })
  }

  async #step(step: Step): Promise<void> {
    const cluster = this.#cluster
    if ('stage' in step) await this.#stage(step)
    else if ('act' in step) await this.#act(step.act, step.on, step.as)
    else if ('find' in step) this.#find(step.find)
    else if ('follower' in step) await this.#makeFollower(step.follower)
    else if ('split' in step) await this.#splitOff(step.split)
    else if ('rejoin' in step) await this.#during('rejoin', () => cluster.rejoin())
    else if ('exporter' in step) await this.#startExporter()
    else if ('restartExporter' in step) await this.#restartExporter(step.restartExporter, step.as)
    else if ('exporterIn' in step) await this.#startInside(step.exporterIn)
    else if ('furtherExporters' in step) await this.#startFurther(step.furtherExporters)
    else if ('change' in step) await this.#during(step.change, () => step.run(cluster))
    else if ('until' in step) await this.#until(step.until, step.deadlineS)
    else if ('writes' in step) await this.#write(step.writes)
    else if ('calm' in step) await this.#during(step.calm, () => sleep(this.#options.calmMs))
    else if ('outage' in step) await this.#playOutage(step.outage)
    else if ('claim' in step) {
      const { name, holds, detail, failure } = step.claim
      const { moment } = this.#session
      this.#check(name, holds(moment), detail?.(moment) ?? '', failure)
    } else if ('examine' in step) {
      const { ok, detail, failure } = await step.inspect(cluster, this.#running)
      this.#check(step.examine, ok, detail, failure)
    } else await sleep(step.seconds * 1000)
  }

  async #playOutage(outage: Outage): Promise<void> {
    const checks = await playOutage(outage, this.#cluster, this.#running)
    this.#checks.push(...checks)
    if (checks.some(({ name, ok }) => name === CHECKS.followed && !ok))
      throw new ExporterError('the cluster is still broken')
  }

  async #stage(stage: Stage): Promise<void> {
    const check = await checkStage(this.#cluster, stage, () => this.#session.moment)
    this.#session.print('act', `stage "${check.name}": ${check.ok ? 'ok' : 'FAILED'}`)
    this.#checks.push(check)
  }

  async #during(name: string, work: () => Promise<unknown>, text = name): Promise<void> {
    this.#session.actBegins(name, text)
    await work()
    this.#session.actEnds(name)
  }

  async #until({ name, holds }: Condition, deadlineS: number): Promise<void> {
    const end = this.#session.now + deadlineS * 1000
    while (!holds(this.#session.moment)) {
      if (this.#session.now > end) throw new Error(`${name}: not within ${deadlineS} s`)
      await sleep(20)
    }
  }

  async #write(partitions: readonly string[] | 'end'): Promise<void> {
    const { writers } = this.#session
    if (partitions === 'end') {
      await this.#during('writes end', () => writers.stop())
      this.#session.print('act', longest(writers.writes, this.#session.now))
      return
    }
    const start = (): Promise<void> => writers.start(this.#cluster.bootstrap, partitions, () => this.#session.now)
    await this.#during('writes', start, `acks=all writes to ${partitions.join(', ')}`)
  }

  #resolve(target: Target): Unit {
    const [kind = '', name] = target.split('$')
    if (name === undefined) return target as Unit
    const id = this.#session.names.get(name)
    if (id === undefined) throw new Error(`${target}: no find step has resolved the ${name}`)
    return `${kind}${id}` as Unit
  }

  async #act(verb: Verb, on: readonly Target[], as = `${verb} ${on.join(' ')}`): Promise<void> {
    const cluster = this.#cluster
    const units = on.map((target) => this.#resolve(target))
    const members = units.flatMap((unit) => membersOf(unit, cluster.brokers.length, cluster.roles))
    const are = (state: UnitState): void => {
      for (const { role, id } of members) {
        // A killed process that waits for its disk keeps its sockets, so to others it looks paused.
        const lingers = state === 'stopped' && role === 'kafka' && cluster.faults.isFrozen(id)
        this.#session.unitIs(`${role}${id}`, lingers ? 'paused' : state)
      }
    }
    const [during, after] = STATES[verb]
    const work = async (): Promise<void> => {
      are(during)
      await Promise.all(units.map((unit) => cluster.act(verb, unit)))
      if (after !== during) are(after)
    }
    await this.#during(as, work, `${verb} ${units.join(' ')}`)
  }

  /** Resolves the placeholders of `Target` to node numbers, for later steps. */
  #find(what: 'controller' | 'leader'): void {
    const { truth, names } = this.#session
    const isEnsemble = truth.coordinators.kind === 'zookeeper'
    const node = what === 'controller' && isEnsemble ? controllerOf(truth) : (leadingNode(truth) ?? -1)
    if (node === -1) throw new Error(`there is no single ${what}`)
    names.set(what, node)
    const [other = NaN, last = NaN] = truth.brokerIds.filter((id) => id !== node)
    if (!isEnsemble) names.set('other', other).set('last', last)
    this.#session.print('act', `the ${what} is on node ${node}`)
  }

  /** Restarts the node's ZooKeeper server if it is the leader, so that another server takes over. */
  async #makeFollower(node: number): Promise<void> {
    const all = serving(this.#cluster.zookeepers.length)
    await this.#until(all, FOLLOWS_DEADLINE_S)
    if (leadingNode(this.#session.truth) === node) {
      for (const verb of ['stop', 'start'] as const)
        await this.#act(verb, [`zk${node}`], `${verb} the leader zk${node}`)
      await this.#until(all, FOLLOWS_DEADLINE_S)
    }
    this.#session.print('act', `zk${node} follows`)
  }

  async #splitOff(target: Target): Promise<void> {
    const alone = Number(this.#resolve(target).replace('node', ''))
    const others = this.#session.truth.brokerIds.filter((id) => id !== alone)
    await this.#during('split', () => this.#cluster.split([alone], others), `split ${alone} from ${others.join()}`)
  }

  async #startExporter(): Promise<void> {
    const { truth } = this.#session
    // An exporter that starts while all brokers are down cannot know the earlier leaders.
    if (truth.brokers.size === 0) truth.named.clear()
    await this.#during('start exporter', () => this.#launchExporter())
  }

  async #restartExporter(signal: 'SIGTERM' | 'SIGKILL', as: string): Promise<void> {
    await this.#during(as, async () => {
      this.#session.pauseScrapes()
      const code = await this.#runningExporter.stop(signal)
      if (code !== (signal === 'SIGTERM' ? 0 : signal)) throw new ExporterError(`the exporter exited with ${code}`)
      await this.#launchExporter()
    })
  }

  async #launchExporter(): Promise<void> {
    const session = this.#session
    const { exporterKnows: knows, hasStateFile, withoutLogs } = this.#scenario
    session.logs.begin()
    const stateFile = hasStateFile === true ? this.#stateFile : undefined
    const { hasCanary } = this.#options
    const exporter = await Exporter.launch(flagsOf(this.#cluster, { knows, stateFile, withoutLogs, hasCanary }), {
      output: session.evidence.exporterLog,
    })
    this.#exporter = exporter
    session.scrape(exporter.url)
    const answers = ({ metrics }: typeof session.moment): boolean => {
      if (!exporter.isRunning) throw new Error(`the exporter has exited:\n${exporter.lastLines.join('\n')}`)
      return metrics !== undefined
    }
    await this.#until({ name: 'the exporter responds', holds: answers }, EXPORTER_DEADLINE_S).catch(blameExporter)
  }

  async #compareFailovers(): Promise<void> {
    const exporter = this.#exporter
    if (this.#scenario.failovers === undefined || exporter === undefined) return
    const read = async (): Promise<readonly FailoverRecord[]> => {
      const answer = await exporter.json('/api/v1/failovers').catch(blameExporter)
      return (answer as { readonly failovers: readonly FailoverRecord[] }).failovers.toReversed()
    }
    const end = this.#session.now + FAILOVERS_DEADLINE_MS
    let records = await read()
    while (records.some(({ until }) => until === undefined) && this.#session.now < end) {
      await sleep(250)
      records = await read()
    }
    this.#checks.push(...this.#session.failovers.compare(records))
  }

  async #startFurther(count: number): Promise<void> {
    await this.#during(`start ${count} further exporters`, async () => {
      // Their requests to the brokers are under test. Their use of the CPU must not delay the exporter that is scraped.
      for (let n = 0; n < count; n++) {
        const exporter = await Exporter.launch(flagsOf(this.#cluster, { withoutLogs: true }))
        setPriority(exporter.pid, constants.priority.PRIORITY_BELOW_NORMAL)
        this.#further.push(exporter)
        const hasVerdict = async (): Promise<boolean> =>
          ((await exporter.json('/api/v1/status')) as { readonly level: string }).level !== 'unknown'
        await waitUntil('a further exporter has a verdict', hasVerdict, FOLLOWS_DEADLINE_S * 1000)
      }
    })
  }

  async #startInside(node: number): Promise<void> {
    const { namespace } = this.#cluster.brokers.find(({ id }) => id === node) ?? {}
    if (namespace === undefined) throw new Error(`node ${node} has no network namespace`)
    await this.#during(`exporter in node ${node}`, async () => {
      const command = ['ip', 'netns', 'exec', namespace, ...commandOf()]
      const exporter = await Exporter.launch(flagsOf(this.#cluster), { command })
      this.#further.push(exporter)
      this.#session.scrapeInside(node, namespace, exporter.url)
    })
  }

  /** Stops the exporters and runs the final checks. */
  async #end(): Promise<void> {
    const session = this.#session
    if (this.#further.length > 0) {
      const exited = this.#further.filter(({ isRunning }) => !isRunning)
      const detail = exited.flatMap(({ lastLines }) => lastLines.slice(-5)).join('\n')
      this.#check('the further exporters run to the end', exited.length === 0, detail)
      await Promise.all(this.#further.map((exporter) => exporter.stop()))
    }
    const exporter = this.#exporter
    // Producers that a failed step has left running would write into the next drill.
    await session.writers.stop().catch(() => undefined)
    if (exporter !== undefined && this.#scenario.withoutLogs !== true) {
      session.logs.end()
      const areRead: Condition = { name: 'the logs are read', holds: (moment) => session.logs.check(moment).ok }
      await this.#until(areRead, LOGS_DEADLINE_S).catch(() => undefined)
      this.#checks.push(session.logs.check(session.moment))
    }
    // The last step may have caused an election. `LeaderWatch` fails a leader that is late or still missing at the deadline.
    const areSettled: Condition = { name: 'the watches are settled', holds: () => session.isSettled }
    await this.#until(areSettled, SETTLED_DEADLINE_S).catch(() => undefined)
    session.stop()
    if (exporter === undefined) return
    const ran = exporter.isRunning
    const code = await exporter.stop()
    const detail = ran ? `exit code or signal: ${code}` : 'the exporter had already exited'
    this.#check('the exporter runs to the end and stops on SIGTERM', ran && code === 0, detail)
  }
}

function blameExporter(error: unknown): never {
  throw new ExporterError(error instanceof Error ? error.message : String(error))
}

export function runDrill(scenario: Scenario, cluster: Cluster, options: DrillOptions): Promise<Report> {
  return new Drill(scenario, cluster, options).run()
}
