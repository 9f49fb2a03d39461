/** `npm run bench -- pod-logs`: what reading the servers' pods costs the exporter and the API server. */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { fetchText } from '../testbed/exporter/fetch-text.ts'
import { FakeKafka } from '../testbed/kubernetes/fake-kafka.ts'
import { Plane } from '../testbed/kubernetes/plane.ts'
import { World } from '../testbed/kubernetes/world.ts'
import { positive, readOptions } from './options.ts'
import { floodOf, measureTogether } from './remote-logs.ts'
import { repeat } from './requests.ts'

const HELP = `On a real control plane, with fake clusters of 3 and 30 brokers. Each has an exporter with podLogs.namespaces, and one without.
Every pod logs 10 lines in 10 s. Then one pod of each cluster logs 50,000 lines a second. Needs root.

  npm run bench -- pod-logs [--seconds N]

The calm phase takes 120 s by default, and the flood half as long.`

const { seconds } = readOptions(HELP, z.object({ seconds: positive.int().default(120) }))
const plane = await Plane.start()

async function startWorld(brokers: number): Promise<World> {
  const world = await World.create(plane, `brokers-${brokers}`)
  const config = { kafka: { server: (await FakeKafka.start(world, { brokers })).bootstrap.slice(0, 3) } }
  await world.install({ config }, { release: 'without', wait: false })
  await world.install({ config, podLogs: { namespaces: [world.namespace] } }, { release: 'with' })
  return world
}

try {
  const worlds = [await startWorld(3), await startWorld(30)]
  const exporters = worlds.flatMap((world) =>
    world.exporters().map((pod) => ({
      name: `${world.namespace}, ${pod.metadata.name.split('-')[0]} logs`,
      pid: plane.kubelet.pidOf(pod) ?? 0,
      text: (path: string) => fetchText(`http://${pod.status.podIP}:10308${path}`, false, AbortSignal.timeout(20_000)),
    })),
  )
  await sleep(20_000)
  for (const { title, length, everyMs, pods, lines } of [
    { title: 'calm', length: seconds, everyMs: 10_000, pods: Infinity, lines: 10 },
    { title: 'one pod floods', length: seconds / 2, everyMs: 100, pods: 1, lines: 5_000 },
  ]) {
    const from = Date.now()
    const log = (): void => {
      for (const pod of worlds.flatMap((world) => world.pods().slice(0, pods))) plane.kubelet.print(pod, floodOf(lines))
    }
    await Promise.all([
      measureTogether(title, length, exporters),
      repeat(everyMs, performance.now() + 1_000 * length, log),
    ])
    for (const { namespace, exporterNamespace } of worlds) {
      const sent = plane.audit
        .requests()
        .filter(({ user, receivedAt }) => user.includes(exporterNamespace) && receivedAt >= from)
      console.log(`  ${namespace}: ${((60_000 * sent.length) / (Date.now() - from)).toFixed(0)} requests a minute`)
    }
  }
  for (const { text } of exporters)
    console.log(...((await text('/metrics')).match(/^kafka_ha_log_gaps_total.* [1-9].*/gm) ?? []))
} finally {
  await plane.stop()
}
process.exit()
