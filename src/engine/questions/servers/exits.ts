/** Looks up the record of a server (subjects/server-lifecycle/lifecycle.ts): its state, and why it exited or cannot start. */
import type { Situation } from '../../situation.ts'
import type { ServerExit } from '../../subjects/brokers/exit-causes.ts'
import { lifecycleKey, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import { isInProgress } from '../../subjects/server-lifecycle/attempt.ts'
import type { StartAttempt, ServerOutage } from '../../subjects/server-lifecycle/server-outage.ts'

type Known = Pick<Situation, 'history'>

/** `id` is an address or a node id. The node id of a combined controller finds its broker. */
export function lifecycleOf(
  { history: { lives } }: Known,
  kind: ServerLifecycle['kind'],
  id: string | number,
): ServerLifecycle | undefined {
  const own = lives.get(lifecycleKey({ kind, id: String(id) }))
  if (own !== undefined || kind !== 'controller') return own
  return [...lives.values()].find((lifecycle) => lifecycle.kind !== 'zookeeper' && lifecycle.nodeId === Number(id))
}

/** The server's current outage. undefined unless the server is known to be unresponsive now. */
export function outageOf(known: Known, kind: ServerLifecycle['kind'], id: string | number): ServerOutage | undefined {
  const lifecycle = lifecycleOf(known, kind, id)
  return lifecycle?.state === 'unknown' ? undefined : lifecycle?.outage
}

export function exitOfServer(known: Known, kind: ServerLifecycle['kind'], id: string | number): ServerExit | undefined {
  return outageOf(known, kind, id)?.cause
}

export const exitOfBroker = (known: Known, id: number): ServerExit | undefined => exitOfServer(known, 'broker', id)

/** Whether each broker's log, disks or pod show its exit. A fault in the exporter's own network cannot fake that. */
export function haveAllBrokersExited(situation: Situation): boolean {
  const ids = [...situation.judgement.brokers.keys()]
  return ids.length > 0 && ids.every((id) => exitOfBroker(situation, id) !== undefined)
}

export const isStarting = (known: Known, id: number): boolean => lifecycleOf(known, 'broker', id)?.state === 'starting'

export const cannotStart = (known: Known, id: number): boolean =>
  lifecycleOf(known, 'broker', id)?.state === 'cannot_start'

/** The start that is in progress. Its server is `starting`, or else `cannot_start` because an earlier one has failed. */
export function currentAttempt(
  known: Known,
  kind: ServerLifecycle['kind'],
  id: string | number,
): StartAttempt | undefined {
  const { attempt } = outageOf(known, kind, id) ?? {}
  return isInProgress(attempt) ? attempt : undefined
}

/**
 * Whether the server may be starting: a start was not seen to end, or a supervisor may begin the next one at any time.
 */
export function mayBeStarting(known: Known, kind: ServerLifecycle['kind'], id: string | number): boolean {
  const { isRetried, attempt } = outageOf(known, kind, id) ?? {}
  return isRetried === true || attempt !== undefined
}

/** Whether anything shows that the process has exited. A server that is cut off or paused leaves the cluster too. */
export function wasSeenToExit(known: Known, kind: ServerLifecycle['kind'], id: string | number): boolean {
  const { hasExited, cause, stop } = outageOf(known, kind, id) ?? {}
  return hasExited === true || cause !== undefined || stop === 'clean'
}

/** How long a server that was seen to stop cleanly has shown no start. undefined for any other server. */
export function withoutStartMs(
  situation: Situation,
  { kind, id }: Pick<ServerLifecycle, 'kind' | 'id'>,
): number | undefined {
  const { state, outage } = lifecycleOf(situation, kind, id) ?? {}
  if (state !== 'down' || outage?.isDated !== true || !mayBeCleanStop(outage)) return undefined
  const hasShownStart = outage.attempt !== undefined || outage.phase === 'interrupted'
  return hasShownStart || outage.cause !== undefined ? undefined : situation.at.mono - outage.since
}

/**
 * How long the cluster may take to settle after a server's return. An election and the brokers' new sessions take a few
 * seconds, and the rest is a margin for load.
 */
export const settlingMs = 15_000

/** Whether a server of this kind returned so recently that what is still wrong may pass by itself. */
export function hasJustReturned({ at, history }: Situation, kind: ServerLifecycle['kind']): boolean {
  // A ZooKeeper server that responds without serving is `unknown`.
  return [...history.lives.values()]
    .filter((lifecycle) => lifecycle.kind === kind && (lifecycle.state === 'running' || lifecycle.state === 'unknown'))
    .some(({ unresponsiveUntil = -Infinity }) => at.mono - unresponsiveUntil < settlingMs)
}

export const mayBeCleanStop = ({ stop }: ServerOutage): boolean => stop === 'clean' || stop === 'presumed_clean'
