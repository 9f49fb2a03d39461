/**
 * Prepares the inputs that all steps of an update share: it compares a new topology with the last one, recognizes the
 * service, and discards what was known of another cluster.
 */
import type { FactName, View } from '../../model/view.ts'
import type { Instant } from '../../model/time/instant.ts'
import { asReported, replicaEndsIn, type Topology } from '../../model/facts/topology.ts'
import type { DataLoss } from '../../model/records/data-loss.ts'
import { forgetCluster, type History } from '../history.ts'
import { compareTopology, type TopologyComparison } from '../subjects/partitions/topology.ts'
import { nextRecognition, type Recognition, type ServiceSettings } from '../subjects/service/recognition.ts'
import { interpret } from '../subjects/service/interpretation.ts'
import { hasKraftController } from '../subjects/migration/memory.ts'
import { isRebuilt, lostInRebuild } from '../subjects/data-loss/rebuilt-cluster.ts'
import { withChecked } from '../subjects/data-loss/data-loss.ts'

/** The inputs that all steps of an update share. */
export interface Update {
  readonly arrived: FactName
  readonly now: Instant
  /** The previous history, already reset if the cluster id has changed. */
  readonly before: History
  /** The current facts, including the new fact. The list of expected brokers has not been updated yet. */
  readonly view: View
  /** The newest topology, however old. */
  readonly topology: Topology | undefined
  readonly topologyAt: History['topologyAt']
  /** The comparison with the previous topology. Set only if the new fact is a topology. */
  readonly compared: TopologyComparison | undefined
  /** Each partition's previous index. Set only if the new fact is a topology whose partitions have changed. */
  readonly rowsBefore: TopologyComparison['rowsBefore']
  readonly isOtherCluster: boolean
  readonly recognition: Recognition
  /** The losses so far, and the records that a rebuilt cluster has just lost. */
  readonly knownLosses: DataLoss
}

/** Compares a new topology with the previous one, and drops all facts of the previous cluster if the id differs. */
export function beginUpdate(
  history: History,
  arrivedView: View,
  arrived: FactName,
  now: Instant,
  settings: ServiceSettings,
): Update {
  const observed = arrived === 'topology' ? arrivedView.topology : undefined
  const last = history.topology && asReported(history.topology)
  const reported = observed && compareTopology(last, asReported(observed.value))
  const isOtherCluster = reported?.isOtherCluster === true
  const knownLosses = reported ? withRebuildLoss(history, reported, arrivedView, now) : history.dataLoss
  const before = isOtherCluster ? forgetCluster(history) : history
  const topologyAt = observed
    ? { first: before.topologyAt?.first ?? observed.at.mono, last: observed.at.mono }
    : before.topologyAt
  const facts = isOtherCluster ? { ...arrivedView, ...factsOfCluster } : arrivedView
  const recognition = nextRecognition(
    before.recognition,
    { view: facts, topology: reported?.topology ?? last, partitionsBefore: before.topologyAt && last?.partitions },
    settings,
  )
  const service = recognition.service.value
  const meant = reported && interpret(reported.topology, { service, offsets: facts.offsets }, before)
  const isLiteral = meant === reported?.topology && last === history.topology
  const compared = isLiteral ? reported : meant && compareTopology(history.topology, meant)
  const topology = compared?.topology ?? before.topology
  const view: View = {
    ...facts,
    ...renumberedReplicas(facts, topology),
    ...withoutStrayData(facts, before),
    service,
    ...(observed && compared && { topology: { ...observed, value: compared.topology } }),
    hasKraftTakenOver: hasKraftController(arrivedView),
  }
  const rowsBefore = compared?.rowsBefore
  return {
    arrived,
    now,
    before,
    view,
    topology,
    topologyAt,
    compared,
    rowsBefore,
    isOtherCluster,
    recognition,
    knownLosses,
  }
}

/** The facts that are discarded when the cluster id changes. */
const factsOfCluster = {
  offsets: undefined,
  groups: undefined,
  coordinators: undefined,
  transactions: undefined,
  timestamps: undefined,
  disks: undefined,
  reassignments: undefined,
  replicas: undefined,
  epochs: undefined,
  configs: undefined,
  elr: undefined,
  quorum: undefined,
} as const satisfies Partial<View>

function withRebuildLoss(
  history: History,
  { topology, isOtherCluster }: TopologyComparison,
  { canaryTopic }: View,
  now: Instant,
): DataLoss {
  if (history.epochHistory === undefined || !isRebuilt(history, topology, canaryTopic)) return history.dataLoss
  const lost = lostInRebuild(history.epochHistory.ends, topology, isOtherCluster)
  return withChecked(history.dataLoss, lost, now.wall)
}

/**
 * Drops the znodes and the `dump` of sessions if they were read from a ZooKeeper server that runs standalone beside its
 * ensemble, because that server's data is not the ensemble's.
 */
function withoutStrayData({ znodes, sessions }: View, { quorums }: History): Partial<View> {
  const isStray = (server = ''): boolean => quorums.zookeeper?.voters.standalone.strays.includes(server) === true
  return {
    ...(isStray(znodes?.value.server) && { znodes: undefined }),
    ...(sessions &&
      isStray(sessions.value.dump?.server) && {
        sessions: { ...sessions, value: { ...sessions.value, dump: undefined } },
      }),
  }
}

/**
 * Renumbers the replicas' offsets to the rows of the newest topology. Topics may be created or deleted during a poll,
 * and in a cluster where that happens all the time, every poll is affected.
 */
function renumberedReplicas({ replicas }: View, topology: Topology | undefined): Partial<View> {
  const layout = topology?.partitions.layout
  if (replicas === undefined || layout === undefined || replicas.value.layout === layout) return {}
  return { replicas: { ...replicas, value: replicaEndsIn(layout, replicas.value) } }
}

/**
 * `mono` ms at which the topology was last requested. Returns -Infinity for a topology from the state file, so that it
 * is older than any other fact.
 */
export function topologyRequestedAt({ topologyAt }: Update): number {
  return topologyAt === undefined ? -Infinity : topologyAt.last
}
