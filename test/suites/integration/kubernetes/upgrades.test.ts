/**
 * Upgrades with unchanged values, and back: from the oldest chart, from the previous release, and from the last chart
 * that protected drains without a Lease, whose mode the templates have to detect. The releases come from the git history,
 * so a shallow clone needs `git fetch --unshallow` first.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import type { Fields } from '../../../../testbed/kubernetes/objects.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import {
  buildRelease,
  OLDEST_WITH_CHART,
  PREVIOUS_RELEASE,
  unpackRelease,
} from '../../../../testbed/exporter/releases.ts'
import {
  at,
  expectProtection,
  expectRefusal,
  judges,
  list,
  outputOf,
  read,
  scenarioOptions,
  until,
  useWorlds,
} from './scenario.ts'

const BEFORE_LEASES = '32626c8'
const NAME = 'exporter-kafka-ha-exporter'
const RBAC = '/apis/rbac.authorization.k8s.io/v1'
const HOW_TO_GET_THE_LEASE = '--set kubernetes.enabled=true'

const releases = mkdtempSync(join(tmpdir(), 'kafka-ha-releases-'))
beforeAll(() => {
  unpackRelease(OLDEST_WITH_CHART, releases)
  for (const commit of [BEFORE_LEASES, PREVIOUS_RELEASE]) buildRelease(commit, releases)
})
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

/** Creates a user with only the permissions that the first chart needed, and `more`. Returns Helm's flag for it. */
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

const evictionsOf = ({ namespace }: World) => ({
  enabled: true,
  namespaces: [namespace],
  failurePolicy: 'Fail',
  timeoutSeconds: 8,
})

describe.concurrent('running exporters', scenarioOptions, () => {
  it.for([
    [BEFORE_LEASES, 'a user who may not create Roles', 3],
    [PREVIOUS_RELEASE, 'an administrator', 4],
  ] as const)(
    'of %s protect Kafka after %s upgrades and rolls back with Helm %i',
    async ([commit, user, helm], context) => {
      const world = await createWorld(context, `running-${commit}`)
      const kafka = await FakeKafka.start(world)
      const flags = user === 'an administrator' ? [] : [await restrictedUser(world, [])]
      const values = { replicas: 2, config: { kafka: { server: kafka.bootstrap } }, evictions: evictionsOf(world) }
      await world.install(values, { helm, flags, checkout: join(releases, commit) })
      const before = await modeOf(world)
      expect(before.accounts).toEqual(commit === BEFORE_LEASES ? ['default', 'default'] : [NAME, NAME])

      await world.install(values, { helm, flags })
      expect(await runs(world, commit)).toEqual([false, false])
      expect(await modeOf(world)).toEqual(before)
      await expectProtection(world, kafka)

      await outputOf(world.helm(helm, 'rollback', 'exporter', '1', ...flags))
      await world.waitForExporters()
      expect(await runs(world, commit)).toEqual([true, true])
      expect(await modeOf(world)).toEqual(before)
      await expectRefusal(world, 'kafka-1', /denied the request/)
    },
  )

  // That release has no webhook, and its exporter needs node_modules, so this build also plays its image.
  it.for([3, 4] as const)(
    'of the oldest chart serve after an upgrade and a rollback with Helm %i',
    async (helm, context) => {
      const world = await createWorld(context, `oldest-${helm}`)
      const values = { config: { kafka: { server: (await FakeKafka.start(world)).bootstrap } } }
      await world.install(values, { helm, chart: join(releases, OLDEST_WITH_CHART, 'deploy/helm/kafka-ha-exporter') })
      const before = await modeOf(world)
      const expectSameService = async (): Promise<void> => {
        await world.waitForExporters()
        expect(await modeOf(world)).toEqual(before)
        await until('three brokers', async () =>
          /^kafka_brokers 3$/m.test(await read(at(world.exporters(), 0), '/metrics')),
        )
      }

      // Not with --reuse-values: the templates need defaults that this chart did not have.
      await world.install(values, { helm })
      await expectSameService()
      await outputOf(world.helm(helm, 'rollback', 'exporter', '1'))
      await expectSameService()
    },
  )
})

// These worlds have no nodes, so no pod starts.
describe.concurrent.for([3, 4] as const)('the objects, with Helm %i', scenarioOptions, (helm) => {
  const config = { kafka: { server: ['127.0.0.1:1'] } }
  const options = { helm, wait: false }
  const first = { ...options, checkout: join(releases, BEFORE_LEASES) }
  const groups = {
    eu: { replicas: 2, config: { clusters: { main: config } } },
    us: { config: { clusters: { main: config } } },
  }

  it.for([
    ['replicas', BEFORE_LEASES, { config, replicas: 2, evictions: { enabled: false } }, []],
    ['account', BEFORE_LEASES, { config, serviceAccountName: 'mine' }, []],
    ['groups', BEFORE_LEASES, { groups }, []],
    ['lease', PREVIOUS_RELEASE, { config, replicas: 2 }, undefined],
    ['no-rbac', PREVIOUS_RELEASE, { config, replicas: 2, rbac: { create: false } }, ['poddisruptionbudgets']],
  ] as const)(
    'keep their mode through two upgrades and a rollback: %s of %s',
    async ([name, commit, own, more], context) => {
      const world = await createWorld(context, `${name}-${helm}`, 0)
      const flags = more === undefined ? [] : [await restrictedUser(world, more)]
      const values = { evictions: evictionsOf(world), ...own }
      await world.install(values, { ...options, flags, checkout: join(releases, commit) })
      const before = await modeOf(world)

      const notes = await world.install({}, { ...options, flags: [...flags, '--reuse-values'] })
      expect(notes.includes(HOW_TO_GET_THE_LEASE)).toBe(commit === BEFORE_LEASES)
      expect(await modeOf(world)).toEqual(before)
      await world.install(values, { ...options, flags })
      expect(await modeOf(world)).toEqual(before)
      await outputOf(world.helm(helm, 'rollback', 'exporter', '1', ...flags))
      expect(await modeOf(world)).toEqual(before)
    },
  )

  it('get the Lease as the notes say, and keep it without that flag', async (context) => {
    const world = await createWorld(context, `opt-in-${helm}`, 0)
    const values = { config, replicas: 2, evictions: evictionsOf(world) }
    await world.install(values, first)
    for (const flags of [HOW_TO_GET_THE_LEASE.split(' '), []]) {
      await world.install(values, { ...options, flags })
      expect(await modeOf(world)).toEqual({
        accounts: [NAME, NAME],
        tokens: [true, true],
        roles: 1,
        budgets: 1,
        webhooks: [`${NAME}-webhook`],
      })
    }
  })

  it('get the Lease if a single exporter gets evictions', async (context) => {
    const world = await createWorld(context, `grown-${helm}`, 0)
    await world.install({ config }, first)
    await world.install({ config, evictions: evictionsOf(world) }, options)
    expect(await modeOf(world)).toMatchObject({ accounts: [NAME], roles: 1 })
  })

  it('are rendered in their mode by a dry run on the server, and without the server only if the values name it', async (context) => {
    const world = await createWorld(context, `dry-run-${helm}`, 0)
    const values = { config, replicas: 2 }
    await world.install(values, first)
    const hasRole = async (...flags: string[]) =>
      (await world.install(values, { ...options, flags })).includes('kind: Role')
    expect(await hasRole('--dry-run=server')).toBe(false)
    expect(await hasRole('--dry-run=client')).toBe(true)
    expect(await hasRole('--dry-run=client', '--set=kubernetes.enabled=false')).toBe(false)
  })
})
