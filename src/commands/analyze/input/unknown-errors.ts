/** Counts the error and fatal lines by file and kind, within a fixed memory limit. */
import { ErrorSeries, kindOf } from '../../../collect/logs/parse/error-series.ts'
import { isRoutine } from '../../../collect/logs/parse/routine-errors.ts'
import { owned } from '../../../collect/logs/parse/owned.ts'
import type { ErrorLine } from '../../../collect/logs/parse/parser.ts'
import type { LoggedError } from '../../../model/facts/log-errors.ts'
import type { AnalyzeOptions } from '../options.ts'
import type { LogFileFacts } from '../parsed-logs.ts'

export interface CountedError extends LoggedError {
  /**
   * True if this entry counts the lines of all kinds that exceeded `maxSeries`. Only its first line is known to be of
   * `kind`.
   */
  readonly isOverflow: boolean
  readonly isKraftNode: boolean
}

const maxSeries = 5_000

export class UnknownErrors {
  readonly #series = new Map<string, { readonly series: ErrorSeries; readonly isOverflow: boolean }>()
  readonly #counts = new Map<string, number>()
  readonly #from: number
  readonly #to: number

  constructor({ from = -Infinity, to = Infinity }: Pick<AnalyzeOptions, 'from' | 'to'>) {
    this.#from = from
    this.#to = to
  }

  add(file: string, line: ErrorLine): void {
    const { at } = line
    // Skip a line without a timestamp. Such a line already marks the report as incomplete.
    if (at === undefined) return
    // Lines outside the requested range are counted separately and not dropped, because a correction of the file's time
    // zone may move them into the range.
    const side = at < this.#from ? 'before' : at > this.#to ? 'after' : 'within'
    // `maxSeries` applies separately to each combination of these properties, so that a flood of errors leaves room for
    // a fatal line.
    const share = [side, line.level, line.rule === undefined, isRoutine(line)].join(' ')
    const used = this.#counts.get(share) ?? 0
    const ownKey = `${file} ${share} ${kindOf(line)}`
    const isOverflow = used >= maxSeries && !this.#series.has(ownKey)
    const key = isOverflow ? `${file} ${share}` : ownKey
    const known = this.#series.get(key)
    if (known !== undefined) {
      known.series.add(line, at)
      return
    }
    this.#series.set(owned(key), { series: new ErrorSeries(file, line, at), isOverflow })
    this.#counts.set(share, used + 1)
  }

  /** The errors of these files that overlap the requested range, with corrected times, the earliest first. */
  of(files: readonly LogFileFacts[]): CountedError[] {
    const byName = new Map(files.map((facts) => [facts.file, facts]))
    return [...this.#series.values()]
      .flatMap(({ series: { error }, isOverflow }) => {
        const facts = byName.get(error.file)
        if (facts === undefined) return []
        const { shiftMs, myid, node, roles } = facts
        const self = error.self ?? (error.component === 'zookeeper' ? myid : node)
        const times = { firstAt: error.firstAt + shiftMs, lastAt: error.lastAt + shiftMs }
        return { ...error, ...times, self, isKraftNode: roles.includes('kraft'), isOverflow }
      })
      .filter(({ firstAt, lastAt }) => firstAt <= this.#to && lastAt >= this.#from)
      .sort((a, b) => a.firstAt - b.firstAt)
  }
}
