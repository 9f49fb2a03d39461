/** Whether a healthy cluster resolves an alert whose fault is unknown. */
import { expect, it } from 'vitest'
import type { FactName } from '../../../../src/model/sources.ts'
import { isRefutedByHealth, type AlertName } from '../../../../src/engine/tracking/faults/alerts.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** The sources in `stale` are enabled and have no fact. All other optional sources are disabled. */
function isResolved(name: AlertName, broker: string, stale: readonly FactName[]): boolean {
  const store = new TestStore()
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('topology', topology({ brokers: [1, 2, 3], topics: { t: [{ leader: 1, replicas: [1, 2, 3] }] } }))
    .receives('reassignments', { access: 'granted', partitions: [] })
  for (const source of stale) store.store.addSource(source, 15_000)
  const { state } = store.tick()
  const sources = new Map([...state.sources].filter(([source]) => stale.includes(source as FactName)))
  return isRefutedByHealth({ ...state, sources }, { name, labels: { broker } })
}

it.each<[AlertName, FactName]>([
  ['KafkaBrokerDegraded', 'replicas'],
  ['KafkaBrokerDegraded', 'canary'],
  ['KafkaAcksAllWritesStalled', 'canary'],
  ['KafkaPartitionsUnderMinIsr', 'configs'],
  ['KafkaConsumerGroupsStalled', 'groups'],
  ['KafkaConsumerGroupsStalled', 'coordinators'],
  ['KafkaLogDirOffline', 'disks'],
])('%s waits for the source %s, unless that is disabled', (name, source) => {
  expect([isResolved(name, '1', [source]), isResolved(name, '1', [])]).toEqual([false, true])
})

it.each<[AlertName, why: string, broker: string, isResolved: boolean]>([
  ['KafkaBrokerNotAcceptingConnections', 'replication uses old connections', '1', false],
  ['KafkaHaCannotConnect', 'the fault may be on the side of the exporter', '1', false],
  ['KafkaBrokerCrashLooping', 'the cluster is healthy between two crashes', '1', false],
  ['KafkaBrokerDown', 'Kafka lists the broker', '1', true],
  ['KafkaBrokerDown', 'Kafka does not list the broker', '4', false],
  ['KafkaBrokerUnregistered', 'Kafka does not list the broker', '4', false],
  ['KafkaPartitionsUnderReplicated', 'every ISR is full', '1', true],
  ['KafkaRecordsTruncated', 'the records stay lost', '1', false],
])('%s: %s', (name, _, broker, expected) => {
  expect(isResolved(name, broker, [])).toBe(expected)
})
