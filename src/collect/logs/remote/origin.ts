/** What the readers of remote logs have in common. */
import type { Logs } from '../../../model/facts/logs.ts'

/** News from one origin, dated by the exporter's clock. `newest` has only the events that were not passed on before. */
export interface LogsUpdate extends Pick<Logs, 'files' | 'lines' | 'events' | 'newest' | 'errors'> {
  /** The counters start again when this changes. */
  readonly run: string
  /** This happened before the exporter looked, or has been counted already. It can explain an exit, but is no news. */
  readonly isPast: boolean
}

export interface OriginSink {
  take(update: LogsUpdate): void
  /** `reason` is shown to the user. */
  fail(reason: string): void
}

/** For sidecars, and for pods. */
export const maxOrigins = 500
