/** The figures that both a cluster's overview and its row in the fleet show, so that the two always agree. */
import { judgeGroups } from '../../engine/questions/groups/states.ts'
import type { State } from '../../engine/store.ts'
import type { NodeOverview } from './overview-nodes.ts'
import type { QuorumStatus, Status } from './status-json.ts'

export interface BrokerTally {
  /** The brokers that answer. */
  readonly up: number
  readonly total: number
  /** Of those that do not answer, the ones in maintenance, and the ones whose state is not known. */
  readonly planned: number
  readonly unknown: number
}

export function brokerTally(nodes: readonly NodeOverview[]): BrokerTally {
  const brokers = nodes.filter(({ kind }) => kind === 'broker')
  const unresponsive = brokers.filter(({ answers }) => !answers)
  return {
    up: brokers.length - unresponsive.length,
    total: brokers.length,
    planned: unresponsive.filter(({ level }) => level === 'maintenance').length,
    unknown: unresponsive.filter(({ level }) => level === 'unknown').length,
  }
}

/** undefined if the consumer groups are not known. */
export function countGroups(state: State): number | undefined {
  return judgeGroups(state)?.length
}

export function decidingQuorum({ quorums }: Pick<Status, 'quorums'>): QuorumStatus | undefined {
  return quorums.find(({ decides }) => decides) ?? quorums[0]
}
