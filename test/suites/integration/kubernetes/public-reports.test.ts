/** Situations that users of Kafka on Kubernetes have reported, replayed with a fake Kafka. Pod kafka-0 runs broker 1. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { describe, expect, it, type TestContext } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { isTerminating } from '../../../../testbed/kubernetes/objects.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import {
  addBudget,
  at,
  drain,
  drainPastDeadReplica,
  evict,
  EVICTED,
  evictionsIn,
  expectRefusal,
  expectSafeEnd,
  FOREVER_MS,
  listen,
  onNodes,
  podOf,
  protect,
  protectedKafka,
  REFUSED,
  scenarioOptions,
  until,
  untilHeld,
  useWorlds,
} from './scenario.ts'

const createWorld = useWorlds()

/** A second webhook that denies every eviction, as Strimzi's Drain Cleaner does. Returns the pods that it was asked about. */
async function addDenyingWebhook(context: TestContext, { plane, namespace }: World): Promise<ReadonlySet<string>> {
  const asked = new Set<string>()
  const cert = readFileSync(join(plane.directory, 'tls.crt'))
  const server = createServer({ cert, key: readFileSync(join(plane.directory, 'tls.key')) }, (request, response) => {
    void json(request).then((body) => {
      const { request: review, ...kind } = body as { request: { uid: string; name: string } }
      asked.add(review.name)
      response.setHeader('content-type', 'application/json')
      response.end(JSON.stringify({ ...kind, response: { uid: review.uid, allowed: false } }))
    })
  })
  const webhook = {
    name: 'deny.testbed.example',
    clientConfig: { url: `https://${await listen(context, server)}/`, caBundle: cert.toString('base64') },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods/eviction'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
  }
  await plane.api.create('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: namespace },
    webhooks: [webhook],
  })
  return asked
}

