/**
 * The state file's part for the record of downtime: a first row with its times, then rows of failures, subjects and
 * periods. The file is written and read row by row, so no list is in one row as a whole.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import {
  downtimeKinds,
  subjectOf,
  type BrokerFailure,
  type DowntimePeriod,
  type DowntimeRecord,
} from '../../engine/records/downtime.ts'
import { confirmations } from '../../engine/records/failovers.ts'
import { amount, objectOf, savedTime as time } from '../../model/helpers/schemas.ts'

const maxNamesInRow = 1_000
/** How far the record can be ahead of the file's time, after the clock was set back by too little to notice. */
const maxAheadMs = 60_000
/** Far more than the partitions of any cluster take. */
const maxKeyBytes = 64 * 1024 * 1024

/** The differences between the keys repeat, so they compress to a byte or less each. */
const keysText = memoize((keys: Float64Array): string =>
  deflateRawSync(keys.map((key, i) => key - (keys[i - 1] ?? 0)).join(), { level: 1 }).toString('base64'),
)

function keysOf(text: string): Float64Array {
  const differences = inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: maxKeyBytes }).toString()
  if (!/^[\d,]+$/.test(differences)) throw new Error('the keys are not numbers')
  let key = 0
  return Float64Array.from(JSON.parse(`[${differences}]`) as number[], (difference) => (key += difference))
}

const head = z.object({ keptFrom: time, knownAt: time, judgedAt: time, fingerprint: z.number() })

const rows = arrayOf(
  z.union([
    z.object({ names: arrayOf(z.string()), internal: arrayOf(amount) }),
    objectOf<Omit<DowntimePeriod, 'keys'> & { keys: string }>({
      kind: z.enum(downtimeKinds),
      from: time,
      until: time.optional(),
      keys: z.string(),
      brokers: arrayOf(z.number()),
      restsOn: arrayOf(amount),
      ofUsers: amount,
      allOfUsers: amount,
    }),
    objectOf<BrokerFailure>({
      id: amount,
      broker: z.number(),
      from: time,
      lostAt: time,
      confirmation: z.enum(confirmations),
      hadNoWitness: z.boolean().optional(),
      decidedAt: time.optional(),
    }),
  ]),
)

export function* downtimeRows(record: DowntimeRecord): Generator<object> {
  const { keptFrom, knownAt, judgedAt, fingerprint, subjects, closed, open, failures } = record
  yield { keptFrom, knownAt, judgedAt, fingerprint }
  yield* failures
  for (let i = 0; i < subjects.length; i += maxNamesInRow) {
    const some = subjects.slice(i, i + maxNamesInRow)
    yield { names: some.map(({ name }) => name), internal: some.flatMap(({ isInternal }, j) => (isInternal ? j : [])) }
  }
  for (const period of [...closed, ...open]) yield { ...period, keys: keysText(period.keys) }
}

/** undefined if the part is missing or invalid. The rest of the file is still used then. */
export function downtimeOf(part: unknown, writtenAt: number): DowntimeRecord | undefined {
  try {
    const [first, ...others] = z.array(z.unknown()).parse(part)
    const times = head.parse(first)
    // The record's time never goes back, so a time in the future would stop it.
    if (Math.max(times.keptFrom, times.knownAt, times.judgedAt) > writtenAt + maxAheadMs) return undefined
    const found = rows.parse(others)
    const subjects = found.flatMap((row) =>
      'names' in row ? row.names.map((name, i) => ({ name, isInternal: row.internal.includes(i) })) : [],
    )
    const periods = found.flatMap((row) => ('keys' in row ? { ...row, keys: keysOf(row.keys) } : []))
    if (!periods.every(({ keys }) => subjectOf(keys.at(-1) ?? Infinity) < subjects.length)) return undefined
    return {
      ...times,
      subjects,
      open: periods.filter(({ until }) => until === undefined),
      closed: periods.filter(({ until }) => until !== undefined),
      failures: found.filter((row) => 'broker' in row),
    }
  } catch {
    return undefined
  }
}
