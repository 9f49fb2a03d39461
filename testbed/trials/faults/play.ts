/** Plays one case on a new cluster, under a producer for each partition and an exporter with its defaults and the canary. */
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import type { FailoverList } from '../../../src/outputs/web/contract.ts'
import { Witness } from '../../clients/witness/witness.ts'
import { startCluster } from '../../cluster.ts'
import { parseExposition, seriesKey } from '../../drills/exposition.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { BrokerProxy } from '../../faults/broker-proxy.ts'
import { withSlowAuthorizer } from '../../faults/slow-authorizer.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { Firings } from '../../judges/alert-order.ts'
import { impactsIn } from '../../judges/impacts.ts'
import type { Cluster } from '../../types.ts'
import { VICTIM, type Case, type Site } from './cases.ts'

const TOPIC = 'orders'
const REPLICAS = '1:2:3,2:3:1,3:1:2'
const VICTIMS_END_OFFSET = seriesKey('kafka_topic_partition_current_offset', { topic: TOPIC, partition: '1' })
/** Longer than the 2 minutes for which a broker stays unstable. */
const DEADLINE_MS = 300_000
/** Long enough for the first poll of every source. */
const SETTLE_MS = 10_000
/** The default of request.timeout.ms. */
const CLIENT_TIMEOUT_MS = 30_000

/** Returns what was wrong. Rejects if the cluster does not do what the case needs. */
export async function play(played: Case, kafka: string, out: string): Promise<readonly string[]> {
  mkdirSync(out, { recursive: true })
  const proxies = await Promise.all([BrokerProxy.start(), BrokerProxy.start(), BrokerProxy.start()])
  // With this name, the next cluster removes the directory if this process is killed.
  const disks = mkdtempSync(join(tmpdir(), `kafka-ha-testbed-${process.pid}-`))
  const secondDisk = join(disks, 'second')
  const cluster = await startCluster(
    await withSlowAuthorizer({
      kafka,
      // The victim is no voter, so that its fault does not depend on who leads the quorum.
      coordinators: 1,
      quickStart: true,
      brokerConfig: {
        'min.insync.replicas': '2',
        'offsets.topic.replication.factor': '3',
        'offsets.topic.num.partitions': '3',
      },
      configOfBroker: (broker) => ({
        ...proxies[broker.id - 1]?.settingsOf(broker),
        ...(played.hasTwoDisks === true &&
          broker.id === VICTIM && { 'log.dirs': `${join(disks, 'first')},${secondDisk}` }),
      }),
    }),
  )
  try {
    for (const name of [TOPIC, 'canary']) await cluster.createTopic({ name, replicaAssignment: REPLICAS })
    const flags = flagsOf({ ...cluster, bootstrap: proxies.map(({ address }) => address) })
    const exporter = await Exporter.launch([...flags, '--canary.topic=canary'], { output: join(out, 'exporter.log') })
    const producers = [0, 1, 2].map((partition) => startProducer(cluster, partition))
    try {
      return await watch(played, { cluster, proxy: proxies[1], secondDisk }, exporter, producers, out)
    } finally {
      await Promise.allSettled([exporter.stop(), ...producers.map((producer) => producer.stop())])
    }
  } finally {
    for (const proxy of proxies) proxy.close()
    await cluster.destroy()
    rmSync(disks, { recursive: true, force: true })
  }
}

function startProducer(cluster: Cluster, partition: number): Witness {
  const witness = new Witness({
    bootstrap: () => cluster.bootstrap.slice(0, 1),
    topic: TOPIC,
    partition,
    everyMs: 400,
    connectionTimeout: CLIENT_TIMEOUT_MS,
    requestTimeout: CLIENT_TIMEOUT_MS,
    ackTimeoutMs: CLIENT_TIMEOUT_MS,
    now: () => performance.now(),
    recordOf: String,
  })
  witness.start()
  return witness
}

async function watch(played: Case, site: Site, exporter: Exporter, producers: readonly Witness[], out: string) {
  const [firings, findings] = [new Firings(), new Set<string>()]
  let from = performance.now()
  /** Takes a sample, and returns whether all is well and the exporter has read the victim's partition up to `offset`. */
  const isCalm = async (offset = 0): Promise<boolean> => {
    const at = performance.now() - from
    const { level, summary, nextSteps } = (await exporter.json('/api/v1/status')) as Status
    const exposition = await exporter.text('/metrics')
    const firing = firingAlertsIn(exposition)
    firings.note(at, firing)
    appendFileSync(join(out, 'timeline.txt'), `${Math.round(at / 1_000)} s ${level}: ${summary}\n`)
    for (const { action, text } of played.isHarmless === true ? nextSteps : [])
      if (['stop', 'kill', 'restart'].includes(action)) findings.add(`a step says: ${text}`)
    const endOffset = parseExposition(exposition).series.get(VICTIMS_END_OFFSET)?.value ?? -1
    return level === 'ok' && firing.length === 0 && endOffset > offset
  }
  await exporter.waitUntilReady(isCalm, DEADLINE_MS, 1_000)
  await sleep(SETTLE_MS)

  from = performance.now()
  const fault = played.play(site).then(() => true)
  while (!(await Promise.race([fault, sleep(1_000, false)]))) await isCalm()
  const written = producers[1]?.writes.findLast(({ offset }) => offset !== undefined)?.offset ?? 0
  await waitUntil('OK and fresh offsets', () => isCalm(written + 1), DEADLINE_MS, 1_000).catch((error: unknown) =>
    findings.add(String(error)),
  )

  console.log(`  ${firings.toString()}`)
  if (firings.inOrder(played.alerts).join() !== played.alerts.join())
    findings.add(`expected ${played.alerts.join(', ') || 'no alert'}`)
  if (played.isHarmless === true) {
    const failed = producers.flatMap(({ writes }) => writes).find((write) => write.from > from && 'error' in write)
    if (failed !== undefined) throw new Error(`a write failed: ${failed.error}`)
    const { incidents } = (await exporter.json('/api/v1/incidents')) as IncidentListJson
    const { failovers } = (await exporter.json('/api/v1/failovers')) as FailoverList
    for (const impact of impactsIn({ failovers, incidents })) findings.add(impact)
  }
  return [...findings]
}
