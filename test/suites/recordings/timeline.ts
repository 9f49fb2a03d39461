/**
 * The text of a replay: under each time, the outputs that have changed. `KEY = VALUE` is a new value, `KEY gone` an
 * output that has disappeared, and `NAME: TEXT` something that happened once, such as a log line.
 */

/** Key -> value. */
export type Values = ReadonlyMap<string, string>

/** Durations, times, rates and numbers of records, which change all the time without anything happening. */
const drifting =
  /\d{4}-\d\d-\d\dT[\d:.]+Z|\d[\d.,]*(?: min \d+)? (?:ms|s|min|seconds?|minutes?|records?|[kKMG]?i?B)\b|(?<=(?:[sS]econds|Ms|[rR]ecords)"?:)[\d.]+/g

export class Timeline {
  readonly #lines: string[] = []
  /** By output: the values as last printed. */
  readonly #printed = new Map<string, Map<string, string>>()
  #heading = ''
  #printedHeading = ''

  get text(): string {
    return `${this.#lines.join('\n').trimStart()}\n`
  }

  /** The heading is printed only if a line follows. */
  at(heading: string): void {
    this.#heading = heading
  }

  note(line: string): void {
    if (this.#heading !== this.#printedHeading) this.#lines.push('', this.#heading)
    this.#printedHeading = this.#heading
    this.#lines.push(line.replaceAll('\n', '\\n').trimEnd())
  }

  /** Prints what has changed in one output. Unless `isExact`, a value in which only a figure has drifted is left out. */
  show(output: string, values: Values, isExact: boolean): void {
    const { changed, gone } = this.changes(output, values, (_, before, now) => !isExact && hasOnlyDrifted(before, now))
    for (const [key, value] of changed) this.note(`${output}${key} = ${value}`)
    for (const key of gone) this.note(`${output}${key} gone`)
  }

  /** Returns what has changed in one output. The caller has to print it. */
  changes(output: string, values: Values, canWait: (key: string, before: string, now: string) => boolean) {
    const printed = this.#printed.get(output) ?? new Map<string, string>()
    this.#printed.set(output, printed)
    const changed: (readonly [key: string, value: string])[] = []
    for (const [key, value] of values) {
      const before = printed.get(key)
      if (before === value || (before !== undefined && canWait(key, before, value))) continue
      changed.push([key, value])
      printed.set(key, value)
    }
    const gone = printed.size === values.size ? [] : [...printed.keys()].filter((key) => !values.has(key))
    for (const key of gone) printed.delete(key)
    return { changed, gone }
  }
}

function hasOnlyDrifted(before: string, now: string): boolean {
  return before.replace(drifting, '') === now.replace(drifting, '')
}
