/**
 * Combines what this exporter replica has seen of a server in a shared turn (a restart lock) with what the Kubernetes
 * Lease says.
 *
 * Each replica derives a server's phase from its own polls (engine/tracking/turn-phases.ts). Another replica's phase
 * rests on polls of a different age, so copying it would look like a second stop or a return. The Lease therefore only
 * supplies what a replica has missed. The progress in the Lease never goes back, so two replicas that disagree cannot
 * overwrite each other forever.
 */
import { isSameServer, type Turn, type TurnServer } from '../../model/records/turns.ts'
import { enterTurn } from '../../engine/tracking/turn-phases.ts'
import type { LeasedServer } from './lease-document.ts'
import type { State } from '../../engine/store.ts'

export interface TurnProgress {
  readonly server: TurnServer
  /** The stop was known to be clean. An unclean exit after that is evidence of a failure, and not a lack of evidence. */
  readonly wasClean: boolean
  /**
   * Set if the server was down here, but running for the replica that granted the turn. Until this time (`mono` ms),
   * this replica may still be seeing an earlier outage, so the server's return must not use up the turn.
   */
  readonly mayLagUntil?: number | undefined
}

/**
 * How far this replica's view may lag behind another's. While a server is down, the sources poll several times within
 * this time.
 */
const maxLagMs = 5_000

const stages = { running: 0, stopped: 1, clean: 2, unclean: 3, catching_up: 4, back: 5 } as const

function stageOf({ phase, exit, hasStopped }: LeasedServer): number {
  if (phase !== 'down') return stages[phase]
  return hasStopped ? stages[exit ?? 'stopped'] : stages.running
}

/**
 * The initial progress of a server in a grant that is new to this replica. `restored` is the server as the Lease has
 * it. `renewed` is this replica's copy of the turn that the grant renews.
 */
export function firstProgress(restored: TurnServer, renewed: Turn | undefined, state: State): TurnProgress {
  const { liveness, topology, quorum, zookeeper } = state.view
  // A replica that has just started takes the Lease's state as it is, because all of its facts will be newer than the
  // Lease.
  if ((liveness ?? topology ?? quorum ?? zookeeper) === undefined) return progressOf(restored)
  // Drop the sample of partitions that the broker led. Compared with this replica's older metadata, the sample would
  // suggest that the broker has restarted.
  const leased = { ...restored, seen: { ...restored.seen, ledBefore: undefined } }
  if (leased.phase === 'catching_up' || leased.phase === 'back') return progressOf(leased)
  const earlier = renewed?.servers.find((server) => isSameServer(server, leased))
  if (earlier?.phase === 'running') return progressOf(earlier)
  const own = enterTurn({ kind: leased.kind, id: leased.id }, state.turns, state, renewed !== undefined)
  if (own.phase === 'down') {
    if (leased.phase === 'running') return { ...progressOf(own), mayLagUntil: state.at.mono + maxLagMs }
    return progressOf(own.seen === undefined ? leased : own)
  }
  // For a broker, use the phase from the Lease. That is safe because a broker counts as back only on metadata that is
  // newer than the phase. For a voter, use this replica's own phase, because older polls would make it count as back at
  // once.
  return progressOf(leased.kind === 'broker' ? leased : own)
}

export function progressOf(server: TurnServer, before?: TurnProgress): TurnProgress {
  return { ...before, server, wasClean: before?.wasClean === true || server.exit === 'clean' }
}

/** Adds what the Lease knows and this replica has missed. `server` stays the same object if there is nothing. */
export function withLeased(progress: TurnProgress, leased: LeasedServer, nowMs: number): TurnProgress {
  const stage = stageOf(leased)
  if (stage === stages.running) return withoutLag(progress, nowMs)
  const { server, wasClean } = progress
  const next = (change?: Partial<TurnServer>): TurnProgress =>
    progressOf(change ? { ...server, ...change } : server, { server, wasClean })
  if (server.phase === 'running')
    return stage < stages.catching_up ? next() : next({ phase: leased.phase, exit: leased.exit, since: nowMs })
  const isNews = stage === stages.unclean ? server.exit !== 'unclean' : leased.exit === 'clean' && !wasClean
  return isNews && server.phase !== 'back' ? next({ exit: leased.exit }) : next()
}

function withoutLag(progress: TurnProgress, nowMs: number): TurnProgress {
  const { server, wasClean, mayLagUntil } = progress
  if (mayLagUntil === undefined) return progress
  if (server.phase !== 'down') return progressOf({ kind: server.kind, id: server.id, phase: 'running', since: nowMs })
  // Once `mayLagUntil` has passed, forget what was seen so far, so that only new evidence counts for the stop.
  return nowMs < mayLagUntil ? progress : { server: { ...server, seen: {} }, wasClean }
}

/** What the Lease should say. Returns `leased` itself unless this replica knows of a later stage. */
export function published({ server, wasClean, mayLagUntil }: TurnProgress, leased: LeasedServer): LeasedServer {
  if (mayLagUntil !== undefined) return leased
  const { kind, id, phase, seen } = server
  const exit = server.exit === 'unclean' && !wasClean ? undefined : server.exit
  // Publish a stop only once it is confirmed. A closed port alone may be a proxy's, and a stage cannot be taken back.
  const hasStopped = phase !== 'down' || seen?.hasLeft === true || wasClean
  const own = { kind, id, phase, exit, hasStopped }
  // Do not publish `catching_up` if no stop was seen. The phase then rests on lost leaderships alone, and the broker
  // may still be shutting down.
  const isEarly = phase === 'catching_up' && server.exit === undefined && stageOf(leased) === stages.running
  return stageOf(own) > stageOf(leased) && !isEarly ? own : leased
}
