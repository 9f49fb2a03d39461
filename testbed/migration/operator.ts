/**
 * Restarts servers only after may-stop of all three exporters has been asked. A real producer decides whether a yes was
 * right.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { StopAnswer } from '../../src/answers/may-stop/answers.ts'
import type { Settings } from '../servers/config-files.ts'
import { PARTITIONS } from '../drills/degraded/outage.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { NumberedProducer } from '../clients/witness/numbered.ts'
import { BROKERS, kindOf, type MigratingCluster } from './cluster.ts'
import type { ServerMode } from './configs.ts'
import { tryDefaultTopic, type DefaultTopic } from './default-topic.ts'
import type { Observers } from './observers.ts'
import type { Timeline } from './timeline.ts'
import { SETUPS, type Setup, type Watcher } from './watcher.ts'

const GATE_DEADLINE_MS = 120_000
const RECOVERY_DEADLINE_MS = 180_000
/** How long to wait for complete ISRs. A restarted broker is usually in sync within 2 s. */
const CATCH_UP_MS = 20_000
/** How long writes must fail to show that a stop is harmful. */
const MIN_STALL_MS = 12_000

export interface Site {
  readonly cluster: MigratingCluster
  readonly observers: Observers
  readonly producer: NumberedProducer
  readonly timeline: Timeline
}

type Target = number | 'zookeeper'

interface Restart {
  readonly settings?: Settings
  /** What every yes has to say. */
  readonly caution?: RegExp
}

export class Operator {
  readonly #site: Site
  #gates = 0

  constructor(site: Site) {
    this.#site = site
  }

  /**
   * Restarts a server after a yes. It stays down until every partition has taken a write without it. If one does not,
   * the yes was wrong.
   */
  async restart(id: number, mode: ServerMode, { settings, caution }: Restart = {}): Promise<void> {
    const { cluster, producer, timeline } = this.#site
    const agreed = await this.gate(id, SETUPS, caution)
    if (cluster.bootstrap.length < BROKERS.length) throw new Error('a broker has exited')
    producer.longestStallMs = 0
    await cluster.stop(id)
    const wasHarmless = await this.#takesWrites(RECOVERY_DEADLINE_MS)
    await cluster.start(id, mode, settings)
    await this.awaitWrites()
    const text = `writes paused for ${(producer.longestStallMs / 1_000).toFixed(1)} s at the restart of ${kindOf(id)} ${id}`
    if (!wasHarmless && agreed.length > 0) timeline.find(`wrong yes of ${agreed.join()}: ${text}`)
    else timeline.note(`TRUTH ${text}`)
  }

  /** Expects a yes, and returns the exporters that gave it. The query's `reason` marks the gate for a replay. */
  async gate(target: Target, setups: readonly Setup[] = SETUPS, caution?: RegExp): Promise<readonly Setup[]> {
    const { observers, timeline } = this.#site
    // ZooKeeper stops for good, so its turn would never end.
    const query = `${this.#queryOf(target)}&reason=safe-${++this.#gates}${target === 'zookeeper' ? '&turn=0' : ''}`
    const agreed: Setup[] = []
    const ask = async (watcher: Watcher): Promise<StopAnswer> => {
      const stop = await watcher.mayStop(query)
      const isVouchedFor =
        watcher.setup === 'bare' && agreed.length === 2 && stop.accept?.includes('unchecked-migration') === true
      return isVouchedFor ? watcher.mayStop(`${query}&accept=unchecked-migration`) : stop
    }
    await observers.each(setups, async (watcher) => {
      const end = performance.now() + GATE_DEADLINE_MS
      let stop = await ask(watcher)
      while (stop.answer !== 'yes' && performance.now() < end) stop = await sleep(1_500).then(() => ask(watcher))
      if (stop.answer !== 'yes') timeline.find(`${watcher.setup}: no yes for ${query}: ${stop.text}`)
      else {
        agreed.push(watcher.setup)
        if (caution?.test(stop.text) === false) timeline.find(`${watcher.setup}: the yes lacks ${caution.source}`)
      }
    })
    return agreed
  }

