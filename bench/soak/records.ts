/** The file into which a soak writes as it goes, so that a run that has not ended can be judged too. */
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Probed } from '../probe.ts'
import type { StateSizes } from './state-sizes.ts'

export interface Sample extends Probed {
  /** `renewed`: taken at the end, after every cluster was replaced by one without a history. */
  readonly kind: 'sample' | 'renewed'
  readonly rssBytes: number
  readonly openFiles: number
  /**
   * The sizes of the state files of the clusters that are watched now. The file of a removed cluster stays on the disk,
   * and is not counted.
   */
  readonly state: StateSizes
  readonly cpuSeconds: number
  readonly load: number
  /** How often each thing has been done so far, such as `faults` and `scrapes`. */
  readonly counts: Readonly<Record<string, number>>
}

export interface Finding {
  readonly kind: 'finding'
  readonly text: string
}

/** The text of a finding that nothing excuses. */
export const hasExited = 'the exporter has exited'

/** For `ms` before this record, the fake clusters did not respond, or a heap snapshot stopped the exporter. */
export interface Stall {
  readonly kind: 'stall'
  readonly ms: number
}

export type Entry = Sample | Finding | Stall
export type SoakRecord = Entry & { readonly seconds: number }

const fileIn = (directory: string): string => join(directory, 'records.jsonl')

export function appendRecord(directory: string, record: SoakRecord): void {
  appendFileSync(fileIn(directory), `${JSON.stringify(record)}\n`)
}

export function readRecords(directory: string): readonly SoakRecord[] {
  const lines = readFileSync(fileIn(directory), 'utf8').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line) as SoakRecord)
}
