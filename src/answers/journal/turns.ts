/**
 * Journal entries about turns (restart locks), for three events: a turn expires, a turn completes, or a server stops
 * during its turn. Taking and releasing a turn are logged in may-stop/turn-requests.ts, which knows the caller.
 */
import {
  isHeld,
  isPartOfBroker,
  isSameServer,
  isSameTurn,
  serverListText,
  type Turn,
} from '../../model/records/turns.ts'
import type { State } from '../../engine/store.ts'
import { isInMaintenance } from '../../engine/tracking/turn-phases.ts'
import { entry, type Entry } from './kinds.ts'

export function turnEntries(before: State, after: State): readonly Entry[] {
  return before.turns.flatMap((previous) => {
    const current = after.turns.find((turn) => isSameTurn(turn, previous))
    if (current === undefined) {
      return isHeld(previous) && previous.until.mono <= after.at.mono
        ? [entry('turn_expired', turnFields(previous))]
        : []
    }
    // A turn also ends when a caller releases its unfinished servers, so that only restarted servers remain. Do not log
    // that as a completed turn.
    const isCompleted = isHeld(previous) && !isHeld(current) && current.servers.length === previous.servers.length
    return [...exitEntries(previous, current), ...(isCompleted ? [entry('turn_completed', turnFields(current))] : [])]
  })
}

function exitEntries(previous: Turn, current: Turn): readonly Entry[] {
  return current.servers.flatMap((server) => {
    const earlier = previous.servers.find((candidate) => isSameServer(candidate, server))
    if (server.phase !== 'down' || isPartOfBroker(server, current.servers)) return []
    if (earlier?.phase === 'down' && earlier.exit === server.exit) return []
    const fields = { servers: serverListText([server]), holder: current.holder }
    if (isInMaintenance(current, server)) return [entry('maintenance_began', fields)]
    return server.exit === 'unclean' ? [entry('maintenance_failed', fields)] : []
  })
}

export function turnFields({
  servers,
  holder,
  reason,
  until,
}: Turn): { servers: string; holder: string } & Entry['fields'] {
  return {
    servers: serverListText(servers),
    holder,
    ...(reason !== undefined && { reason }),
    until: new Date(until.wall).toISOString(),
  }
}
