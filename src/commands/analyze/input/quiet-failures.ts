/** Finds the failures that Kafka logs at INFO, as it does when it refuses a client. Only repeated ones are reported. */
import type { ErrorLine, ReadLine } from '../../../collect/logs/parse/parser.ts'
import type { LoggedError } from '../../../model/facts/log-errors.ts'

const messageStart = /(?<=^|[\]:-] |INFO )Failed [a-z]/
/** A file that was already gone. A healthy broker logs this for each segment that it compacts or deletes. */
const routine = /^Failed to delete .* because it does not exist/
const loggerAtEnd = / \([\w.$]{1,200}\)$/

/**
 * If the line reports a failure at INFO, returns it as a warning without an exception, so that it is counted like the
 * errors.
 */
export function quietFailureIn({ level, text, at, line, source, component }: ReadLine): ErrorLine | undefined {
  if (level !== 'info' || component === 'exporter' || !text.includes('Failed ')) return undefined
  const start = text.search(messageStart)
  if (start < 0 || routine.test(text.slice(start))) return undefined
  const quote = { message: text.slice(start).replace(loggerAtEnd, ''), exception: undefined, rootCause: undefined }
  return { at, line, source, component, level: 'warn', isTimeless: false, rule: undefined, ...quote }
}

/**
 * Whether this is a failure that Kafka logged at INFO. `quietFailureIn` records those as warnings without an exception.
 * That identifies them, because the parser reports a real warning only if it has an exception.
 */
export const isQuietFailure = ({ level, exception, rootCause }: LoggedError): boolean =>
  level === 'warn' && exception === undefined && rootCause === undefined
