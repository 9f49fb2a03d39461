/** Counts the stories with a violation, by the harm that it would do to a user. */
import type { Violation } from './checker.ts'

/** The first pattern that matches a signature decides. */
const classes = [
  // may-stop allowed a harmful stop.
  ['wrong yes', /^1: /],
  // "Serving", the level `ok` or no alert while writes failed, or news of a recovery that had not happened.
  ['false all-clear', /^(?:3: .*the level is ok|4: serving while|8: no alert|10: (?!.*stopped cleanly))/],
  // A report's first cause never happened, or began after another fault was evident.
  ['wrong first cause', /^9: wrong first cause/],
  ['other', /^/],
] as const

export class Tally {
  readonly #stories = new Map(classes.map(([name]) => [name, 0]))

  /** A story counts once in each class that it violates. */
  add(violations: readonly Pick<Violation, 'signature'>[]): void {
    for (const [name, stories] of this.#stories)
      if (violations.some(({ signature }) => classOf(signature) === name)) this.#stories.set(name, stories + 1)
  }

  get text(): string {
    return `Stories by violation: ${[...this.#stories].map(([name, stories]) => `${name} ${stories}`).join(', ')}.`
  }
}

function classOf(signature: string): string | undefined {
  return classes.find(([, pattern]) => pattern.test(signature))?.[0]
}
