/** Carries out the acts of a story, among them those that take time or depend on what the exporter says. */
import type { Exporter, Status, StopAnswer } from './exporter.ts'
import { brokerOf, type Cluster } from './kafka/cluster.ts'
import { actOnBroker, blockLink, electPreferred, heal, repairNetwork, setMinIsr, setVoter } from './kafka/faults.ts'
import { emptyDisk, isOperation, operate } from './kafka/operations.ts'
import type { Act, BrokerAction } from './story.ts'
import type { Truth } from './truth.ts'

/** What the operator accepts in every request for a turn. */
export const acceptedReasons: readonly string[] = ['single-replica', 'strict-min-isr']
/** `may-stop --wait` asks this often. */
const retryMs = 2_000

export class Operator {
  /** Only one of two exporters has granted a turn, because their settings differed at that time. */
  haveTurnsDiverged = false
  readonly #truth: Truth
  readonly #cluster: Cluster
  readonly #exporters: readonly Exporter[]
  /** The brokers of a rolling restart that have not had their turn. */
  #waiting: { readonly id: number; readonly downMs: number; readonly replacesDisk: boolean }[] = []
  #askedAt = -Infinity
  /** Broker id -> how long after its exit it is started again. */
  readonly #restarts = new Map<number, number>()
  readonly #newDisks = new Set<number>()

  constructor(truth: Truth, exporters: readonly Exporter[]) {
    this.#truth = truth
    this.#cluster = truth.cluster
    this.#exporters = exporters
  }

  /** `status` is the last one that the operator has seen. */
  perform(act: Act, status: Status | undefined): void {
    const cluster = this.#cluster
    this.#truth.noteAct(act.do)
    if (isOperation(act)) operate(cluster, act)
    else if (act.do === 'block-link') blockLink(cluster, act.broker, act.leader)
    else if ('broker' in act) actOnBroker(cluster, act.do, act.broker)
    else if ('voter' in act) setVoter(cluster, act.voter, act.do === 'start-voter')
    else if (act.do === 'set-min-isr') setMinIsr(cluster, act.topic, act.minIsr)
    else if (act.do === 'roll')
      this.#waiting = act.brokers.map((id) => ({
        id,
        downMs: act.downSeconds * 1_000,
        replacesDisk: act.replacesDisks === true,
      }))
    else if (act.do === 'elect-preferred') electPreferred(cluster)
    else if (act.do === 'follow-steps') for (const step of status?.nextSteps ?? []) this.#follow(step)
    else if (act.do === 'heal') {
      this.#waiting = []
      heal(cluster)
      for (const { id, process } of cluster.brokers) if (process === 'stopping') this.#restarts.set(id, 0)
    }
  }

  #follow({ action, kind, targets, needed }: Status['nextSteps'][number]): void {
    const cluster = this.#cluster
    const isStart = action === 'start' || action === 'resume' || action === 'bring_back'
    for (const target of targets.slice(0, needed)) {
      const id = Number(target)
      if (kind !== 'broker') {
        if (isStart && kind !== 'topic') setVoter(cluster, voterNumberOf(target), true)
        continue
      }
      if (action === 'check_network' || action === 'bring_back') repairNetwork(cluster, id)
      if (isStart) this.#act('start', id)
      if (action === 'stop' || action === 'kill') this.#act(action, id)
      if (action === 'restart') this.#restart(id, 0)
    }
  }

  #act(action: BrokerAction, broker: number): void {
    this.perform({ do: action, broker }, undefined)
  }

  #restart(id: number, downMs: number): void {
    this.#act('stop', id)
    this.#restarts.set(id, downMs)
  }

  get isBusy(): boolean {
    return this.#waiting.length > 0 || this.#restarts.size > 0
  }

  startStoppedBrokers(): void {
    for (const [id, downMs] of this.#restarts) {
      const { process, since } = brokerOf(this.#cluster, id)
      if (process === 'stopping' || (process === 'down' && this.#cluster.now - since < downMs)) continue
      this.#restarts.delete(id)
      if (this.#newDisks.delete(id)) emptyDisk(this.#cluster, id)
      this.#act('start', id)
    }
  }

  /** Asks for the next turn of a rolling restart. After a yes, calls `beforeStop` and stops the broker. */
  async continueRoll(beforeStop: (broker: number, answer: StopAnswer) => void): Promise<void> {
    const [next] = this.#waiting
    if (next === undefined || this.#cluster.now - this.#askedAt < retryMs) return
    this.#askedAt = this.#cluster.now
    const query = `broker=${next.id}&accept=${acceptedReasons.join()}`
    const [answer, other = answer] = await Promise.all(this.#exporters.map((exporter) => exporter.takeTurn(query)))
    this.haveTurnsDiverged ||= (answer?.answer === 'yes') !== (other?.answer === 'yes')
    if (answer?.answer !== 'yes') return
    beforeStop(next.id, answer)
    this.#truth.chronicle.noteTurn(next.id)
    this.#waiting.shift()
    if (next.replacesDisk) this.#newDisks.add(next.id)
    this.#restart(next.id, next.downMs)
  }
}

/** Steps name a voter by its id (2 or 102) or by its address. */
export function voterNumberOf(target: string): number {
  return Number(/\d+/.exec(target)?.[0]) % 100
}
