/** Why a pod died, with real Kafka, a real API server and only the chart's Roles. */
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, type TestContext } from 'vitest'
import { createTopic } from '../../../../testbed/clients/client.ts'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { isReady } from '../../../../testbed/kubernetes/objects.ts'
import { RealKafka, type Voters } from '../../../../testbed/kubernetes/real-kafka.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import { at, listen, mayStop, onNodes, outputOf, podOf, read, scenarioOptions, until, useWorlds } from './scenario.ts'

const createWorld = useWorlds()
const STATUS = '/api/v1/status'
const exporterOf = (world: World) => at(world.exporters().filter(isReady), 0)

/** Waits for a string in the JSON that matches, and returns it. */
async function found(pattern: RegExp, json: () => string | Promise<string>): Promise<string> {
  let match: string | undefined
  const has = async () => {
    const strings = (await json()).match(/"(?:[^"\\]|\\.)*"/g) ?? []
    match = strings.find((each) => pattern.test(each))
    if (match === undefined) throw new Error(strings.filter((each) => each.length > 40).join('\n'))
    return true
  }
  await until(String(pattern), has)
  return match ?? ''
}

const shown = (world: World, pattern: RegExp, path = STATUS) => found(pattern, () => read(exporterOf(world), path))
const mayStopBroker = (world: World, id: number) =>
  until(
    `a yes for broker ${id}`,
    async () => (await mayStop(world, exporterOf(world), 'GET', `broker=${id}&accept=open-fault`)) === 'yes',
    180_000,
  )

async function start(context: TestContext, voters: Voters) {
  const world = await createWorld(context, `logs-${voters}`)
  const kafka = await RealKafka.start(world, voters)
  await createTopic(kafka.addressesOf('kafka'), { name: 'orders', partitions: 3, replicationFactor: 3 })
  const alerts: string[] = []
  const webhook = createServer((request, response) => {
    void text(request).then((body) => response.end(String(alerts.push(body))))
  })
  const config = {
    kafka: { server: kafka.bootstrap },
    alert: { webhook: [`http://${await listen(context, webhook)}/`] },
    ...(voters === 'zookeeper' && { zookeeper: { server: kafka.addressesOf(voters) } }),
  }
  await world.install({ config, podLogs: { namespaces: [world.namespace] } })
  await mayStopBroker(world, 1)
  const expectCause = async (cause: RegExp): Promise<void> => {
    const status = await shown(world, new RegExp(`^"(?:exited|cannot start): .*${cause.source}.*\\(pod `))
    const alert = await found(new RegExp(`^"(?=.*To do).*${cause.source}`), () => alerts.join())
    await context.annotate(
      `status: ${status}\nalert: ${alert}\nreport: ${await shown(world, cause, '/api/v1/incidents')}`,
    )
  }
  return { world, kafka, alerts, expectCause }
}

it("with Strimzi's layout: a quiet rolling restart, and failed starts", scenarioOptions, async (context) => {
  const { world, kafka, alerts, expectCause } = await start(context, 'kafka')
  const allLogsAreRead = () =>
    until(
      'all logs are read',
      async () => (await read(exporterOf(world), '/metrics')).match(/^kafka_ha_log_origin_up.* 1$/gm)?.length === 4,
    )
  // may-stop does not wait for the logs, and what a pod has logged before its first reading is not counted.
  await allLogsAreRead()
  for (const ordinal of [0, 1, 2]) {
    const { name, uid } = podOf(world, `kafka-${ordinal}`).metadata
    await world.deletePod(name)
    await until('its successor', () => podOf(world, name).metadata.uid !== uid && isReady(podOf(world, name)))
    await mayStopBroker(world, 1 + ((ordinal + 1) % 3))
  }
  await world.plane.restartApiServer(() => sleep(10_000).then(() => mayStopBroker(world, 1)))
  await allLogsAreRead()
  expect(alerts).toEqual([])
  expect(await read(exporterOf(world), STATUS)).not.toMatch(/exited|exit code/)
  expect(await read(exporterOf(world), '/metrics')).toMatch(/_events_total\{.*"kafka_signal"\} 3$/m)
  expect(await read(exporterOf(world), '/metrics')).not.toMatch(/^kafka_ha_log_gaps_total.* [1-9]/m)

  kafka.settings.set('kafka-1', { 'log.retention.hours': 'many' })
  await world.deletePod('kafka-1')
  await expectCause(/log\.retention\.hours/)
  const cause = /^"cannot start: .*log\.retention\.hours.*\(pod kafka-1, \d+ restarts/
  await shown(world, cause)
  await world.plane.restartApiServer(() => sleep(5_000).then(() => shown(world, cause)))
  // The new exporter has no state file, and Kafka no longer lists the broker.
  const { name, namespace } = exporterOf(world).metadata
  await world.deletePod(name, namespace)
  await until('a new exporter', () => exporterOf(world).metadata.name !== name)
  await shown(world, cause)

  kafka.settings.clear()
  kafka.clusterIds.set('kafka-1', 'YW5vdGhlci1jbHVzdGVyLg')
  await context.annotate(await shown(world, /^"cannot start: .*cluster.id/))
})

it("with Bitnami's layout and ZooKeeper: a pending pod, a crash and OOMKilled", scenarioOptions, async (context) => {
  const { world, kafka, alerts, expectCause } = await start(context, 'zookeeper')
  await onNodes(world, [], async () => {
    await world.deletePod('kafka-1')
    await expectCause(/Unschedulable: 0\/\d+ nodes are available/)
  })
  await mayStopBroker(world, 1)

  const data = join(kafka.directoryOf('kafka', 0), 'data')
  renameSync(data, `${data}-moved`)
  writeFileSync(data, '')
  await expectCause(/log directory failed/)
  rmSync(data)
  renameSync(`${data}-moved`, data)
  await mayStopBroker(world, 3)

  const { kubelet } = world.plane
  const killer = setInterval(() => kubelet.killForMemory(podOf(world, 'kafka-2')), 3_000)
  await expectCause(/OOMKilled/).finally(() => clearInterval(killer))
  expect(await read(exporterOf(world), '/api/v1/incidents')).toContain('1 exited (log directory failed)')
  kubelet.signal(podOf(world, 'zookeeper-1'), 'SIGKILL')
  await shown(world, /exit code 137/)
  expect(alerts.join()).not.toMatch(/Start broker|LogsNotRead/)
})

it('grants no RBAC permission by default, and shows a refusal with its remedy', scenarioOptions, async (context) => {
  const world = await createWorld(context, 'logs-refused')
  const config = { kafka: { server: (await FakeKafka.start(world)).bootstrap } }
  await world.install({ config })
  expect(await outputOf(world.kubectl('get', 'roles', '--output=name'))).toBe('')
  await world.install({ config, podLogs: { namespaces: [world.namespace] }, rbac: { create: false } })
  await shown(world, /Grant list and watch on pods in the namespace logs-refused/)
  await outputOf(world.kubectl('create', 'role', 'pods', '--verb=list,watch', '--resource=pods'))
  await outputOf(
    world.kubectl(
      'create',
      'rolebinding',
      'pods',
      '--role=pods',
      `--group=system:serviceaccounts:${world.exporterNamespace}`,
    ),
  )
  await context.annotate(await shown(world, /^"Serving, but.*Grant get on pods\/log/))
  expect(await mayStop(world, exporterOf(world), 'GET', 'broker=1')).toBe('yes')
})
