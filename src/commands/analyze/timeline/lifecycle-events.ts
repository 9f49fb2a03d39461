/** The events that mark the start and the shutdown of a Kafka or ZooKeeper process. */
import { firstLineOfFailedStart, isFatalEvent, lastLineOfFailedStart } from '../../../model/facts/exit-lines.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'

export const shutdownEvents: ReadonlySet<string> = new Set([
  'kafka_signal',
  'kafka_shutting_down',
  'kafka_controlled_shutdown_begin',
])

/** The very first line that a process logs. */
export const firstLineEvents: ReadonlySet<string> = new Set(['kafka_process', 'zk_process'])

export const startEvents: ReadonlySet<string> = new Set([
  ...firstLineEvents,
  'kafka_starting',
  'kraft_controller_starting',
  'zk_started',
])

/** The process has finished starting up and is serving. */
export const readyEvents: ReadonlySet<string> = new Set([
  'kafka_started',
  'kafka_broker_registered',
  'zk_following',
  'zk_leading',
  'zk_observing',
])

/** Whether the line's own words show that a start failed, even if no line announced that start. */
export const isFailedStartLine = (event: LogEvent): boolean =>
  isFatalEvent(event) && (firstLineOfFailedStart.test(event.text) || event.text.startsWith(lastLineOfFailedStart))
