/** Compares the alerts of a run with those that its kind of fault must raise. */
import type { AlertSubject } from '../../src/engine/tracking/faults/alerts.ts'

/** Alerts that fire this close together may fire in either order: it depends on when each source polls. */
const togetherMs = 5_000

/** When each alert first fired, by a name such as `KafkaBrokerDown 2`. */
export class Firings {
  readonly #times = new Map<string, number>()

  note(at: number, firing: readonly AlertSubject[]): void {
    for (const { name, labels } of firing) this.#times.getOrInsert(`${name} ${labels['broker'] ?? ''}`.trim(), at)
  }

  /** The alerts in the order of their firing. Those that fired together are in the expected order. */
  inOrder(expected: readonly string[]): readonly string[] {
    const left = [...this.#times].sort(([, a], [, b]) => a - b)
    const names: string[] = []
    for (let first = left[0]; first !== undefined; first = left[0]) {
      const latest = first[1] + togetherMs
      const index = left.findIndex(([name, at]) => name === expected[names.length] && at <= latest)
      names.push(...left.splice(Math.max(index, 0), 1).map(([name]) => name))
    }
    return names
  }

  /** Each alert with the second of its firing. */
  toString(): string {
    return [...this.#times].map(([name, at]) => `${name} at ${Math.round(at / 1_000)} s`).join(', ') || 'no alert'
  }
}
