/** Builds a cluster's entry in the status of a fleet. */
import { clusterPath } from '../../model/settings/fleet.ts'
import type { State } from '../../engine/store.ts'
import { toleratedFailures } from '../../engine/questions/what-if/tolerance.ts'
import type { ClusterSummary } from './fleet.ts'
import { brokerTally, decidingQuorum } from './key-figures.ts'
import { overviewNodes } from './overview-nodes.ts'
import type { Status } from './status-json.ts'

export function clusterSummary(name: string, status: Status, state: State): ClusterSummary {
  const brokers = brokerTally(overviewNodes(state))
  return {
    name,
    id: status.cluster.id,
    path: clusterPath(name),
    level: status.level,
    summary: status.summary,
    advice: status.advice,
    highRisk: status.highRisk,
    firstStep: status.nextSteps[0]?.text,
    brokers: brokers.unknown === brokers.total ? undefined : brokers,
    quorum: decidingQuorum(status),
    toleratedFailures: toleratedFailures(state),
  }
}

/** For a cluster whose status could not be built. The error is not shown, because it may quote anything. */
export function failedSummary(name: string): ClusterSummary {
  return {
    name,
    path: clusterPath(name),
    level: 'unknown',
    summary: 'The exporter failed to judge this cluster. The state of Kafka is unknown.',
    advice: "Read the exporter's log, and report the error as a bug.",
  }
}
