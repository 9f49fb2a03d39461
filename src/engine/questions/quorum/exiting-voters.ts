/**
 * Finds the voters that keep exiting with the same fatal error. Such a voter may respond for a moment after each start,
 * which ends the outage in its lifecycle. Only its log then shows that all these exits are one fault.
 */
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import { maxPauseMs, type LoggedError } from '../../../model/facts/log-errors.ts'
import type { Situation } from '../../situation.ts'
import { startedEvents, startEvents } from '../../subjects/brokers/exit-causes.ts'
import { kraftVoters } from '../servers/controllers.ts'
import { logWritersOf, processOf, type LogWriter } from '../servers/log-writers.ts'
import { endsStart, isOfOtherCluster, lastTimeOf } from '../servers/logged-errors.ts'

export interface ExitingVoter {
  readonly kind: 'controller' | 'zookeeper'
  /** The node id, or ZooKeeper's myid. */
  readonly id: number
  /** The id of the voter's lifecycle. Undefined if the exporter cannot tell at which address the voter runs. */
  readonly address: string | undefined
  readonly error: LoggedError
}

const minExits = 3
/** Several threads of one process may log the same fatal error within this time. */
const oneExitMs = 5_000
/** A voter that has run for this long no longer counts as exiting. */
const recoveredAfterMs = 60_000

/** Sorted by id. */
export function exitingVoters(situation: Situation): readonly ExitingVoter[] {
  const { logs } = situation.history
  if (logs?.errors?.some(isRepeatedExit) !== true) return []
  return logWritersOf(logs)
    .flatMap((writer) => exitingVoterOf(situation, writer) ?? [])
    .sort((a, b) => a.id - b.id)
}

/**
 * Whether the error has ended several processes. A failed start does not count: the lifecycle keeps it until a start
 * succeeds, and beside a running server it comes from a second process.
 */
function isRepeatedExit(error: LoggedError): boolean {
  const { level, rule, message, count, firstAt, lastAt } = error
  const isExit = level === 'fatal' && isFatalEvent({ event: rule?.event ?? '', text: message }) && !endsStart(error)
  return isExit && count >= minExits && lastAt - firstAt > oneExitMs
}

function exitingVoterOf(situation: Situation, writer: LogWriter): ExitingVoter | undefined {
  const { wall } = situation.at
  const exits = writer.errors.filter((each) => isRepeatedExit(each) && wall - each.lastAt <= maxPauseMs(each))
  const exitAt = Math.max(...exits.map(({ lastAt }) => lastAt))
  // Of the errors that still recur, take the one that began first, so that the quote does not change with each exit.
  const [error] = exits
    .filter(({ lastAt }) => exitAt - lastAt <= recoveredAfterMs)
    .sort((a, b) => a.firstAt - b.firstAt)
  const { id, own } = processOf(situation, writer)
  // A combined node that is a known broker responds only after its whole start, so its lifecycle has the cause.
  if (error === undefined || id === undefined || own?.kind === 'broker') return undefined
  const isVoter =
    writer.isZookeeper ||
    kraftVoters(situation)?.some((voter) => voter.id === id) === true ||
    // The known voters lack a new one until the quorum has worked once with it.
    writer.events.some(({ event }) => event === 'kraft_controller_starting')
  if (!isVoter || isOfOtherCluster(situation, writer, error.host)) return undefined
  const runs = own?.state === 'up' || lastTimeOf(writer.events, [...startedEvents]) > exitAt
  const runsSince = Math.max(exitAt, lastTimeOf(writer.events, [...startEvents]))
  if (runs && wall - runsSince > recoveredAfterMs) return undefined
  const kind = writer.isZookeeper ? 'zookeeper' : 'controller'
  const lifecycle = [...situation.history.lives.values()].find((each) => each.kind === kind && each.nodeId === id)
  return { kind, id, address: lifecycle?.id, error }
}
