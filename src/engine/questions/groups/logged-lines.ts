/**
 * Finds the line of a broker's log that may explain a consumer group's problem. The line may be about another client, so
 * it is only quoted, and no diagnosis depends on it.
 */
import { membersOf, offsetsTopic } from '../../../model/facts/groups.ts'
import { maxPauseMs, quoteText, type LoggedError } from '../../../model/facts/log-errors.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import type { GroupVerdict } from '../../subjects/groups/verdict.ts'
import { logWritersOf } from '../servers/log-writers.ts'

export type GroupLine =
  | { readonly kind: 'denied' | 'fenced'; readonly text: string; readonly at: number }
  | { readonly kind: 'coordinator_error'; readonly error: LoggedError }

export function loggedLineOf(verdict: GroupVerdict, { history: { logs }, at }: Situation): GroupLine | undefined {
  return logs && (refusalOf(verdict, logs, at.wall) ?? coordinatorErrorOf(verdict, logs, at.wall))
}

/** How long a refusal is quoted. A consumer that is refused keeps trying, or is restarted within this time. */
const refusalQuotedMs = 600_000

/** The lines in which a broker refuses a consumer, by their event and the name in them, newest first. */
const refusalsIn = memoize((events: readonly LogEvent[]) =>
  Map.groupBy(
    events
      .filter(({ event }) => /^kafka_(?:group_denied|topic_read_denied|member_fenced)$/.test(event))
      .sort((a, b) => (b.at ?? 0) - (a.at ?? 0)),
    ({ event, fields }) => `${event} ${fields.name}`,
  ),
)

/**
 * A recent refusal that names the group, a member's group.instance.id, or one of the group's topics together with a
 * member's host. Kafka reports a member's host as `/10.0.0.7`.
 */
function refusalOf({ id, group, usage }: GroupVerdict, logs: Logs, now: number): GroupLine | undefined {
  const refusals = refusalsIn(logs.newest)
  if (refusals.size === 0) return undefined
  const linesOf = (event: string, name: string | undefined): readonly LogEvent[] =>
    name === undefined ? [] : (refusals.get(`${event} ${name}`) ?? [])
  const members = group === undefined ? [] : membersOf(group)
  const isFromMember = ({ fields }: LogEvent): boolean =>
    members.some(({ host }) => host.endsWith(`/${fields.address}`))
  const line = [
    // While a group has members, a denial from another host is usually that of a monitoring tool.
    ...linesOf('kafka_group_denied', id).filter((each) => members.length === 0 || isFromMember(each)),
    ...members.flatMap(({ instanceId }) => linesOf('kafka_member_fenced', instanceId)),
    ...usage.topics.flatMap(({ topic }) => linesOf('kafka_topic_read_denied', topic).filter(isFromMember)),
  ].find(({ at = -Infinity }) => now - at <= refusalQuotedMs)
  if (line?.at === undefined) return undefined
  return { kind: line.event === 'kafka_member_fenced' ? 'fenced' : 'denied', text: line.text, at: line.at }
}

/** A coordinator that fails to write a group's commits or metadata looks healthy from outside. */
function coordinatorErrorOf({ group }: GroupVerdict, logs: Logs, now: number): GroupLine | undefined {
  if (group === undefined) return undefined
  const found = coordinatorErrorsIn(logs).find(
    ({ broker = group.coordinator, error }) => broker === group.coordinator && now - error.lastAt <= maxPauseMs(error),
  )
  return found && { kind: 'coordinator_error', error: found.error }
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
