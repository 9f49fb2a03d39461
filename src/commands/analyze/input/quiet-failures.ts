/**
 * Finds the failures that Kafka logs at INFO, as it does when it refuses a client or a server. Only repeated ones are
 * reported.
 */
import type { ErrorLine, ReadLine } from '../../../collect/logs/parse/parser.ts'
import type { LoggedError } from '../../../model/facts/log-errors.ts'

const messageStart = /(?<=^|[\]:-] |INFO )Failed [a-z]/
/**
 * A controller's refusal to register a server. The exceptions that are left out are routine: a server tries a standby
 * controller, or restarts before its old session has expired.
 */
const refusedRegistration = /register(?:Broker|Controller): (?:event )?failed with (?!NotController|DuplicateBroker)/
/** A file that was already gone. A healthy broker logs this for each segment that it compacts or deletes. */
const routine = /^Failed to delete .* because it does not exist/
const loggerAtEnd = / \([\w.$]{1,200}\)$/

/**
 * If the line reports a failure at INFO, returns it as a warning without an exception, so that it is counted like the
 * errors.
 */
export function quietFailureIn({ level, text, at, line, source, component }: ReadLine): ErrorLine | undefined {
  if (level !== 'info' || component === 'exporter' || !text.includes('ailed ')) return undefined
  const start = Math.max(text.search(messageStart), text.search(refusedRegistration))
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
