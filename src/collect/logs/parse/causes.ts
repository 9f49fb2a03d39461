/** Finds the `Caused by` lines of a stack trace that is not written line by line, and bounds their number. */
import { concernsSecret } from '../../../model/text/log-secrets.ts'

/** The outer exceptions of a longer chain are wrappers. */
export const maxCauses = 4
const maxCauseLength = 8_192
const maxDepth = 20

/** The last cause always stays. An earlier one is left out if its wrapper repeats it. */
export function withCause(causes: readonly string[], cause: string, exception = ''): readonly string[] {
  const isRepeated = (causes.at(-2) ?? exception).endsWith(causes.at(-1) ?? '')
  const all = [...(isRepeated ? causes.slice(0, -1) : causes), cause.slice(0, maxCauseLength)]
  if (all.length <= maxCauses) return all
  // Without the exception that names a secret, its causes would show the value.
  return all.toSpliced(concernsSecret(all[0] ?? '') ? 1 : 0, 1)
}

/** A log shipper that joins the lines escapes their ends. */
const causedBy = /(?:\n|\\n|#012)Caused by: /
const lineEnd = /[\r\n]|\\[rn]|#01[25]/

export function causesInText(trace: string): readonly string[] {
  const [, ...causes] = trace.split(causedBy, maxDepth)
  return causes.map((cause) => cause.split(lineEnd, 1)[0] ?? '')
}

/** Log4j's JsonLayout nests them: `{"name": "...", "message": "...", "cause": {...}}`. */
export function causesInObject(thrown: object, depth = 0): readonly string[] {
  const cause = 'cause' in thrown ? thrown.cause : undefined
  if (typeof cause !== 'object' || cause === null || depth >= maxDepth) return []
  const { name, message } = cause as Readonly<Record<string, unknown>>
  const text = [name, message].filter((part) => typeof part === 'string').join(': ')
  return [...text.split(/[\r\n]/, 1), ...causesInObject(cause, depth + 1)]
}
