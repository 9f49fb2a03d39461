/** Counts the error lines of one kind, and decides whether they keep repeating. Shared by the exporter and `analyze`. */
import { maxPauseMs, type ErrorQuote, type LoggedError } from '../../../model/facts/log-errors.ts'
import { owned, quotable, quotableChain } from './owned.ts'
import type { ErrorLine } from './parser.ts'
import type { Writable } from '../rules/line-pattern.ts'
import { isRoutine } from './routine-errors.ts'

/**
 * Lines this close together count as one occurrence of the error (an "occasion"), because one failure is often logged
 * for each partition or request.
 */
const occasionMs = 10_000
/**
 * The number of occasions without a pause after which an error counts as repeating. That many occasions take at least
 * 30 s, or 2 minutes for a routine error.
 */
const minOccasions = (error: LoggedError): number => (error.isRoutine ? 13 : 4)

const maxKindLength = 120

export class ErrorSeries {
  readonly #error: Writable<LoggedError>
  #occasions = 1
  #occasionAt: number

  constructor(file: string, first: ErrorLine, at: number, earlierAt?: number) {
    const { line, component, self, level, rule } = first
    const quote = quoteOf(first)
    this.#occasionAt = at
    this.#error = {
      ...quote,
      // Derive the kind from the redacted quote, so that it contains no secret either.
      kind: owned(kindOf({ ...first, ...quote })),
      file,
      line,
      component,
      self,
      level,
      rule: rule && { event: rule.event, severity: rule.severity, meaning: rule.meaning },
      isRoutine: isRoutine(first),
      isRepeating: false,
      count: 1,
      firstAt: at,
      lastAt: at,
      ...(earlierAt !== undefined && { earlierAt }),
    }
  }

  /** Changes with each `add`, so copy it before keeping it. */
  get error(): LoggedError {
    return this.#error
  }

  /** Replaces the quote of the first line. */
  quote(line: ErrorLine): void {
    Object.assign(this.#error, quoteOf(line))
  }

  /** Whether the error had stopped before a line with this time. */
  hasStoppedBy(at: number): boolean {
    return at - this.#error.lastAt > maxPauseMs(this.#error)
  }

  add(line: ErrorLine, at: number): void {
    const error = this.#error
    if (this.hasStoppedBy(at)) this.#occasions = 0
    if (at - this.#occasionAt >= occasionMs) {
      this.#occasions++
      this.#occasionAt = at
    }
    error.count++
    error.isRepeating ||= this.#occasions >= minOccasions(error)
    error.lastAt = Math.max(error.lastAt, at)
    // Quote the earliest line, which may be read later, because logs may have been concatenated in any order.
    if (at < error.firstAt) Object.assign(error, quoteOf(line), { line: line.line, firstAt: at })
  }
}

/** A word with a digit, such as an id, an address, a partition or a segment's path. */
const variablePart = /(?<![\w./:-])[A-Za-z_./:-]*\d[\w./:-]*/g

/**
 * The key that groups error lines into a series. It leaves out the parts that vary between lines, such as ids and
 * addresses.
 */
export function kindOf(line: ErrorLine): string {
  const words = line.message.slice(0, 2 * maxKindLength).replace(variablePart, '#')
  // Use only the exceptions' class names, because their messages often contain names that a client chose.
  const classes = [line.exception, line.rootCause].map((text) => /^[\w.$]{0,200}/.exec(text ?? '')?.[0])
  return [line.level, line.rule?.event, isRoutine(line), words.slice(0, maxKindLength), ...classes].join(' ')
}

function quoteOf({ message, exception, middleCauses = [], rootCause }: ErrorLine): ErrorQuote {
  // Without a separate exception, the chain begins with the message, because in the JVM's own output the message is the
  // exception.
  const [first = '', ...causes] = quotableChain(message, [exception ?? message, ...middleCauses, rootCause ?? ''])
  return {
    message: quotable(
      exception === undefined && rootCause !== undefined ? first : message.replaceAll('\t', ' ').trim(),
    ),
    exception: exception && first,
    middleCauses: middleCauses.length === 0 ? undefined : causes.slice(0, -1),
    rootCause: rootCause && causes.at(-1),
  }
}
