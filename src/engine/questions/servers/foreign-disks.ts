/** Finds the servers whose disk has another cluster's id, and decides whether they can start over with an empty one. */
import type { Situation } from '../../situation.ts'
import { isOfOtherCluster } from '../../subjects/brokers/exit-causes.ts'
import { missingMetadata } from '../quorum/missing-metadata.ts'
import { lostQuorum } from '../quorum/proof.ts'
import { surveyOf } from '../what-if/start-order.ts'
import { controllerIdAt, isCombinedController } from './controllers.ts'
import { lifecycleOf, exitOfBroker } from './exits.ts'
import { quorumServers, type QuorumServer } from './quorum-servers.ts'
import { evidenceSince } from '../../subjects/server-lifecycle/server-logs.ts'
import { ownLogOf } from './processes.ts'

/**
 * The separate controllers that run with another cluster id, according to their response or their log. They must also
 * be absent from the quorum. If they are not, the exporter is querying a wrong address.
 */
export function foreignControllers(situation: Situation): readonly QuorumServer[] {
  const { view, judgement } = situation
  const { absent = [] } = judgement.quorums.get('kraft') ?? {}
  return quorumServers(situation, 'kraft').filter(({ id: address, state }) => {
    const id = controllerIdAt(situation, address) ?? -1
    if (state === 'down' || !absent.includes(String(id)) || isCombinedController(situation, address)) return false
    const answer = view.quorum?.value.controllers.get(address)
    return (answer?.kind === 'refused' && answer.isOtherCluster === true) || logsRefusals(situation, id)
  })
}

/**
 * Whether the controller's log still shows refusals because of another cluster id. A refusal is recorded once a minute
 * for as long as it lasts, so its evidence expires only after it has ended.
 */
function logsRefusals(situation: Situation, id: number): boolean {
  const lifecycle = lifecycleOf(situation, 'controller', id)
  const log = lifecycle && ownLogOf(lifecycle, situation)
  const clue = log && evidenceSince(log, -Infinity, situation.at.mono).clue
  return clue !== undefined && isOfOtherCluster(clue)
}

/**
 * The cluster's id, if the running servers are seen to have the metadata, and every record of these brokers. undefined
 * if the rejected disk may hold something that the cluster needs.
 */
export function clusterIdForEmptyDisk(situation: Situation, brokers: readonly number[]): string | undefined {
  const isSafe = hasMetadataElsewhere(situation) && brokers.every((id) => hasRecordsElsewhere(situation, id))
  return isSafe ? situation.history.topology?.clusterId : undefined
}

function hasMetadataElsewhere(situation: Situation): boolean {
  const { coordinator, quorums, reachable } = situation.judgement
  if (reachable !== true || missingMetadata(situation) !== undefined) return false
  // A broker's disk holds none of ZooKeeper's data, so that quorum need not be watched.
  return coordinator === 'kraft' ? quorums.get('kraft')?.available === true : lostQuorum(situation) === undefined
}

function hasRecordsElsewhere(situation: Situation, id: number): boolean {
  const exit = exitOfBroker(situation, id)
  if (exit === undefined || !isOfOtherCluster(exit)) return false
  // A cluster that was rebuilt without this broker has no replicas on it, and its disk may be all that is left of the old one.
  const isAssigned = (situation.judgement.replication?.perBroker.get(id)?.replicas ?? 0) > 0
  return isAssigned && !surveyOf(situation).lastCopies.has(id)
}
