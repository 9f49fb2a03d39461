import { expect, it } from 'vitest'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { withoutStuckWrites } from '../../../../src/collect/sources/groups/stuck-writes.ts'
import { deadlineMs, GatedBrokers } from '../../../support/gated-brokers.ts'
import { respondWithProducers } from '../../../support/producers.ts'

const candidates = [undefined, 59_999, 60_000].map((stoppedForMs, partition) => ({
  topic: 'orders',
  partition,
  stoppedForMs,
}))

it.each([
  ['every partition if DescribeProducers is answered', '4.2', noSymptoms, false, [0, 1, 2], 3],
  ['no partition if DescribeProducers blocks', '4.2', noSymptoms, true, undefined, 1],
  ['no partition of a broker with a symptom', '4.2', { ...noSymptoms, lacksQuorum: true }, false, undefined, 0],
  ['no partition without metadata', '4.2', undefined, false, undefined, 0],
  ['no partition that has just stopped growing, before Kafka 2.8', '2.6', noSymptoms, false, [0, 2], 0],
] as const)('allows a Fetch from %s', async (_, release, symptoms, isStuck, partitions, requests) => {
  const cluster = new GatedBrokers(release)
  const { address, fake, handlers } = await cluster.add()
  cluster.symptoms = symptoms
  respondWithProducers(fake, () => 1)
  handlers.block(({ api }) => isStuck && api === 'DescribeProducers')
  const safe = await cluster.finish(withoutStuckWrites(cluster.pool(), address, candidates, deadlineMs))
  expect(safe?.map(({ partition }) => partition)).toEqual(partitions)
  expect(fake.count('DescribeProducers')).toBe(requests)
})

it('allows no Fetch from a broker whose producers are too many to list', async () => {
  const cluster = new GatedBrokers()
  const { address, fake } = await cluster.add()
  respondWithProducers(fake, () => 30_000)
  for (let poll = 0; poll < 2; poll++)
    expect(await cluster.finish(withoutStuckWrites(cluster.pool(), address, candidates, 60_000))).toBeUndefined()
  expect(fake.count('DescribeProducers')).toBe(1)
})
