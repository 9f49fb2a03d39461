/** Describes a logged error. Where the error's name says little, the text quotes the exception. */
import { exitCauseText } from '../../../answers/incidents/exit-cause-text.ts'
import { type ServerExit } from '../../../engine/subjects/brokers/exit-causes.ts'
import { messageOf } from '../../../engine/subjects/brokers/exit-quotes.ts'
import type { TimedEvent } from '../parsed-logs.ts'

/** The first exception for which Kafka took a log directory offline. */
export function directoryExceptionIn(lines: readonly TimedEvent[]): string | undefined {
  const error = lines.find(({ event, fields }) => event === 'kafka_logdir_error' && fields.reason !== undefined)
  return error && messageOf({ ...error, text: error.fields.reason ?? '' })
}

/**
 * Describes an exit cause. For a failed log directory it quotes the exception: any IOException fails a directory, so
 * only the exception shows whether the disk is at fault.
 */
export function describeExitCause({ cause, detail }: ServerExit, lines: readonly TimedEvent[]): string {
  const exception = cause === 'disk_failed' ? directoryExceptionIn(lines) : undefined
  if (exception === undefined) return exitCauseText[cause](detail)
  return exitCauseText[cause](exception.includes(detail) ? exception : `${detail}: ${exception}`)
}
