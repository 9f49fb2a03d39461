import { expect, it } from 'vitest'
import { errorCodes, type ApiName } from '../../../../src/collect/kafka/api.ts'
import { noSymptoms, type Symptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { withoutStuckWrites } from '../../../../src/collect/sources/groups/stuck-writes.ts'
import { describeLogDirsBody } from '../../../../testbed/fake-kafka/protocol/group-replies.ts'
import { deadlineMs, GatedBrokers, type releases } from '../../../support/gated-brokers.ts'
import { respondWithProducers } from '../../../support/producers.ts'

const candidates = [undefined, 59_999, 60_000].map((stoppedForMs, partition) => ({
  topic: 'orders',
  partition,
  stoppedForMs,
}))

interface Broker {
  readonly release?: keyof typeof releases
  readonly symptoms?: Symptoms | 'unknown'
  readonly isStuck?: boolean
  readonly producers?: number
  /** How many of the candidates DescribeLogDirs lists. */
  readonly sized?: number | 'denied'
}

const old = '3.9 with ZooKeeper'
const [sizes, producers] = ['DescribeLogDirs', 'DescribeProducers'] as const
const forEach = [producers, producers, producers]

// prettier-ignore
it.each<[why: string, Broker, partitions: readonly number[] | undefined, requests: readonly ApiName[]]>([
  ['every partition whose size is reported, however many producers it has', { producers: 30_000 }, [0, 1, 2], [sizes]],
  ['no partition whose size is missing', { sized: 2 }, [0, 1], [sizes]],
  ['no partition if DescribeLogDirs blocks', { isStuck: true }, undefined, [sizes]],
  ['every partition with described producers if DescribeLogDirs is denied', { sized: 'denied' }, [0, 1, 2], [sizes, ...forEach]],
  ['every partition with described producers, before Kafka 4.1', { release: old }, [0, 1, 2], forEach],
  ['no partition if DescribeProducers blocks', { release: old, isStuck: true }, undefined, [producers]],
  ['no partition if the producers are too many to list', { release: old, producers: 30_000 }, undefined, [producers]],
  ['no partition of a broker with a symptom', { symptoms: { ...noSymptoms, lacksQuorum: true } }, undefined, []],
  ['no partition without metadata', { symptoms: 'unknown' }, undefined, []],
  ['no partition that has just stopped growing, before Kafka 2.8', { release: '2.6' }, [0, 2], []],
])('allows a Fetch from %s', async (_, broker, partitions, requests) => {
  const { release = '4.2', symptoms = noSymptoms, isStuck = false, sized = 3 } = broker
  const cluster = new GatedBrokers(release)
  const { address, fake, handlers } = await cluster.add()
  cluster.symptoms = symptoms === 'unknown' ? undefined : symptoms
  respondWithProducers(fake, () => broker.producers ?? 1)
  const { intercept } = fake
  fake.intercept = (request) => {
    const usual = intercept(request)
    if (request.api !== sizes) return usual
    if (sized === 'denied') return describeLogDirsBody(request.version, [], errorCodes.clusterAuthorizationFailed)
    return describeLogDirsBody(request.version, [{ path: '/data', topics: { orders: Array<bigint>(sized).fill(9n) } }])
  }
  handlers.block(({ api }) => isStuck && api !== 'ApiVersions')

  const safe = await cluster.finish(withoutStuckWrites(cluster.pool(), address, candidates, deadlineMs))
  expect(safe?.map(({ partition }) => partition)).toEqual(partitions)
  expect(fake.requests.map(({ api }) => api).filter((api) => api !== 'ApiVersions')).toEqual(requests)
})
