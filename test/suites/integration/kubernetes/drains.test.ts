/** Drains and turns on a real control plane, with a fake Kafka. Pod kafka-0 runs broker 1. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { cutFromApiServer } from '../../../../testbed/kubernetes/network.ts'
import { isReady } from '../../../../testbed/kubernetes/objects.ts'
import { toolPath } from '../../../../testbed/kubernetes/tools.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import {
  addBudget,
  at,
  DEADLINE_MS,
  drain,
  evict,
  EVICTED,
  evictionsIn,
  expectRefusal,
  expectSafeEnd,
  FOREVER_MS,
  listen,
  mayStop,
  onNodes,
  podOf,
  protect,
  protectedKafka,
  read,
  REFUSED,
  scenarioOptions,
  turnsAt,
  until,
  untilHeld,
  useWorlds,
} from './scenario.ts'

const createWorld = useWorlds()

/** Deletes all exporters at once, so that none can hand anything to a successor. */
async function replaceExporters(world: World): Promise<void> {
  const old = world.exporters().map(({ metadata }) => metadata.name)
  await world.plane.api.delete(`/api/v1/namespaces/${world.exporterNamespace}/pods?gracePeriodSeconds=0`)
  await until('the old pods are gone', () => world.exporters().every(({ metadata }) => !old.includes(metadata.name)))
  await world.waitForExporters()
}

