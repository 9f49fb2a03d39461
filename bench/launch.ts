/** Launches an exporter whose cost is measured. */
import { devNull } from 'node:os'
import { Exporter, type LaunchOptions } from '../testbed/exporter/exporter.ts'

/** Launches an exporter and discards its output, because reading it would take CPU time from the measurement. */
export function launchMeasured(flags: readonly string[], options: LaunchOptions = {}): Promise<Exporter> {
  return Exporter.launch(flags, { name: 'kafka-ha-exporter', output: devNull, ...options })
}
