import type { FakeBroker } from '../../testbed/fake-kafka/broker.ts'
import { describeProducersBody, idleProducers } from '../../testbed/fake-kafka/protocol/transaction-replies.ts'

/** Makes the broker respond to DescribeProducers with `count()` producers, of 37 bytes each. */
export function respondWithProducers(fake: FakeBroker, count: () => number): void {
  const { intercept } = fake
  fake.intercept = (request) => {
    const usual = intercept(request)
    if (request.api !== 'DescribeProducers') return usual
    return describeProducersBody([{ topic: 'orders', partition: 0, producers: idleProducers(count()) }])
  }
}
