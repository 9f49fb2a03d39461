import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../../src/collect/kafka/api.ts'
import type { Groups } from '../../../../src/model/facts/groups.ts'
import { CoordinatorLoadsSource } from '../../../../src/collect/sources/groups/coordinator-loads.ts'
import { pendingCoordinators } from '../../../../src/engine/subjects/groups/coordinators.ts'
import { judgeBrokers } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { useFakeBrokers } from '../../../support/brokers.ts'
import { livenessOf } from '../../../support/clusters.ts'
import { longTimeoutMs, plain } from '../../../support/connections.ts'
import { paceOf, pollOf, TestCounters } from '../../../support/counters.ts'
import { listGroupsBody } from '../../../../testbed/fake-kafka/protocol/group-replies.ts'
import { listTransactionsBody } from '../../../../testbed/fake-kafka/protocol/transaction-replies.ts'
import { seen, topologyOf, upWith, viewOf, type PartitionFacts } from '../../../support/views.ts'

const startBroker = useFakeBrokers()
const loading = 14

const [ints, floats] = [new Int32Array(), new Float64Array()]
const noGroups: Groups = {
  groups: [],
  commits: {
    layout: { ids: [], partitions: topologyOf({}).partitions.layout, groupOf: ints, partitionOf: ints },
    committed: floats,
    end: floats,
    start: floats,
    lag: floats,
    writtenAt: floats,
    lost: floats,
    answeredBy: ints,
  },
  knownIds: [],
  deniedCount: 0,
  omitted: 0,
}

/** Broker 1 coordinates groups and transactions. Its next responses have the error codes in `errors`, and then 0. */
async function coordinator(listsTransactions = true) {
  const versions = {
    [apiKeys.ListGroups]: [0, 4],
    ...(listsTransactions && { [apiKeys.ListTransactions]: [0, 0] as const }),
  } as const
  const broker = await startBroker({ versions })
  const errors = { group: [] as number[], transaction: [] as number[] }
  broker.bodyOf = ({ api, version }) =>
    api === 'ListGroups'
      ? listGroupsBody(version, [], errors.group.shift())
      : listTransactionsBody([], errors.transaction.shift())
  const time = { mono: 0, wall: 5_000 }
  const source = new CoordinatorLoadsSource({
    connection: plain,
    clock: () => ({ ...time }),
    counters: new TestCounters(),
    pace: paceOf({ deadlineMs: longTimeoutMs }),
    loadStartMs: 0,
  })
  onTestFinished(() => source.close())
  const knownBrokers = new Map([[1, { address: broker.address, lastListedAt: 0 }]])
  const liveness = livenessOf([[broker, upWith()]])
  const brokers = judgeBrokers(knownBrokers, liveness, new Map(), 0)
  const viewWith = (offsets: readonly PartitionFacts[]) =>
    viewOf({
      knownBrokers,
      liveness: seen(liveness),
      topology: seen(topologyOf({ __consumer_offsets: offsets, __transaction_state: [{ leader: 1 }] })),
    })
  const poll = async (offsets: readonly PartitionFacts[] = [{ leader: 1 }], refreshAt?: number) => {
    const fact = await source.observe({ ...pollOf(viewWith(offsets)), refreshAt })
    return (now = offsets, freshSince?: number) =>
      pendingCoordinators({ ...viewWith(now), coordinators: fact && seen(fact) }, brokers, freshSince)
  }
  /** The metadata lacks both internal topics. */
  const pollHidden = async (knownIds: readonly string[], refreshAt?: number) => {
    const topology = seen(topologyOf({ orders: [{ leader: 1 }] }))
    const view = { ...viewWith([]), topology, groups: seen({ ...noGroups, knownIds }) }
    const fact = await source.observe({ ...pollOf(view), refreshAt })
    return pendingCoordinators({ topology, coordinators: fact && seen(fact) }, brokers, refreshAt)
  }
  return { broker, errors, time, poll, pollHidden }
}

describe('a coordinator', () => {
  it.each(['group', 'transaction'] as const)('of kind %s is pending while it is loading', async (kind) => {
    const { errors, time, poll } = await coordinator()
    errors[kind].push(loading, loading)
    await poll()
    time.mono += 1_000
    time.wall += 1_000
    expect((await poll())()).toEqual([{ kind, broker: 1, state: 'loading', partitions: [0], since: 5_000 }])
    expect((await poll())()).toEqual([])
  })

  it('that has loaded is probed again only after a new leader epoch, or before a turn', async () => {
    const { broker, poll } = await coordinator()
    await poll()
    await poll()
    expect(broker.count('ListGroups')).toBe(1)
    await poll([{ leader: 1, epoch: 1 }])
    await poll([{ leader: 1, epoch: 1 }], 0)
    expect(broker.count('ListGroups')).toBe(3)
  })

  it('is unconfirmed for a partition that it took over after its response, and for a later request', async () => {
    const { poll } = await coordinator(false)
    const pending = await poll([{ leader: 1 }, { leader: 2 }])
    expect(pending()).toEqual([])
    expect(pending([{ leader: 1 }, { leader: 1, epoch: 1 }])).toMatchObject([{ state: 'unconfirmed', partitions: [1] }])
    expect(pending(undefined, 1_000)).toMatchObject([{ kind: 'group', state: 'unconfirmed', partitions: [0] }])
  })

  it('that begins to load just after the metadata lists it does not count as ready', async () => {
    const { errors, poll } = await coordinator()
    await poll([{ leader: 2 }])
    errors.group.push(0, loading)
    expect((await poll([{ leader: 1, epoch: 1 }]))()).toMatchObject([{ state: 'loading' }])
  })

  it('whose topic the ACLs hide is probed before a turn, and until it has loaded', async () => {
    const { broker, errors, pollHidden } = await coordinator()
    errors.group.push(loading, loading)
    await pollHidden([], 0)
    await pollHidden(['etl'])
    expect(broker.count('ListGroups')).toBe(0)
    expect(await pollHidden(['etl'], 0)).toMatchObject([{ kind: 'group', broker: 1, state: 'loading' }])
    expect(await pollHidden(['etl'])).toHaveLength(1)
    expect(await pollHidden(['etl'])).toEqual([])
    await pollHidden(['etl'])
    expect(broker.count('ListGroups')).toBe(3)
  })

  it('that responds with another error is unconfirmed', async () => {
    const { errors, poll } = await coordinator()
    errors.group.push(15)
    expect((await poll())()).toMatchObject([{ kind: 'group', state: 'unconfirmed' }])
  })
})
