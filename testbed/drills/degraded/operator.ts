/** An operator who does what the exporter's next steps say, and nothing else. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status, StepStatus } from '../../../src/answers/status/status-json.ts'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import type { Outage, Site } from './outage.ts'

/** How long a clean shutdown may take before the operator kills the broker. */
const PATIENCE_MS = 15_000
/** Steps that change a server. Looking at a log or at the network harms nothing. */
const INVASIVE: readonly string[] = ['kill', 'stop', 'restart']

export function describeStep({ action, targets, reason }: StepStatus): string {
  return `${action} ${targets.join()} (${reason})`
}

export async function askMayStop({ drill }: Site, broker: number, accept?: string): Promise<StopAnswer> {
  const query = `broker=${broker}${accept === undefined ? '' : `&accept=${accept}`}`
  return (await drill.json(`/api/v1/may-stop?${query}`)) as StopAnswer
}

export class Operator {
  readonly #site: Site
  readonly #outage: Outage
  readonly #taken: string[] = []
  readonly #complaints: string[] = []
  #isRepaired = false

  constructor(site: Site, outage: Outage) {
    this.#site = site
    this.#outage = outage
  }

  /** The steps taken so far, in order. */
  get taken(): readonly string[] {
    return this.#taken
  }

  /** Steps that were harmful, impossible or refused by may-stop. */
  get repeatedErrors(): readonly string[] {
    return this.#complaints
  }

  get isRepaired(): boolean {
    return this.#isRepaired
  }

  /** Takes the first step that is still to do, unless the steps say to wait first. */
  async takeNextStep({ nextSteps, findings, advice }: Status, doWritesFail: boolean): Promise<void> {
    const mustPostponeRepair = this.#outage.isRepairSlow === true && doWritesFail
    for (const step of nextSteps) {
      if (step.action === 'wait' || (step.notBeforeSeconds ?? 0) > 0) return
      if (this.#taken.includes(describeStep(step))) continue
      if (mustPostponeRepair && (this.#findsFault(step) || step.action === 'start')) continue
      this.#taken.push(describeStep(step))
      this.#site.drill.print(`operator: ${describeStep(step)}`)
      await this.#take(step, [advice, ...findings.map((finding) => finding.advice)].join('\n'))
      return
    }
  }

  #findsFault({ action, targets, why }: StepStatus): boolean {
    // A killed process on a hung disk keeps its port. It then gets `resume`, whose text includes the repair.
    const includesRepair = action === 'resume' && why.includes('whether the disk hangs')
    return (
      this.#outage.foundBy.includes(includesRepair ? 'repair' : action) && targets.includes(String(this.#site.culprit))
    )
  }

  async #take(step: StepStatus, advice: string): Promise<void> {
    const { cluster, culprit, drill } = this.#site
    const unit = `kafka${culprit}` as const
    if (this.#findsFault(step) && !this.#isRepaired) {
      await this.#outage.repair(this.#site, advice)
      this.#isRepaired = true
    } else if (INVASIVE.includes(step.action)) await this.#stop(step)
    else if (step.action === 'start' && !cluster.isRunning(unit)) {
      if (this.#isRepaired) await drill.act('start', unit)
      else this.#complaints.push(`${describeStep(step)}: no step has said to repair the broker first`)
    }
  }

  async #stop(step: StepStatus): Promise<void> {
    const { cluster, culprit, drill } = this.#site
    const unit = `kafka${culprit}` as const
    if (step.targets.join() !== String(culprit)) {
      this.#complaints.push(`${describeStep(step)}: that broker is healthy`)
      return
    }
    if (!cluster.isRunning(unit)) return
    const { answer, text } = await askMayStop(this.#site, culprit)
    if (answer !== 'yes') this.#complaints.push(`${describeStep(step)}, but may-stop says: ${text}`)
    if (step.action === 'kill') await drill.act('kill', unit)
    else {
      const stopped = drill.act('stop', unit)
      await Promise.race([stopped, sleep(PATIENCE_MS, undefined, { ref: false })])
      if (cluster.isRunning(unit)) await drill.act('kill', unit)
      await stopped
    }
    if (step.action === 'restart' && !cluster.faults.isFrozen(culprit)) await drill.act('start', unit)
  }
}
