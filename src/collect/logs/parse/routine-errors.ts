/** Decides which errors a healthy cluster logs too. These are quoted only if they last longer than a restart. */
import type { ErrorLine } from './parser.ts'

/** Routine errors that match no rule. Each entry has a part of the message and a part of the exception. */
const routineErrors: readonly (readonly [message: string, trace: string])[] = [
  // A broker asked a controller that is not active, as after each start and each election.
  ['Unexpected error handling request', 'NotControllerException'],
  // After a leader change, the retries of an idempotent producer arrive out of order, and it sends them again.
  ['Error processing append operation', 'OutOfOrderSequenceException'],
  // A tool, such as this exporter, asked a controller that had not loaded its metadata yet.
  ['Unexpected error handling request', '-to-controller communication is not supported'],
  // A group coordinator's partition moved during a write, as in each rolling restart.
  ['failed due to: For requests intended only for the leader', ''],
  ['Execution of FlushBatch failed', 'NotLeaderOrFollowerException'],
  // A starting controller waited for the quorum to elect a leader. It sends the request again.
  ['RegistrationResponseHandler: channel manager timed out', ''],
  // The active controller is shutting down.
  ['because the event queue is now closed', ''],
  // A producer was fenced, or its transaction timed out.
  ['Error processing append operation', 'InvalidProducerEpochException'],
  // A listener is being added, or the brokers differ on purpose.
  ['Listeners are not identical across brokers', ''],
  // A health check or a port scan connected to ZooKeeper's TLS port.
  ['Unsuccessful handshake with session', ''],
  // ZooKeeper's last line, whatever the cause.
  ['Exiting JVM with code', ''],
  // A reassignment added a replica.
  ['to exist, but it was missing. Creating', ''],
]

/**
 * Whether a healthy cluster logs this error too. An error that matches a rule is routine unless it is fatal or about a
 * disk: the other rules describe failovers, and every restart causes one.
 */
export function isRoutine({ level, rule, message, exception = '' }: ErrorLine): boolean {
  if (level === 'fatal') return false
  if (rule !== undefined) return rule.class !== 'disk'
  return routineErrors.some(([text, cause]) => exception.includes(cause) && message.includes(text))
}
