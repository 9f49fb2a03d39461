import { expect, it } from 'vitest'
import { hostsOfPod } from '../../../src/answers/may-stop/server-names.ts'
import { topology } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

it.each([
  ['kafka-1.kafka-headless.production.svc.cluster.local', ['production']],
  ['kafka-1.kafka.production.svc', ['production']],
  ['kafka-1.production.svc.cluster.local', ['production']],
  ['kafka-1.kafka-headless.production', ['production']],
  ['kafka-1.kafka-headless', ['production', 'staging']],
  ['kafka-1.example.com', ['production', 'staging']],
  ['kafka-1', ['production', 'staging']],
  ['kafka-10.kafka-headless.production.svc', []],
  ['kafka-1.brokers.example', ['production', 'staging']],
  ['kafka-1.kafka-brokers.internal', ['production', 'staging']],
])('%s is the pod kafka-1 in %j', (host, namespaces) => {
  const { state } = new TestStore().receives('topology', topology({ brokers: [{ id: 1, host, port: 9092 }] }))
  const found = ['production', 'staging'].filter((namespace) => hostsOfPod(state, 'kafka-1', namespace).includes(host))
  expect(found).toEqual(namespaces)
})
