/** `npm run trial -- healthy`: traffic, retention, a reassignment and a rolling restart must not page. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { waitForBrokers } from '../../clients/client.ts'
import { CLIENT_VERSION } from '../../clients/java-client.ts'
import { startCluster } from '../../cluster.ts'
import { reassign, verifyReassignment } from '../../drills/cluster.ts'
import { fetchMetadata } from '../../drills/kafka.ts'
import { SmallDisk } from '../../drills/small-disk.ts'
import { runSubcommand, type Exporter } from '../../exporter/exporter.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { reexecInObserver } from '../../observer.ts'
import type { Cluster } from '../../types.ts'
import { committedOffsets, logStartOffsets, MB, MOVED, startTraffic } from './traffic.ts'
import { DEADLINE_MS, print, startWatcher, type Watcher } from './watcher.ts'

const HELP = `Watches a healthy cluster with traffic, retention on small disks, a reassignment and a rolling restart.
Prints every alert. Needs root, kcat, Prometheus and Alertmanager.

  npm run trial -- healthy [--minutes 60] [--kafka VERSION]

Exit code: 1 if an alert pages, a write fails, or one of the activities did not take place.`

const BROKERS = [1, 2, 3]
/** The replicas of the moved topic's partitions after the reassignment. */
const TARGET = [
  [3, 2],
  [3, 1],
]
const POLL_MS = 5_000
const PRINT_DISKS_EVERY_MS = 60_000
/** As long as the manual's restart loop waits. */
const OPERATION_DEADLINE_MS = 1_800_000

const findings: string[] = []
function check(claim: string, holds: boolean, seen: string): void {
  print(`${holds ? 'ok' : 'FAILED'}: ${claim} (${seen})`)
  if (!holds) findings.push(claim)
}

async function moveReplicas(cluster: Cluster, seconds: number): Promise<void> {
  const throttle = Math.round(MOVED.bytes / seconds)
  print(`reassign ${MOVED.topic} to broker 3 at ${throttle} bytes a second`)
  await reassign(cluster, MOVED.topic, TARGET, throttle)
  const hasMoved = async (): Promise<boolean> =>
    (await Promise.all(cluster.brokers.map((broker) => fetchMetadata(broker)))).every(({ partitions }) =>
      TARGET.every((replicas, index) => partitions.get(`${MOVED.topic}/${index}`)?.replicas.join() === replicas.join()),
    )
  await waitUntil('the reassignment', hasMoved, OPERATION_DEADLINE_MS, POLL_MS)
  await verifyReassignment(cluster, MOVED.topic, TARGET)
  print(`the replicas are now ${JSON.stringify(TARGET)}, and the throttle is removed`)
}

/** The loop of docs/may-stop.md. Like `systemctl restart`, it does not wait until a broker is ready. */
async function restartAll(cluster: Cluster, exporter: Exporter): Promise<void> {
  const starts: Promise<void>[] = []
  for (const id of BROKERS) {
    const mayStop = async (): Promise<boolean> => {
      const { code, stdout } = await exporter.command([
        'may-stop',
        `${id}`,
        '--wait=2m',
        '--turn=30m',
        '--start-within=5m',
      ])
      print(`may-stop ${id}: ${stdout.trim().split('\n').at(-1)}`)
      return code === 0
    }
    await waitUntil(`the turn of broker ${id}`, mayStop, OPERATION_DEADLINE_MS, POLL_MS)
    await cluster.act('stop', `kafka${id}`)
    print(`broker ${id} has stopped`)
    starts.push(cluster.act('start', `kafka${id}`).then(() => print(`broker ${id} has started`)))
  }
  await Promise.all(starts)
  const isOk = async (): Promise<boolean> => (await runSubcommand(['status', new URL(exporter.url).origin])).code === 0
  await waitUntil('the status OK', isOk, OPERATION_DEADLINE_MS, 10_000)
  print('the rolling restart has finished')
}

