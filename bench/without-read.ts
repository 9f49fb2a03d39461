/**
 * `npm run bench -- without-read`: what it costs to estimate the age of many groups' old lag with only the Describe
 * ACL.
 */
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { z } from 'zod'
import { startCluster } from '../testbed/cluster.ts'
import { commandOf, mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { buildRelease } from '../testbed/exporter/releases.ts'
import { exitWithNpm } from '../testbed/helpers/parent.ts'
import type { Cluster } from '../testbed/types.ts'
import { commit, coordinators } from './groups/commit.ts'
import { launchMeasured } from './launch.ts'
import { positive, readOptions } from './options.ts'
import { repeat } from './requests.ts'
import { cpuSeconds } from './usage.ts'

const HELP = `Groups that are 3 to 23 hours behind when the exporter starts, on a real broker that denies Read. For each minute: the requests
of the source groups, the CPU time, and how many groups have an age over 2 hours. Fails unless all have one at the end.

  npm run bench -- without-read [--beside COMMIT] [--groups N] [--partitions N] [--minutes N]

The defaults are 2000 groups at 100 positions, 10 partitions and 3 minutes.`

const options = readOptions(
  HELP,
  z.object({
    beside: z.string().optional(),
    groups: positive.int().default(2_000),
    partitions: positive.int().default(10),
    minutes: positive.int().default(3),
  }),
)
const topic = 'orders'
const positions = 100
const recordEveryMs = 12 * 60_000
const records = 115

async function prepare(cluster: Cluster): Promise<void> {
  const { partitions } = options
  await cluster.createTopic({ name: topic, partitions, replicationFactor: 1 })
  const kafka = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  for (let left = records; left > 0; left--) {
    const timestamp = String(Date.now() - left * recordEveryMs)
    await producer.send({
      topic,
      messages: Array.from({ length: partitions }, (_, partition) => ({ partition, timestamp, value: 'x' })),
    })
  }
  await producer.disconnect()
  const coordinatorOf = await coordinators(cluster)
  const ids = Array.from({ length: options.groups }, (_, i) => `group-${i}`)
  for (let offset = 0; offset < positions; offset++)
    await commit(
      cluster,
      coordinatorOf,
      ids.filter((_, i) => i % positions === offset),
      topic,
      partitions,
      offset,
    )
  const acl = `--add --allow-principal User:ANONYMOUS --operation Describe --operation DescribeConfigs --topic ${topic}`
  const { code, stderr } = await cluster.tool('kafka.admin.AclCommand', [
    '--bootstrap-server',
    cluster.bootstrap.join(),
    ...acl.split(' '),
  ])
  if (code !== 0) throw new Error(stderr)
}

async function sample(exporter: Exporter) {
  const text = await exporter.text('/metrics', 60_000)
  const valuesOf = (series: string): number[] =>
    [...text.matchAll(new RegExp(`^${series}.* (\\S+)$`, 'gm'))].map(([, value]) => Number(value))
  return {
    requests: valuesOf('kafka_ha_\\w*requests\\w*_total.*source="groups"').reduce((sum, sent) => sum + sent, 0),
    cpu: cpuSeconds(exporter.pid),
    behind: valuesOf('kafka_ha_consumergroup_lag_seconds').filter((age) => age > 7_200).length / options.partitions,
  }
}

/** Returns the number of groups that are known to be behind. */
async function measure(exporter: Exporter): Promise<number> {
  await exporter.waitUntilReady(() => exporter.text('/-/ready'), 60_000)
  let last = await sample(exporter)
  for (let minute = 1; minute <= options.minutes; minute++) {
    await repeat(30_000, performance.now() + 60_000, () => exporter.text('/metrics', 60_000))
    const now = await sample(exporter)
    console.log(
      `minute ${minute}, ${exporter.name}: ${now.requests - last.requests} requests, ${(now.cpu - last.cpu).toFixed(1)} s of CPU, ${now.behind} groups behind`,
    )
    last = now
  }
  await exporter.stop()
  return last.behind
}

exitWithNpm()
const brokerConfig = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
  'offsets.topic.num.partitions': '1',
}
const cluster = await startCluster({ kafka: '3.9.1', mode: 'kraft', nodes: 1, quickStart: true, brokerConfig })
try {
  await prepare(cluster)
  const { beside } = options
  const others =
    beside === undefined ? [] : [{ name: beside, command: commandOf(mainOf(buildRelease(beside, cluster.directory))) }]
  const flags = [`--kafka.server=${cluster.bootstrap.join()}`]
  const [behind] = await Promise.all(
    [{}, ...others].map(async (launch) => measure(await launchMeasured(flags, launch))),
  )
  process.exitCode = behind === options.groups ? 0 : 1
} finally {
  await cluster.destroy()
}
