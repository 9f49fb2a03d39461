/** The verdict on a log directory that needs attention. */
import type { DiskForecast } from '../disks/forecast.ts'

/** A log directory that is offline, full or filling up. For a broker that is down, this is the last known state. */
export interface DiskProblem {
  readonly broker: number
  readonly path: string
  /**
   * `failed`: Kafka took the directory offline although it was not full. `full`: almost no space was left when the
   * directory went offline or its broker exited.
   */
  readonly state: 'failed' | 'full' | 'filling'
  /** The first exception that the broker logged for the directory, fit for display. */
  readonly error?: string | undefined
  readonly usableBytes: number | undefined
  readonly totalBytes: number | undefined
  /** Little space is left, whatever the trend. */
  readonly isNearlyFull?: boolean
  /** For an offline directory or a broker that is down, the last forecast. It shows what has filled the volume. */
  readonly forecast?: DiskForecast | undefined
  /** When the volume will be full (Unix ms). Set only while it is filling up under a running broker. */
  readonly fullAt?: number | undefined
  /**
   * The time (Unix ms) at which the broker's log directories were last polled. Set only if the broker is down and all
   * its log directories are full or failed.
   */
  readonly brokerExitAt?: number | undefined
}
