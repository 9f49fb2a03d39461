import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeDescribeGroups, describeGroupsCall } from '../../../src/collect/kafka/describe-groups.ts'
import { describeGroupsBody } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { noTags, unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const known = [
  ...[0, 1, 2, 3, 4, 5, 6].map((version) => ['classic', 'DescribeGroups', version] as const),
  ...[0, 1].map((version) => ['consumer', 'ConsumerGroupDescribe', version] as const),
  ['share', 'ShareGroupDescribe', 1] as const,
  ['streams', 'StreamsGroupDescribe', 0] as const,
]
const reads = { orders: [0, 2], clicks: [1] }
const groups = [
  { group: 'billing', error: 0, state: 'Stable', members: 3, reads },
  { group: 'hidden', error: 30, state: '', members: 0 },
  { group: 'audit', error: 0, state: 'Empty', members: 0 },
]

describe.each(known)('%s groups, %s v%i', (type, api, version) => {
  const flexible = type !== 'classic' || version >= 5

  it('requests the groups by name, without authorized operations', () => {
    const call = describeGroupsCall(new Map([[apiKeys[api], { min: 0, max: version }]]), type, ['g'])
    expect(call).toMatchObject({ api, version, flexible })
    expect(call?.body.toString('hex')).toBe(
      flexible ? '020267' + '00' + '00' : `00000001000167${version < 3 ? '' : '00'}`,
    )
  })

  it.each([
    ['without tagged fields', noTags],
    ['with unknown tagged fields', unknownTags],
  ])('%s: decodes the state, the members and their assignments', (_, tags) => {
    const reply = describeGroupsBody(type, version, groups, tags)
    const assigned = new Map(Object.entries(reads))
    const member = { clientId: 'client', host: '/127.0.0.1', assignment: assigned }
    expect(valueOf(decodeDescribeGroups(reply, type, version))).toEqual([
      { group: 'billing', errorCode: 0, state: 'Stable', members: [member, member, member], reads: assigned },
      { group: 'hidden', errorCode: 30, state: '', members: [] },
      { group: 'audit', errorCode: 0, state: 'Empty', members: [] },
    ])
  })

  it('decodes the instance id of a static member, if the version has one', () => {
    const reply = describeGroupsBody(type, version, [{ group: 'g', members: 1, reads, instanceId: 'pod-0' }])
    const hasInstanceId = type === 'classic' ? version >= 4 : type !== 'share'
    const [group] = valueOf(decodeDescribeGroups(reply, type, version))
    expect(group?.members[0]?.instanceId).toBe(hasInstanceId ? 'pod-0' : undefined)
  })

  it('rejects truncation and invalid lengths', () => {
    expectRejectsBadLengths(
      (reply) => decodeDescribeGroups(reply, type, version),
      describeGroupsBody(type, version, groups),
    )
  })
})

describe('StreamsGroupDescribe', () => {
  const subtopologies = { 0: ['orders', 'refunds'], 1: ['app-sums-repartition'] }
  const group = { group: 'app', state: 'Stable', members: 1, reads: { 0: [0, 1], 1: [2] }, subtopologies }
  const readsOf = (change: object) =>
    valueOf(decodeDescribeGroups(describeGroupsBody('streams', 0, [{ ...group, ...change }]), 'streams', 0))[0]?.reads

  it('assigns the source and repartition topics of the active tasks', () => {
    expect(readsOf({})).toEqual(
      new Map(Object.entries({ orders: [0, 1], refunds: [0, 1], 'app-sums-repartition': [2] })),
    )
  })

  it.each([
    ['a source is a regex', { subtopologies: { ...subtopologies, 0: [] } }],
    ['a member runs an older topology', { topologyEpoch: 3 }],
    ['a subtopology has no active task', { reads: { 0: [0, 1] } }],
    ['a task is not in the topology', { reads: { 0: [0], 7: [0] } }],
    ['the group is not ready', { state: 'NotReady' }],
    ['it would be too large', { reads: { 0: [...Array(50_000).keys()], 1: [0] } }],
  ])('has no assignment if %s', (_, change) => {
    expect(readsOf(change)).toBeUndefined()
  })
})

describe('DescribeGroups', () => {
  it('has no assignment for other protocol types, or if the assignment is malformed', () => {
    const stableGroup = { state: 'Stable', members: 1, reads }
    const reply = describeGroupsBody('classic', 6, [
      { group: 'workers', protocolType: 'connect', ...stableGroup },
      { group: 'broken', ...stableGroup },
      { group: 'idle', ...stableGroup, reads: undefined },
      { group: 'consumers', ...stableGroup },
    ])
    // Corrupt the topic name's length, so that it exceeds the rest of the assignment.
    reply.write('\x7f', reply.indexOf('\0\x06orders', reply.indexOf('broken')), 'latin1')
    const read = valueOf(decodeDescribeGroups(reply, 'classic', 6)).map(({ members }) => members[0]?.assignment)
    expect(read).toEqual([undefined, undefined, new Map(), new Map(Object.entries(reads))])
  })

  it('sends no request for a group type that the broker does not support', () => {
    const old = new Map([[apiKeys.DescribeGroups, { min: 0, max: 5 }]])
    for (const type of ['consumer', 'share', 'streams'] as const) {
      expect(describeGroupsCall(old, type, ['g'])).toBeUndefined()
    }
  })

  it('does not support the early access version of share groups', () => {
    expect(
      describeGroupsCall(new Map([[apiKeys.ShareGroupDescribe, { min: 0, max: 0 }]]), 'share', ['g']),
    ).toBeUndefined()
  })

  it('rejects more groups than were requested', () => {
    const call = describeGroupsCall(new Map([[apiKeys.DescribeGroups, { min: 0, max: 6 }]]), 'classic', ['a', 'b'])
    const result = call?.decode(describeGroupsBody('classic', 6, groups))
    expect(result && failureOf(result).detail).toContain('count 3, at most 2 expected')
  })
})
