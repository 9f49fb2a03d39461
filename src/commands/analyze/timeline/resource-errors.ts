/** Finds the errors that a process logged but survived, such as a full disk or a dead background thread. */
import { abandonedWorkText } from '../../../model/text/abandoned-work.ts'
import { exitCauseIn } from '../../../engine/subjects/brokers/exit-causes.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { loggedProcessName, type ProcessResolver } from './processes.ts'
import { describeExitCause } from './error-text.ts'
import type { LoggedFailover, ResourceError } from './types.ts'

/** The same error from the same process within this time is reported only once. */
const repeatMs = 3_600_000
/** An error within this time of a failover is not reported separately. */
const nearMs = 60_000
const maxErrors = 20

/**
 * The error that a line reports, if any. `isExitCause` marks an error that can make a process exit. Such an error is
 * not listed near a failover, because the failover already reports the cause of the exit.
 */
function errorIn(event: TimedEvent): { kind: string; text: string; isExitCause: boolean } | undefined {
  const exit = event.class === 'disk' || event.class === 'fatal' ? exitCauseIn([event]) : undefined
  if (exit !== undefined && exit.cause !== 'fatal_error')
    return { kind: exit.cause, text: describeExitCause(exit, [event]), isExitCause: true }
  const text = abandonedWorkText(event)
  return text === undefined ? undefined : { kind: event.event, text, isExitCause: false }
}

export function resourceErrorsIn(
  events: readonly TimedEvent[],
  processes: ProcessResolver,
  failovers: readonly LoggedFailover[],
): ResourceError[] {
  const newest = new Map<string, number>()
  const errors: ResourceError[] = []
  for (const event of events) {
    const error = errorIn(event)
    if (error === undefined || errors.length === maxErrors) continue
    const id = processes.writerOf(event)
    const writer = id === undefined ? event.file : loggedProcessName(processes.inLine(event, id))
    const { at } = event
    const key = `${writer} ${error.kind}`
    const before = newest.get(key)
    newest.set(key, at)
    const isPartOfFailover = failovers.some(
      ({ from, until = from, nodes }) =>
        at >= from - nearMs && at <= until + nearMs && (id === undefined || nodes.includes(id)),
    )
    const isRepeat = before !== undefined && at - before < repeatMs
    if ((isPartOfFailover && error.isExitCause) || isRepeat) continue
    const server = id === undefined ? 'a server' : writer
    const text = `${server}: ${error.text}${id === undefined ? ` (in ${event.file})` : ''}`
    // An exit cause has its details in parentheses. The text of an abandoned task may name a partition anywhere.
    const [lead = server] = error.isExitCause ? text.split(' (', 1) : []
    errors.push({ at, text, lead, proof: [event] })
  }
  return errors
}
