/** Checks that the exporter has read every byte of the servers' logs exactly once, across all log4j rotations. */
import { readdirSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { logFilesOf } from '../servers/log-files.ts'
import type { Cluster } from '../types.ts'
import type { Moment } from './scenario.ts'

/** The total size and number of a log file and its rotated copies. Both only grow. */
interface Extent {
  readonly bytes: number
  readonly generations: number
}

function extentOf(file: string): Extent {
  const isLogOrRotation = (name: string): boolean =>
    name === basename(file) || /^\.\d+$/.test(name.slice(basename(file).length))
  const names = readdirSync(dirname(file)).filter((name) => name.startsWith(basename(file)) && isLogOrRotation(name))
  const sizes = names.map((name) => statSync(join(dirname(file), name), { throwIfNoEntry: false })?.size ?? 0)
  return { bytes: sizes.reduce((sum, size) => sum + size, 0), generations: sizes.length }
}

/** Repeats until two measurements agree, because a concurrent rotation can hide a file or show it twice. */
function settledExtentOf(file: string): Extent {
  let before = extentOf(file)
  for (let attempts = 0; attempts < 20; attempts++) {
    const after = extentOf(file)
    if (after.bytes === before.bytes && after.generations === before.generations) return after
    before = after
  }
  throw new Error(`${file} changes faster than it can be measured`)
}

export class LogFiles {
  readonly #files: readonly string[]
  /**
   * The logs' sizes and file counts before the exporter started (`#first`) and after it had opened every file
   * (`#last`). The exporter began reading at some point between the two.
   */
  #first: ReadonlyMap<string, Extent> | undefined
  #last: ReadonlyMap<string, Extent> | undefined
  /** The logs' sizes and file counts at the last call of `mark`. */
  #marked: ReadonlyMap<string, Extent> | undefined

  constructor(cluster: Cluster) {
    const { kafka, zookeeper } = logFilesOf(cluster)
    this.#files = [...kafka, ...zookeeper]
  }

  begin(): void {
    this.#first = this.#extents()
    this.#last = undefined
  }

  step({ cause, metrics }: Moment): void {
    if (cause !== 'scrape' || metrics === undefined || this.#last !== undefined) return
    if (this.#files.every((file) => metrics.value('kafka_ha_log_file_up', { file }) === 1)) this.#last = this.#extents()
  }

  /** The exporter has to read at least what has been written until now. */
  mark(): void {
    this.#marked = this.#extents()
  }

  /**
   * Lists the exporter's counters that are outside a range. It is a range because servers keep writing (ZooKeeper 3.5
   * logs every probe): the exporter must have read at least what was written at `mark`, and at most what is written now.
   */
  misread({ metrics }: Pick<Moment, 'metrics'>): readonly string[] {
    const shown = (family: string, file: string): number =>
      metrics?.value(`kafka_ha_log_${family}_total`, { file }) ?? 0
    return [...this.#extents()].flatMap(([file, { bytes, generations }]) => {
      const [first, last, marked] = [this.#first?.get(file), this.#last?.get(file), this.#marked?.get(file)]
      if (first === undefined || last === undefined || marked === undefined) return [`${file} was never open`]
      const isWithin = (value: number, from: number, to: number): boolean => value >= from && value <= to
      const [read, rotations] = [shown('bytes', file), shown('rotations', file)]
      const lines: string[] = []
      if (!isWithin(read, marked.bytes - last.bytes, bytes - first.bytes))
        lines.push(`${file}: ${read} bytes read of ${marked.bytes - last.bytes} to ${bytes - first.bytes} written`)
      if (!isWithin(rotations, marked.generations - last.generations, generations - first.generations))
        lines.push(`${file}: ${rotations} rotations counted, ${generations - last.generations} happened`)
      if (shown('truncations', file) > 0) lines.push(`${file}: truncations counted, none happened`)
      return lines
    })
  }

  #extents(): ReadonlyMap<string, Extent> {
    return new Map(this.#files.map((file) => [file, settledExtentOf(file)]))
  }
}
