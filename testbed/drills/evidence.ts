/** The files of one drill. They are written as it runs, so that a drill that hangs or is killed leaves them too. */
import { createWriteStream, rmSync, type WriteStream } from 'node:fs'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { copyLogs, evidenceDirectory } from '../helpers/evidence.ts'
import type { Metrics } from './exposition.ts'
import type { Check } from './scenario.ts'
import type { Scrape } from './scrape.ts'
import { formatChecks, formatRow, header, type Row } from './timeline.ts'

export class Evidence {
  readonly #directory: string
  readonly #files = new Map<string, WriteStream>()
  readonly #lastScrapes = new Map<string, Metrics>()

  constructor(drill: string) {
    this.#directory = evidenceDirectory(`drill-${drill}`)
    this.#append('timeline.txt', [`+0 s is ${new Date().toISOString()}`, header()])
  }

  get exporterLog(): string {
    return join(this.#directory, 'exporter.log')
  }

  addRow(row: Row): void {
    this.#append('timeline.txt', [formatRow(row)])
  }

  /** Writes the series that differ from the last scrape, each with its time, so that `grep` shows a series' history. */
  addScrape(atMs: number, { tookMs, metrics, error }: Scrape, file = 'scrapes.txt'): void {
    const lines = [`# scrape of ${tookMs.toFixed(0)} ms${error === undefined ? '' : ` failed: ${error}`}`]
    if (metrics !== undefined) {
      const [before, now] = [this.#lastScrapes.get(file)?.exposition.series, metrics.exposition.series]
      for (const [key, { value }] of now) if (!Object.is(before?.get(key)?.value, value)) lines.push(`${key} ${value}`)
      for (const key of before?.keys() ?? []) if (!now.has(key)) lines.push(`${key} absent`)
      this.#lastScrapes.set(file, metrics)
    }
    const time = `+${(atMs / 1000).toFixed(2)} s`
    this.#append(
      file,
      lines.map((line) => `${time} ${line}`),
    )
  }

  /** After a failure, adds the servers' logs and returns the directory. Otherwise removes it. */
  async close(checks: readonly Check[], clusterDirectory: string): Promise<string | undefined> {
    this.#append('timeline.txt', ['', ...formatChecks(checks)])
    await Promise.all([...this.#files.values()].map((file) => finished(file.end())))
    if (checks.every(({ ok }) => ok) && process.env['KEEP_TESTBED'] !== '1') {
      rmSync(this.#directory, { recursive: true })
      return undefined
    }
    copyLogs(clusterDirectory, join(this.#directory, 'servers'))
    return this.#directory
  }

  #append(name: string, lines: readonly string[]): void {
    const file = this.#files.get(name) ?? createWriteStream(join(this.#directory, name))
    this.#files.set(name, file)
    if (!file.writableEnded) file.write(`${lines.join('\n')}\n`)
  }
}
