import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { drawNight } from '../../../../testbed/nights/oracle/draw.ts'
import { judgeIncidents } from '../../../../testbed/nights/oracle/judges/incidents.ts'
import {
  judgeCanaryTopic,
  judgeLeftovers,
  namesLeftover,
} from '../../../../testbed/nights/oracle/judges/planned-work.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

test('each seed always draws the same night, because reports and recordings refer to seeds', () => {
  const kinds = [{}, { impairs: true }, { calmMs: 30_000, restartsExporter: true }]
  const plans = kinds.map((overrides) => Array.from({ length: 50 }, (_, seed) => drawNight(seed + 1, overrides)))
  expect(createHash('sha256').update(JSON.stringify(plans)).digest('hex').slice(0, 16)).toBe('c2d808271bea8218')
})

test('the seeds 15 to 24 have every episode, operation and version, and both modes with and without the canary', () => {
  const plans = Array.from({ length: 10 }, (_, index) => drawNight(15 + index, { operates: true }))
  const episodes = plans.flatMap((plan) => plan.episodes)
  const operations = episodes.flatMap(({ moves }) =>
    moves.flatMap((move) => (move.do === 'operate' ? move.operation.type : [])),
  )
  expect(new Set(episodes.map(({ name }) => name)).size).toBe(8)
  expect(new Set(operations).size).toBe(14)
  expect(new Set(plans.map(({ setup }) => setup.kafka)).size).toBe(4)
  expect(new Set(plans.map(({ setup }) => `${setup.coordination === 'zookeeper'} ${setup.hasCanary}`)).size).toBe(4)
})

test.each([
  ['absent', ['violated']],
  ['kill', []],
] as const)('an incident about a starting broker is invented if that is its first start: %s', (before, expected) => {
  const night = new NightBuilder().act(before, 'kafka3').act('start', 'kafka3')
  const span = { from: night.now, until: night.now + 1_000 }
  const incident = {
    ...span,
    id: 'a',
    kind: 'reduced_redundancy',
    title: '',
    isLowerBound: false,
    unwritableMs: {},
    gaps: [],
  }
  night
    .wait(1)
    .act('up', 'kafka3')
    .add({ kind: 'incidents', incidents: [incident] })
  expect(outcomes(judgeIncidents(night.record()))).toEqual(expected)
})

test.each([
  ['has three replicas on the remaining brokers', [1, 2, 3], ['held', 'held']],
  ['has one replica', [1], ['violated', 'held']],
  ['is back on the drained broker', [4, 1, 2], ['held', 'violated']],
])("the canary's topic %s", (_, replicas, expected) => {
  const night = new NightBuilder({ hasCanary: true })
    .add({ kind: 'operation', operation: { type: 'drain', broker: 4 } })
    .add({
      kind: 'view',
      brokers: [1, 2, 3, 4],
      partitions: {},
      canary: { 'a-0': { leader: 1, replicas, isr: replicas } },
    })
    .add({ kind: 'operation', operation: { type: 'remove-broker', broker: 4 } })
  expect(outcomes(judgeCanaryTopic(night.record()))).toEqual(expected)
})

test.each([
  ['throttle', 'kafka-configs.sh --alter --delete-config leader.replication.throttled.rate', 'held'],
  ['throttle', 'A replication throttle is set.', 'violated'],
  ['fenced broker', 'kafka-cluster.sh unregister --id 4', 'held'],
  ['fenced broker', 'Broker 4 is unregistered.', 'violated'],
] as const)('a %s with the advice "%s": %s', (leftover, advice, outcome) => {
  const night = new NightBuilder().add({
    kind: 'leftover',
    leftover,
    since: 0,
    isNamed: namesLeftover(advice, leftover),
  })
  expect(outcomes(judgeLeftovers(night.record()))).toEqual([outcome])
})
