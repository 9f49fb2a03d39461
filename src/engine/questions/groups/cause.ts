/** Decides which side causes a consumer group's problem: Kafka, the application or a producer. */
import { offsetsTopic } from '../../../model/facts/groups.ts'
import { maxPauseMs, quoteText, type LoggedError } from '../../../model/facts/log-errors.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { diagnosisTraits, type Cause } from '../../subjects/groups/diagnosis.ts'
import type { GroupVerdict } from '../../subjects/groups/verdict.ts'
import { logWritersOf } from '../servers/log-writers.ts'

export interface GroupCause {
  /** Undefined if nothing is wrong, or if the cause is not known. */
  readonly cause: Cause | undefined
  /** Set if the application is not named as the cause, because the group's coordinator logs this error. */
  readonly coordinatorError?: LoggedError
}

/**
 * The application is the cause only if Kafka shows no fault. A coordinator that fails to write a group's commits or
 * metadata looks healthy from outside, and only its log shows the fault. The line may be about another group, so it does
 * not prove that Kafka is the cause either.
 */
export function causeOf({ diagnosis, group }: GroupVerdict, { history: { logs }, at }: Situation): GroupCause {
  const { cause } = diagnosisTraits[diagnosis.kind]
  if (cause !== 'application' || group === undefined || logs === undefined) return { cause }
  const found = coordinatorErrorsIn(logs).find(
    ({ broker = group.coordinator, error }) =>
      broker === group.coordinator && at.wall - error.lastAt <= maxPauseMs(error),
  )
  return found === undefined ? { cause } : { cause: undefined, coordinatorError: found.error }
}

/** How the old and the new group coordinator begin their lines. */
const coordinatorPrefix = /^\[Group(?:Coordinator|MetadataManager)\b/

/**
 * The errors of group coordinators, and those about their topic, newest first. `broker` is undefined if the log does not
 * show which broker wrote it. An error that every failover causes counts only once it has outlasted a failover.
 */
const coordinatorErrorsIn = memoize((logs: Logs) =>
  logWritersOf(logs)
    .flatMap(({ id, errors, isZookeeper }) => (isZookeeper ? [] : errors.map((error) => ({ broker: id, error }))))
    .filter(({ error }) => !error.isRoutine || error.isRepeating)
    .filter(({ error }) => coordinatorPrefix.test(error.message) || quoteText(error).includes(offsetsTopic))
    .sort((a, b) => b.error.lastAt - a.error.lastAt),
)
