import { expect, it } from 'vitest'
import type { CheckResult } from '../../../../src/commands/check/check-json.ts'
import { settingsToPaste } from '../../../../src/commands/check/controller-settings.ts'
import { withReadiness } from '../../../../src/commands/check/migration.ts'
import { hiddenValue } from '../../../../src/model/facts/controller-settings.ts'
import { propertyLine } from '../../../../src/answers/advice/controller-settings.ts'
import { zookeeperShell } from '../../../../src/answers/advice/zookeeper-shell.ts'
import { isMigrationChecked } from '../../../../src/engine/tracking/faults/migration.ts'
import { problemsOfMigration } from '../../../../src/engine/questions/migration/problems.ts'
import { settingsCondition } from '../../../../src/engine/questions/migration/readiness.ts'
import { all, Scene, type Overrides } from './scene.ts'
import { deleteLeftover } from '../../../../src/answers/advice/migration-steps.ts'

const replicas = (count: number) => ({ 'default.replication.factor': String(count) })
const zookeeperAuthorizer = { 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' }
const kraftAuthorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }

const provisioned = (onBrokers: Overrides, onControllers: Overrides | undefined) =>
  new Scene().set({ flags: all(true), offset: -1, onBrokers, onControllers: all(onControllers) }, 3)
const problemsIn = ({ store }: Scene) => problemsOfMigration(store.state).map(({ name }) => name)

it.each<[Overrides, Overrides | undefined, string]>([
  [replicas(3), replicas(3), 'met'],
  [replicas(3), {}, 'blocked'],
  [replicas(3), replicas(10), 'advice'],
  [replicas(3), undefined, 'advice'],
  [{ 'num.partitions': '6' }, {}, 'advice'],
  [{ 'delete.topic.enable': 'false' }, {}, 'blocked'],
  [{}, { 'delete.topic.enable': 'false' }, 'advice'],
  [{}, { 'unclean.leader.election.enable': 'true' }, 'blocked'],
  [{ 'create.topic.policy.class.name': 'a.Policy' }, {}, 'blocked'],
  [{ 'alter.config.policy.class.name': 'a.Policy' }, {}, 'blocked'],
  [{ 'remote.log.storage.system.enable': 'true' }, {}, 'blocked'],
  [{ 'zookeeper.set.acl': 'true' }, {}, 'blocked'],
  [zookeeperAuthorizer, {}, 'blocked'],
  [zookeeperAuthorizer, kraftAuthorizer, 'met'],
  [{ 'super.users': hiddenValue }, { 'super.users': hiddenValue }, 'advice'],
])('brokers with %j and controllers with %j: %s', (onBrokers, onControllers, expected) => {
  const scene = provisioned(onBrokers, onControllers)
  expect(settingsCondition(scene.store.state).state).toBe(expected)
  expect(problemsIn(scene)).toEqual(expected === 'blocked' ? ['controller_settings'] : [])
})

it('a KRaft cluster that is not migrating has no problem', () => {
  const scene = new Scene().set(
    { brokers: all('kraft'), zookeeper: 'unread', flags: all(false), onBrokers: replicas(3) },
    3,
  )
  expect(problemsIn(scene)).toEqual([])
})

it('only the settings of every controller resolve the alert', () => {
  const isChecked = (last: Overrides | undefined) => {
    const { store } = provisioned(replicas(3), {}).set({ onControllers: [replicas(3), replicas(3), last] }, 3)
    return isMigrationChecked(store.state, { problem: 'controller_settings' })
  }
  expect([isChecked(undefined), isChecked(replicas(3))]).toEqual([false, true])
})

it('prints only certain values as properties', () => {
  const { state } = provisioned({ ...replicas(3), ...zookeeperAuthorizer, 'super.users': hiddenValue }, {}).store
  expect(settingsToPaste(state)).toEqual([
    'default.replication.factor=3',
    `authorizer.class.name=${kraftAuthorizer['authorizer.class.name']}`,
    expect.stringMatching(/^# super.users/),
  ])
  expect(propertyLine({ key: 'num.partitions', values: ['1', '6'] })).toMatch(/^# .*1 and 6/)
  expect(propertyLine({ key: 'authorizer.class.name', values: ['a.Authorizer'] })).toMatch(/^# /)
})

it("does not advise to replace a controller's safer value with the brokers' default", () => {
  expect(settingsToPaste(provisioned({}, replicas(3)).store.state)).toEqual([])
})

function check({ store: { state } }: Scene): CheckResult {
  const disks = { value: { brokers: new Map([1, 2, 3].map((id) => [id, [{ isOnline: true }]])) } } as never
  return withReadiness({ findings: [] } as unknown as CheckResult, { ...state, view: { ...state.view, disks } })
}

it('before the controllers run, check keeps its exit code and states its condition', () => {
  const { exitCode, summary, migrationConditions } = check(new Scene().set({ onBrokers: replicas(3) }, 3))
  expect(exitCode).toBe(0)
  expect(summary).toMatch(/provided that the controllers have/)
  expect(migrationConditions?.at(-1)?.advice).toMatch(/^Not checked/)
  expect(migrationConditions?.at(-1)?.properties).toEqual(['default.replication.factor=3'])
})

it('on Kafka 3.6, check names the known bugs', () => {
  const { exitCode, summary, migrationConditions } = check(new Scene().set({ release: '3.6', protocol: '3.6' }, 3))
  expect(exitCode).toBe(0)
  expect(summary).toMatch(/provided that the release has the fixes/)
  expect(migrationConditions?.find(({ name }) => name === 'known_bugs')?.advice).toMatch(
    /CVE-2024-27309.*KAFKA-16411.*early access/,
  )
})

it.each<[Overrides, RegExp]>([
  [{}, /^zookeeper-shell.sh \S+ ls$/],
  [{ 'zookeeper.ssl.client.enable': 'true' }, /^zookeeper-shell.sh \S+ -zk-tls-config-file \w+ ls$/],
  [{ 'zookeeper.set.acl': 'true' }, /^KAFKA_OPTS=\S+ zookeeper-shell.sh \S+ ls$/],
])('zookeeper-shell.sh connects as brokers with %j do', (onBrokers, expected) => {
  expect(zookeeperShell(new Scene().set({ onBrokers }, 3).store.state, 'ls')).toMatch(expected)
})

it('check fails once a controller shows a harmful difference', () => {
  expect(check(provisioned(replicas(3), {})).exitCode).toBe(1)
})

it('with TLS, a step names the JAAS file outside its command', () => {
  const { state } = new Scene().set({ onBrokers: { 'zookeeper.ssl.client.enable': 'true' } }, 3).store
  expect(deleteLeftover(state)).toMatch(/`zookeeper-shell.sh [^`]+` \(if the brokers also use SASL.*JAAS_FILE/)
})
