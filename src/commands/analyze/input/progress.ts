/** Draws a progress bar on standard error while a large input is read, if standard error is a terminal. */
import type { CommandIo } from '../options.ts'

/** Smaller inputs need no progress bar. */
const largeBytes = 50 * 1024 * 1024
const redrawMs = 200
const barWidth = 24
const maxNameLength = 40
const defaultColumns = 80
const clearRestOfLine = '\u001b[K'

export class ProgressBar {
  readonly #err: CommandIo['err']
  readonly #total: number
  readonly #now: () => number
  #bytes = 0
  #drawnAt: number | undefined

  /** `total` is in bytes, and excludes pipes, whose size is unknown. */
  constructor(err: CommandIo['err'], total: number, now: () => number = Date.now) {
    this.#err = err
    this.#total = total
    this.#now = now
  }

  add(bytes: number, file: string): void {
    this.#bytes += bytes
    if (this.#err.isTTY !== true || Math.max(this.#total, this.#bytes) < largeBytes) return
    const now = this.#now()
    if (this.#drawnAt !== undefined && now - this.#drawnAt < redrawMs) return
    this.#drawnAt = now
    const bar = barOf(this.#bytes, this.#total)
    // Keep the line shorter than the terminal, because a wrapped line cannot be redrawn. A terminal of unknown size
    // reports 0 columns.
    const { columns = 0 } = this.#err
    const room = Math.min(maxNameLength, (columns > 0 ? columns : defaultColumns) - bar.length - 2)
    const name = room > 0 ? file.slice(-room).replace(/[^\x20-\x7e]/g, '?') : ''
    this.#err.write(`\r${bar} ${name}${clearRestOfLine}`)
  }

  end(): void {
    if (this.#drawnAt !== undefined) this.#err.write(`\r${clearRestOfLine}`)
  }
}

function barOf(bytes: number, total: number): string {
  const megabytes = `${Math.round(bytes / 1e6)} MB`
  if (bytes > total) return megabytes
  const share = bytes / total
  const bar = '#'.repeat(Math.round(share * barWidth)).padEnd(barWidth, '.')
  return `[${bar}] ${String(Math.floor(share * 100)).padStart(3)} % ${megabytes}`
}
