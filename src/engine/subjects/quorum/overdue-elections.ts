/**
 * Detects a controller that does not elect leaders. Once a dead leader's session has expired, its partitions normally
 * get a new leader within moments. If they do not, the controller is not working. The metadata cannot show this
 * directly, because brokers keep reporting a controller that has resigned.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { downReasonOf, isPortClosed, type BrokerVerdicts } from '../brokers/brokers.ts'
import { configuredKraftTimeoutMs, kraftTimeoutMs } from '../brokers/session-timeout.ts'
import { derive, type Memo } from '../memo.ts'
import { descriptions, newestDescription } from './kraft.ts'

/** Tracks partitions whose dead leader is not replaced, although there is a quorum and a controller. */
export interface OverdueElections {
  /** The brokers that have a session with ZooKeeper or with the KRaft controller. */
  readonly alive?: ReadonlySet<number> | undefined
  /**
   * Whether the watched quorum is known to belong to this cluster. True once a responding broker has had a session with
   * that quorum.
   */
  readonly isQuorumOfCluster: boolean
  /** The number of partitions that are waiting for a new leader. */
  readonly waiting?: Memo<number> | undefined
  /** The controller according to ZooKeeper. undefined in KRaft mode. */
  readonly electedBy?: number | undefined
  /** The time (`mono` ms) at which partitions began to wait for a leader. An election or a new controller resets it. */
  readonly since?: number | undefined
  /** Set once the wait is longer than elections take. `cut_off`: no broker has a session any more. */
  readonly stalled?: 'no_controller' | 'cut_off' | undefined
}

export const noOverdueElections: OverdueElections = { isQuorumOfCluster: false }

/**
 * The time that the controller is allowed for electing leaders. A new controller needs a while, because it reads all
 * partitions first and notifies the brokers only after the last election.
 */
const electionTimeoutMs = 15_000
const electionTimeoutPerPartitionMs = 1

/**
 * The session timeout that is assumed if `broker.session.timeout.ms` cannot be read. It is longer than any realistic
 * value.
 */
const maxSessionTimeoutMs = 60_000
/** Allows for the interval between metadata fetches, which a broker sends at least twice a second. */
const fetchSlackMs = 2_000

interface ElectionInputs {
  readonly coordinator: 'zookeeper' | 'kraft' | undefined
  readonly view: View
  readonly partitions: Partitions | undefined
  /** `mono` ms at which the partitions were requested. */
  readonly partitionsAt: number
  /** The states of the brokers. The object keeps its identity until one of the states changes. */
  readonly brokers: BrokerVerdicts
  readonly quorumLostAt: number | undefined
}

/**
 * Tracks how long partitions have been waiting for a dead leader to be replaced. An unresponsive leader that still has
 * its session is ignored, because it may be unreachable only for the exporter.
 */
export function nextOverdueElections(before: OverdueElections, inputs: ElectionInputs, now: number): OverdueElections {
  const { partitions, partitionsAt, brokers, coordinator, view, quorumLostAt = -Infinity } = inputs
  // Skip the check during a migration. The sessions of ZooKeeper-mode brokers are unknown then, because these brokers
  // do not fetch from the KRaft controller.
  if (partitions === undefined || coordinator === undefined || view.hasKraftTakenOver) return noOverdueElections
  const alive = aliveBrokers(inputs)
  // Reset the timer, because it is unknown which brokers have a session. The last known sessions may have expired.
  if (alive === undefined) return { ...before, since: undefined, stalled: undefined }
  const isQuorumOfCluster =
    before.isQuorumOfCluster || [...brokers].some(([id, { state }]) => state === 'up' && alive.has(id))
  const waiting = derive(before.waiting, waitingOf, { partitions, brokers, alive, coordinator, isQuorumOfCluster })
  const electedBy = coordinator === 'zookeeper' ? view.znodes?.value.controller?.id : undefined
  const waitingSince = restartsWait(before, waiting.value, electedBy, alive, brokers) ? now : (before.since ?? now)
  const since = waiting.value === 0 ? undefined : waitingSince
  const allowedMs = electionTimeoutMs + partitions.leader.length * electionTimeoutPerPartitionMs
  // After a quorum loss, a KRaft controller cannot replace a dead leader for a whole session timeout. A quorum that
  // returns gives every broker a new session, including those that fetch nothing.
  const possibleSince = quorumLostAt + (coordinator === 'kraft' ? kraftTimeoutMs(view.configs?.value) : 0)
  // Measure up to the last topology rather than `now`, because leaders may have been elected since.
  const isStalled = since !== undefined && partitionsAt - Math.max(since, possibleSince) >= allowedMs
  const reason = isCutOff(brokers, alive) ? 'cut_off' : 'no_controller'
  return { alive, isQuorumOfCluster, waiting, electedBy, since, stalled: isStalled ? reason : undefined }
}

