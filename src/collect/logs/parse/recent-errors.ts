/** Keeps the recent errors of each followed file, within a fixed memory limit. */
import { maxPauseMs, type LoggedError } from '../../../model/facts/log-errors.ts'
import { owned } from './owned.ts'
import type { ErrorLine } from './parser.ts'
import { ErrorSeries, kindOf } from './error-series.ts'

const maxKindsPerShelf = 20
/**
 * The most shelves that are kept. A shelf holds the errors of one file and level. A limit is needed, because a glob
 * over dated file names keeps matching new paths.
 */
const maxShelves = 200

/** The error series of one file and level, by kind. The least recently logged comes first. */
type Shelf = Map<string, ErrorSeries>

export class RecentErrors {
  /**
   * One shelf for each file and level, so that a flood of errors pushes out neither a fatal line nor the errors of
   * another server.
   */
  readonly #shelves = new Map<string, Shelf>()
  /** The newest line of each series. Only a snapshot quotes it, because redacting every line of a flood is costly. */
  readonly #unquoted = new Map<ErrorSeries, ErrorLine>()
  #all: readonly LoggedError[] | undefined

  add(file: string, line: ErrorLine, at: number): void {
    this.#all = undefined
    const shelf = this.#shelfOf(`${line.level} ${file}`)
    const kind = kindOf(line)
    const known = shelf.get(kind)
    shelf.delete(kind)
    if (shelf.size >= maxKindsPerShelf) shelf.delete(kindToEvict(shelf))
    const continues = known !== undefined && !known.hasStoppedBy(at)
    if (continues) {
      known.add(line, at)
      this.#unquoted.set(known, line)
    }
    shelf.set(owned(kind), continues ? known : new ErrorSeries(file, line, at, known?.error.lastAt))
  }

  /** An immutable snapshot, the earliest first. It is the same object until a line is added. */
  get all(): readonly LoggedError[] {
    for (const [series, line] of this.#unquoted) series.quote(line)
    this.#unquoted.clear()
    this.#all ??= [...this.#shelves.values()]
      .flatMap((shelf) => [...shelf.values()].map(({ error }) => ({ ...error })))
      .sort((a, b) => a.firstAt - b.firstAt || a.line - b.line)
    return this.#all
  }

  #shelfOf(key: string): Shelf {
    const shelf = this.#shelves.get(key) ?? new Map<string, ErrorSeries>()
    this.#shelves.delete(key)
    if (this.#shelves.size >= maxShelves) this.#shelves.delete(this.#shelves.keys().next().value ?? '')
    this.#shelves.set(key, shelf)
    return shelf
  }
}

/**
 * The kind to drop from a full shelf: the least recently logged one. For a kind with several lines, the time at which
 * it would count as stopped is used in place of its last line's time, so that it outlasts a flood of single lines.
 */
function kindToEvict(shelf: Shelf): string {
  let least = { kind: '', until: Infinity }
  for (const [kind, { error }] of shelf) {
    const until = error.lastAt + (error.count > 1 ? maxPauseMs(error) : 0)
    if (until < least.until) least = { kind, until }
  }
  return least.kind
}
