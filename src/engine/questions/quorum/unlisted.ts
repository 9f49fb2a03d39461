/** Decides whether the exporter's configuration leaves out a ZooKeeper that the cluster depends on, and finds it. */
import { zookeeperOf } from '../../../model/facts/zookeeper-connect.ts'
import type { Watched } from '../../situation.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'

export function zookeeperOfBrokers({ view }: Watched): ReturnType<typeof zookeeperOf> {
  return zookeeperOf(view.configs?.value.brokers, view.knownBrokers)
}

/**
 * Whether failover depends on a ZooKeeper that the user runs. The provider of a managed service runs its ZooKeeper, and
 * often hides it.
 */
export function dependsOnOwnZookeeper(state: Watched): boolean {
  const { hasQuorum, isManaged } = state.judgement.service
  return hasQuorum && !isManaged && state.history.coordinator !== undefined && decidesFailover(state, 'zookeeper')
}

export function needsZookeeperListed(state: Watched): boolean {
  const isListed = state.view.zookeeper !== undefined || zookeeperSources.some((name) => state.sources.has(name))
  return !isListed && dependsOnOwnZookeeper(state)
}

/** The sources that run only if a ZooKeeper server is listed in the exporter's configuration. */
const zookeeperSources = ['zookeeper', 'sessions', 'znodes']
