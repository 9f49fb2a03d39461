/**
 * Reads from the state what matters to an incident at one moment: who is affected, whether something is wrong, and
 * whether the recovery is proven. Takes no time per partition or topic, because it runs several times a second.
 */
import { offsetsTopic } from '../../model/facts/groups.ts'
import { topicsByName, type Layout } from '../../model/facts/topology.ts'
import type { OfflinePartitions } from '../../model/records/incident.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { SourceStatus } from '../../model/source-status.ts'
import { decidesFailover, type Server } from '../../engine/subjects/quorum/metadata-mode.ts'
import type { QuorumKind, QuorumVerdict } from '../../engine/subjects/quorum/quorum.ts'
import type { Situation } from '../../engine/situation.ts'
import type { FailoverHistory } from '../../engine/tracking/failovers/failovers.ts'
import {
  isHealthProven,
  isOutageOutOfSight,
  isQuorumStillLost,
} from '../../engine/tracking/failovers/recovery-proofs.ts'
import { isCombinedController } from '../../engine/questions/servers/controllers.ts'
import { hasOneOffsetsReplica } from '../../engine/questions/groups/internal-topics.ts'
import { canaryTopicOf } from '../../engine/questions/canary/results.ts'
import { isOnlySeenByExporter, isStillDown } from '../../engine/tracking/failovers/confirmation.ts'
import { allServers } from '../../engine/tracking/failovers/servers.ts'
import { nothingAffected, type Account, type AffectedByName } from '../../engine/tracking/ledger/account.ts'
import type { Ledger } from '../../engine/tracking/ledger/ledger.ts'
import { opensIncident } from './origins.ts'
import { maxItems, type ServerFailure, type ImpactSeverity } from './record.ts'

export interface ObservedSituation extends Situation {
  readonly failovers: FailoverHistory
  readonly ledger: Ledger
  readonly sources: ReadonlyMap<string, SourceStatus>
}

export interface ImpactSample {
  /** Unix ms. */
  readonly at: number
  /** Whether the availability of the partitions is known. If not, nothing counts as affected. */
  readonly isKnown: boolean
  readonly unwritable: AffectedByName
  readonly unreadable: AffectedByName
  /** The partitions of a topic in `unreadable`. Absent if they are not known. */
  readonly offlineOf?: ((topic: string) => OfflinePartitions | undefined) | undefined
  /** No partition of any user topic takes writes. */
  readonly isAllUnwritable?: boolean | undefined
  /** undefined: unknown. */
  readonly groups: AffectedByName | undefined
  /** `__consumer_offsets` takes no writes, and has only one replica. */
  readonly lacksOffsetsReplica?: boolean
  /** The servers, one for each process: a combined node appears only as a broker. */
  readonly servers: readonly Server[]
  /** The quorums that Kafka needs. */
  readonly quorums: readonly (readonly [QuorumKind, QuorumVerdict])[]
  /** For each severity, the number of partitions, groups or servers in that state. */
  readonly counts: Readonly<Record<ImpactSeverity, number>>
  readonly hasSymptom: boolean
  /** Fresh facts show that clients are served and that redundancy is back. */
  readonly isRecovered: boolean
}

const withoutTopic = memoize((account: Account, topic: string): Pick<Account, 'open' | 'count'> => {
  const open = new Map(account.open)
  open.delete(topic)
  return { open, count: account.count - (account.open.get(topic)?.partitions ?? 0) }
})

/**
 * The topics that take no writes, without the canary's topic once the incident has a failed broker. The canary is
 * needed for faults that only a write shows, such as a hung disk in an idle cluster. After a crash it would distort the
 * figures: if user topics recover after 19 s and the canary's after 22 s, clients were affected for 19 s.
 */
function unwritableOf(
  { ledger: { unwritable }, judgement }: ObservedSituation,
  failures: readonly ServerFailure[],
): Pick<Account, 'open' | 'count'> {
  const canary =
    unwritable.count > 0 && failures.some(({ kind }) => kind === 'broker') ? canaryTopicOf(judgement) : undefined
  return canary !== undefined && unwritable.open.has(canary) ? withoutTopic(unwritable, canary) : unwritable
}

