/** The chart on a real API server: changes of its values, its tokens, and the permissions that it grants. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { httpText } from '../../../../src/collect/net/http-text.ts'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import type { Fields, KubeObject } from '../../../../testbed/kubernetes/objects.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import { runOrThrow } from '../../../../testbed/helpers/run.ts'
import {
  at,
  EVICTED,
  expectRefusal,
  expectProtection,
  judges,
  list,
  mayStop,
  outputOf,
  protect,
  protectedKafka,
  REFUSED,
  scenarioOptions,
  until,
  untilHeld,
  urlOf,
  useWorlds,
} from './scenario.ts'

const createWorld = useWorlds()
const NAME = 'exporter-kafka-ha-exporter'
const flags = ['--reuse-values']
const withApi = { kubernetes: { enabled: true } }
const withoutApi = { kubernetes: { enabled: false } }
const persistence = { enabled: true }
/** For tests of the objects alone. Their worlds have no nodes, so no pod starts. */
const unused = { bootstrap: ['127.0.0.1:1'] }

function valuesFor(world: World, { bootstrap }: Pick<FakeKafka, 'bootstrap'>, own: Fields = {}) {
  const evictions = { enabled: true, namespaces: [world.namespace], failurePolicy: 'Fail', ...own }
  return { replicas: 2, config: { kafka: { server: bootstrap } }, evictions }
}

