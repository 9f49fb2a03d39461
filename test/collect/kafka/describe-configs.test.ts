import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeDescribeConfigs, describeConfigsCall } from '../../../src/collect/kafka/describe-configs.ts'
import { describeConfigsBody, unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedConfigs } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const versions = [1, 2, 3, 4]
const supports = (min: number, max: number) => new Map([[apiKeys.DescribeConfigs, { min, max }]])
const resources = [
  { type: 2, name: 'orders', values: { 'min.insync.replicas': '2', 'unclean.leader.election.enable': 'false' } },
  { type: 2, name: 'hidden', error: 29 },
  { type: 4, name: '1', values: { 'ssl.key.password': null, 'replica.lag.time.max.ms': '30000' } },
]

describe('DescribeConfigs', () => {
  it.each(versions)('v%i: encodes the request', (version) => {
    const call = describeConfigsCall(supports(0, version), 'topic', ['a', 'b'], ['x', 'y'])
    if (call === undefined) throw new Error('no call')
    expect(call).toMatchObject({ api: 'DescribeConfigs', version, flexible: version >= 4 })
    const requested = requestedConfigs(call)
    expect(requested).toEqual(['a', 'b'].map((name) => ({ type: 2, name, keys: ['x', 'y'] })))
  })

  it.each(versions)('v%i: decodes values by key and errors by resource, without sensitive values', (version) => {
    const decoded = valueOf(decodeDescribeConfigs(describeConfigsBody(version, resources, unknownTags), version))
    expect(
      decoded.map(({ name, errorCode, values }) => ({ name, errorCode, values: Object.fromEntries(values) })),
    ).toEqual([
      { name: 'orders', errorCode: 0, values: resources[0]?.values },
      { name: 'hidden', errorCode: 29, values: {} },
      { name: '1', errorCode: 0, values: { 'replica.lag.time.max.ms': '30000' } },
    ])
  })

  it.each(versions)('v%i: fails on any truncation', (version) => {
    const whole = describeConfigsBody(version, resources)
    for (let length = 0; length < whole.length; length++) {
      const { reason } = failureOf(decodeDescribeConfigs(whole.subarray(0, length), version))
      expect([length, reason]).toEqual([length, 'protocol'])
    }
  })

  it('counts beyond the end allocate nothing', () => {
    const huge = Buffer.from('00000000' + '7fffffff', 'hex')
    expect(failureOf(decodeDescribeConfigs(huge, 1)).detail).toContain('count 2147483647 beyond the end')
  })

  it.each([
    [0, 0],
    [5, 6],
  ])('a broker that supports only v%i to v%i gets no request', (min, max) => {
    expect(describeConfigsCall(supports(min, max), 'broker', ['1'], [])).toBeUndefined()
  })
})
