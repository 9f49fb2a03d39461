/** `npm run trial -- stops`: a clean stop must not look like an outage, and a kill must, at once. */
import { spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { withAdmin } from '../../clients/client.ts'
import type { Write } from '../../clients/witness/witness.ts'
import { modeOf } from '../../cluster.ts'
import { drillCluster } from '../../drills/cluster.ts'
import { fetchMetadata } from '../../drills/kafka.ts'
import { STALLED_MS, Writers } from '../../drills/writers.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { BUILT, commandOf, Exporter, mainOf } from '../../exporter/exporter.ts'
import { buildRelease } from '../../exporter/releases.ts'
import { atExit } from '../../helpers/at-exit.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { Watcher, type Claim } from './watcher.ts'

const HELP = `npm run trial -- stops [options]

Restarts brokers under may-stop while producers write with acks=all, and then kills brokers.
Fails if the exporter claims an outage while no write failed or took 1 s, or if it shows a kill only after the failover.

  --kafka VERSION   Default: 3.9.1, with ZooKeeper. Kafka 4 uses KRaft.
  --stops N         Default: 20.
  --kills N         Default: 3.
  --busy            Keep every core busy while a broker stops.
  --canary          Run the exporter's canary.
  --beside COMMIT   Also measure this release.`

const DEADLINE_MS = 120_000
const TOPIC = 'orders'

const { values: flags } = parseArgs({
  options: {
    kafka: { type: 'string', default: '3.9.1' },
    stops: { type: 'string', default: '20' },
    kills: { type: 'string', default: '3' },
    busy: { type: 'boolean', default: false },
    canary: { type: 'boolean', default: false },
    beside: { type: 'string' },
    help: { type: 'boolean' },
  },
})

async function watch(cluster: Cluster, name: string, main: string, hasCanary = false): Promise<Watcher> {
  const args = flagsOf(cluster, { withoutLogs: true, hasCanary })
  const exporter = await Exporter.launch(args, { name, command: commandOf(main) })
  await exporter.waitUntilReady(() => exporter.text('/-/ready'), DEADLINE_MS)
  return new Watcher(exporter)
}

/**
 * The partition's current leader. Stopping a leader is the harder case, and Kafka takes minutes to move leaders back.
 */
async function leaderOf(cluster: Cluster, partition: number): Promise<number> {
  const [broker] = cluster.brokers
  const metadata = broker && (await fetchMetadata(broker, DEADLINE_MS))
  return metadata?.partitions.get(`${TOPIC}/${partition}`)?.leader ?? 1
}

/**
 * Waits for a yes. It accepts `open-fault`, because with combined KRaft nodes so many restarts are an open fault: the
 * quorum keeps losing its leader.
 */
async function mayStop({ exporter }: Watcher, broker: number, ...more: readonly string[]): Promise<void> {
  const { code, stdout } = await exporter.command([
    'may-stop',
    String(broker),
    '--wait=2m',
    '--accept=open-fault',
    ...more,
  ])
  if (code !== 0) throw new Error(`may-stop ${broker}: ${stdout}`)
}

/** Returns a function that ends the load. */
function loadCores(): () => void {
  const spin = `for (const end = Date.now() + ${DEADLINE_MS}; Date.now() < end; );`
  const children = Array.from({ length: 2 * availableParallelism() }, () => spawn(process.execPath, ['-e', spin]))
  const end = (): void => children.forEach((child) => child.kill())
  atExit(end)
  return end
}

/** Returns when each stop began. */
async function restartBrokers(cluster: Cluster, gate: Watcher): Promise<readonly number[]> {
  const times: number[] = []
  for (let stop = 0; stop < Number(flags.stops); stop++) {
    const broker = await leaderOf(cluster, stop % 3)
    await mayStop(gate, broker)
    const endLoad = flags.busy ? loadCores() : undefined
    times.push(Date.now())
    await cluster.act('stop', `kafka${broker}`)
    endLoad?.()
    await cluster.act('start', `kafka${broker}`)
    console.log(`stop ${stop + 1}: broker ${broker}`)
  }
  await mayStop(gate, await leaderOf(cluster, 0), '--ask')
  return times
}

/** Returns whether the producers saw a delay or an error in every outage that the exporter claimed. */
async function judgeStops(watcher: Watcher, stops: readonly number[], writes: readonly Write[]): Promise<boolean> {
  const delayed = writes.filter(({ from, to = Date.now(), error }) => error !== undefined || to - from >= STALLED_MS)
  const wasFelt = (claim: Claim): boolean =>
    delayed.some(({ from, to = Infinity }) => from <= claim.until && to >= claim.from)
  const stopOf = ({ until }: Claim): number => stops.filter((at) => at <= until).length
  const claims = [...watcher.claims, ...(await watcher.impacts())]
  const unfelt = claims.filter((claim) => !wasFelt(claim))
  const [claimed, wrong] = [claims, unfelt].map((some) => new Set(some.map(stopOf)).size)
  console.log(
    `${watcher.exporter.name}: ${watcher.samples} samples; an outage in ${claimed} of ${stops.length} stops, in ${wrong} unfelt`,
  )
  for (const claim of unfelt.slice(0, 20))
    console.log(`  stop ${stopOf(claim)}, ${new Date(claim.until).toISOString()}: ${claim.text}`)
  return unfelt.length === 0
}

/** Prints when each watcher saw the outage. Returns whether the first one did so while the broker was still the leader. */
async function kill(cluster: Cluster, broker: number, watchers: readonly Watcher[]): Promise<boolean> {
  const killedAt = Date.now()
  const shownAt = ({ claims }: Watcher): number => claims.find(({ until }) => until > killedAt)?.until ?? Infinity
  const hasShown = (watcher: Watcher): boolean => shownAt(watcher) < Infinity
  await cluster.act('kill', `kafka${broker}`)
  const other = cluster.brokers.find(({ id }) => id !== broker)
  const hasFailedOver = async (): Promise<boolean> =>
    other !== undefined && (await fetchMetadata(other, DEADLINE_MS)).partitions.get(`${TOPIC}/0`)?.leader !== broker
  await waitUntil('the kill to show', () => watchers.slice(0, 1).every(hasShown), DEADLINE_MS)
  const isBeforeFailover = !(await hasFailedOver())
  await waitUntil('the kill to show in each release', () => watchers.every(hasShown), DEADLINE_MS)
  await waitUntil('a new leader', hasFailedOver, DEADLINE_MS, 500)
  await cluster.act('start', `kafka${broker}`)
  const times = watchers.map((each) => `${each.exporter.name} ${shownAt(each) - killedAt} ms`)
  console.log(`kill shown ${isBeforeFailover ? 'before' : 'AFTER'} the failover: ${times.join(', ')}`)
  return isBeforeFailover
}

async function play(cluster: Cluster): Promise<boolean> {
  const config = { 'min.insync.replicas': '2' }
  await cluster.createTopic({ name: TOPIC, replicaAssignment: '1:2:3,2:3:1,3:1:2', config })
  const partitions = [0, 1, 2].map((partition) => ({ partition, offset: '0' }))
  await withAdmin(cluster.bootstrap, 'commit', (admin) =>
    admin.setOffsets({ groupId: 'billing', topic: TOPIC, partitions }),
  )
  const release = flags.beside === undefined ? undefined : mainOf(buildRelease(flags.beside, cluster.directory))
  const writers = new Writers()
  await writers.start(
    cluster.bootstrap,
    partitions.map(({ partition }) => `${TOPIC}/${partition}`),
    Date.now,
  )
  const ours = await watch(cluster, 'this checkout', BUILT, flags.canary)
  const watchers = release === undefined ? [ours] : [ours, await watch(cluster, flags.beside ?? '', release)]

  const stops = await restartBrokers(cluster, ours)
  const writes = [...writers.writes.values()].flat()
  const verdicts: boolean[] = []
  for (const watcher of watchers) verdicts.push(await judgeStops(watcher, stops, writes))
  let isRight = verdicts[0] === true
  for (let i = 0; i < Number(flags.kills); i++) {
    const broker = await leaderOf(cluster, 0)
    await mayStop(ours, broker, '--ask')
    if (!(await kill(cluster, broker, watchers))) isRight = false
  }
  await Promise.all([writers.stop(), ...watchers.map((each) => each.stop().then(() => each.exporter.stop()))])
  return isRight
}

if (flags.help === true) console.log(HELP)
else {
  const { kafka } = flags
  const cluster = await drillCluster({
    kafka,
    mode: modeOf({ kafka }),
    controllers: undefined,
    plan: 'loopback',
    sessionTimeoutMs: 9_000,
    whitelist: 'default',
  })
  try {
    process.exitCode = (await play(cluster)) ? 0 : 1
  } finally {
    await cluster.destroy()
  }
}
