/**
 * The source `coordinators`: checks whether group, transaction and share coordinators are still loading. A
 * load begins only with a leader change, so a cluster without leader changes gets no requests.
 */
import { errorCodes, notOffered, type ApiVersions, type Call } from '../../kafka/api.ts'
import { listGroupsCall } from '../../kafka/list-groups.ts'
import { listTransactionsCall } from '../../kafka/list-transactions.ts'
import {
  coordinatorRoles,
  hiddenRoles,
  loadOf,
  shareStateTopic,
  uncoveredPartitions,
  type CoordinatorKind,
  type CoordinatorLoad,
  type CoordinatorLoads,
  type CoordinatorRole,
} from '../../../model/facts/coordinators.ts'
import { offsetsTopic } from '../../../model/facts/groups.ts'
import { clockStepMs, type Instant } from '../../../model/time/instant.ts'
import { failed } from '../../../model/helpers/result.ts'
import { topicsByName, type Layout } from '../../../model/facts/topology.ts'
import { answeringBrokers, type AnsweringBroker } from '../answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from '../broker-source.ts'
import type { Poll, Source } from '../source.ts'
import { TimeBudget } from '../time-budget.ts'
import { probeGroups, probeShareCoordinator } from './coordinator-share-probe.ts'

/**
 * If a new coordinator reports that it is ready, it is asked again after this delay. The first response may have come
 * just before the broker began to load its new partitions.
 */
const defaultLoadStartMs = 300

/** Requests time out this long before the poll's deadline, so that the responses of other brokers are kept. */
const deadlineMarginMs = 200

/** Only the error code matters, so both requests use a filter that keeps the response empty. */
const probes: Readonly<
  Record<Exclude<CoordinatorKind, 'share'>, (versions: ApiVersions) => Call<{ readonly errorCode: number }> | undefined>
> = {
  group: (versions) => listGroupsCall(versions, ['Dead']),
  transaction: (versions) => listTransactionsCall(versions, [Number.MAX_SAFE_INTEGER]),
}

interface CoordinatorLoadsSetup extends TimedBrokerSetup {
  /** Replaces `defaultLoadStartMs` in tests. */
  readonly loadStartMs?: number
}

export class CoordinatorLoadsSource extends BrokerSource<CoordinatorLoadsSetup> implements Source<CoordinatorLoads> {
  readonly apis = ['ApiVersions', 'ListGroups', 'ListTransactions', 'DescribeShareGroupOffsets']
  #last: CoordinatorLoads | undefined
  /** The clock reading to which the wall times in `#last` refer. They are shifted when the system clock steps. */
  #clockReference: Instant | undefined

  async observe({ view, refreshAt }: Poll): Promise<CoordinatorLoads | undefined> {
    const { pace, clock } = this.setup
    this.#followClock(clock())
    const alertPace = { ...pace, calmMs: pace.alertMs }
    this.pace = alertPace
    const partitions = view.topology?.value.partitions
    if (partitions === undefined || view.liveness === undefined) return undefined
    const brokers = new Map(answeringBrokers(view).map((broker) => [broker.id, broker]))
    this.pool.retainOnly([...brokers.values()].map(({ address }) => address))
    const budget = new TimeBudget(this.setup, 1, deadlineMarginMs)
    // If ACLs hide the internal topics, the exporter cannot see their leader changes. In that case, ask every broker
    // before may-stop grants a turn (a restart lock). Keep asking each broker that reports that it is loading.
    const hasGroups = (view.groups?.value.knownIds.length ?? 0) > 0
    const areHidden = hasGroups && !topicsByName(partitions.layout).has(offsetsTopic)
    const hidden = hiddenRoles(partitions, areHidden ? [...brokers.keys()] : []).filter(
      (role) => refreshAt !== undefined || loadOf(this.#last, role)?.state === 'loading',
    )
    const loads = await Promise.all(
      [...coordinatorRoles(partitions), ...hidden].map(async (role) => {
        const broker = brokers.get(role.broker)
        if (broker === undefined) return undefined
        const last = loadOf(this.#last, role)
        return refreshAt === undefined && isStillValid(last, role, broker)
          ? last
          : this.#readLoad(role, broker, partitions.layout, budget)
      }),
    )
    const known = loads.filter((load) => load !== undefined)
    // If no request was sent, return the previous object. The engine then need not evaluate the groups again.
    const isSame = known.length === this.#last?.loads.length && known.every((load, i) => load === this.#last?.loads[i])
    if (!isSame) this.#last = { loads: known }
    if (!loads.some((load) => load?.state === 'loading')) this.pace = pace
    return this.#last
  }

  #followClock(now: Instant): void {
    const byMs = clockStepMs(this.#clockReference ?? now, now)
    this.#clockReference = now
    if (byMs !== 0) this.#last &&= { loads: this.#last.loads.map((load) => ({ ...load, since: load.since + byMs })) }
  }

  async #readLoad(
    role: CoordinatorRole,
    broker: AnsweringBroker,
    layout: Layout,
    budget: TimeBudget,
  ): Promise<CoordinatorLoad | undefined> {
    const { clock, loadStartMs = defaultLoadStartMs } = this.setup
    const last = loadOf(this.#last, role)
    const hasNewPartitions = [...role.epochs.keys()].some((partition) => last?.epochs.has(partition) !== true)
    const requestedAt = clock().mono
    let state = await this.#probe(role, broker, layout, budget)
    if (state === 'ready' && hasNewPartitions && this.#last !== undefined) {
      // The global timer, so that this wait and the poll's deadline follow the same clock in tests.
      await new Promise((resolve) => setTimeout(resolve, loadStartMs).unref())
      state = await this.#probe(role, broker, layout, budget)
    }
    if (state === undefined) return undefined
    return { ...role, state, requestedAt, since: last?.state === state ? last.since : clock().wall }
  }

  /** Resolves with undefined if there is no usable response. */
  async #probe(
    { kind, epochs }: CoordinatorRole,
    { address, text }: AnsweringBroker,
    layout: Layout,
    budget: TimeBudget,
  ): Promise<CoordinatorLoad['state'] | undefined> {
    const { counters } = this.setup
    const remainingMs = (): number => budget.requestMs
    if (kind === 'share') {
      const topic = topicsByName(layout).get(shareStateTopic)
      return topic && probeShareCoordinator(this.pool, address, probeGroups(topic, epochs.keys()), remainingMs)
    }
    const response = await this.pool.request(address, probes[kind], remainingMs(), 'optional')
    if (response === notOffered) return 'unsupported'
    if (!response.ok) return undefined
    const { errorCode } = response.value
    if (errorCode === 0) return 'ready'
    if (errorCode === errorCodes.coordinatorLoadInProgress) return 'loading'
    // Kafka before 2.1 and some managed services deny the request instead of filtering the response by ACLs.
    if (errorCode === errorCodes.clusterAuthorizationFailed) return 'unsupported'
    counters.failed(text, failed('protocol', `${kind} coordinator: error ${errorCode}`).failure)
    return undefined
  }
}

function isStillValid(
  last: CoordinatorLoad | undefined,
  role: CoordinatorRole,
  { returnedAt }: AnsweringBroker,
): boolean {
  if (last === undefined || last.state === 'loading') return false
  const hasRestarted = returnedAt !== undefined && returnedAt > last.requestedAt
  return !hasRestarted && last.epochs.size === role.epochs.size && uncoveredPartitions(role, last).length === 0
}
