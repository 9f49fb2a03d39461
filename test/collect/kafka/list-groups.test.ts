import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeListGroups, listGroupsCall } from '../../../src/collect/kafka/list-groups.ts'
import { listGroupsBody } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const versions = [0, 1, 2, 3, 4, 5]
const supports = (min: number, max: number) => new Map([[apiKeys.ListGroups, { min, max }]])
const groups = [
  { id: 'billing', protocolType: 'consumer', state: 'Stable', type: 'consumer' },
  { id: 'tool', protocolType: '', state: 'Empty', type: 'classic' },
]

describe.each(versions)('ListGroups v%i', (version) => {
  it('requests groups in every state and of every type', () => {
    const call = listGroupsCall(supports(0, version))
    expect(call).toMatchObject({ api: 'ListGroups', version, flexible: version >= 3 })
    // The body has only empty filters and empty tagged fields.
    expect(call?.body.toString('hex')).toBe(['', '', '', '00', '0100', '010100'][version])
  })

  it('decodes the groups with the fields of this version', () => {
    const decoded = valueOf(decodeListGroups(listGroupsBody(version, groups, 0, unknownTags), version))
    const expected = groups.map(({ id, protocolType, state, type }) => ({
      id,
      protocolType,
      state: version >= 4 ? state : undefined,
      type: version >= 5 ? type : undefined,
    }))
    expect(decoded).toEqual({ errorCode: 0, groups: expected })
  })

  it('returns an error code as data', () => {
    expect(valueOf(decodeListGroups(listGroupsBody(version, [], 14), version))).toEqual({ errorCode: 14, groups: [] })
  })

  it('rejects truncation and invalid lengths', () =>
    expectRejectsBadLengths((reply) => decodeListGroups(reply, version), listGroupsBody(version, groups)))
})

describe('ListGroups', () => {
  it('sends no request without a common version', () => {
    expect(listGroupsCall(supports(6, 7))).toBeUndefined()
    expect(listGroupsCall(new Map())).toBeUndefined()
  })

  it('rejects more groups than the sanity limit', () => {
    const many = Array.from({ length: 500_001 }, () => ({ id: '', protocolType: '' }))
    expect(failureOf(decodeListGroups(listGroupsBody(3, many), 3)).detail).toContain('at most 500000 expected')
  })
})
