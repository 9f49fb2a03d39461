/** What an exporter says at one instant. Each output is read when an invariant first needs it. */
import type { Exporter, RestartPlan, Status, StopAnswer } from './exporter.ts'

export class Outputs {
  readonly status: Status
  readonly exporter: Exporter
  /** Empty unless the operator has just asked for it. */
  readonly plan: RestartPlan
  readonly #answers = new Map<string, StopAnswer>()
  #series: ReadonlyMap<string, number> | undefined

  constructor(exporter: Exporter, plan: RestartPlan = {}) {
    this.plan = plan
    this.exporter = exporter
    this.status = exporter.status()
  }

  mayStop(query: string): StopAnswer {
    const answer = this.#answers.get(query) ?? this.exporter.mayStop(query)
    this.#answers.set(query, answer)
    return answer
  }

  get series(): ReadonlyMap<string, number> {
    return (this.#series ??= this.exporter.series())
  }

  get brokers(): Status['nodes'][number]['servers'] {
    return this.status.nodes.flatMap(({ servers }) => servers.filter(({ kind }) => kind === 'broker'))
  }

  /** The status without its sentences and times. While it stays the same, the costlier outputs are read seldom. */
  get digest(): string {
    const { level, partitions, margin, nextSteps, nodes, quorums, turns } = this.status
    return JSON.stringify([
      level,
      partitions,
      margin,
      nextSteps.map(({ action, reason, targets }) => [action, reason, targets]),
      nodes.map(({ servers }) => servers.map(({ state, degraded }) => degraded ?? state)),
      quorums.map(({ available, serving }) => [available, serving]),
      turns.length,
    ])
  }
}