/** Creates a Secret with a certificate for these Services. Returns the values under `evictions` that use it. */
async function certificateFor(world: World, secretName: string, services: readonly string[]): Promise<Fields> {
  const file = join(world.plane.directory, `${world.namespace}-${secretName}`)
  const names = services.map((service) => `DNS:${service}.${world.exporterNamespace}.svc`).join()
  const request =
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -addext subjectAltName=${names}`.split(
      ' ',
    )
  await runOrThrow('openssl', [...request, '-keyout', `${file}.key`, '-out', `${file}.crt`], 60_000)
  const data = { 'tls.crt': readFileSync(`${file}.crt`, 'base64'), 'tls.key': readFileSync(`${file}.key`, 'base64') }
  await world.plane.api.create(`/api/v1/namespaces/${world.exporterNamespace}/secrets`, {
    metadata: { name: secretName },
    data,
  })
  return { secretName, caBundle: data['tls.crt'] }
}

/** As Argo CD does: renders without reading any object, and applies the result. */
async function renderAndApply(world: World, values: object, mode: string): Promise<string> {
  const output = await world.install(values, { flags: ['--dry-run=client', '--output=json'], wait: false })
  const { manifest } = JSON.parse(output) as { manifest: string }
  const objects = manifest.split(/^---$/m).flatMap((text) => (parse(text) as { metadata: Fields } | null) ?? [])
  const items = objects.map((object) => ({
    ...object,
    metadata: { namespace: world.exporterNamespace, ...object.metadata },
  }))
  const file = join(world.plane.directory, `${world.namespace}.json`)
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await outputOf(
    world.kubectl('apply', '--namespace=', `--server-side=${String(mode === 'server')}`, `--filename=${file}`),
  )
  return manifest
}

describe.concurrent.for([3, 4] as const)('an upgrade with Helm %i', scenarioOptions, (helm) => {
  it('that enables the API gives two replicas one webhook, and can be rolled back', async (context) => {
    const world = await createWorld(context, `upgrade-${helm}`)
    const kafka = await FakeKafka.start(world)
    await world.install({ ...valuesFor(world, kafka), ...withoutApi }, { helm })

    await world.install(withApi, { helm, flags })
    expect(await judges(world)).toEqual([`${NAME}-webhook`])
    expect(new Set(world.exporters().map(({ spec }) => spec.nodeName)).size).toBe(2)
    await expectProtection(world, kafka)
    expect(await list(world, '/apis/coordination.k8s.io/v1', 'leases')).toMatchObject([{ metadata: { name: NAME } }])

    await outputOf(world.helm(helm, 'rollback', 'exporter', '1'))
    await world.waitForExporters()
    expect(await judges(world)).toEqual([NAME, `${NAME}-2`])
    expect(world.exporters().map(({ spec }) => spec.serviceAccountName)).toEqual(['default', 'default'])
    await expectRefusal(world, 'kafka-1', /denied the request/)
  })

  it('enables persistence, keeps the claim, and can be rolled back', async (context) => {
    const world = await createWorld(context, `claim-${helm}`, 0)
    const values = { config: { kafka: { server: unused.bootstrap } } }
    const options = { helm, wait: false }
    await world.install(values, options)
    await world.install({ ...values, persistence }, options)
    const { uid } = at(await list(world, '/api/v1', 'persistentvolumeclaims'), 0).metadata

    await world.install({ ...values, persistence }, options)
    expect(await world.deployments()).toMatchObject([{ spec: { strategy: { type: 'Recreate' } } }])
    expect(await list(world, '/api/v1', 'persistentvolumeclaims')).toMatchObject([{ metadata: { uid } }])
    await outputOf(world.helm(helm, 'rollback', 'exporter', '1'))
    expect(await world.deployments()).toMatchObject([{ spec: { strategy: { type: 'RollingUpdate' } } }])
  })

  it("keeps the user's budget and pull secrets, and tolerates a namespace that does not exist", async (context) => {
    const world = await createWorld(context, `habits-${helm}`, 0)
    const {
      plane: { api },
      exporterNamespace,
    } = world
    const options = { helm, wait: false }
    await world.install(
      {
        ...valuesFor(world, unused, { namespaces: [world.namespace, 'planned'], disruptionBudget: false }),
        ...withoutApi,
      },
      options,
    )
    const imagePullSecrets = [{ name: 'registry' }]
    await api.patch(`/api/v1/namespaces/${exporterNamespace}/serviceaccounts/default`, { imagePullSecrets })
    const budgets = `/apis/policy/v1/namespaces/${exporterNamespace}/poddisruptionbudgets`
    const matchExpressions = [{ key: 'app.kubernetes.io/name', operator: 'In', values: ['kafka-ha-exporter'] }]
    await api.create(budgets, { metadata: { name: 'mine' }, spec: { minAvailable: 1, selector: { matchExpressions } } })
    await api.create(budgets, {
      metadata: { name: 'other' },
      spec: { minAvailable: 1, selector: { matchLabels: { a: 'b' } } },
    })
    const names = async () =>
      (await api.get<{ items: KubeObject[] }>(budgets)).items.map(({ metadata }) => metadata.name)

    const notes = await world.install({ ...withApi, evictions: { disruptionBudget: true } }, { ...options, flags })
    expect(notes).toContain('The namespace planned does not exist')
    expect(notes).toContain('Your PodDisruptionBudget mine')
    expect(await names()).toEqual(['mine', 'other'])
    expect(at(await world.deployments(), 0)).toMatchObject({ spec: { template: { spec: { imagePullSecrets } } } })

    await api.delete(`${budgets}/mine`)
    for (const upgrade of ['adds the budget', 'keeps it']) {
      await world.install({}, { ...options, flags })
      expect(await names(), upgrade).toEqual([NAME, 'other'])
    }
  })
})

describe.concurrent('an upgrade', scenarioOptions, () => {
  it('with failurePolicy Ignore refuses evictions throughout', async (context) => {
    const world = await createWorld(context, 'side-by-side')
    const kafka = await FakeKafka.start(world)
    await world.install(valuesFor(world, kafka, { failurePolicy: 'Ignore' }))
    await expectProtection(world, kafka)

    const old = new Set(world.exporters().map(({ metadata }) => metadata.uid))
    const codes = new Set<number>()
    const attempt = async (): Promise<boolean> => {
      codes.add((await world.evict('kafka-1')).code)
      return world.exporters().every(({ metadata }) => !old.has(metadata.uid))
    }
    const upgrade = world.install({ env: [{ name: 'REPLACED', value: 'again' }] }, { flags })
    await Promise.all([upgrade, until('the old pods are gone', attempt, 180_000)])
    expect([...codes]).toEqual([REFUSED])
  })

  it('with a claim keeps a turn that is held', async (context) => {
    const world = await createWorld(context, 'held')
    const kafka = await FakeKafka.start(world)
    await world.install({ ...valuesFor(world, kafka), ...withoutApi, replicas: 1, persistence })
    const url = `http://${NAME}.${world.exporterNamespace}.svc:10308/api/v1/may-stop?broker=1&turn=1h`
    const headers = await world.authorization()
    await until(
      'the turn',
      async () => (await fetch(url, { method: 'POST', headers, signal: AbortSignal.timeout(20_000) })).ok,
    )
    await world.install({ replicas: 2, ...withApi }, { flags })
    await untilHeld(world, ['broker 1'])
    await expectRefusal(world, 'kafka-1', /turn/)
  })

  it('separates groups whose clusters have one name and one namespace', async (context) => {
    const world = await createWorld(context, 'groups')
    const [eu, us] = await Promise.all([FakeKafka.start(world, { name: 'eu' }), FakeKafka.start(world, { name: 'us' })])
    const groupOf = ({ bootstrap }: FakeKafka) => ({ config: { clusters: { main: { kafka: { server: bootstrap } } } } })
    const values = {
      evictions: valuesFor(world, eu).evictions,
      groups: { eu: { ...groupOf(eu), replicas: 2 }, us: groupOf(us) },
    }
    await world.install(values)
    expect(await judges(world)).toEqual([`${NAME}-eu-webhook`, `${NAME}-us`])
    await expectProtection(world, us, 'us')

    await outputOf(
      world.kubectl('scale', `--namespace=${world.exporterNamespace}`, `deployment/${NAME}-us`, '--replicas=0'),
    )
    await until('one group is down', () => world.exporters().length === 2)
    await expectProtection(world, eu, 'eu')
    expect((await world.evict('us-1')).message).toContain('failed calling webhook')
    expect(await list(world, '/apis/coordination.k8s.io/v1', 'leases')).toHaveLength(2)
  })

  it('keeps an own certificate working, and shares the webhook once the notes are followed', async (context) => {
    const world = await createWorld(context, 'certificate')
    const kafka = await FakeKafka.start(world)
    const own = await certificateFor(world, 'first', [NAME, `${NAME}-2`])
    expect(await world.install(valuesFor(world, kafka, own))).toContain(
      `add ${NAME}-webhook.${world.exporterNamespace}.svc`,
    )
    await expectProtection(world, kafka)

    const renewed = await certificateFor(world, 'second', [`${NAME}-webhook`])
    await world.install({ evictions: { ...renewed, sharedWebhook: true } }, { flags })
    expect(await judges(world)).toEqual([`${NAME}-webhook`])
    await expectRefusal(world, 'kafka-1', /denied the request/)
  })

  it.for(['client', 'server'])('works with rendered manifests and %s-side apply', async (mode, context) => {
    const world = await createWorld(context, `rendered-${mode}`)
    const kafka = await FakeKafka.start(world)
    const values = valuesFor(world, kafka, await certificateFor(world, 'own', [NAME, `${NAME}-2`]))
    await renderAndApply(world, values, mode)
    await renderAndApply(world, { ...values, persistence }, mode)
    await world.waitForExporters()
    // This rendering has new tokens, which the running pods must read.
    await renderAndApply(world, { ...values, persistence }, mode)
    await until(
      'the new token',
      async () => (await mayStop(world, at(world.exporters(), 0), 'DELETE', 'broker=1')) === 'none',
    )
    await expectProtection(world, kafka)
  })
})

