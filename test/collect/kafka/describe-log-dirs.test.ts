import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeDescribeLogDirs, describeLogDirsCall } from '../../../src/collect/kafka/describe-log-dirs.ts'
import { describeLogDirsBody } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { valueOf } from '../../support/results.ts'

const supports = (min: number, max: number) => new Map([[apiKeys.DescribeLogDirs, { min, max }]])
const directories = [
  { path: '/data/1', topics: { orders: [2n ** 33n, 5n], bills: [7n] }, total: 2n ** 40n, usable: 0n },
  { path: '/data/2', error: 56 },
]

describe.each([1, 2, 3, 4, 5])('DescribeLogDirs v%i', (version) => {
  it('requests all topics', () => {
    const call = describeLogDirsCall(supports(0, version))
    expect(call).toMatchObject({ api: 'DescribeLogDirs', version, flexible: version >= 2 })
    expect(call?.body.toString('hex')).toBe(version >= 2 ? '0000' : 'ffffffff')
  })

  it('decodes the size of each directory, the volume size from v4 on, and offline directories', () => {
    const decoded = valueOf(decodeDescribeLogDirs(describeLogDirsBody(version, directories, 0, unknownTags), version))
    const volume =
      version >= 4 ? { totalBytes: 2 ** 40, usableBytes: 0 } : { totalBytes: undefined, usableBytes: undefined }
    expect(decoded.directories[0]?.replicas).toEqual({
      topics: [
        { topic: 'orders', first: 0, end: 2 },
        { topic: 'bills', first: 2, end: 3 },
      ],
      partitions: Int32Array.of(0, 1, 0),
      bytes: Float64Array.of(2 ** 33, 5, 7),
    })
    expect(decoded).toMatchObject({
      errorCode: 0,
      directories: [
        { path: '/data/1', errorCode: 0, size: 2 ** 33 + 12, ...volume },
        { path: '/data/2', errorCode: 56, size: 0, totalBytes: undefined, usableBytes: undefined },
      ],
    })
  })

  it('numbers the replicas of each directory from 0', () => {
    const body = describeLogDirsBody(version, [...directories, ...directories])
    const decoded = valueOf(decodeDescribeLogDirs(body, version)).directories
    expect(decoded.slice(2)).toEqual(decoded.slice(0, 2))
  })

  it('reports an ACL denial, even before v3, where the broker sends no error code', () => {
    const decoded = valueOf(decodeDescribeLogDirs(describeLogDirsBody(version, [], 31), version))
    expect(decoded).toEqual({ errorCode: 31, directories: [] })
  })

  it('rejects truncation and invalid lengths', () => {
    expectRejectsBadLengths((reply) => decodeDescribeLogDirs(reply, version), describeLogDirsBody(version, directories))
  })
})

it('DescribeLogDirs uses the newest common version, and sends no request without one', () => {
  expect(describeLogDirsCall(supports(1, 6))?.version).toBe(5)
  expect(describeLogDirsCall(supports(6, 7))).toBeUndefined()
})

it('DescribeLogDirs v5 reports cordoned directories', () => {
  const body = describeLogDirsBody(5, [{ path: '/a', isCordoned: true }, { path: '/b' }])
  expect(valueOf(decodeDescribeLogDirs(body, 5)).directories.map(({ isCordoned }) => isCordoned)).toEqual([
    true,
    undefined,
  ])
})
