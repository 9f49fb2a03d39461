/**
 * Checks a premise of may-stop (a requirement for the answer yes): no open fault may make the stop uncertain. The check
 * reads the column `forStop` of the table of faults, so a new kind of fault blocks a stop unless its row says why it
 * need not.
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { BlockedStops, Row } from './fault.ts'
import { faultsOf } from './faults.ts'
import { allKinds, faultKinds } from './kinds.ts'
import type {
  PremiseResult,
  GateSituation,
  Objection,
  ObjectionCause,
  StopQuestion,
} from '../../questions/what-if/objections.ts'
import { stoppingServers, mayVote } from '../../questions/what-if/processes.ts'
import { isrPeers } from '../../questions/what-if/shared-isrs.ts'
import { lifecycleOf } from '../../questions/servers/exits.ts'
import { serversIn } from '../../../model/records/turns.ts'
import { recentInterruptions } from '../episodes/interruptions.ts'
import { unstableServers, type UnstableServer } from './unstable.ts'

/** The open faults of one kind. */
interface Blocker {
  readonly blocks: BlockedStops
  readonly clause: string
  readonly brokers: readonly number[]
}

/**
 * The open faults that block stops. A fault that is unknown now, but held when last seen, still blocks until a fact
 * shows its end.
 */
const blockersOf = memoize((situation: GateSituation): readonly Blocker[] =>
  allKinds.flatMap((kind) => {
    const row: Row = faultKinds[kind]
    if (!('blocks' in row.forStop)) return []
    const open = faultsOf(situation, [kind]).filter(
      ({ holds, since, allowsStops }) => allowsStops !== true && (holds ?? ('detect' in row || since !== undefined)),
    )
    const { onlyOn } = row.forStop
    const brokers = [...new Set(open.flatMap((fault) => fault.brokers ?? []))].filter(
      (id) => onlyOn?.(situation, id) ?? true,
    )
    return open.length === 0 ? [] : [{ ...row.forStop, brokers }]
  }),
)

/** Whether a fault of this broker blocks the stops that rely on the broker, but not the stop of the broker itself. */
export function blocksOtherStops(situation: GateSituation, id: number): boolean {
  const isUnstable = unstableServers(situation).some((server) => server.kind === 'broker' && server.id === String(id))
  return isUnstable || blockersOf(situation).some(({ blocks, brokers }) => blocks !== 'any' && brokers.includes(id))
}

/**
 * Checks that no open fault blocks the stop. undefined if the stop ends no process, because the brokers are already
 * down.
 */
export function hasNoOpenFault(question: StopQuestion): PremiseResult | undefined {
  const { situation, stop, running } = question
  const stopsVoter = stop.zookeepers.size > 0 || [...stop.controllers].some((id) => !stop.brokers.has(Number(id)))
  if (running.size === 0 && !stopsVoter) return undefined
  const blockers = [...blockersOf(situation), loggedShutdowns(situation), overdueLogins(situation)]
  const objections = blockers.flatMap((blocker) => objectionOf(question, blocker) ?? [])
  return { objections: [...refusals(question), ...slowRemaining(question), ...objections] }
}

/** The causes of the faults whose row says `refuses`. */
const refusingCauses = memoize((situation: GateSituation): readonly ObjectionCause[] => {
  const causes = allKinds.flatMap((kind) => {
    const { forStop }: Row = faultKinds[kind]
    if (!('refuses' in forStop)) return []
    const refuses = faultsOf(situation, [kind]).some(({ holds, allowsStops }) => holds === true && allowsStops !== true)
    return refuses ? [forStop.refuses] : []
  })
  return [...new Set(causes)]
})

function refusals(question: StopQuestion): readonly Objection[] {
  const causes = refusingCauses(question.situation)
  if (causes.length === 0) return quietMinute(question)
  return repairsUnstableServer(question) ? [] : causes.map((cause) => ({ cause }))
}

/** Refuses a stop for a minute after writes have waited or failed. The broker at fault may stop, which is often the repair. */
function quietMinute({ situation, stop, running }: StopQuestion): readonly Objection[] {
  const isRepair = (id = -1): boolean => running.size === 1 && running.has(id) && stop.zookeepers.size === 0
  const last = recentInterruptions(situation).findLast(({ broker }) => !isRepair(broker))
  return last === undefined ? [] : [{ cause: 'just_interrupted', quietMs: situation.at.mono - last.until }]
}

