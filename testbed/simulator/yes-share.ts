/** Counts how many safe stops get a yes. The invariants alone would pass a may-stop that always refuses. */
import type { Exporter } from './exporter.ts'
import { realCosts } from './invariants/safe-yes.ts'
import { questionsFor } from './questions.ts'
import type { Truth } from './truth.ts'

export class YesShare {
  #safe = 0
  #allowed = 0
  /** The refusals of safe stops, keyed by the premises that did not hold. */
  readonly #refusals = new Map<string, { count: number; readonly example: string }>()

  sample(truth: Truth, exporter: Exporter, seed: number): void {
    for (const question of questionsFor(truth.cluster).filter((each) => realCosts(truth, each).length === 0)) {
      const { answer, premises = [] } = exporter.mayStop(question.query)
      this.#safe++
      if (answer === 'yes') {
        this.#allowed++
        continue
      }
      const failed = premises.filter(({ status }) => status === 'fails' || status === 'unknown')
      const key = failed.map(({ premise }) => premise).join(', ') || 'unknown name'
      const example = `seed ${seed} at ${truth.cluster.now / 1_000} s, ${question.query}`
      const refusal = this.#refusals.get(key) ?? { count: 0, example }
      refusal.count++
      this.#refusals.set(key, refusal)
    }
  }

  get text(): string {
    const refusals = [...this.#refusals]
      .sort(([, a], [, b]) => b.count - a.count)
      .map(([premises, { count, example }]) => `${count} refused: ${premises} (first: ${example})`)
    const percent = ((100 * this.#allowed) / this.#safe).toFixed(1)
    return [...refusals, `${this.#allowed} of ${this.#safe} safe stops got a yes: ${percent} %.`].join('\n')
  }
}
