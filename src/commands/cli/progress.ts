/** One line on a terminal that says what a command is waiting for. Pipes and files get nothing. */
import type { Writable } from 'node:stream'

export type Output = Writable & { readonly isTTY?: boolean; readonly columns?: number }

/** The width to assume for a terminal that does not know its size, and so reports 0 columns. */
const usualColumns = 80

/** The terminal's width. Undefined if the output is not a terminal. */
export function columnsOf({ isTTY, columns = 0 }: Output): number | undefined {
  if (isTTY !== true) return undefined
  return columns > 0 ? columns : usualColumns
}

/** Overwrites the line with spaces, because not every terminal knows escape sequences. */
export class ProgressLine {
  readonly #out: Output
  #shown = ''

  constructor(out: Output) {
    this.#out = out
  }

  show(text: string): void {
    const line = text.slice(0, (columnsOf(this.#out) ?? 1) - 1)
    if (line !== this.#shown) this.#out.write(`${line.padEnd(this.#shown.length)}\r`)
    this.#shown = line
  }

  clear(): void {
    this.show('')
  }
}