describe.concurrent('public reports', scenarioOptions, () => {
  // https://strimzi.io/blog/2021/09/24/drain-cleaner/
  it('the next drain waits for a broker that is Ready but not in sync, which satisfies a budget', async (context) => {
    const world = await createWorld(context, 'catching-up')
    const kafka = await protectedKafka(world)
    await addBudget(world, 1)
    kafka.timing = { ...kafka.timing, catchUpMs: 30_000 }
    await drain(world, world.nodeOf('kafka-0'))
    expect(await drain(world, world.nodeOf('kafka-1'))).toMatch(/would reject writes/)
    await expectSafeEnd(world, kafka)
  })

  // https://github.com/kubereboot/kured/issues/1269
  it('a refusal does not abort a drain, even if three nodes are drained at once', async (context) => {
    const world = await createWorld(context, 'at-once', 6)
    const kafka = await onNodes(world, [0, 1, 2], () => protectedKafka(world))
    const old = world.nodes.slice(0, 3)
    for (const node of old) await world.cordon(node)
    await Promise.all(old.map((node) => drain(world, node)))
    expect(new Set(evictionsIn(world).map(({ code }) => code))).toEqual(new Set([EVICTED, REFUSED]))
    await expectSafeEnd(world, kafka)
  })

  // https://github.com/strimzi/drain-cleaner/issues/58
  it('a drain ends although one replica of the webhook hangs', async (context) => {
    const world = await createWorld(context, 'hung')
    const kafka = await onNodes(world, [0], () => FakeKafka.start(world))
    await onNodes(world, [1, 2], () => protect(world, kafka))
    world.plane.kubelet.signal(at(world.exporters(), 0), 'SIGSTOP')
    await drainPastDeadReplica(world, at(world.nodes, 0))
    world.plane.kubelet.signal(at(world.exporters(), 0), 'SIGCONT')
    await world.waitForExporters()
    await expectSafeEnd(world, kafka)
  })

  // https://github.com/Azure/AKS/issues/4720
  it('no turn is left when another webhook denies the evictions and an operator moves the pod', async (context) => {
    const world = await createWorld(context, 'operator')
    const asked = await addDenyingWebhook(context, world)
    const kafka = await protectedKafka(world)
    const retry = async (): Promise<void> => {
      for (const pod of ['kafka-0', 'kafka-1']) expect((await world.evict(pod)).message).toContain('denied the request')
    }
    await retry()
    expect([...asked]).toEqual(['kafka-0', 'kafka-1'])
    await world.deletePod('kafka-0')
    await until('kafka-0 is back', () => retry().then(() => kafka.runs.length === 4 && kafka.isHealthy()))
    // The drain identifies a pod by its name, so it keeps trying to evict the new pod.
    await retry()
    await untilHeld(world, [])
    await expectSafeEnd(world, kafka)
  })

  // https://github.com/bitnami/charts/issues/13129
  it("a StatefulSet's rolling update bypasses the webhook, and no eviction makes it worse", async (context) => {
    const world = await createWorld(context, 'rollout')
    const kafka = await protectedKafka(world)
    kafka.timing = { startMs: 1_000, catchUpMs: 10_000, shutdownMs: 3_000 }
    await world.kubectl('rollout', 'restart', 'statefulset/kafka')
    await until('the rollout has begun', () => world.pods().some(isTerminating))
    await evict(world, 'kafka-0')
    await until('the cluster has recovered', () => kafka.runs.length >= 6 && kafka.isHealthy())
    expect(kafka.lowestIsr).toBeLessThan(2)
    expect(kafka.unsafeEvictions()).toEqual([])
    await untilHeld(world, [])
  })

  // https://github.com/strimzi/strimzi-kafka-operator/issues/2964
  it('a topic with one replica and min ISR 2 blocks an eviction only until the advice is followed', async (context) => {
    const world = await createWorld(context, 'one-replica')
    const kafka = await FakeKafka.start(world)
    const topic = at(kafka.cluster.state.topics, 0)
    for (const partition of topic.partitions) partition.replicas = partition.isr = [partition.leader]
    topic.changedAt = ++kafka.cluster.state.clock
    await protect(world, kafka)
    await expectRefusal(world, 'kafka-0', /add single-replica to evictions\.accept/)

    await protect(world, kafka, { evictions: { accept: ['single-replica'] } })
    await Promise.all([evict(world, 'kafka-0'), evict(world, 'kafka-1')])
    const harmed = kafka.unsafeEvictions().flatMap(({ partitions }) => partitions)
    expect(harmed.filter((name) => !name.startsWith(topic.name))).toEqual([])
  })

  // https://github.com/strimzi/strimzi-kafka-operator/issues/8547
  it('brokers that share no partition, as in one rack, are evicted together', async (context) => {
    const world = await createWorld(context, 'rack')
    const kafka = await protectedKafka(world, {}, { brokers: 6 })
    kafka.timing = { ...kafka.timing, startMs: FOREVER_MS }
    await Promise.all([evict(world, 'kafka-0'), evict(world, 'kafka-3')])
    await untilHeld(world, ['broker 1', 'broker 4'])
    await expectRefusal(world, 'kafka-1', /overlap|would reject writes/)
    expect(kafka.unsafeEvictions()).toEqual([])
  })

  // https://github.com/strimzi/strimzi-kafka-operator/issues/1437
  it('a broker that crashed and does not start can be evicted, and the others cannot', async (context) => {
    const world = await createWorld(context, 'crashed')
    const kafka = await protectedKafka(world)
    const usual = kafka.timing
    kafka.timing = { ...usual, startMs: FOREVER_MS }
    world.plane.kubelet.signal(podOf(world, 'kafka-0'), 'SIGKILL')
    await until('the container has restarted', () => kafka.runs.length === 4)
    await expectRefusal(world, 'kafka-1', /would reject writes/)
    kafka.timing = usual
    await drain(world, world.nodeOf('kafka-0'))
    await expectSafeEnd(world, kafka)
  })

  // https://github.com/banzaicloud/koperator/issues/769
  it('a disruption budget that is too lax in a scale-down does no harm, and the removed broker blocks nothing', async (context) => {
    const world = await createWorld(context, 'scale-down')
    const kafka = await protectedKafka(world, {}, { brokers: 4 })
    await addBudget(world, 3)
    const { state } = kafka.cluster
    for (const topic of state.topics) {
      for (const partition of topic.partitions)
        Object.assign(partition, { replicas: [1, 2, 3], isr: [1, 2, 3], leader: 1, epoch: partition.epoch + 1 })
      topic.changedAt = ++state.clock
    }
    await world.kubectl('scale', 'statefulset/kafka', '--replicas=3')
    await Promise.all(['kafka-0', 'kafka-1', 'kafka-2'].map((pod) => evict(world, pod)))
    await untilHeld(world, [])
    expect(kafka.unsafeEvictions()).toEqual([])
    expect(kafka.lowestIsr).toBe(2)
  })

  it('a broker that has no other node stays Pending, and the next drain waits until it is back', async (context) => {
    const world = await createWorld(context, 'pinned', 3)
    const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'kafka' } } }
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } }
    const kafka = await protectedKafka(world, {}, { podSpec: { affinity } })
    const [first, second] = [world.nodeOf('kafka-0'), world.nodeOf('kafka-1')]
    await drain(world, first)
    // The second drain keeps trying for longer than an unused turn lasts.
    expect((await world.drain(second, { timeoutMs: 20_000 })).stderr).toContain('global timeout')
    await untilHeld(world, ['broker 1'], 0)
    await world.uncordon(first)
    await drain(world, second)
    await world.uncordon(second)
    await expectSafeEnd(world, kafka)
  })
})
