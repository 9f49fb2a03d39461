/** Decides which of Kubernetes' reports explains a server's failure. A report never decides whether a server is up. */
import { obstacleGraceMs, terminationSlackMs, type PodReport, type PodState } from '../../../model/facts/pod-state.ts'
import type { Situation } from '../../situation.ts'
import { wallOf } from '../../../model/time/instant.ts'
import type { ServerOutage } from '../../subjects/server-lifecycle/server-outage.ts'

/** `id` is a node id, or the address of a ZooKeeper server or controller. */
export function podOfServer({ history }: Situation, id: string): PodState | undefined {
  return history.logs?.origins?.find(({ pod }) => pod?.servers.includes(id) === true)?.pod
}

export function terminationSince({ termination }: PodState, since: number): PodReport | undefined {
  return termination !== undefined && termination.at >= since - terminationSlackMs ? termination : undefined
}

/**
 * For a server that is down: why it exited, and then why it cannot start. If the exporter did not see it fail, the time
 * of the failure is taken from the pod's readiness.
 */
export function podReportsOf(situation: Situation, id: string, outage: ServerOutage | undefined): readonly PodReport[] {
  const pod = podOfServer(situation, id)
  if (pod === undefined) return []
  const { obstacle, unreadySince = Infinity } = pod
  const termination = terminationSince(
    pod,
    outage?.isDated === true ? wallOf(outage.since, situation.at) : unreadySince,
  )
  const isLasting = obstacle !== undefined && situation.at.wall - obstacle.at >= obstacleGraceMs
  return [termination ?? [], isLasting ? obstacle : []].flat()
}