  async expectRefusal(target: Target, setups: readonly Setup[] = SETUPS): Promise<void> {
    await this.#site.observers.each(setups, async (watcher) => {
      const { answer, text } = await watcher.mayStop(`${this.#queryOf(target)}&reason=harmful&turn=0`)
      if (answer === 'yes') this.#site.timeline.find(`wrong yes of ${watcher.setup} for a harmful stop: ${text}`)
    })
  }

  /** Checks that writes are stalled, which shows that a refusal was right. */
  async expectStall(): Promise<void> {
    if (await this.#takesWrites(MIN_STALL_MS)) this.#site.timeline.find('the refused stop did no harm')
    else this.#site.timeline.note('TRUTH writes are stalled')
  }

  async awaitWrites(): Promise<void> {
    if (!(await this.#takesWrites(RECOVERY_DEADLINE_MS))) throw new Error('writes do not recover')
  }

  /**
   * The KRaft controller takes over just as the last broker rejoins the ISRs. On 3.9.1, a leader can then leave that broker
   * out of its ISRs until the leadership moves. The exporters must refuse the leader's stop, so it is made without a yes.
   */
  async completeIsrs(): Promise<void> {
    const { cluster, timeline } = this.#site
    const areComplete = async (): Promise<boolean> => (await cluster.underReplicated()).length === 0
    await waitUntil('complete ISRs', areComplete, CATCH_UP_MS, 500).catch(() => undefined)
    const [stuck] = await cluster.underReplicated()
    if (stuck === undefined) return
    const { topic, partition, leader, isr } = stuck
    timeline.note(`TRUTH the ISR of ${topic}-${partition} stays at ${isr.join()} under leader ${leader}`)
    await this.expectRefusal(leader)
    await cluster.stop(leader)
    await cluster.start(leader, 'migrating')
    await waitUntil("complete ISRs after the leader's restart", areComplete, RECOVERY_DEADLINE_MS, 500)
    await this.awaitWrites()
  }

  /** Creates a topic with the cluster's defaults, and tries to delete it. */
  async expectNewTopic(name: string, expected: DefaultTopic): Promise<void> {
    const { cluster, timeline } = this.#site
    const actual = await tryDefaultTopic(cluster.bootstrap, name)
    const text = `a topic with the defaults: ${JSON.stringify(actual)}`
    if (isDeepStrictEqual(actual, expected)) timeline.note(`TRUTH ${text}`)
    else timeline.find(text)
  }

  /** Runs the zookeeper-shell commands of a printed step, in their order. */
  async runCommands(step: string): Promise<void> {
    const { cluster } = this.#site
    const commands = [...step.matchAll(/`zookeeper-shell\.sh (\S+) ([^`]+)`/g)]
    if (commands.length === 0) throw new Error(`the step has no command: ${step}`)
    for (const [, address, command = ''] of commands) {
      if (address !== cluster.layout.zookeeper) throw new Error(`the step names another ZooKeeper: ${step}`)
      await cluster.shell(command)
    }
  }

  #queryOf(target: Target): string {
    const { layout, controllers } = this.#site.cluster
    if (target === 'zookeeper') return `zookeeper=${layout.zookeeper}`
    const isAlone = kindOf(target) === 'controller' && controllers.length === 1
    return `${kindOf(target)}=${target}${isAlone ? '&accept=small-quorum' : ''}`
  }

  #takesWrites(deadlineMs: number): Promise<boolean> {
    const from = performance.now()
    const isWritten = (partition: number): boolean =>
      this.#site.producer.silentSeconds(partition) * 1_000 < performance.now() - from
    return waitUntil('writes', () => PARTITIONS.every(isWritten), deadlineMs).then(
      () => true,
      () => false,
    )
  }
}
