import { expect, it } from 'vitest'
import { throttleTimeMs } from '../../../src/collect/kafka/request-quota.ts'
import { describeTopicPartitionsBody } from '../../../testbed/fake-kafka/protocol/kraft-replies.ts'
import { frameOf } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { callOf } from '../../support/gated-brokers.ts'

it('reads the throttle time of a DescribeTopicPartitions response', () => {
  const body = describeTopicPartitionsBody([])
  body.writeInt32BE(1_200, 0)
  const withoutSize = frameOf(7, body, true).subarray(4)
  expect(throttleTimeMs({ ...callOf('DescribeTopicPartitions'), version: 0 }, withoutSize)).toBe(1_200)
})
