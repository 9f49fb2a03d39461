/** What a sidecar serves. A later release may add fields and events to this version. */
import type { Logs } from './logs.ts'

export const sidecarVersion = 1
export const sidecarPort = 10_310
export const sidecarPath = '/api/v1/logs'
/** A request with a current cursor is answered at the next event or error, or else after this time. */
export const maxHoldMs = 5_000

/** For one page. */
export const pageLimits = { files: 100, newest: 100, older: 100, errors: 60, bytes: 2 ** 20 } as const

/** The counters are those of the sidecar's run. `newest` has only the events after the request's cursor. */
export interface SidecarPage extends Required<Pick<Logs, 'files' | 'lines' | 'events' | 'newest' | 'errors'>> {
  readonly version: typeof sidecarVersion
  /** Apart from `errors`, where an exporter before 1.6.0 would reject their level. Older sidecars send none. */
  readonly warnings?: Logs['errors'] | undefined
  /** Differs for each start of a sidecar. */
  readonly run: string
  /** The next request passes it as `after`, together with `run`. */
  readonly cursor: number
  /** The sidecar's clock, in Unix ms. */
  readonly now: number
  readonly uptimeMs: number
  /** Each run reads the files from their beginning, so its first counts may be those of the run before it. */
  readonly rereads: boolean
}