describe.concurrent('drains', scenarioOptions, () => {
  it.for(['Fail', 'Ignore'])(
    'two replicas move three brokers off one node, one at a time (%s)',
    async (failurePolicy, context) => {
      const world = await createWorld(context, `one-lock-${failurePolicy}`)
      const kafka = await onNodes(world, [0], () => FakeKafka.start(world))
      await onNodes(world, [1, 2], () => protect(world, kafka, { evictions: { failurePolicy } }))

      expect(await drain(world, at(world.nodes, 0))).toContain('will retry')
      expect(evictionsIn(world).filter(({ code }) => code === EVICTED)).toHaveLength(3)
      await expectSafeEnd(world, kafka)
    },
  )

  it("the manual's dry run evicts nothing, takes no turn, and shows a refusal", async (context) => {
    const world = await createWorld(context, 'dry-run')
    await protectedKafka(world)
    const manual = readFileSync('docs/topics/kubernetes.md', 'utf8')
    const command = manual.replaceAll('POD', 'kafka-0').replaceAll('NAMESPACE', world.namespace)
    const [, body, path = ''] = /echo '(.+)' \|\n +kubectl create --raw '(.+)' -f -/.exec(command) ?? []
    const run = () => world.plane.runClient(toolPath('kubectl'), ['create', '--raw', path, '-f', '-'], 30_000, body)
    const { uid } = podOf(world, 'kafka-0').metadata

    expect(await run()).toMatchObject({ code: 0 })
    expect(await mayStop(world, at(world.exporters(), 0), 'POST', 'broker=2')).toBe('yes')
    await expect.poll(async () => (await run()).stderr, { timeout: DEADLINE_MS }).toContain('is held for broker 2')
    expect(podOf(world, 'kafka-0').metadata.uid).toBe(uid)
    expect(podOf(world, 'kafka-0').metadata.deletionTimestamp).toBeUndefined()
  })

  it('of two callers that ask different replicas at once, exactly one gets the turn', async (context) => {
    const world = await createWorld(context, 'race')
    await protectedKafka(world)
    const exporters = world.exporters()
    for (let round = 0; round < 10; round++) {
      const answers = await Promise.all(
        exporters.map((pod, index) => mayStop(world, pod, 'POST', `broker=${index + 1}&holder=caller${index}`)),
      )
      expect([...answers].sort()).toEqual(['no', 'yes'])
      const winner = answers.indexOf('yes')
      expect(await mayStop(world, at(exporters, 1 - winner), 'DELETE', `broker=${winner + 1}`)).toBe('released')
      await untilHeld(world, [])
    }
  })

  it('a turn ends before its expiry if a budget refuses the eviction, and a missing pod gets none', async (context) => {
    const world = await createWorld(context, 'unused')
    await protectedKafka(world)
    await addBudget(world, 0)
    await until('only the budget refuses', async () =>
      (await world.evict('kafka-0')).message.includes('disruption budget'),
    )
    await untilHeld(world, [])

    await world.kubectl('scale', 'statefulset/kafka', '--replicas=2')
    await until('kafka-2 is gone', () => world.pods().length === 2)
    expect(await world.evict('kafka-2')).toMatchObject({ code: 404 })
    await untilHeld(world, [], 0)
  })

  it('a budget and the webhook do not block each other over a broker that is not Ready', async (context) => {
    const world = await createWorld(context, 'budget')
    const kafka = await onNodes(world, [0], () => FakeKafka.start(world))
    await onNodes(world, [1, 2], () => protect(world, kafka))
    kafka.unready.add('kafka-2')
    await until('kafka-2 is not Ready', () => !isReady(podOf(world, 'kafka-2')))
    await addBudget(world, 1)
    // The budget lets only kafka-2 go, but kafka-0 has the turn.
    await until('only the budget refuses', async () =>
      (await world.evict('kafka-0')).message.includes('disruption budget'),
    )

    const node = at(world.nodes, 0)
    const moved = until('kafka-2 has moved', () => world.nodeOf('kafka-2') !== node)
    await Promise.all([drain(world, node), moved.then(() => kafka.unready.clear())])
    await expectSafeEnd(world, kafka)
  })

  it.for([
    { replicas: 1, failurePolicy: 'Ignore' },
    { replicas: 2, failurePolicy: 'Ignore' },
    { replicas: 2, failurePolicy: 'Fail' },
  ])(
    'two drains in a row, of nodes with all brokers and exporters ($replicas, $failurePolicy)',
    async ({ replicas, failurePolicy }, context) => {
      const world = await createWorld(context, `in-a-row-${replicas}-${failurePolicy}`, 2)
      const kafka = await onNodes(world, [0], () => protectedKafka(world, { replicas, evictions: { failurePolicy } }))
      for (const node of world.nodes) {
        await drain(world, node)
        expect(world.exporters().filter(isReady)).not.toEqual([])
        await world.uncordon(node)
      }
      // With Ignore each replica has its own webhook, and that of a moving replica does fail open.
      if (replicas === 1) expect(evictionsIn(world).filter(({ hasFailedOpen }) => hasFailedOpen)).toEqual([])
      await expectSafeEnd(world, kafka)
    },
  )

  it('the replicas run on different nodes, and only one can be evicted at a time', async (context) => {
    const world = await createWorld(context, 'spread')
    await protectedKafka(world)
    const names = world.exporters().map(({ metadata }) => metadata.name)
    expect(new Set(names.map((name) => world.nodeOf(name))).size).toBe(2)
    const replies = await Promise.all(names.map((name) => world.evict(name, { namespace: world.exporterNamespace })))
    expect(replies.map(({ code }) => code).sort()).toEqual([EVICTED, REFUSED])
  })

  it.for(['name', 'address'] as const)(
    'a terminating broker counts as down while it is still in sync (by %s)',
    async (advertise, context) => {
      const world = await createWorld(context, `terminating-${advertise}`)
      const kafka = await protectedKafka(world, {}, { advertise })
      const usual = kafka.timing
      kafka.timing = { ...usual, shutdownMs: FOREVER_MS }
      await world.deletePod('kafka-0')

      await expectRefusal(world, 'kafka-1', /terminating/)
      for (const exporter of world.exporters()) expect(await mayStop(world, exporter, 'POST', 'broker=2')).toBe('no')
      expect(await world.evict('kafka-0')).toMatchObject({ code: EVICTED })
      expect(kafka.lowestIsr).toBe(3)

      kafka.timing = usual
      world.plane.kubelet.signal(podOf(world, 'kafka-0'), 'SIGKILL')
      await evict(world, 'kafka-1')
      await expectSafeEnd(world, kafka)
    },
  )

  it('brokers that advertise IP addresses are protected, also at their next addresses', async (context) => {
    const world = await createWorld(context, 'addresses', 2)
    const kafka = await onNodes(world, [0], () => protectedKafka(world, {}, { advertise: 'address' }))
    for (const node of world.nodes) {
      await drain(world, node)
      await world.uncordon(node)
    }
    await expectSafeEnd(world, kafka)
  })

  it('a group neither warns about the brokers of another, nor blocks them while it is Pending', async (context) => {
    const world = await createWorld(context, 'groups')
    const [east, west] = await Promise.all([
      FakeKafka.start(world, { name: 'east' }),
      FakeKafka.start(world, { name: 'west' }),
    ])
    const groupOf = ({ bootstrap }: FakeKafka) => ({ config: { clusters: { main: { kafka: { server: bootstrap } } } } })
    const evictions = { enabled: true, namespaces: [world.namespace], failurePolicy: 'Fail' }
    await world.install({ evictions, groups: { east: groupOf(east), west: groupOf(west) } })

    // Both clusters have the same name, but a turn in one must not count in the other.
    west.timing = { ...west.timing, shutdownMs: FOREVER_MS }
    expect(await world.evict('west-0')).toMatchObject({ code: EVICTED, warnings: [] })
    await expectRefusal(world, 'west-1', /west-0/)
    expect(await world.evict('east-1', { isDryRun: true })).toMatchObject({ code: EVICTED, warnings: [] })

    for (const node of world.nodes) await world.cordon(node)
    const ofWest = () => world.exporters().filter(({ metadata }) => metadata.name.includes('-west-'))
    await world.deletePod(at(ofWest(), 0).metadata.name, world.exporterNamespace)
    await until('the group is Pending', () => ofWest().every(({ status }) => status.phase === 'Pending'))
    expect(await world.evict('east-1')).toMatchObject({ code: EVICTED, warnings: [] })
    await expectRefusal(world, 'east-2', /east-1/)
    expect(await world.evict('west-1')).toMatchObject({ code: 500 })
  })

  it('neither the replicas nor their successors alert during maintenance, but they do once the turn is released', async (context) => {
    const world = await createWorld(context, 'silent')
    const messages: { readonly from: string | undefined; readonly body: string }[] = []
    const receiver = createServer((request, response) => {
      void text(request).then((body) => {
        messages.push({ from: request.socket.remoteAddress, body })
        response.end()
      })
    })
    const alert = { webhook: [`http://${await listen(context, receiver)}/`], wait: ['KafkaBrokerDown=3s'] }
    const kafka = await protectedKafka(world, { config: { alert } })
    const expectSilence = async (): Promise<void> => {
      await sleep(25_000)
      expect(messages).toEqual([])
      for (const exporter of world.exporters())
        expect((await read(exporter, '/metrics')).match(/^kafka_ha_trouble_planned.* 1$/gm)?.join()).toContain(
          'broker_down',
        )
    }

    kafka.timing = { ...kafka.timing, startMs: FOREVER_MS }
    await evict(world, 'kafka-0')
    await expectSilence()
    await replaceExporters(world)
    await expectSilence()

    expect(await mayStop(world, at(world.exporters(), 0), 'DELETE', 'broker=1')).toBe('released')
    const senders = () =>
      new Set(messages.filter(({ body }) => body.includes('KafkaBrokerDown')).map(({ from }) => from))
    await until('both replicas have alerted', () => senders().size === 2)
  })

  it('a turn survives the move of the only exporter, without a volume', async (context) => {
    const world = await createWorld(context, 'moved')
    const kafka = await protectedKafka(world, { replicas: 1 })
    const first = at(world.exporters(), 0)
    expect(await mayStop(world, first, 'POST', 'broker=1&holder=alice&reason=disk&turn=30m')).toBe('yes')
    const before = at(await turnsAt(first), 0)
    await world.cordon(world.nodeOf(first.metadata.name))
    await replaceExporters(world)

    const after = at(await turnsAt(at(world.exporters(), 0)), 0)
    expect(after).toMatchObject({ holder: 'alice', reason: 'disk', isHeld: true, servers: before.servers })
    expect(Math.abs(Date.parse(after.until) - Date.parse(before.until))).toBeLessThan(5_000)
    await expectRefusal(world, 'kafka-1', /alice/)
    await world.deletePod('kafka-0')
    await evict(world, 'kafka-1')
    await expectSafeEnd(world, kafka)
  })

  it('an exporter that cannot reach the API server refuses in time, even with Ignore', async (context) => {
    const world = await createWorld(context, 'cut')
    const kafka = await protectedKafka(world, { replicas: 1, evictions: { failurePolicy: 'Ignore' } })
    const heal = await cutFromApiServer(at(world.exporters(), 0).status.podIP ?? '')
    await expectRefusal(world, 'kafka-0', /Not known/)
    await heal()
    await evict(world, 'kafka-1')
    await expectSafeEnd(world, kafka)
  })

  it('without RBAC permissions, one exporter protects a drain by itself and is evicted last', async (context) => {
    const world = await createWorld(context, 'no-rights', 2)
    const kafka = await onNodes(world, [0], () => FakeKafka.start(world))
    const values = { replicas: 1, rbac: { create: false }, evictions: { failurePolicy: 'Ignore' } }
    expect(await onNodes(world, [0], () => protect(world, kafka, values))).toContain('rbac.create')

    expect(await drain(world, at(world.nodes, 0))).toContain('is evicted last')
    await expectSafeEnd(world, kafka)
    const granted = world.plane.audit
      .requests()
      .filter(({ user, code }) => user.includes(`:${world.exporterNamespace}:`) && code !== 403)
    expect(granted).toEqual([])
  })

  it('two replicas that start without their RBAC permissions refuse evictions until the permissions are back', async (context) => {
    const world = await createWorld(context, 'lost-rights')
    const kafka = await protectedKafka(world)
    for (const namespace of [world.namespace, world.exporterNamespace])
      await world.plane.api.delete(`/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`)
    await replaceExporters(world)
    await expectRefusal(world, 'kafka-0', /Lease/)

    await protect(world, kafka)
    await evict(world, 'kafka-0')
    await evict(world, 'kafka-1')
    await expectSafeEnd(world, kafka)
  })
})
