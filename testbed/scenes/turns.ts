import type { Instant } from '../../src/model/time/instant.ts'
import { serversIn, type Stop, type Turn, type TurnServer } from '../../src/model/records/turns.ts'

/**
 * A turn of 5 minutes for `store.setTurns([...])`. `progress` applies to each server. For a server in maintenance, pass
 * `{ phase: 'down', exit: 'clean' }`.
 */
export function turnFor(
  servers: { readonly brokers?: number[]; readonly controllers?: string[]; readonly zookeepers?: string[] },
  at: Instant,
  progress: Partial<Pick<TurnServer, 'phase' | 'exit'>> = {},
  other: Partial<Turn> = {},
): Turn {
  const stop: Stop = {
    brokers: new Set(servers.brokers),
    controllers: new Set(servers.controllers),
    zookeepers: new Set(servers.zookeepers),
  }
  return {
    stop,
    servers: serversIn(stop).map((name) => ({ ...name, phase: 'running', since: at.mono, ...progress })),
    holder: 'ops@admin-1',
    reason: undefined,
    takenAt: at,
    until: { mono: at.mono + 300_000, wall: at.wall + 300_000 },
    isForced: false,
    ...other,
  }
}