async function operate(cluster: Cluster, { exporter }: Watcher, totalMs: number): Promise<void> {
  const startedAt = performance.now()
  const until = (share: number): Promise<void> => sleep(Math.max(0, startedAt + share * totalMs - performance.now()))
  await until(0.25)
  await moveReplicas(cluster, totalMs / 10_000)
  await until(0.55)
  await restartAll(cluster, exporter)
  await until(1)
}

async function play(cluster: Cluster, minutes: number, out: string): Promise<void> {
  const disks = BROKERS.map((id) => new SmallDisk(id))
  for (const disk of disks) await disk.mount(cluster)
  await Promise.all(BROKERS.map((id) => cluster.act('start', `kafka${id}`)))
  await waitForBrokers(cluster.bootstrap)
  const traffic = await startTraffic(cluster, out)
  const startedAt = performance.now()
  const watcher = await startWatcher(cluster, out)

  const logStarts = BROKERS.map((id) => ({ id, seen: new Set<number>() }))
  const timers = [
    setInterval(() => void watcher.poll().catch((error: unknown) => print(`poll: ${String(error)}`)), POLL_MS),
    setInterval(() => {
      for (const { id, seen } of logStarts) seen.add(logStartOffsets(cluster, id))
      print(`MB free: ${disks.map((disk) => Math.round(disk.freeBytes(cluster) / MB)).join(' ')}`)
    }, PRINT_DISKS_EVERY_MS),
  ]
  await operate(cluster, watcher, minutes * 60_000)
  const before = await committedOffsets(cluster)
  await sleep(15_000)
  const after = await committedOffsets(cluster)
  for (const timer of timers) clearInterval(timer)

  const fired = await watcher.fired((performance.now() - startedAt) / 1_000)
  console.log(['', `${fired.length} alerts have fired`, ...fired.map(({ text }) => text), ''].join('\n'))
  const isCritical = fired.some(({ severity }) => severity === 'critical')
  check('nothing pages', watcher.pages.length === 0 && !isCritical, `${watcher.pages.length} messages to the pager`)
  const { sent, failed } = await traffic.stop()
  check('every write is acknowledged', sent > 0 && failed === 0, `${failed} of ${sent} failed`)
  const isCommitting = after.every((offset, group) => offset > (before[group] ?? offset))
  check('both groups still commit', isCommitting, `offsets ${before.join(' and ')}, then ${after.join(' and ')}`)
  for (const { id, seen } of logStarts)
    check(`broker ${id} keeps deleting segments`, seen.size > minutes / 10, `log start offsets ${[...seen].join(' ')}`)

  print('kill brokers 2 and 3, to show that an outage would have paged')
  const earlier = watcher.pages.length
  await Promise.all([cluster.act('kill', 'kafka2'), cluster.act('kill', 'kafka3')])
  await waitUntil('a page', () => watcher.pages.length > earlier, DEADLINE_MS, 1_000)
}

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    kafka: { type: 'string', default: '4.4.0' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help || !(Number(values.minutes) > 0)) {
  console.log(HELP)
  process.exit(values.help ? 0 : 2)
}

exitWithNpm()
const code = await reexecInObserver([values.kafka, CLIENT_VERSION])
if (code !== undefined) process.exit(code)

const out = evidenceDirectory('healthy')
print(`Kafka ${values.kafka} for ${values.minutes} minutes. The logs: ${out}`)
const cluster = await startCluster({
  kafka: values.kafka,
  mode: 'kraft',
  // The brokers start once their small disks are mounted, so that their logs show no earlier exit.
  firstBrokers: [],
  brokerConfig: { 'offsets.topic.replication.factor': '3' },
  quickStart: true,
  copiesStorage: true,
})
try {
  await play(cluster, Number(values.minutes), out)
} finally {
  await cluster.destroy()
}
print(`${findings.length} findings`)
process.exit(findings.length > 0 ? 1 : 0)
