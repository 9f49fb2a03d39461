import { expect, it } from 'vitest'
import type { BrokerConfig, Configs, TopicConfig } from '../../../src/model/facts/configs.ts'
import { isMinIsrFresh } from '../../../src/engine/subjects/partitions/min-isr.ts'
import { isTopologyFresh } from '../../../src/engine/subjects/partitions/topology.ts'
import { configs, topology } from '../../../testbed/scenes/facts.ts'
import { seen } from '../../support/views.ts'

const requestedAt = 100_000

it.each([
  [requestedAt - 500, true],
  [requestedAt - 501, false],
])('a topology whose read began at %i is fresh: %s', (at, expected) => {
  expect(isTopologyFresh({ topology: seen(topology(), at) }, requestedAt)).toBe(expected)
})

const broker = (observedAt: number): BrokerConfig => ({ values: new Map([['min.insync.replicas', '2']]), observedAt })
const current = broker(requestedAt)
const inherits = { inheritsMinIsr: true }

it.each<[string, Partial<TopicConfig>, Partial<Configs>, boolean]>([
  ['just read', {}, {}, true],
  ['read 2 s before the request', { observedAt: 98_000 }, {}, false],
  [
    'read 2 s before the request, when reading all topics takes 5 s',
    { observedAt: 98_000 },
    { fullReadMs: 5_000 },
    true,
  ],
  [
    'read long before the request, when reading all topics takes 5 s',
    { observedAt: 60_000 },
    { fullReadMs: 5_000 },
    false,
  ],
  ['refused', { minInsyncReplicas: undefined }, {}, false],
  [
    'inherited from brokers that were just read',
    inherits,
    {
      brokers: new Map([
        [1, current],
        [2, current],
      ]),
    },
    true,
  ],
  [
    'inherited from a broker that was read long ago',
    inherits,
    {
      brokers: new Map([
        [1, current],
        [2, broker(0)],
      ]),
    },
    false,
  ],
  ['inherited from a broker that was never read', inherits, { brokers: new Map([[1, current]]) }, false],
  ['inherited in a service that describes no broker', inherits, {}, true],
])('min.insync.replicas %s', (_, more, rest, expected) => {
  const topic = { minInsyncReplicas: 2, uncleanElection: false, observedAt: requestedAt, ...more }
  const view = { configs: seen(configs({}, { topics: new Map([['t', topic]]), ...rest })) }
  expect(isMinIsrFresh(view, { name: 't' }, [1, 2], requestedAt)).toBe(expected)
})
