/**
 * Selects and describes the failures that were logged repeatedly at INFO (input/quiet-failures.ts) and that no rule
 * recognizes.
 */
import { thousands } from '../../../model/text/text.ts'
import type { InputReading } from '../input/record.ts'
import type { ProofLine } from '../timeline/types.ts'

export interface RepeatedFailure extends ProofLine {
  /** A sentence without its full stop. */
  readonly meaning: string
  readonly count: number
}

const minCount = 3
const maxShown = 3

/** Kafka logs a refused client or server only at INFO, whereas most other failures at INFO are retried and pass. */
const isRefusal = ({ text }: ProofLine): boolean => /^(?:Failed (?:re-)?authentication|register)/.test(text)

/** The first line of each kind. Refusals come first, and then the most frequent kinds. */
export function repeatedFailuresOf({ quietFailures, record }: InputReading): readonly RepeatedFailure[] {
  const frequent = quietFailures.filter(({ count, isOverflow }) => count >= minCount && !isOverflow)
  if (frequent.length === 0) return []
  const lines = new Set(frequent.map(({ line }) => line))
  const known = new Set(record.events.flatMap(({ file, line }) => (lines.has(line) ? `${line} ${file}` : [])))
  const unknown = frequent.filter(({ file, line }) => !known.has(`${line} ${file}`))
  return [...Map.groupBy(unknown, ({ kind }) => kind).values()]
    .flatMap((same) => {
      const count = same.reduce((sum, failure) => sum + failure.count, 0)
      const meaning = `A failure was logged ${thousands(count)} times`
      return same
        .slice(0, 1)
        .map(({ file, line, firstAt: at, message: text }) => ({ file, line, at, text, count, meaning }))
    })
    .sort((a, b) => Number(isRefusal(b)) - Number(isRefusal(a)) || b.count - a.count)
    .slice(0, maxShown)
}
