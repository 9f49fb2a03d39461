import type { Cluster } from '../types.ts'

export const TEST_TOPIC = 'test-topic'

/** Creates the topic of the reference test (see README.md): leaders 2, 3, 1 and end offsets 1, 6, 3. Needs three nodes. */
export async function createTestTopic(cluster: Cluster): Promise<void> {
  await cluster.createTopic({ name: TEST_TOPIC, replicaAssignment: '2:3,3:1,1:2' })
  for (const [partition, records] of [1, 6, 3].entries()) await cluster.produce(TEST_TOPIC, partition, records)
}
