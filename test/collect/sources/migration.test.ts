import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Connection } from '../../../src/collect/kafka/connection.ts'
import { Pool } from '../../../src/collect/kafka/pool.ts'
import type { BrokerView } from '../../../src/model/facts/liveness.ts'
import { failed, success } from '../../../src/model/helpers/result.ts'
import { MigratingBrokers } from '../../../src/collect/sources/migration/brokers.ts'
import { listedControllers, MigrationControllers } from '../../../src/collect/sources/migration/controllers.ts'
import { liveness, up } from '../../../testbed/scenes/facts.ts'
import { valueOf } from '../../support/results.ts'
import { cluster } from '../../../testbed/scenes/stops.ts'

it.each([
  [
    'controller.quorum.voters',
    '11@c1:9093, 12@c2:9093',
    [
      ['c1:9093', 11],
      ['c2:9093', 12],
    ],
  ],
  ['controller.quorum.bootstrap.servers', 'c1:9093', [['c1:9093', undefined]]],
  ['controller.quorum.voters', '1@combined:9093', []],
  ['controller.quorum.voters', '11@localhost:9093', []],
  ['controller.quorum.voters', '11@0.0.0.0:9093', []],
  ['controller.quorum.voters', '11@c1:99999', []],
])('the controllers in %s=%s', (key, value, expected) => {
  const { view } = cluster(undefined, { brokerSettings: { 1: { [key]: value } } }).state
  expect([...listedControllers(view)]).toEqual(expected)
})

it.each([
  ['auth', 1],
  ['refused', 2],
] as const)(
  'after the failure %s, a controller of a KRaft cluster is tried in %i of two polls',
  async (reason, expected) => {
    const request = vi.spyOn(Pool.prototype, 'request').mockResolvedValue(failed(reason, ''))
    onTestFinished(() => request.mockRestore())
    const { view } = cluster(undefined, {
      states: liveness({ 1: up({ kraft: true }) }),
      brokerSettings: { 1: { 'controller.quorum.voters': '11@c1:9093', 'inter.broker.protocol.version': '3.9' } },
    }).state
    let mono = 0
    const controllers = new MigrationControllers({ clock: () => ({ mono }), pace: { alertMs: 1_000 } } as never)
    await controllers.look(view)
    mono = 3_600_000
    await controllers.look(view)
    expect(request).toHaveBeenCalledTimes(expected)
  },
)

describe('a broker in ZooKeeper mode', () => {
  /** `controllerAt` gives the controller in each Metadata response. Returns the results of three probes, and the extra requests. */
  async function probe(zkMigrationReady: boolean, controllerAt: (response: number) => number) {
    let [responses, requests] = [0, 0]
    const view = () =>
      ({ controllerId: controllerAt(responses++), brokerIds: [1, 2, 3], kraft: false }) as unknown as BrokerView
    const respond = <Value>(value: Value) => {
      requests++
      return Promise.resolve(success(value))
    }
    const versions = new Map([18, 58].map((key) => [key, { min: 0, max: 3 }]))
    const connection = { versions, request: () => respond({ zkMigrationReady }) } as unknown as Connection
    const brokers = new MigratingBrokers(() => respond(view()))
    const results = []
    for (let i = 0; i < 3; i++)
      results.push(valueOf(await brokers.addTo(view(), connection, 10_000)).migration?.hasKraftController)
    return { results, requests }
  }

  it('gets one more request on a connection if it is not migrating', async () => {
    expect(await probe(false, () => 1)).toEqual({ results: [false, false, false], requests: 1 })
  })

  it('reveals a KRaft controller by naming random brokers as the controller', async () => {
    expect((await probe(true, (i) => 1 + (Math.floor(i / 2) % 3))).results).toEqual([true, true, true])
  })

  it('does not suggest a KRaft controller by a single controller election', async () => {
    expect((await probe(true, (i) => (i < 5 ? 1 : 2))).results).toEqual([false, false, false])
  })
})
