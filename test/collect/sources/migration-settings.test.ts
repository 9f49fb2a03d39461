import { expect, it } from 'vitest'
import type { Connection } from '../../../src/collect/kafka/connection.ts'
import { hiddenValue } from '../../../src/model/facts/controller-settings.ts'
import { success } from '../../../src/model/helpers/result.ts'
import { withoutConfigs } from '../../../src/collect/sources/configs/draft.ts'
import type { ControllerView } from '../../../src/collect/sources/controller-probe.ts'
import { settingsIn, SettingsOfControllers } from '../../../src/collect/sources/migration/settings.ts'

const resource = {
  ...withoutConfigs('101'),
  values: new Map([
    ['num.partitions', '6'],
    ['min.insync.replicas', '2'],
    ['password.encoder.secret', 'revealed'],
    ['create.topic.policy.class.name', 'a.Policy\nsuper.users=User:x'],
  ]),
  sensitiveKeys: new Set(['super.users', 'delegation.token.secret.key']),
  staticBrokerKeys: new Set(['super.users', 'password.encoder.secret']),
  clusterDefaultKeys: new Set(['min.insync.replicas']),
}

it.each([
  ['a plain value', 'num.partitions', '6'],
  ['a cluster-wide default, which the migration copies', 'min.insync.replicas', undefined],
  ['a sensitive value', 'super.users', hiddenValue],
  ['a password that is not set', 'delegation.token.secret.key', ''],
  ['a password that a server reveals', 'password.encoder.secret', hiddenValue],
  ['a value that is unsafe to paste', 'create.topic.policy.class.name', hiddenValue],
  ['a null value', 'alter.config.policy.class.name', ''],
  ['a value that is not reported', 'delete.topic.enable', undefined],
] as const)('%s', (_, key, expected) => {
  expect(settingsIn(resource).get(key)).toBe(expected)
})

it.each([
  ['in a migration', { hasFlag: true, apis: [32], errorCode: 0 }, 2, settingsIn(resource)],
  ['that denies the request', { hasFlag: true, apis: [32], errorCode: 31 }, 2, 'unreadable'],
  ['of Kafka 3.6', { hasFlag: true, apis: [], errorCode: 0 }, 0, 'unreadable'],
  ['that is not migrating', { hasFlag: false, apis: [32], errorCode: 0 }, 0, undefined],
])(
  'three probes in a minute of a controller %s',
  async (_, { hasFlag, apis, errorCode }, expectedRequests, expected) => {
    let [mono, requests] = [0, 0]
    const request = () => {
      requests++
      return Promise.resolve(success([{ ...resource, errorCode }]))
    }
    const connection = {
      versions: new Map(apis.map((key) => [key, { min: 0, max: 4 }])),
      request,
    } as unknown as Connection
    const view = { answer: { kind: 'not_leader' }, features: { zkMigrationReady: hasFlag } } as ControllerView
    const reader = new SettingsOfControllers(() => ({ mono, wall: 0 }))
    reader.learnIds(new Map([['c1:9093', 101]]), [])
    for (; mono <= 60_000; mono += 30_000)
      expect((await reader.addTo(view, 'c1:9093', connection, 1_000)).settings).toEqual(expected)
    expect(requests).toBe(expectedRequests)
  },
)
