/** `npm run trial -- bad-links`: links that flap or lose packets, on real Kafka beside real producers. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { startCluster } from '../../cluster.ts'
import { BUILT, mainOf } from '../../exporter/exporter.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { reexecInObserver } from '../../observer.ts'
import { kinds, parseCase, VICTIM } from './faults.ts'
import { play, TOPIC } from './play.ts'

const USUAL_CASES = ['flaps:6:20', 'loss:20', 'mtu', 'own-loss:30']

const HELP = `Plays faults of the network on broker ${VICTIM}, and compares the status, may-stop, the alerts and the reports with
producers that write with acks=all. Needs root and nftables.

  npm run trial -- bad-links [CASE]... [OPTION]...

  --kafka VERSION  default 4.4.0; before 4.0 with ZooKeeper
  --seconds N      how long each fault is played; default 160
  --checkout DIR   tests another built checkout

Cases (default: ${USUAL_CASES.join(' ')}):
${Object.entries(kinds)
  .map(([name, { parameters, about }]) => `  ${[name, ...parameters].join(':').padEnd(22)}${about}`)
  .join('\n')}`

function refuse(message: string): never {
  console.error(`${message}\n\n${HELP}`)
  process.exit(2)
}

function readArguments() {
  const text = { type: 'string' } as const
  const options = { kafka: text, seconds: text, checkout: text, help: { type: 'boolean' } } as const
  try {
    return parseArgs({ options, allowPositionals: true })
  } catch (error) {
    return refuse((error as Error).message)
  }
}

const { values, positionals } = readArguments()
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
const { kafka = '4.4.0', seconds = '160', checkout } = values
if (!/^[1-9]\d*$/.test(seconds)) refuse('--seconds takes a positive integer')
const names = positionals.length === 0 ? USUAL_CASES : positionals
const cases = names.map((name) => parseCase(name) ?? refuse(`unknown case: ${name}`))
const main = checkout === undefined ? BUILT : mainOf(resolve(checkout))

exitWithNpm()
const code = await reexecInObserver([kafka])
if (code !== undefined) process.exit(code)

const out = evidenceDirectory('bad-links')
const mode = Number.parseInt(kafka) >= 4 ? 'kraft' : 'zookeeper'
const brokerConfig = {
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '3',
  // Each case needs the victim to lead a partition, also after a case in which it has failed over.
  'auto.leader.rebalance.enable': 'true',
  'leader.imbalance.check.interval.seconds': '10',
}
const cluster = await startCluster({ kafka, mode, plan: 'namespaces', quickStart: true, brokerConfig })
try {
  await cluster.createTopic({ name: TOPIC, replicaAssignment: '1:2:3,2:3:1,3:1:2' })
  console.log(`Kafka ${kafka}. Timelines, reports and logs: ${out}`)
  for (const played of cases) {
    console.log(`== ${played.name}`)
    const findings = await play(cluster, played, { main, seconds: Number(seconds), out })
    console.log(findings.length === 0 ? '  passed' : findings.map((finding) => `  FAILED: ${finding}`).join('\n'))
    if (findings.length > 0) process.exitCode = 1
  }
} finally {
  await cluster.destroy()
}
process.exit()
