/** An upgrade of all nodes under real Kafka, judged by a producer with acks=all and no retries. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import type { Status } from '../../../../src/answers/status/status-json.ts'
import { createTopic } from '../../../../testbed/clients/client.ts'
import { PARTITIONS, TOPIC } from '../../../../testbed/drills/degraded/outage.ts'
import { isTerminating } from '../../../../testbed/kubernetes/objects.ts'
import { RealKafka } from '../../../../testbed/kubernetes/real-kafka.ts'
import { NumberedProducer } from '../../../../testbed/clients/witness/numbered.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import {
  at,
  drainPastDeadReplica,
  onNodes,
  protect,
  read,
  scenarioOptions,
  turnsAt,
  until,
  useWorlds,
} from './scenario.ts'

const createWorld = useWorlds()

/** Deletes a pod as an operator does, without an eviction, and keeps its successor pending for `awayMs`. */
async function expectMaintenance(world: World, name: string, awayMs: number): Promise<void> {
  const readAll = (path: string) => Promise.all(world.exporters().map((pod) => read(pod, path)))
  const restarting = async () =>
    (await readAll('/api/v1/status'))
      .flatMap((text) => (JSON.parse(text) as Status).restartingPods ?? [])
      .map(({ pod }) => pod)
  await onNodes(world, [], async () => {
    await world.deletePod(name)
    await until(`both exporters show ${name} in maintenance`, async () => (await restarting()).length === 2)
    await sleep(awayMs)
    expect(await restarting()).toEqual(Array(2).fill(`${world.namespace}/${name}`))
    for (const text of await readAll('/metrics')) {
      expect(text).toMatch(/^kafka_ha_alert_planned\{/m)
      expect(text.match(/^kafka_ha_alert_state\{.*"KafkaBrokerDown".* 2$/gm)).toBeNull()
    }
  })
  await until(`${name} is back`, async () => (await restarting()).length === 0)
}

// Controllers need a check of their own, because they are in no ISR: https://github.com/adobe/koperator/pull/310
it.for([
  { layout: 'separate controllers', voters: 'controller' },
  { layout: 'combined controllers', voters: 'kafka' },
  { layout: 'ZooKeeper', voters: 'zookeeper' },
] as const)(
  'all nodes are drained at once while an exporter is killed, and then pods are rolled, with $layout',
  scenarioOptions,
  async ({ voters }, context) => {
    const world = await createWorld(context, `real-${voters}`, 6)
    const kafka = await onNodes(world, [0, 1, 2], () => RealKafka.start(world, voters))
    await createTopic(kafka.addressesOf('kafka'), {
      name: TOPIC,
      partitions: PARTITIONS.length,
      replicationFactor: 3,
      config: { 'min.insync.replicas': '2' },
    })
    const config = voters === 'zookeeper' ? { zookeeper: { server: kafka.addressesOf(voters) } } : {}
    await onNodes(world, [0, 1, 2], () => protect(world, kafka, { config }))
    const producer = new NumberedProducer(kafka.bootstrap)
    context.onTestFinished(() => producer.stop())
    await producer.start()

    const old = world.nodes.slice(0, 3)
    const startedAt = performance.now()
    const killExporter = async (): Promise<void> => {
      await until('a server is stopping', () => world.pods().some(isTerminating))
      // Kill the replica whose failure hurts most: the one that the disruption budget keeps while the other one moves.
      const staying = world.exporters().filter((pod) => old.includes(pod.spec.nodeName ?? '') && !isTerminating(pod))
      world.plane.kubelet.signal(at([...staying, ...world.exporters()], 0), 'SIGKILL')
    }
    for (const node of old) await world.cordon(node)
    await Promise.all([killExporter(), ...old.map((node) => drainPastDeadReplica(world, node))])
    const drainSeconds = Math.round((performance.now() - startedAt) / 1_000)
    await world.waitForExporters()
    await until(
      'all servers are back in sync',
      async () => (await Promise.all(world.exporters().map(turnsAt))).flat().length === 0,
    )
    const inSyncAt = performance.now()
    await until('every partition takes writes', () =>
      PARTITIONS.every((partition) => producer.silentSeconds(partition) * 1_000 < performance.now() - inSyncAt),
    )
    await producer.stop()

    await context.annotate(
      `drained in ${drainSeconds} s, ${producer.acknowledged} records, longest stall ${Math.round(producer.longestStallMs)} ms`,
    )
    expect(world.pods().filter(({ spec }) => old.includes(spec.nodeName ?? ''))).toEqual([])
    expect(producer.underMinIsr).toBe(0)
    expect(kafka.fewestVoters).toBe(2)
    expect(await producer.countLost(kafka)).toBe(0)

    // One layout outlasts the 40 s after which KafkaBrokerDown would fire.
    await expectMaintenance(world, 'kafka-1', voters === 'kafka' ? 45_000 : 10_000)
    if (voters !== 'kafka') await expectMaintenance(world, `${voters}-1`, 10_000)

    // As a control, the producer must notice the same stops without the webhook. Combined nodes are skipped, because
    // these stops would also take down the quorum that has to shrink the ISR.
    if (voters === 'kafka') return
    const control = new NumberedProducer(kafka.bootstrap)
    context.onTestFinished(() => control.stop())
    await control.start()
    await world.kubectl('scale', 'statefulset/kafka', '--replicas=1')
    await until('writes are refused', () => control.underMinIsr > 0)
  },
)
