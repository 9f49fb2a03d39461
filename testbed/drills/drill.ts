/** Runs one scenario on one cluster: starts an exporter, performs the steps, and stops the exporter. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter } from '../exporter/exporter.ts'
import type { Cluster, Unit, Verb } from '../types.ts'
import { membersOf } from '../servers/units.ts'
import { waitUntil } from '../helpers/wait.ts'
import { hasSingle, nodeOf, serving } from './conditions.ts'
import { CHECKS } from './degraded/judge.ts'
import type { Outage } from './degraded/outage.ts'
import { playOutage } from './degraded/play.ts'
import { hasCause, type FailoverRecord } from './failovers.ts'
import { actOf } from './scenario.ts'
import type {
  Check,
  Condition,
  Recorded,
  RunningDrill,
  Scenario,
  SecondExporter,
  Stage,
  Step,
  Target,
} from './scenario.ts'
import { Session } from './session.ts'
import { SHOWN_DEADLINE_S } from './settling.ts'
import { checkStage } from './stage.ts'
import type { Report, Row } from './timeline.ts'
import { areAllDead, leadingNode, type UnitState } from './truth.ts'
import { longest } from './writers.ts'

/** A generous deadline that only ends a drill in which the cluster never reaches an awaited state. */
const CLUSTER_DEADLINE_S = 180

/** A step failed because of the exporter, not because of the cluster or the machine. */
class ExporterError extends Error {}

