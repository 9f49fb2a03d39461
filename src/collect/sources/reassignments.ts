/**
 * The source `reassignments`: the partition reassignments in progress. In ZooKeeper mode it queries the controller. In
 * KRaft mode and during a migration, any broker forwards the request to the active controller, and does not respond
 * while there is none.
 */
import { addressText, type Address } from '../../model/helpers/address.ts'
import { modeOf } from '../../model/facts/liveness.ts'
import type { Reassignments } from '../../model/facts/topology.ts'
import { failed } from '../../model/helpers/result.ts'
import type { View } from '../../model/view.ts'
import { requestMarginMs, type Poll, type Source } from './source.ts'
import { answeringBrokers } from './answering-brokers.ts'
import { BrokerSource } from './broker-source.ts'
import { errorCodes, notOffered, refusals, type ApiVersions } from '../kafka/api.ts'
import { listReassignmentsCall, type ListedReassignments } from '../kafka/list-reassignments.ts'

export class ReassignmentsSource extends BrokerSource implements Source<Reassignments> {
  readonly apis = ['ApiVersions', 'ListPartitionReassignments']
  /** The address that failed last. It is avoided in KRaft mode, where another broker may still reach the controller. */
  #failing: string | undefined

  async observe({ view }: Poll): Promise<Reassignments | undefined> {
    const address = this.#chooseBroker(view)
    if (address === undefined) return undefined
    this.pool.retainOnly([address])
    const deadlineMs = this.pace.deadlineMs - requestMarginMs
    const call = (versions: ApiVersions) => listReassignmentsCall(versions, deadlineMs)
    const answer = await this.pool.request(address, call, deadlineMs, 'optional')
    if (answer === notOffered) return { access: 'unsupported', partitions: [] }
    const { errorCode, partitions = [] }: Partial<ListedReassignments> = answer.ok ? answer.value : {}
    if (errorCode === errorCodes.clusterAuthorizationFailed) return { access: 'refused', partitions: [] }
    if (errorCode === 0) return { access: 'granted', partitions }
    this.#failing = addressText(address)
    if (errorCode === undefined) return undefined
    if (view.service.hidesInternals && refusals.has(errorCode)) return { access: 'unsupported', partitions: [] }
    const cause = errorCode === errorCodes.notController ? 'it is no longer the controller' : `error ${errorCode}`
    this.setup.counters.failed(this.#failing, failed('protocol', `ListPartitionReassignments: ${cause}`).failure)
    return undefined
  }

  #chooseBroker(view: View): Address | undefined {
    const brokers = answeringBrokers(view)
    if (view.hasKraftTakenOver || !view.service.hasController || modeOf(view.liveness?.value) === 'kraft') {
      return (brokers.find(({ text }) => text !== this.#failing) ?? brokers[0])?.address
    }
    const controller = view.topology?.value.controllerId
    return brokers.find(({ id }) => id === controller)?.address
  }
}
