/** `npm run trial -- own-connections`: the cluster is healthy, and only the exporter's connections fail. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { createTestTopic, TEST_TOPIC } from '../../clients/test-topic.ts'
import { startCluster } from '../../cluster.ts'
import { BUILT, mainOf } from '../../exporter/exporter.ts'
import { startTraffic } from '../harm/writes.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { reexecInObserver } from '../../observer.ts'
import { startConsumer } from '../readability/play.ts'
import { startSidecar } from '../../exporter/sidecar.ts'
import { playSeed } from './play.ts'

const HELP = `A healthy cluster has a host and a sidecar for each node, a producer and a consumer. Only the exporter's connections are dropped,
reset, refused or slow: to one server, one host, all ZooKeeper servers or controllers, or a sidecar. Exits with 1 if a critical
alert about Kafka fires, a step would take a server down, an impact remains, or the status is not OK 30 s after the repair.
Needs root and nftables.

  npm run trial -- own-connections [OPTION]...

  --kafka VERSION  default 2.6.0; from 4.0 on with combined KRaft controllers
  --minutes N      how long faults are played; default 20
  --seed S         the seed of the first exporter; default 1
  --exporters N    how many watch the cluster, each with the next seed and its own faults; default 3
  --canary         the exporters run the canary
  --checkout DIR   tests another built checkout`

function refuse(message: string): never {
  console.error(`${message}\n\n${HELP}`)
  process.exit(2)
}

function readArguments() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const
  const options = { kafka: text, minutes: text, seed: text, exporters: text, canary: flag, checkout: text, help: flag }
  try {
    return parseArgs({ options }).values
  } catch (error) {
    return refuse((error as Error).message)
  }
}

const values = readArguments()
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
const numberOf = (name: 'minutes' | 'seed' | 'exporters', usual: string): number =>
  /^[1-9]\d*$/.test(values[name] ?? usual)
    ? Number(values[name] ?? usual)
    : refuse(`--${name} takes a positive integer`)
const [minutes, firstSeed, exporters] = [numberOf('minutes', '20'), numberOf('seed', '1'), numberOf('exporters', '3')]
const { kafka = '2.6.0', canary: hasCanary = false, checkout } = values
const main = checkout === undefined ? BUILT : mainOf(resolve(checkout))

exitWithNpm()
const code = await reexecInObserver([kafka])
if (code !== undefined) process.exit(code)

const out = evidenceDirectory('own-connections')
const cluster = await startCluster({
  kafka,
  mode: Number.parseInt(kafka) >= 4 ? 'kraft' : 'zookeeper',
  plan: 'namespaces',
  quickStart: true,
})
try {
  await createTestTopic(cluster)
  const producers = startTraffic(cluster, TEST_TOPIC)
  const [stopConsumer] = await Promise.all([
    startConsumer(cluster),
    ...cluster.brokers.map(({ id }) => startSidecar(cluster, id, [], main)),
  ])
  const seeds = Array.from({ length: exporters }, (_, index) => firstSeed + index)
  const settings = { main, hasCanary, minutes, producers, out }
  const outcomes = (await Promise.all(seeds.map((seed) => playSeed(cluster, seed, settings)))).flat()
  await Promise.allSettled([stopConsumer(), ...producers.map((producer) => producer.stop())])

  const failed = outcomes.filter(({ findings }) => findings.length > 0)
  console.log(
    `\nKafka ${kafka}: ${outcomes.length} episodes, ${failed.length} with findings. The exporters' logs: ${out}`,
  )
  for (const { title, findings } of failed) console.log([`FAILED: ${title}`, ...findings].join('\n  '))
  process.exitCode = failed.length > 0 ? 1 : 0
} finally {
  await cluster.destroy()
}
process.exit()