/** Whether the account has every partition of every user topic, and there is such a topic. */
const hasAllUserPartitions = memoize(({ open }: Account, { topics }: Layout, canary: string | undefined): boolean => {
  const ofUsers = topics.filter(({ name, internal }) => !internal && name !== canary)
  return ofUsers.length > 0 && ofUsers.every(({ name, count }) => open.get(name)?.partitions === count)
})

function offlinePartitionsOf({ from }: Account, layout: Layout, topic: string): OfflinePartitions | undefined {
  const { first = 0, count = 0 } = topicsByName(layout).get(topic) ?? {}
  const ids: number[] = []
  for (let row = first; row < first + count; row++) {
    if (!Number.isNaN(from?.[row] ?? Number.NaN)) ids.push(layout.partition[row] ?? 0)
  }
  const max = maxItems.offlinePartitions
  return ids.length === 0 ? undefined : { ids: ids.sort((a, b) => a - b).slice(0, max), hasMore: ids.length > max }
}

/** `failures` are those of the current incident. */
export function sampleOf(state: ObservedSituation, failures: readonly ServerFailure[]): ImpactSample {
  const { at, judgement, ledger, failovers } = state
  const isKnown = ledger.isKnown && (ledger.unwritable.count > 0 || !isOutageOutOfSight(state))
  const [unwritable, unreadable] = isKnown ? [unwritableOf(state, failures), ledger.unavailable] : []
  const layout = isKnown && ledger.unwritable.count > 0 ? ledger.recorded?.health.layout : undefined
  const groups = isKnown ? ledger.groups?.open : undefined
  const servers = allServers(state).filter((server) => !isControllerOfCombinedNode(server, state))
  const quorums = [...judgement.quorums].filter(([kind]) => decidesFailover(state, kind))
  const brokers = [...judgement.brokers.values()]
  const failed = failovers.records.flatMap(({ until, members }) => (until === undefined ? members : []))
  const counts = {
    all_brokers_down: brokers.every((broker) => broker.state === 'down') ? brokers.length : 0,
    unreadable: unreadable?.count ?? 0,
    unwritable: unwritable?.count ?? 0,
    quorum_lost: quorums.filter(([kind]) => isQuorumStillLost(state, kind)).length,
    stalled_groups: groups?.size ?? 0,
    servers_down: failed.filter(
      (member) => isStillDown(member) && !isOnlySeenByExporter(member) && !isControllerOfCombinedNode(member, state),
    ).length,
    degraded: judgement.degradation?.brokers.size ?? 0,
    under_replicated: judgement.underReplicated ?? 0,
  }
  const isVoterAbsent = quorums.some(([, { absent }]) => absent.length > 0)
  // A cluster that the exporter has never seen has no incident: the configured address may be wrong.
  const hasSymptom =
    brokers.length > 0 &&
    (failed.length > 0 ||
      (isKnown && ledger.unwritable.count > 0) ||
      isVoterAbsent ||
      opensIncident(state) ||
      Object.values(counts).some((n) => n > 0))
  return {
    at: at.wall,
    isKnown,
    unwritable: unwritable?.open ?? nothingAffected,
    unreadable: unreadable?.open ?? nothingAffected,
    offlineOf: layout && ((topic) => offlinePartitionsOf(ledger.unavailable, layout, topic)),
    isAllUnwritable: layout && hasAllUserPartitions(ledger.unwritable, layout, canaryTopicOf(judgement)),
    groups,
    lacksOffsetsReplica: unwritable?.open.has(offsetsTopic) === true && hasOneOffsetsReplica(state),
    servers,
    quorums,
    counts,
    hasSymptom,
    isRecovered: !hasSymptom && isKnown && isHealthProven(state),
  }
}

export function affectsClients({ counts }: ImpactSample): boolean {
  return counts.unwritable > 0 || counts.stalled_groups > 0 || counts.all_brokers_down > 0
}

/** Whether this is the controller of a combined KRaft node. Such a node is recorded once, as a broker. */
export function isControllerOfCombinedNode({ kind, id }: Pick<Server, 'kind' | 'id'>, state: Situation): boolean {
  return kind === 'controller' && isCombinedController(state, id)
}
