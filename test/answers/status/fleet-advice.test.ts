/** A fleet refuses `--kafka.server`, so advice must name what its user can change. */
import { expect, it } from 'vitest'
import { fakeKafka, runningApp } from '../../server/reload/running-app.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'

withoutDiskDeadlines()

it.each<[why: string, wrap: (cluster: object) => object, base: string, option: string]>([
  ['the entry of a cluster', (a) => ({ clusters: { a } }), '/clusters/a', 'clusters.a.kafka.server'],
  ['the flag without a fleet, even if the cluster has a name', (cluster) => cluster, '', '--kafka.server'],
])('advice for a wrong address names %s', async (_, wrap, base, option) => {
  const { cluster, servers } = await fakeKafka()
  for (const { listener } of cluster.brokers) listener.kill()
  const app = await runningApp(wrap({ kafka: { server: servers, labels: { kafka_cluster: 'a' } } }))
  const advice = `Start Kafka, or correct the address in ${option}.`
  await expect.poll(() => app.status(base)).toMatchObject({ advice })
  if (option !== '--kafka.server') expect((await app.request(`${base}/`)).text).not.toContain('--kafka.server')
})