/**
 * Whether the stop ends only unstable servers, at most one of each kind as on one host, and relies on no other unstable
 * server. Such a restart is often the repair.
 */
function repairsUnstableServer(question: StopQuestion): boolean {
  const { situation, stop } = question
  const stopped = new Set(serversIn(stop).map(({ kind, id }) => lifecycleOf(situation, kind, id)))
  const running = [...stopped].filter((lifecycle) => lifecycle?.outage?.hasExited !== true)
  const unstable = unstableServers(situation)
  const others = unstable.filter(({ kind, id }) => !running.includes(lifecycleOf(situation, kind, id)))
  const isNeeded = ({ kind, id }: UnstableServer): boolean =>
    kind === 'broker'
      ? reliesOn(question, Number(id))
      : (kind === 'zookeeper' ? stop.zookeepers : stop.controllers).size > 0
  const repairedKinds = new Set(unstable.filter((server) => !others.includes(server)).map(({ kind }) => kind))
  return running.length > 0 && repairedKinds.size === running.length && !others.some(isNeeded)
}

/**
 * The remaining brokers get the load of a broker that stops, so none of them may be slow. The answer is unknown until
 * the slow responses have lasted.
 */
function slowRemaining({ situation, stop, running }: StopQuestion): readonly Objection[] {
  if (running.size === 0) return []
  const slow = [...situation.judgement.brokers].filter(
    ([id, { state, slowness }]) => state === 'up' && slowness !== undefined && !stop.brokers.has(id),
  )
  if (slow.length === 0) return []
  const hasLasted = slow.some(([, { slowness }]) => slowness?.hasLasted === true)
  return [{ cause: hasLasted ? 'slow_broker' : 'slow_response', brokers: slow.map(([id]) => id) }]
}

/**
 * The brokers whose log shows a shutdown. Only the log shows a shutdown until the controller has responded to the
 * broker. A shutdown that a turn (a restart lock) or a terminating pod has announced is left out, because the premise
 * `turn` checks it.
 */
const loggedShutdowns = memoize((situation: GateSituation): Blocker => {
  const brokers = [...situation.judgement.brokers.keys()].filter(
    (id) => lifecycleOf(situation, 'broker', id)?.state === 'stopping' && !stoppingServers(situation).brokers.has(id),
  )
  return { blocks: 'reliance', clause: 'shutting down', brokers }
})

/**
 * The brokers on which an authentication is overdue. It takes over half a minute to confirm such a hang, and meanwhile
 * clients may be unable to reach a new leader on that broker.
 */
function overdueLogins({ judgement }: GateSituation): Blocker {
  const brokers = [...judgement.brokers].flatMap(([id, { isLoginOverdue, newConnectionFailure }]) =>
    isLoginOverdue === true && newConnectionFailure === undefined ? [id] : [],
  )
  return { blocks: 'reliance', clause: 'not answering an authentication', brokers }
}

function objectionOf(question: StopQuestion, { blocks, clause, brokers }: Blocker): Objection | undefined {
  const { running } = question
  const objection = { cause: 'open_fault', clause } as const
  const isRepair = running.size === 1 && brokers.some((id) => running.has(id))
  if (blocks === 'any') return objection
  if (blocks === 'failover') return running.size === 0 || isRepair ? undefined : objection
  if (blocks === 'reliance_unless_repair' && isRepair) return undefined
  const needed = brokers.filter((id) => reliesOn(question, id))
  if (needed.length > 0) return { ...objection, brokers: needed }
  return blocks === 'other_brokers' && [...running].some((id) => !brokers.includes(id)) ? objection : undefined
}

/** Whether a remaining broker may have to take over a partition from the stopping servers, or to vote in their place. */
function reliesOn({ situation, stop, running }: StopQuestion, id: number): boolean {
  const { partitions, brokers } = situation.judgement
  // Ignore a broker that does not respond, because the premise `replicas` already does not count on such a broker.
  if (stop.brokers.has(id) || brokers.get(id)?.state !== 'up') return false
  if (stop.controllers.size > 0 && mayVote(situation, id)) return true
  if (partitions === undefined || partitions.service.replication === 'shared') return running.size > 0
  return [...running].some((stopping) => isrPeers(partitions).get(stopping)?.has(id) === true)
}
