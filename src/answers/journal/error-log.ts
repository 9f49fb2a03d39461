/** Logs unexpected exceptions with a rate limit, because a bug in a verdict throws several times a second. */
import type { Logger } from './logger.ts'

/** Each message is logged at most once in this time. */
const minGapMs = 60_000

export type ErrorLog = (message: string, error: unknown, fields?: Readonly<Record<string, string>>) => void

/** `message` must be a constant. The field `suppressed` counts the lines that were left out since the last one. */
export function errorLog(logger: Logger, now: () => number = () => performance.now()): ErrorLog {
  const logged = new Map<string, { readonly at: number; suppressed: number }>()
  return (message, error, fields = {}) => {
    const key = [message, ...Object.values(fields)].join()
    const last = logged.get(key)
    if (last !== undefined && now() - last.at < minGapMs) {
      last.suppressed++
      return
    }
    logged.set(key, { at: now(), suppressed: 0 })
    const suppressed = last?.suppressed ?? 0
    logger.error({ ...fields, detail: String(error), ...(suppressed > 0 && { suppressed }) }, message)
  }
}
