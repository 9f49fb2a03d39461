import { expect, it } from 'vitest'
import { degradedAdvice } from '../../../../src/answers/advice/replication-faults.ts'
import { nextWithoutMetadata, type MetadataInputs } from '../../../../src/engine/subjects/brokers/without-metadata.ts'
import { down, knownBrokersOf, liveness, up } from '../../../../testbed/scenes/facts.ts'
import { ReplicatingCluster } from '../../../support/replicating-cluster.ts'

const empty = up({ brokerIds: [], controllerId: -1 })

it.each<[why: string, inputs: Partial<MetadataInputs>, since: number | undefined]>([
  ['the wait goes on while the broker knows no brokers', {}, 1],
  ['metadata has arrived', { liveness: liveness({ 3: up() }) }, undefined],
  ['a broker that does not respond is down instead', { liveness: liveness({ 3: down('hung') }) }, undefined],
  ['the controller sends nothing to an unregistered broker', { isMember: () => false }, undefined],
  ['there is no controller to send it', { hasController: false }, undefined],
  ['a KRaft broker fetches its metadata', { liveness: liveness({ 3: up({ brokerIds: [], kraft: true }) }) }, undefined],
])('%s', (_, inputs, since) => {
  const usual = { knownBrokers: knownBrokersOf(3), liveness: liveness({ 3: empty }), isMember: () => true }
  expect(nextWithoutMetadata(new Map([[3, 1]]), { ...usual, hasController: true, ...inputs }, 9).get(3)).toBe(since)
})

it('names the broker after half a minute, and points to its inter-broker address', () => {
  const cluster = new ReplicatingCluster('123 213').fallBehind(3, 0)
  cluster.probes.set(3, empty)
  expect(cluster.run(28).named).toEqual({})
  expect(cluster.run(6).named).toEqual({ 3: 'not_replicating' })
  expect(degradedAdvice(cluster.store.state).flatMap(({ steps }) => steps)).toMatchObject([
    { action: 'check_network' },
    { action: 'check_settings' },
  ])
  cluster.probes.delete(3)
  expect(cluster.run(2).named).toEqual({})
})