export interface DrillOptions {
  readonly sessionTimeoutMs: number
  /** How long a `calm` step takes. */
  readonly calmMs: number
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
  #second: Exporter | undefined
  /** All exporters besides the main one, including the second exporter. */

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
      const hasExporter = steps.some((step) => 'exporter' in step)
      if (!hasExporter) await this.#startExporter()
      for (const step of steps) await this.#step(step)
      await this.#compareFailovers()
      await this.#catchUp(undefined)
    } catch (error) {
      const detail = error instanceof Error ? error.message : String(error)
      this.#check('every step completes', false, detail, !(error instanceof ExporterError))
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
      text: (path) => this.#runningExporter.text(path).catch(blameExporter),
      act: (verb, unit) => this.#act(verb, [unit]),
      print: (text) => this.#session.print('act', text),
      hasCanary: this.#options.hasCanary === true,
    }
  }

  #check(name: string, ok: boolean, detail: string, isSetup = false): void {
    this.#session.print('act', `${name}: ${ok ? 'yes' : 'NO'}`)
    this.#checks.push({ kind: 'step', name, ok, detail, ...(isSetup && { isSetup }) })
  }

  async #step(step: Step): Promise<void> {
    const cluster = this.#cluster
    const act = actOf(step)
    if (act !== undefined) await this.#catchUp(act)
    if ('stage' in step) await this.#stage(step)
    else if ('act' in step) await this.#act(step.act, step.on, act)
    else if ('find' in step) await this.#find(step.find)
    else if ('follower' in step) await this.#makeFollower(step.follower)
    else if ('split' in step) await this.#splitOff(step.split)
    else if ('rejoin' in step) await this.#during('rejoin', () => cluster.rejoin())
    else if ('exporter' in step) await this.#startExporter()
    else if ('restartExporter' in step) await this.#restartExporter(step.restartExporter, step.as)
    else if ('secondExporter' in step) await this.#startSecond(step.secondExporter)
    else if ('change' in step) await this.#during(step.change, () => step.run(cluster))
    else if ('until' in step) await this.#until(step.until)
    else if ('recorded' in step) await this.#recorded(step.recorded)
    else if ('writes' in step) await this.#write(step.writes)
    else if ('calm' in step) await this.#during(step.calm, () => sleep(this.#options.calmMs))
    else if ('outage' in step) await this.#playOutage(step.outage)
    else if ('claim' in step) {
      const { name, holds, detail } = step.claim
      const { moment } = this.#session
      this.#check(name, holds(moment), detail?.(moment) ?? '')
    } else if ('examine' in step) {
      const { ok, detail } = await step.inspect(cluster, this.#running)
      this.#check(step.examine, ok, detail)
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

  async #until({ name, holds }: Condition, deadlineS = CLUSTER_DEADLINE_S): Promise<void> {
    const end = this.#session.now + deadlineS * 1000
    while (!holds(this.#session.moment)) {
      if (this.#session.now > end) throw new Error(`${name}: not within ${deadlineS} s`)
      await sleep(20)
    }
  }

  /**
   * Waits until the exporter has shown all that is due, and has read the logs. Otherwise a slow exporter would miss a
   * state that the next act ends, or count a line for the wrong act. `act` is undefined after the last step.
   */
  async #catchUp(act: string | undefined): Promise<void> {
    const session = this.#session
    if (this.#exporter === undefined) return
    const readsLogs = this.#scenario.withoutLogs !== true
    if (readsLogs) session.logs.mark()
    const awaited = (): readonly string[] => {
      const open = session.awaited(act)
      return open.length > 0 || !readsLogs ? open : session.logs.misread(session.moment)
    }
    await this.#until({ name: 'caught up', holds: () => awaited().length === 0 }, SHOWN_DEADLINE_S).catch(() => {
      throw new ExporterError(`before ${act ?? 'the end'}, the exporter has not shown: ${awaited().join('; ')}`)
    })
    if (readsLogs && act === undefined)
      this.#checks.push({ kind: 'logs', name: 'every byte of the logs is read once', ok: true })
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
  async #find(what: 'controller' | 'leader'): Promise<void> {
    await this.#until(hasSingle(what))
    const { truth, names } = this.#session
    const node = nodeOf(what, truth)
    names.set(what, node)
    const [other = NaN, last = NaN] = truth.brokerIds.filter((id) => id !== node)
    if (truth.coordinators.kind === 'kraft') names.set('other', other).set('last', last)
    this.#session.print('act', `the ${what} is on node ${node}`)
  }

  /** Restarts the node's ZooKeeper server if it is the leader, so that another server takes over. */
  async #makeFollower(node: number): Promise<void> {
    const all = serving(this.#cluster.zookeepers.length)
    await this.#until(all)
    if (leadingNode(this.#session.truth) === node) {
      for (const verb of ['stop', 'start'] as const)
        await this.#act(verb, [`zk${node}`], `${verb} the leader zk${node}`)
      await this.#until(all)
    }
    this.#session.print('act', `zk${node} follows`)
  }

  async #splitOff(target: Target): Promise<void> {
    const alone = Number(this.#resolve(target).replace('node', ''))
    const others = this.#session.truth.brokerIds.filter((id) => id !== alone)
    await this.#during('split', () => this.#cluster.split([alone], others), `split ${alone} from ${others.join()}`)
  }

  async #startExporter(): Promise<void> {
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
    const { hasStateFile, withoutLogs } = this.#scenario
    // An exporter that starts while all brokers are down cannot know the earlier leaders.
    if (hasStateFile !== true && areAllDead(session.truth)) session.truth.named.clear()
    session.logs.begin()
    const stateFile = hasStateFile === true ? this.#stateFile : undefined
    const { hasCanary } = this.#options
    const exporter = await Exporter.launch(flagsOf(this.#cluster, { stateFile, withoutLogs, hasCanary }), {
      output: session.evidence.exporterLog,
    })
    this.#exporter = exporter
    session.scrape(exporter.url)
    const answers = ({ metrics }: typeof session.moment): boolean => {
      if (!exporter.isRunning) throw new Error(`the exporter has exited:\n${exporter.lastLines.join('\n')}`)
      return metrics !== undefined
    }
    await this.#until({ name: 'the exporter responds', holds: answers }, SHOWN_DEADLINE_S).catch(blameExporter)
  }

  /** The exporter's failover records, the oldest first. */
  async #failovers(): Promise<readonly FailoverRecord[]> {
    const answer = await (this.#second ?? this.#runningExporter).json('/api/v1/failovers').catch(blameExporter)
    return (answer as { readonly failovers: readonly FailoverRecord[] }).failovers.toReversed()
  }

  /**
   * Waits until the failover records are in the wanted state. If they never get there, `#compareFailovers` reports it.
   */
  async #recorded(wanted: Recorded): Promise<void> {
    if (this.#exporter === undefined) return
    const isRecorded = async (): Promise<boolean> => {
      const records = await this.#failovers()
      if (wanted === 'closed') return records.every(({ until }) => until !== undefined)
      return wanted.brokers.every((broker) => hasCause(records.at(-1), broker, wanted.cause))
    }
    await waitUntil('the failover record', isRecorded, SHOWN_DEADLINE_S * 1000, 250).catch(() => undefined)
  }

  async #compareFailovers(): Promise<void> {
    if (this.#scenario.failovers === undefined || this.#exporter === undefined) return
    await this.#recorded('closed')
    this.#checks.push(...this.#session.failovers.compare(await this.#failovers()))
  }

  async #startSecond({ inNode, knows }: SecondExporter): Promise<void> {
    const { namespace } = this.#cluster.brokers.find(({ id }) => id === inNode) ?? {}
    if (inNode !== undefined && namespace === undefined) throw new Error(`node ${inNode} has no network namespace`)
    await this.#during('start a second exporter', async () => {
      const command = namespace === undefined ? undefined : ['ip', 'netns', 'exec', namespace, ...commandOf()]
      this.#second = await Exporter.launch(flagsOf(this.#cluster, { knows, withoutLogs: true }), { command })
      this.#session.scrapeSecond(this.#second.url, namespace)
    })
  }

  /** Stops the exporters and runs the final checks. */
  async #end(): Promise<void> {
    const session = this.#session
    session.stop()
    if (this.#second !== undefined) {
      const { isRunning, exitText } = this.#second
      this.#check('the second exporter runs to the end', isRunning, isRunning ? '' : exitText)
      await this.#second.stop()
    }
    const exporter = this.#exporter
    // Producers that a failed step has left running would write into the next drill.
    await session.writers.stop().catch(() => undefined)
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
