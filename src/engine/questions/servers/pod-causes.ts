/** Decides which of Kubernetes' reports explains a server's failure. A report never decides whether a server is up. */
import { obstacleGraceMs, terminationSlackMs, type PodReport, type PodState } from '../../../model/facts/pod-state.ts'
import type { Situation } from '../../situation.ts'
import { isFailedStart, type BrokerExit } from '../../subjects/brokers/exit-causes.ts'
import { lossesOf, lostAtOf } from './processes.ts'

/** `id` is a node id, or the address of a ZooKeeper server or controller. */
export function podOfServer({ history }: Situation, id: string): PodState | undefined {
  return history.logs?.origins?.find(({ pod }) => pod?.servers.includes(id) === true)?.pod
}

export function terminationSince({ termination }: PodState, since: number): PodReport | undefined {
  return termination !== undefined && termination.at >= since - terminationSlackMs ? termination : undefined
}

/**
 * For a server that is down: why it exited, and then why it cannot start. If the exporter did not see it fail, the pod's
 * readiness dates the failure.
 */
export function podReportsOf(situation: Situation, id: string, losses = lossesOf(situation)): readonly PodReport[] {
  const pod = podOfServer(situation, id)
  if (pod === undefined) return []
  const { obstacle, unreadySince = Infinity } = pod
  const lostAt = lostAtOf(
    losses.filter(({ backAt }) => backAt === undefined),
    id,
  )
  const termination = terminationSince(pod, lostAt === -Infinity ? unreadySince : lostAt)
  const isLasting = obstacle !== undefined && situation.at.wall - obstacle.at >= obstacleGraceMs
  return [termination ?? [], isLasting ? obstacle : []].flat()
}

/** A log says more than an exit code, but it shows neither a kill nor a pod that cannot start. */
export function betterCause(reported: PodReport | undefined, logged: BrokerExit | undefined): BrokerExit | undefined {
  if (reported?.cause !== 'container_exit' || logged === undefined) return reported ?? logged
  // The error of an earlier container's start may have been repaired since.
  const isOfEarlierStart =
    isFailedStart(logged.cause, logged) && (logged.failedStartAt ?? logged.at) < (reported.startedAt ?? -Infinity)
  return isOfEarlierStart ? reported : logged
}
