import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeDescribeProducers, describeProducersCall } from '../../../src/collect/kafka/describe-producers.ts'
import { decodeListTransactions, listTransactionsCall } from '../../../src/collect/kafka/list-transactions.ts'
import { unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import {
  describeProducersBody,
  listTransactionsBody,
} from '../../../testbed/fake-kafka/protocol/transaction-replies.ts'

const offered = new Map([
  [apiKeys.DescribeProducers, { min: 0, max: 0 }],
  [apiKeys.ListTransactions, { min: 0, max: 2 }],
])
const described = [
  { topic: 'a', partition: 3, producers: [{ id: 1 }, { id: 7, start: 90 }, { id: 8, start: 40 }] },
  { topic: 'b', partition: 0, producers: [{ id: 1 }] },
  { topic: 'c', partition: 0, error: 29 },
]
const listed = [
  { id: 'billing', producer: 8, state: 'Ongoing' },
  { id: 'orders', producer: 7, state: 'CompleteAbort' },
]

describe('DescribeProducers', () => {
  it('names one partition in the request', () => {
    const partition = { topic: 'a', partition: 3 }
    const call = describeProducersCall(offered, partition)
    expect(call).toMatchObject({ version: 0, flexible: true })
    expect(call?.body.toString('hex')).toBe('02' + '0261' + '02' + '00000003' + '00' + '00')
    expect(describeProducersCall(new Map(), partition)).toBeUndefined()
  })

  it('returns the oldest open transaction', () => {
    const bodies = described.map((partition) => describeProducersBody([partition], unknownTags))
    expect(bodies.map((body) => valueOf(decodeDescribeProducers(body)))).toEqual([
      { errorCode: 0, oldest: { start: 40, producerId: 8 } },
      { errorCode: 0, oldest: undefined },
      { errorCode: 29, oldest: undefined },
    ])
  })

  it('rejects more partitions than were requested', () => {
    expect(failureOf(decodeDescribeProducers(describeProducersBody(described))).detail).toContain('at most 1 expected')
  })
})

describe('ListTransactions', () => {
  it('requests the given producers in any state', () => {
    const call = listTransactionsCall(offered, [8])
    expect(call).toMatchObject({ version: 0, flexible: true })
    expect(call?.body.toString('hex')).toBe('01' + '02' + '0000000000000008' + '00')
    expect(listTransactionsCall(new Map(), [8])).toBeUndefined()
  })

  it('decodes the transactional id and the state', () => {
    expect(valueOf(decodeListTransactions(listTransactionsBody(listed, 0, unknownTags), 2))).toEqual({
      errorCode: 0,
      transactions: [
        { transactionalId: 'billing', producerId: 8, state: 'Ongoing' },
        { transactionalId: 'orders', producerId: 7, state: 'CompleteAbort' },
      ],
    })
    expect(valueOf(decodeListTransactions(listTransactionsBody([], 14), 2))).toEqual({
      errorCode: 14,
      transactions: [],
    })
  })

  it('rejects more transactions than were requested', () => {
    expect(failureOf(decodeListTransactions(listTransactionsBody(listed), 1)).detail).toContain('at most 1 expected')
  })
})

it.each([
  ['DescribeProducers', describeProducersBody(described.slice(0, 1)), decodeDescribeProducers],
  ['ListTransactions', listTransactionsBody(listed), decodeListTransactions],
] as const)('%s fails on any truncation', (_, whole, decode) => {
  for (let length = 0; length < whole.length; length++) {
    expect(failureOf(decode(whole.subarray(0, length), 3)).reason).toBe('protocol')
  }
})
