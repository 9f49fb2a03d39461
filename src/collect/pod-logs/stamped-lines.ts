/**
 * Splits the responses of `pods/log?timestamps=true` into lines, and drops those that an earlier response had. The
 * kubelet's `sinceTime` has whole seconds and is inclusive, so each response begins with such lines.
 */
const maxLineLength = 64 * 1024
/** The kubelet's timestamp at the start of each line. It is in the node's time zone. */
const stamp = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d{1,9})?(Z|[+-]\d\d:\d\d) /

export class StampedLines {
  /** Whether this response began after the newest known line, so that lines between them may be missing. */
  hasGap = false
  cutLines = 0
  readonly #onLine: (text: string, at: number) => void
  /**
   * The newest timestamp, and how many lines have it. It is split into second and fraction, because one number cannot
   * hold both the date and the nanoseconds.
   */
  #newest = { secondMs: 0, fraction: 0, lines: 0 }
  /** How many lines with the newest timestamp this response has yet to repeat. */
  #repeats = 0
  /**
   * Slightly older lines can follow the newest one, because standard output and standard error are stamped separately.
   * `lines` counts these older lines, and `repeats` is how many of them this response may yet repeat.
   */
  #stragglers = { lines: 0, repeats: 0 }
  #rest = ''
  #lastLine = ''

  constructor(onLine: (text: string, at: number) => void) {
    this.#onLine = onLine
  }

  /** Starts a response, and returns its query. An unfinished line is dropped, because it will come again. */
  begin(): { readonly sinceTime?: string } {
    const { secondMs, lines } = this.#newest
    this.#rest = this.#lastLine = ''
    this.#repeats = lines
    this.#stragglers.repeats = this.#stragglers.lines
    this.hasGap = false
    return lines === 0 ? {} : { sinceTime: new Date(secondMs).toISOString().replace('.000', '') }
  }

  /**
   * The kubelet's error message, if the response ends with one. The kubelet sends the status 200 before it opens the
   * log, so it reports an error as a last line without a timestamp.
   */
  get error(): string | undefined {
    const last = this.#rest || this.#lastLine
    return /^\D/.test(last) ? last : undefined
  }

  take(chunk: string): void {
    const lines = (this.#rest + chunk).split('\n')
    this.#rest = lines.pop()?.slice(0, maxLineLength) ?? ''
    this.#lastLine = lines.at(-1) ?? this.#lastLine
    for (const line of lines) this.#takeLine(line)
  }

  #takeLine(line: string): void {
    const [prefix = '', second = '', digits = '0', zone = ''] = stamp.exec(line) ?? []
    const [secondMs, fraction] = [Date.parse(second + zone), Number(digits)]
    if (Number.isNaN(secondMs)) return
    const order = secondMs - this.#newest.secondMs || fraction - this.#newest.fraction
    if (this.#repeats > 0 && order <= 0) {
      if (order === 0) this.#repeats--
      return
    }
    if (this.#stragglers.repeats > 0 && order < 0) {
      this.#stragglers.repeats--
      return
    }
    this.hasGap ||= this.#repeats > 0
    this.#repeats = 0
    this.#stragglers = { lines: order < 0 ? this.#stragglers.lines + 1 : 0, repeats: 0 }
    if (order >= 0) this.#newest = { secondMs, fraction, lines: order === 0 ? this.#newest.lines + 1 : 1 }
    if (line.length >= maxLineLength) this.cutLines++
    this.#onLine(line.slice(prefix.length, maxLineLength), secondMs + Math.floor(fraction * 1_000))
  }
}