describe.concurrent('a new release', scenarioOptions, () => {
  it('lets every client read, takes turns only with its tokens, and keeps and hides them', async (context) => {
    const world = await createWorld(context, 'tokens')
    const kafka = await protectedKafka(world)
    const exporter = at(world.exporters(), 0)
    const statusOf = async (path: string, method: string) =>
      (await fetch(urlOf(exporter, path), { method, signal: AbortSignal.timeout(20_000) })).status
    expect(await statusOf('/metrics', 'GET')).toBe(200)
    expect(await statusOf('/api/v1/may-stop?broker=1&force', 'POST')).toBe(403)
    const body = readFileSync('test/fixtures/kubernetes/eviction.json', 'utf8')
    const { text } = await httpText(`https://${exporter.status.podIP ?? ''}:10309/api/v1/shared-evictions`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body,
      tls: { rejectUnauthorized: false },
      maxBytes: 10_000,
      signal: AbortSignal.timeout(20_000),
    })
    expect(text).toMatch(/"allowed":false.*--evictions\.token-file/)
    await until('the turn', async () => (await mayStop(world, exporter, 'POST', 'broker=1')) === 'yes')
    expect(await mayStop(world, exporter, 'DELETE', 'broker=1')).toBe('released')

    const tokens = async () =>
      (await list<{ data: { token?: string } }>(world, '/api/v1', 'secrets')).flatMap(({ data }) =>
        data.token === undefined ? [] : atob(data.token),
      )
    const before = await tokens()
    const notes = await protect(world, kafka)
    expect([before.length, await tokens()]).toEqual([2, before])
    await expectProtection(world, kafka)
    const printed = [notes, ...world.exporters().map((pod) => world.plane.kubelet.logOf(pod))].join()
    for (const token of before) expect(printed).not.toContain(token.slice(-20))
  })

  it('may use its own Lease and read the pods of the listed namespaces, and nothing else', async (context) => {
    const world = await createWorld(context, 'permissions', 0)
    await world.install(valuesFor(world, unused), { release: 'y', wait: false })
    const rulesOf = async (account: string, namespace: string): Promise<readonly string[]> => {
      const user = `--as=system:serviceaccount:${world.exporterNamespace}:${account}`
      const table = await outputOf(world.kubectl('auth', 'can-i', '--list', `--namespace=${namespace}`, user))
      return table.replaceAll(/ +/g, ' ').split('\n')
    }
    const ofEveryone = await rulesOf('default', 'default')
    const granted = async (namespace: string) =>
      (await rulesOf('y-kafka-ha-exporter', namespace)).filter((rule) => !ofEveryone.includes(rule))
    expect(await granted(world.namespace)).toEqual(['pods [] [] [get list watch]'])
    expect(await granted(world.exporterNamespace)).toEqual([
      'leases.coordination.k8s.io [] [y-kafka-ha-exporter] [get list watch create update]',
    ])
    expect(await granted('kube-system')).toEqual([])
  })

  it("becomes ready through the webhook's port if the kubelet cannot use the other one", async (context) => {
    const world = await createWorld(context, 'tls')
    const files = '/etc/kafka-ha-exporter-evictions/tls'
    const tls = { enabled: true, 'cert-file': `${files}.crt`, 'key-file': `${files}.key` }
    const kafka = await protectedKafka(world, { config: { server: { tls } } })
    expect(at(world.exporters(), 0).spec.containers[0].readinessProbe?.httpGet).toMatchObject({ port: 'evictions' })
    await expectProtection(world, kafka)
  })

  it('answers every call while its replicas are replaced', async (context) => {
    const world = await createWorld(context, 'rollout')
    const kafka = await protectedKafka(world)
    const old = new Set(world.exporters().map(({ metadata }) => metadata.uid))
    const replies: { code: number; message: string }[] = []
    const attempt = async (): Promise<boolean> => {
      replies.push(await world.evict('kafka-1', { isDryRun: true }))
      return world.exporters().every(({ metadata }) => !old.has(metadata.uid))
    }
    await Promise.all([
      protect(world, kafka, { podAnnotations: { changed: 'yes' } }),
      until('the old pods are gone', attempt, 180_000),
    ])
    expect(replies.filter(({ code }) => code !== EVICTED && code !== REFUSED)).toEqual([])
  })

  it('has pods and a sidecar that meet the restricted Pod Security Standard', async (context) => {
    const world = await createWorld(context, 'restricted', 0)
    const { api } = world.plane
    const namespace = `/api/v1/namespaces/${world.exporterNamespace}`
    await api.patch(namespace, { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } })
    const values = valuesFor(world, unused)
    await world.install(values, { wait: false })
    await until('the pods are admitted', () => world.exporters().length === 2)
    await world.install({ mode: 'sidecar', config: values.config }, { release: 'side', wait: false })
    const { data } = await api.get<{ data: { 'sidecar.yaml': string } }>(
      `${namespace}/configmaps/side-kafka-ha-exporter`,
    )
    const pod = { metadata: { name: 'broker' }, spec: parse(data['sidecar.yaml']) as unknown }
    expect(await api.send('POST', `${namespace}/pods?dryRun=All`, pod)).toMatchObject({ code: 201 })
  })
})
