/** Sorts the events and errors of the followed logs by the server that wrote them. A server may write several files. */
import type { LogComponent, LogEvent } from '../../../model/facts/log-event.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { hostWarningsIn, type ErrorCandidate } from '../../subjects/repeated-errors.ts'
import { candidatesFor, processesOn } from './processes.ts'

export interface LogWriter {
  readonly isZookeeper: boolean
  /** The node id, or ZooKeeper's myid. If it is undefined, all events and errors are from one file. */
  readonly id: number | undefined
  readonly events: readonly LogEvent[]
  readonly errors: readonly ErrorCandidate[]
  /** The time of the newest of them, in Unix ms. */
  readonly lastAt: number
}

interface LogFileOrigin {
  readonly file: string
  readonly component: LogComponent
  readonly host?: string | undefined
  readonly self?: number | undefined
}

const originOf = ({ file, component, host, fields }: LogEvent): LogFileOrigin => ({
  file,
  component,
  host,
  self: fields.self,
})
const programOf = ({ component }: LogFileOrigin): string => (component === 'zookeeper' ? 'zookeeper' : 'kafka')
/**
 * The key of a log. It includes the program, because Kafka and ZooKeeper may share a file, and their ids are unrelated.
 */
const logOf = (origin: LogFileOrigin): string => `${programOf(origin)} file ${origin.file}`

export const linesOf = memoize(({ newest, errors = [] }: Logs): readonly ErrorCandidate[] => [
  ...errors,
  ...hostWarningsIn(newest),
])

/** Only the servers that have logged an error or a warning. */
export const logWritersOf = memoize((logs: Logs): readonly LogWriter[] => {
  const [events, errors] = [logs.newest, linesOf(logs)]
  const owners = ownersOf([...events.map(originOf), ...errors])
  const idOf = (origin: LogFileOrigin): number | undefined => origin.self ?? owners.get(logOf(origin))
  const keyOf = (origin: LogFileOrigin): string => {
    const id = idOf(origin)
    return id === undefined ? logOf(origin) : `${programOf(origin)} ${id} ${origin.host}`
  }
  const eventsByWriter = Map.groupBy(events, (event) => keyOf(originOf(event)))
  return [...Map.groupBy(errors, keyOf)].flatMap(([key, own]) => {
    const [first] = own
    if (first === undefined) return []
    const ownEvents = eventsByWriter.get(key) ?? []
    const lastAt = Math.max(...own.map((error) => error.lastAt), ownEvents.at(-1)?.at ?? -Infinity)
    return { isZookeeper: first.component === 'zookeeper', id: idOf(first), events: ownEvents, errors: own, lastAt }
  })
})

/** The server processes that may have written this log, and the actual writer if it is known. */
export function processOf(situation: Situation, writer: LogWriter) {
  const host = writer.errors[0]?.host
  const peers = candidatesFor(situation, writer.isZookeeper, host)
  const id = writer.id ?? (peers.length === 1 && processesOn(situation, host).length > 0 ? peers[0]?.nodeId : undefined)
  const own = peers.find(({ nodeId }) => id !== undefined && nodeId === id)
  return { peers, id, own }
}

/** The id that the lines of each log state. undefined if they differ, as in a pipe from several servers. */
function ownersOf(origins: readonly LogFileOrigin[]): ReadonlyMap<string, number | undefined> {
  const owners = new Map<string, number | undefined>()
  for (const origin of origins) {
    if (origin.self === undefined) continue
    const log = logOf(origin)
    owners.set(log, owners.has(log) && owners.get(log) !== origin.self ? undefined : origin.self)
  }
  return owners
}
