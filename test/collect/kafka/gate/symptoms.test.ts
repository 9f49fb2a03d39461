import { expect, it } from 'vitest'
import { CatchUp } from '../../../../src/collect/kafka/gate/catch-up.ts'
import { hasSymptom, noSymptoms, symptomsOf, type Symptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { plainKafka } from '../../../../src/model/facts/service.ts'
import type { View } from '../../../../src/model/view.ts'
import { ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import {
  configs,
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
const ofBroker1 = ({ isQuorumLost = false, ...facts }: Facts, catchUp = new CatchUp()) =>
  symptomsOf(
    textOf(1),
    viewOf({ knownBrokers: knownBrokersOf(1, 2, 3), ...partition({}), ...probes({}), ...facts }),
    isQuorumLost,
    catchUp,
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
  [
    'needs an unlisted ZooKeeper without a quorum',
    { configs: seen(configs({}, { awaitsQuorum: true })) },
    'lacksQuorum',
  ],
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

it('has no result without metadata, or for an unresponsive broker', () => {
  expect([ofBroker1({ topology: undefined }), ofBroker1(probes({ 1: down() }))]).toEqual([undefined, undefined])
})

const outside: PartitionSpec = { leader: 2, replicas: [1, 2], isr: [2] }
const inside: PartitionSpec = { ...outside, isr: [1, 2] }
type Scene = (second: number) => { readonly ends: readonly number[]; readonly topics?: Record<string, PartitionSpec[]> }

/** The seconds of one hour at which the symptom of broker 1 begins or ends. */
function changesIn(scene: Scene): readonly number[] {
  const catchUp = new CatchUp()
  const changes: number[] = []
  for (let second = 0; second < 3_600; second += 5) {
    const { ends, topics } = scene(second)
    const cluster = topology({ topics: topics ?? { orders: ends.map(() => outside) } })
    const none = new Float64Array()
    const read = {
      rows: Int32Array.from(ends.keys()),
      logEndOffset: Float64Array.from(ends),
      highWatermark: none,
      newestTimestamp: none,
    }
    const replicas = seen({ layout: cluster.partitions.layout, byBroker: new Map([[1, read]]) }, 1_000 * second)
    const hadSymptom = changes.length % 2 === 1
    if (ofBroker1({ topology: seen(cluster), replicas }, catchUp)?.isOutOfSync !== hadSymptom) changes.push(second)
  }
  return changes
}

it.for<readonly [string, Scene, readonly number[]]>([
  ['advances', (s) => ({ ends: [s] }), [0, 5]],
  ['advances every 5 minutes', (s) => ({ ends: [Math.floor(s / 300)] }), [0, 300]],
  ['slows down to that', (s) => ({ ends: [Math.ceil(s / 300)] }), [0, 5, 65, 305]],
  ['hangs while another advances', (s) => ({ ends: [s, 7] }), [0]],
  ['begins to hang while another advances', (s) => ({ ends: [s, Math.min(s, 100)] }), [0, 5, 160]],
  ['hangs again after a long hang', (s) => ({ ends: [s < 2_000 ? 1 : 2] }), [0, 2_000, 2_900]],
  ['is only truncated', (s) => ({ ends: [s < 100 ? 9 : 7] }), [0]],
  ['advanced until a request was lost', (s) => ({ ends: [s < 100 ? s : NaN] }), [0, 5]],
  ['was never read', () => ({ ends: [NaN] }), [0]],
  [
    'rejoins the ISR and leaves it again',
    (s) => ({ ends: [Math.min(s, 100)], topics: { orders: [s === 100 ? inside : outside] } }),
    [0, 5, 105],
  ],
  [
    'gets another row',
    (s) => (s < 100 ? { ends: [s] } : { ends: [], topics: { audit: [inside], orders: [outside] } }),
    [0, 5],
  ],
])('follows an out-of-sync replica that %s', ([, scene, changes]) => {
  expect(changesIn(scene)).toEqual(changes)
})
