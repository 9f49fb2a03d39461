/** An operator who carries out each step as soon as it appears, and does not wait for the last one to take effect. */
import type { Status, StepStatus } from '../../../src/answers/status/status-json.ts'
import type { Cluster, Unit } from '../../types.ts'

/** These steps stop a server or change its data. No fault of this trial needs one. */
const INVASIVE = new Set(['kill', 'stop', 'restart', 'replace_disk', 'elect_leader', 'replace_controller'])

export class EagerOperator {
  /** Harmful steps, and acts that failed. */
  readonly repeatedErrors = new Set<string>()
  readonly #cluster: Cluster
  readonly #print: (text: string) => void
  readonly #acts = new Map<string, Promise<unknown>>()

  constructor(cluster: Cluster, print: (text: string) => void) {
    this.#cluster = cluster
    this.#print = print
  }

  follow({ nextSteps, advice }: Status): void {
    // An exporter that has never seen a broker cannot name one in a step.
    if (nextSteps.length === 0 && advice.includes('Start Kafka'))
      for (const { id } of this.#cluster.brokers) this.#act('start', `kafka${id}`)
    for (const step of nextSteps) {
      const { action, notBeforeSeconds = 0, targets, needed } = step
      if (action === 'wait' || notBeforeSeconds > 0) return
      if (INVASIVE.has(action)) this.repeatedErrors.add(`a harmful step: ${step.text}`)
      for (const target of targets.slice(0, needed)) {
        const { role, node } = this.#serverOf(step, target)
        if (action === 'start') this.#act('start', `${role}${node}`)
        if (action === 'bring_back') this.#act('heal', `node${node}`)
      }
    }
  }

  async finish(): Promise<void> {
    await Promise.all(this.#acts.values())
  }

  /** The role and node of a step's target. The controller of a combined node starts with its broker. */
  #serverOf({ kind }: StepStatus, target: string) {
    const { zookeepers, controllers, brokers } = this.#cluster
    const servers = kind === 'zookeeper' ? zookeepers : kind === 'controller' ? controllers : brokers
    const index = servers.findIndex(({ id, host, port }) => [String(id), `${host}:${port}`].includes(target))
    return { role: kind === 'zookeeper' ? 'zk' : 'kafka', node: index + 1 } as const
  }

  #act(verb: 'start' | 'heal', unit: Unit): void {
    const name = `${verb} ${unit}`
    if (this.#acts.has(name) || (verb === 'start' && this.#cluster.isRunning(unit))) return
    this.#print(`operator: ${name}`)
    const done = this.#cluster.act(verb, unit)
    this.#acts.set(
      name,
      done.catch((error: unknown) => this.repeatedErrors.add(`${name}: ${String(error)}`)),
    )
  }
}
