/**
 * Upgrades from the previous release with unchanged values, and back. That release comes from the git history, so a
 * shallow clone needs `git fetch --unshallow` first.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import type { Fields } from '../../../../testbed/kubernetes/objects.ts'
import type { EvictionReply, World } from '../../../../testbed/kubernetes/world.ts'
import { buildRelease, PREVIOUS_RELEASE } from '../../../../testbed/exporter/releases.ts'
import {
  expectProtection,
  expectRefusal,
  judges,
  list,
  outputOf,
  read,
  REFUSED,
  scenarioOptions,
  until,
  useWorlds,
} from './scenario.ts'

const NAME = 'exporter-kafka-ha-exporter'
const RBAC = '/apis/rbac.authorization.k8s.io/v1'

const releases = mkdtempSync(join(tmpdir(), 'kafka-ha-releases-'))
const checkout = join(releases, PREVIOUS_RELEASE)
beforeAll(() => void buildRelease(PREVIOUS_RELEASE, releases))
afterAll(() => rmSync(releases, { recursive: true }))
const createWorld = useWorlds()

/** What an upgrade must not change. */
async function modeOf(world: World) {
  const deployments = await list<{ spec: { template: { spec: Fields } } }>(world, '/apis/apps/v1', 'deployments')
  const pods = deployments.map(({ spec }) => spec.template.spec)
  return {
    accounts: pods.map((pod) => pod['serviceAccountName'] ?? 'default'),
    tokens: pods.map((pod) => pod['automountServiceAccountToken']),
    roles: (await list(world, RBAC, 'roles')).length,
    budgets: (await list(world, '/apis/policy/v1', 'poddisruptionbudgets')).length,
    webhooks: await judges(world),
  }
}

/** For each exporter, whether it is the build of this commit. */
async function runs(world: World, commit: string): Promise<readonly boolean[]> {
  const expositions = await Promise.all(world.exporters().map((pod) => read(pod, '/metrics')))
  return expositions.map((text) => text.includes(`revision="${commit}"`))
}

/** Creates a user with only the permissions that the chart needs without the Kubernetes API, and `more`. Returns Helm's flag for it. */
async function restrictedUser(world: World, more: readonly string[]): Promise<string> {
  const name = `${world.namespace}-deployer`
  const resources = ['secrets', 'configmaps', 'services', 'deployments', 'validatingwebhookconfigurations', ...more]
  const { api } = world.plane
  await api.create(`${RBAC}/clusterroles`, {
    metadata: { name },
    rules: [{ apiGroups: ['*'], resources, verbs: ['*'] }],
  })
  await api.create(`${RBAC}/clusterrolebindings`, {
    metadata: { name },
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'User', name }],
  })
  const mayCreate = async (kind: string) =>
    (await world.kubectl('auth', 'can-i', 'create', kind, `--as=${name}`)).stdout.trim()
  await until('the permissions apply', async () => (await mayCreate('secrets')) === 'yes')
  expect(await mayCreate('roles')).toBe('no')
  return `--kube-as-user=${name}`
}

const evictionsOf = ({ namespace }: World, failurePolicy = 'Fail') => ({
  enabled: true,
  namespaces: [namespace],
  failurePolicy,
})

describe.concurrent('running exporters', scenarioOptions, () => {
  it.for([
    ['Ignore', 3],
    ['Fail', 4],
  ] as const)(
    'with failurePolicy %s protect Kafka during an upgrade with Helm %i, and after a rollback',
    async ([policy, helm], context) => {
      const world = await createWorld(context, `running-${policy}`)
      const kafka = await FakeKafka.start(world)
      const values = {
        replicas: 2,
        config: { kafka: { server: kafka.bootstrap } },
        evictions: evictionsOf(world, policy),
      }
      await world.install(values, { helm, checkout })
      const before = await modeOf(world)
      expect(before.accounts).toEqual([NAME, NAME])
      await expectProtection(world, kafka)

      const old = new Set(world.exporters().map(({ metadata }) => metadata.uid))
      const replies: EvictionReply[] = []
      const attempt = async (): Promise<boolean> => {
        replies.push(await world.evict('kafka-1'))
        return world.exporters().every(({ metadata }) => !old.has(metadata.uid))
      }
      await Promise.all([world.install(values, { helm }), until('the old pods are gone', attempt, 180_000)])
      expect(replies.filter(({ code }) => code !== REFUSED)).toEqual([])
      // The secret part of the webhook's token follows this prefix.
      expect(JSON.stringify(replies)).not.toMatch(/upgrade-[a-z]/)
      expect(await runs(world, PREVIOUS_RELEASE)).toEqual([false, false])
      expect(await modeOf(world)).toEqual(before)
      await expectRefusal(world, 'kafka-1', /denied the request: (?!Refused)/)

      await outputOf(world.helm(helm, 'rollback', 'exporter', '1'))
      await world.waitForExporters()
      expect(await runs(world, PREVIOUS_RELEASE)).toEqual([true, true])
      expect(await modeOf(world)).toEqual(before)
      await expectRefusal(world, 'kafka-1', /denied the request/)
    },
  )
})

// These worlds have no nodes, so no pod starts.
describe.concurrent.for([3, 4] as const)('the objects, with Helm %i', scenarioOptions, (helm) => {
  const config = { kafka: { server: ['127.0.0.1:1'] } }
  const options = { helm, wait: false }
  const groups = {
    eu: { replicas: 2, config: { clusters: { main: config } } },
    us: { config: { clusters: { main: config } } },
  }

  it.for([
    ['lease', { config, replicas: 2 }, undefined],
    ['groups', { groups }, undefined],
    ['no-api', { config, kubernetes: { enabled: false } }, []],
    ['no-rbac', { config, replicas: 2, rbac: { create: false } }, ['poddisruptionbudgets']],
  ] as const)('keep their mode through two upgrades and a rollback: %s', async ([name, own, more], context) => {
    const world = await createWorld(context, `${name}-${helm}`, 0)
    const flags = more === undefined ? [] : [await restrictedUser(world, more)]
    const values = { evictions: evictionsOf(world), ...own }
    await world.install(values, { ...options, flags, checkout })
    const before = await modeOf(world)

    await world.install({}, { ...options, flags: [...flags, '--reuse-values'] })
    expect(await modeOf(world)).toEqual(before)
    const authorization = await world.authorization()
    await world.install(values, { ...options, flags })
    expect([await modeOf(world), await world.authorization()]).toEqual([before, authorization])
    await outputOf(world.helm(helm, 'rollback', 'exporter', '1', ...flags))
    expect(await modeOf(world)).toEqual(before)
  })
})
