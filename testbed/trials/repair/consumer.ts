/** The consumer of the reference test. */
import { TEST_TOPIC } from '../../clients/test-topic.ts'
import { clientOf } from '../../clients/witness/witness.ts'
import { withDeadline } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'

const DEADLINE_MS = 300_000
const CLIENT_TIMEOUT_MS = 10_000

/**
 * Starts a consumer, and returns the function that stops it. Its group makes Kafka create `__consumer_offsets`, with
 * the reference test's single replica.
 */
export async function startConsumer({ bootstrap }: Cluster): Promise<() => Promise<void>> {
  const retry = { retries: 30, maxRetryTime: 1_000 }
  const client = clientOf(bootstrap, { connectionTimeout: 2_000, requestTimeout: CLIENT_TIMEOUT_MS, retry })
  const consumer = client.consumer({ groupId: 'app', maxWaitTimeInMs: 1_000, retry })
  await consumer.connect()
  await consumer.subscribe({ topic: TEST_TOPIC })
  await withDeadline('consumer: join', consumer.run({ eachMessage: () => Promise.resolve() }), DEADLINE_MS)
  return () => withDeadline('consumer: stop', consumer.disconnect(), CLIENT_TIMEOUT_MS)
}
