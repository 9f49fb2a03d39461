import { expect, it } from 'vitest'
import { hasSymptom, noSymptoms, symptomsOf, type Symptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { plainKafka } from '../../../../src/model/facts/service.ts'
import type { View } from '../../../../src/model/view.ts'
import { ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import {
  down,
  knownBrokersOf,
  liveness,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../../../testbed/scenes/facts.ts'
import { seen, viewOf } from '../../../support/views.ts'

const partition = (spec: Partial<PartitionSpec>) => ({
  topology: seen(topology({ topics: { orders: [{ leader: 1, replicas: [1, 2, 3], ...spec }] } })),
})
const probes = (states: Parameters<typeof liveness>[0]) => ({
  liveness: seen(liveness({ 1: up(), 2: up(), 3: up(), ...states })),
})
const ofBroker1 = ({ isQuorumLost = false, ...facts }: Facts) =>
  symptomsOf(
    textOf(1),
    viewOf({ knownBrokers: knownBrokersOf(1, 2, 3), ...partition({}), ...probes({}), ...facts }),
    isQuorumLost,
  )

type Facts = Partial<View> & { readonly isQuorumLost?: boolean }

const behind = partition({ leader: 2, isr: [2, 3] })
const adding = seen({ access: 'granted', partitions: [{ topic: 'orders', partition: 0, adding: [1] }] } as const)
const silent = probes({ 3: down() })

it.for<readonly [string, Facts, (keyof Symptoms)?]>([
  ['is healthy', {}],
  ['has left an ISR', behind, 'isOutOfSync'],
  ['leads a follower that has left the ISR', partition({ isr: [1, 2] })],
  ['has no leader to follow', partition({ leader: -1, isr: [2] })],
  ['has an offline directory', partition({ leader: 2, isr: [2, 3], offline: [1] })],
  ['is being added to a partition', { ...behind, reassignments: adding }],
  ['uses shared storage', { ...behind, service: { ...plainKafka, replication: 'shared' } }],
  ['needs a lost ZooKeeper', { isQuorumLost: true }, 'lacksQuorum'],
  ['runs in KRaft mode', { isQuorumLost: true, ...probes({ 1: up({ kraft: true }), 3: down() }) }],
  ['follows a KRaft controller', { isQuorumLost: true, hasKraftTakenOver: true }],
  ['leads a silent follower', silent, 'mayWaitToShrinkIsr'],
  ['leads a silent follower while ZooKeeper works', { ...silent, zookeeper: seen(ensemble(leads(1), follows())) }],
  ['has removed the silent follower', { ...silent, ...partition({ isr: [1, 2] }) }],
  ['follows beside a silent follower', { ...silent, ...partition({ leader: 2 }) }],
])('finds the symptoms of a broker that %s', ([, facts, symptom]) => {
  const found = ofBroker1(facts)
  expect(found).toEqual({ ...noSymptoms, ...(symptom && { [symptom]: true }) })
  expect(found && hasSymptom(found)).toBe(symptom !== undefined)
})

it('knows nothing without metadata, or of a silent broker', () => {
  expect([ofBroker1({ topology: undefined }), ofBroker1(probes({ 1: down() }))]).toEqual([undefined, undefined])
})
