import { expect, it } from 'vitest'
import { isSame, isSameExceptCredentials } from '../../../src/config/comparison.ts'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { factNames, sources } from '../../../src/model/sources.ts'
import { ClusterAccess, settingsOf } from '../../../src/server/create-sources.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { longTimeoutMs } from '../../support/connections.ts'
import { plainServer, requireSasl } from '../../../testbed/fake-kafka/sasl.ts'

const startBroker = useFakeBrokers()

const base = { 'kafka.server': 'k:1', 'zookeeper.server': 'z:1', 'sasl.enabled': 'true', 'sasl.username': 'u' }

function configOf(changes: Readonly<Record<string, string>>): Config {
  const options = Object.entries({ ...base, 'sasl.password': 'p', ...changes })
  const loaded = loadConfig(
    options.map(([name, value]) => `--${name}=${value}`),
    {},
  )
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

const readingFrom = (...kinds: readonly string[]) => factNames.filter((name) => kinds.includes(sources[name].readsFrom))

it.each<[option: string, value: string, restarted: readonly string[]]>([
  ['kafka.server', 'k:2', ['liveness', 'topology']],
  ['kafka.controller', 'c:1', ['quorum']],
  ['kafka.labels', 'dc=fra', []],
  ['topic.filter', '\\pL', ['groups', 'timestamps']],
  ['group.exclude', 'a', ['groups']],
  ['zookeeper.server', 'z:2', readingFrom('ZooKeeper')],
  ['canary.topic', 'canary', ['canary']],
  ['logs.kafka', '/server.log', ['logs']],
  ['alert.webhook', 'http://127.0.0.1:1', []],
  ['sasl.password', 'new', []],
  ['sasl.username', 'v', readingFrom('Kafka', 'Canary')],
  ['tls.enabled', 'true', readingFrom('Kafka', 'Canary')],
])('a change of %s to %s restarts %j', (option, value, restarted) => {
  const [before, after] = [configOf({}), configOf({ [option]: value })]
  expect([isSame(before, after), isSame(after, configOf({ [option]: value }))]).toEqual([false, true])
  const changed = factNames.filter(
    (name) => !isSameExceptCredentials(settingsOf(name, before), settingsOf(name, after)),
  )
  expect(changed).toEqual(restarted)
})

it('a running source uses a new password for its next connection', async () => {
  const broker = await startBroker()
  requireSasl(broker, 'PLAIN', () => plainServer('u', 'new'))
  const access = new ClusterAccess(configOf({ 'sasl.mechanism': 'plain' }), () => undefined)
  // Sources copy the options when they start.
  const options = { ...access.kafka }
  const connects = async (): Promise<boolean> => {
    const connection = await Connection.open(broker.address, options, {}, longTimeoutMs)
    if (connection.ok) connection.value.destroy()
    return connection.ok
  }
  expect(await connects()).toBe(false)
  access.update(configOf({ 'sasl.mechanism': 'plain', 'sasl.password': 'new' }))
  expect(await connects()).toBe(true)
})
