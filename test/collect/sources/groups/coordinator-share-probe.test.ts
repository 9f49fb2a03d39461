import { expect, it } from 'vitest'
import { apiKeys, notOffered } from '../../../../src/collect/kafka/api.ts'
import type { Pool } from '../../../../src/collect/kafka/pool.ts'
import { coordinatorRoles, hiddenRoles } from '../../../../src/model/facts/coordinators.ts'
import { offsetsPartitionOf } from '../../../../src/model/facts/groups.ts'
import { failed } from '../../../../src/model/helpers/result.ts'
import { probeGroups, probeShareCoordinator } from '../../../../src/collect/sources/groups/coordinator-share-probe.ts'
import { shareGroupOffsetsBody } from '../../../../testbed/fake-kafka/protocol/group-replies.ts'
import { topologyOf } from '../../../support/views.ts'

const versions = new Map([[apiKeys.DescribeShareGroupOffsets, { min: 0, max: 1 }]])
const empty = shareGroupOffsetsBody(1, [])
const hung = failed('hung', 'no response')
const offsets = (error: number, groupError = 0): Buffer =>
  shareGroupOffsetsBody(1, [
    { group: 'g', error: groupError, topics: [{ topic: 't', partitions: [{ partition: 0, offset: -1n, error }] }] },
  ])

it.each([
  ['responds', [empty, offsets(0)], 2_000, 'ready'],
  ['is silent, while its broker responds', [empty, hung], 2_000, 'loading'],
  ['reports the load', [empty, offsets(14)], 2_000, 'loading'],
  ['is silent, like its broker', [hung], 2_000, undefined],
  ['had too little time', [empty, hung], 300, undefined],
  ['exits', [empty, failed('closed', '')], 2_000, undefined],
  ['is not available', [empty, offsets(15)], 2_000, undefined],
  ['is hidden by the ACLs of groups', [empty, offsets(0, 30)], 2_000, 'unsupported'],
  ['rejects groups that do not exist', [empty, offsets(0, 69)], 2_000, 'unsupported'],
  ['has no API', [notOffered], 2_000, 'unsupported'],
] as const)('a share coordinator that %s', async (_, responses, remainingMs, state) => {
  const left = [...responses]
  const request: Pool['request'] = (_address, call) => {
    const next = left.shift() ?? notOffered
    return Promise.resolve(Buffer.isBuffer(next) ? (call(versions)?.decode(next) ?? notOffered) : next)
  }
  expect(await probeShareCoordinator({ request }, { host: 'a', port: 1 }, ['g'], () => remainingMs)).toBe(state)
})

it.each([1, 31, 50, 64, 961])('the probe reaches each of %i partitions once', (count) => {
  const id = 'Vihz6VQGSKi9IPBuwRiKqA'
  const all = Array.from({ length: count }, (_, i) => i)
  const groups = probeGroups({ id: Buffer.from(id, 'base64url').toString('latin1'), count }, all)
  expect(groups.map((group) => offsetsPartitionOf(`${group}:${id}:0`, count)).sort((a, b) => a - b)).toEqual(all)
})

it('share coordinators are probed only if their topic is listed, because the probe would create it', () => {
  expect(coordinatorRoles(topologyOf({ __share_group_state: [{ leader: 2 }] }).partitions)).toMatchObject([
    { kind: 'share', broker: 2 },
  ])
  expect(hiddenRoles(topologyOf({}).partitions, [1]).map(({ kind }) => kind)).toEqual(['group', 'transaction'])
})
