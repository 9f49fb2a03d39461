/**
 * Reads the state file's `topics` array, which holds nearly all of the file's bytes. Each topic is validated and copied
 * into typed arrays immediately, so that the partitions of a large cluster never exist as objects on the heap.
 */
import * as z from 'zod'
import type { IntLists } from '../../model/helpers/int-lists.ts'
import type { Layout } from '../../model/facts/topology.ts'
import type { Raised } from '../../engine/subjects/partitions/min-isr.ts'
import type { RowReader } from './file-reader.ts'
import { decodeTopicId, maxTime } from '../../model/helpers/schemas.ts'

/** A plain check instead of a zod array, for speed: a large cluster has a million of these values. */
const areNumbers = (value: unknown): boolean => Array.isArray(value) && value.every((item) => typeof item === 'number')
const lists = z.custom<number[][]>((value) => Array.isArray(value) && value.every(areNumbers))
/** One value per partition. An unknown value is null. */
const column = z.custom<(number | null)[]>(
  (value) => Array.isArray(value) && value.every((item) => item === null || typeof item === 'number'),
)
const times = column.refine(
  (values) => values.every((time) => Math.abs(time ?? 0) <= maxTime),
  'a time is out of range',
)

const columnNames = [
  'partition',
  'leader',
  'epoch',
  'state',
  'since',
  'unusableSince',
  'unwritableSince',
  'end',
] as const

export type ColumnName = (typeof columnNames)[number]

const topicRow = z
  .object({
    name: z.string(),
    id: z.string().optional(),
    internal: z.boolean(),
    // Older releases did not write the next three keys.
    minIsr: z.int().positive().optional(),
    uncleanElection: z.boolean().optional(),
    minIsrRaised: z.object({ from: z.int(), to: z.int(), replicas: z.int() }).optional(),
    replicas: lists,
    isr: lists,
    columns: z.object(
      Object.fromEntries(columnNames.map((name) => [name, (/since$/i.test(name) ? times : column).optional()])),
    ),
  })
  .refine(
    ({ replicas, isr }) => replicas.length === isr.length,
    'a topic has different numbers of replica lists and ISRs',
  )

/** Estimated heap bytes that a loaded topic takes, including what the verdicts build from it. */
const memoryCost = { topic: 256, partition: 64 }

export class TopicRows implements RowReader {
  /** Topic name -> min.insync.replicas. */
  readonly minIsr = new Map<string, number>()
  readonly minIsrRaised = new Map<string, Omit<Raised, 'since'>>()
  readonly uncleanTopics = new Set<string>()
  readonly #topics: Layout['topics'][number][] = []
  readonly #replicas = new ListColumn()
  readonly #isr = new ListColumn()
  readonly #columns = new Map(columnNames.map((name) => [name, new NumberColumn()]))
  #partitions = 0

  add(row: unknown): number {
    const { name, id, internal, replicas, isr, columns, minIsr, minIsrRaised, uncleanElection } = topicRow.parse(row)
    if (minIsr !== undefined) this.minIsr.set(name, minIsr)
    if (minIsrRaised !== undefined) this.minIsrRaised.set(name, minIsrRaised)
    if (uncleanElection === true) this.uncleanTopics.add(name)
    const [first, count] = [this.#partitions, isr.length]
    this.#topics.push({ name, id: decodeTopicId(id), internal, first, count })
    this.#partitions += count
    this.#replicas.add(replicas)
    this.#isr.add(isr)
    for (const [columnName, values] of this.#columns) {
      columns[columnName]?.slice(0, count).forEach((value, i) => values.set(first + i, value ?? Number.NaN))
    }
    return memoryCost.topic + name.length + (id?.length ?? 0) + count * memoryCost.partition
  }

  layout(): Layout {
    const topicOf = new Int32Array(this.#partitions)
    this.#topics.forEach(({ first, count }, topic) => topicOf.fill(topic, first, first + count))
    return { topics: this.#topics, topicOf, partition: new Int32Array(this.column('partition')) }
  }

  replicas(): IntLists {
    return this.#replicas.lists()
  }

  isr(): IntLists {
    return this.#isr.lists()
  }

  /** One value per partition, with `unknown` where the file has no value. */
  column(name: ColumnName, unknown = Number.NaN): Float64Array {
    const stored = this.#columns.get(name)
    const values = new Float64Array(this.#partitions)
    for (let row = 0; row < values.length; row++) {
      const value = stored?.get(row) ?? Number.NaN
      values[row] = Number.isNaN(value) ? unknown : value
    }
    return values
  }
}

/** A growable Float64Array in which unset elements are NaN. */
class NumberColumn {
  #values = new Float64Array(0)

  set(row: number, value: number): void {
    if (row >= this.#values.length) {
      const larger = new Float64Array(2 * (row + 1)).fill(Number.NaN)
      larger.set(this.#values)
      this.#values = larger
    }
    this.#values[row] = value
  }

  get(row: number): number {
    return this.#values[row] ?? Number.NaN
  }
}

/** A growable Int32Array. */
class IntColumn {
  #values = new Int32Array(1024)
  length = 0

  push(value: number): void {
    if (this.length === this.#values.length) {
      const larger = new Int32Array(2 * this.length)
      larger.set(this.#values)
      this.#values = larger
    }
    this.#values[this.length++] = value
  }

  values(): Int32Array {
    return this.#values.slice(0, this.length)
  }
}

class ListColumn {
  readonly #starts = new IntColumn()
  readonly #values = new IntColumn()

  constructor() {
    this.#starts.push(0)
  }

  add(rows: readonly (readonly number[])[]): void {
    for (const row of rows) {
      for (const value of row) this.#values.push(value)
      this.#starts.push(this.#values.length)
    }
  }

  lists(): IntLists {
    return { starts: this.#starts.values(), values: this.#values.values() }
  }
}
