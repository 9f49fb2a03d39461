import { expect, it } from 'vitest'
import type { ApiVersions } from '../../../src/collect/kafka/api.ts'
import {
  describeQuorumCall,
  isKraftBroker,
  readAnswer,
  readControllerAnswer,
} from '../../../src/collect/kafka/describe-quorum.ts'

const keys = { LeaderAndIsr: 4, DescribeLogDirs: 35, DescribeQuorum: 55, UpdateFeatures: 57 } as const
type Newest = Partial<Record<keyof typeof keys, number>>

function versionsOf(newest: Newest): ApiVersions {
  return new Map(Object.entries(newest).map(([api, max]) => [keys[api as keyof typeof keys], { min: 0, max }]))
}

it.each<[broker: string, Newest, version: number | undefined]>([
  ['KRaft 3.9', { DescribeLogDirs: 4, DescribeQuorum: 2, UpdateFeatures: 1 }, 2],
  ['KRaft 3.2', { DescribeLogDirs: 3, DescribeQuorum: 0, UpdateFeatures: 0 }, 0],
  ['KRaft 3.2 after it has forwarded a request', { DescribeLogDirs: 3, UpdateFeatures: 0 }, 0],
  ['ZooKeeper mode, 3.2', { LeaderAndIsr: 6, DescribeLogDirs: 3, UpdateFeatures: 0 }, undefined],
  ['ZooKeeper mode, 2.6', { LeaderAndIsr: 4, DescribeLogDirs: 2 }, undefined],
  ['another product without the APIs of controllers', { DescribeLogDirs: 2 }, undefined],
  ['a proxy of a newer Kafka that hides the controller APIs', { DescribeLogDirs: 4, UpdateFeatures: 1 }, undefined],
])('the mode, and the version of DescribeQuorum: %s', (_, newest, version) => {
  expect(isKraftBroker(versionsOf(newest))).toBe(version !== undefined)
  expect(describeQuorumCall(versionsOf(newest))?.version).toBe(version)
})

it('INVALID_REQUEST means "not the leader" from a controller before 3.3, and proves nothing from a broker', () => {
  const invalid = { errorCode: 42, quorum: undefined }
  expect(readControllerAnswer(invalid, 0)).toEqual({ ok: true, value: { kind: 'not_leader' } })
  expect(readControllerAnswer(invalid, 1)).toMatchObject({ ok: false, failure: { reason: 'protocol' } })
  expect(readAnswer(invalid)).toMatchObject({ ok: false, failure: { reason: 'protocol' } })
})