interface WaitingInputs {
  readonly partitions: Partitions
  readonly brokers: BrokerVerdicts
  readonly alive: ReadonlySet<number>
  readonly coordinator: NonNullable<ElectionInputs['coordinator']>
  readonly isQuorumOfCluster: boolean
}

function waitingOf({ partitions, brokers, alive, coordinator, isQuorumOfCluster }: WaitingInputs): number {
  return isQuorumOfCluster ? countWaiting(partitions, brokers, alive, coordinator) : 0
}

/**
 * Whether to restart the timer for partitions that wait for a leader. It restarts when some of them get a leader, and
 * when the controller has changed or is about to change.
 */
function restartsWait(
  before: OverdueElections,
  waiting: number,
  controller: number | undefined,
  alive: ReadonlySet<number>,
  brokers: BrokerVerdicts,
): boolean {
  const isProgressing = waiting < (before.waiting?.value ?? 0)
  // Do not time the wait while a dead controller still has its session, because it cannot be replaced until then.
  const isControllerDying =
    controller !== undefined && alive.has(controller) && brokers.get(controller)?.state === 'down'
  return isProgressing || isControllerDying || controller !== before.electedBy
}

/** Whether no broker has a session. The brokers keep serving, but none of them can become a leader. */
function isCutOff(brokers: BrokerVerdicts, alive: ReadonlySet<number>): boolean {
  return alive.isDisjointFrom(brokers)
}

/**
 * The brokers that have a session. In ZooKeeper mode these are the registered brokers. In KRaft mode they are the
 * brokers that fetched metadata recently, measured on the active controller's clock.
 */
function aliveBrokers({ coordinator, view }: ElectionInputs): ReadonlySet<number> | undefined {
  if (coordinator === 'zookeeper') {
    if (view.znodes?.value.wrongChroot?.hasLostData === true) return new Set()
    const registered = view.znodes?.value.brokers
    return registered && new Set(registered.keys())
  }
  const newest = view.quorum && newestDescription(descriptions(view.quorum.value))
  const members = newest && [...newest.voters, ...newest.observers]
  const at = members?.find(({ id }) => id === newest?.leaderId)?.lastFetchMs
  if (members === undefined || at === undefined) return undefined
  const timeoutMs = (configuredKraftTimeoutMs(view.configs?.value) ?? maxSessionTimeoutMs) + fetchSlackMs
  return new Set(
    members.flatMap(({ id, lastFetchMs }) => (lastFetchMs !== undefined && at - lastFetchMs <= timeoutMs ? [id] : [])),
  )
}

function countWaiting(
  { leader, isr, offline }: Partitions,
  brokers: BrokerVerdicts,
  alive: ReadonlySet<number>,
  coordinator: 'zookeeper' | 'kraft',
): number {
  const inState = (wanted: string): readonly number[] =>
    [...brokers].flatMap(([id, { state }]) => (state === wanted ? [id] : []))
  const answering = inState('up')
  if (answering.length > 0 && isCutOff(brokers, alive)) return leader.length
  // A KRaft broker whose disk hangs stops fetching metadata, and soon stops responding. But it still sends heartbeats,
  // so the controller is right not to replace it. Only a closed port rules that out.
  const maySendHeartbeats = (id: number): boolean =>
    coordinator === 'kraft' && !isPortClosed(downReasonOf({ brokers }, id))
  const dead = new Set(inState('down').filter((id) => !alive.has(id) && !maySendHeartbeats(id)))
  if (dead.size === 0) return 0
  const eligible = new Set(answering.filter((id) => alive.has(id)))
  let waiting = 0
  for (let row = 0; row < leader.length; row++) {
    if (!dead.has(leader[row] ?? -1)) continue
    if (listOf(isr, row).some((id) => eligible.has(id) && !listHas(offline, row, id))) waiting++
  }
  return waiting
}
