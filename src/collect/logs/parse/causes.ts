/** Finds the `Caused by` lines of a stack trace that is not written line by line, and bounds their number. */
import { concernsSecret } from '../../../model/text/log-secrets.ts'

/**
 * The most `Caused by` lines that are kept. In a longer chain the outer ones are dropped, because they are only
 * wrappers.
 */
export const maxCauses = 4
const maxCauseLength = 8_192
const maxDepth = 20

/**
 * Appends a cause to the chain, within `maxCauses`. The newest cause is always kept. The one before it is dropped if
 * the exception that wraps it already ends with its text.
 */
export function withCause(causes: readonly string[], cause: string, exception = ''): readonly string[] {
  const isRepeated = (causes.at(-2) ?? exception).endsWith(causes.at(-1) ?? '')
  const all = [...(isRepeated ? causes.slice(0, -1) : causes), cause.slice(0, maxCauseLength)]
  if (all.length <= maxCauses) return all
  // Drop the outermost cause, unless it names a secret. Without that cause, the secret's value in the later causes
  // would not be redacted.
  return all.toSpliced(concernsSecret(all[0] ?? '') ? 1 : 0, 1)
}

/**
 * The start of a `Caused by` line. A log shipper that joins a stack trace into one line writes the line breaks as
 * escapes, such as `#012`.
 */
const causedBy = /(?:\n|\\n|#012)Caused by: /
const lineEnd = /[\r\n]|\\[rn]|#01[25]/

export function causesInText(trace: string): readonly string[] {
  const [, ...causes] = trace.split(causedBy, maxDepth)
  return causes.map((cause) => cause.split(lineEnd, 1)[0] ?? '')
}

/**
 * The causes of an exception in Log4j's JsonLayout, which nests them: `{"name": "...", "message": "...", "cause":
 * {...}}`.
 */
export function causesInObject(thrown: object, depth = 0): readonly string[] {
  const cause = 'cause' in thrown ? thrown.cause : undefined
  if (typeof cause !== 'object' || cause === null || depth >= maxDepth) return []
  const { name, message } = cause as Readonly<Record<string, unknown>>
  const text = [name, message].filter((part) => typeof part === 'string').join(': ')
  return [...text.split(/[\r\n]/, 1), ...causesInObject(cause, depth + 1)]
}
