/** The workloads: what a healthy cluster goes through, and what could be mistaken for a stall or a degraded broker. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fetchMetadata } from '../../drills/kafka.ts'
import { Prng } from '../../helpers/prng.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { brokerProcess, type Load, type TopicPlan, type Workload } from './plan.ts'
import type { Prepared, Site } from './site.ts'

/** Parses a replica assignment in the format of kafka-topics, such as `1:2,2:3`. */
const assignmentOf = (text: string): number[][] => text.split(',').map((replicas) => replicas.split(':').map(Number))

export const LOAD_TOPIC: TopicPlan = {
  name: 'load',
  assignment: assignmentOf('1:2:3,2:3:1,3:1:2,1:3:2,2:1:3,3:2:1'),
  minIsr: 2,
  allowsUncleanElection: false,
  // Retention keeps a saturating producer from filling the disk.
  furtherConfig: { 'retention.bytes': '100000000', 'segment.bytes': '50000000', 'file.delete.delay.ms': '1000' },
}
/** Three brokers then leave room for a move. */
const MOVED_REPLICAS = 2
export const MOVED_TOPIC: TopicPlan = {
  name: 'moved',
  assignment: assignmentOf('1:2,2:3,3:1'),
  allowsUncleanElection: false,
}

/** In each direction. The round trips reach from a link across an ocean to a congested satellite link. */
const LINK_DELAYS_MS = [75, 150, 250, 400]
const LINK_CHANGES_EVERY_MS = 10_000
/** A throttled replica can need minutes. */
const IN_SYNC_DEADLINE_MS = 480_000
/** Longer than an alarm may outlast its cause, so that a warning that does not end is noticed. */
const BETWEEN_RESTARTS_MS = 20_000
const POLL_MS = 500
const READY_DEADLINE_MS = 120_000
/**
 * How long the producers get to finish the writes that are pending at the end, since a write is reported only when it
 * is done.
 */
const LAST_WRITES_MS = 5_000

/** Rejects if a workload fails, or the exporter stops responding. */
export async function playWorkloads(site: Site, { workloads, minutes }: Load, prepared: Prepared): Promise<void> {
  await waitUntil('a healthy cluster at the exporter', () => isReady(site), READY_DEADLINE_MS, POLL_MS)
  site.record.add({ kind: 'episode', name: workloads.join(' + ') })
  const ended = new AbortController()
  const { signal } = ended
  const run = async (workload: Workload): Promise<void> => {
    if (workload === 'restarts') return rollingRestarts(site, signal)
    if (workload === 'slow-link') return varyDelay(site, signal)
    site.client.startWorkload(prepared.loadClient, workload, workload === 'reassignment' ? MOVED_TOPIC : LOAD_TOPIC)
  }
  const tasks = [recordSignals(site, signal), ...workloads.map(run)]
  try {
    await Promise.all([...tasks, pause(minutes * 60_000, signal).then(() => ended.abort())])
  } finally {
    ended.abort()
    await Promise.allSettled(tasks)
    await sleep(LAST_WRITES_MS)
  }
}

/** Whether the level is `ok`, and the canary has written through every broker. */
async function isReady({ record, cluster, exporter }: Site): Promise<boolean> {
  const { level, summary } = await exporter.statusJson()
  if (level !== 'ok') throw new Error(summary)
  const verified = (await exporter.exposition()).match(/^kafka_ha_canary_up\{.*\} 1$/gm) ?? []
  return record.plan.setup.hasCanary !== true || verified.length === cluster.brokers.length
}

async function recordSignals({ record, exporter }: Site, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    record.add({ kind: 'signals', signals: await exporter.signals() })
    await sleep(POLL_MS)
  }
}

const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined)

async function varyDelay({ record, slowLink: link }: Site, signal: AbortSignal): Promise<void> {
  if (link === undefined) throw new Error('the slow link was not opened')
  const dice = new Prng(record.plan.seed)
  while (!signal.aborted) {
    link.delayMs = dice.pick(LINK_DELAYS_MS)
    const what = `seconds with a round trip of ${2 * link.delayMs} ms`
    record.add({ kind: 'progress', what, count: LINK_CHANGES_EVERY_MS / 1_000 })
    await pause(LINK_CHANGES_EVERY_MS, signal)
  }
}

/**
 * Restarts one broker after the other. No turn is taken, so the exporter does not know that the restarts are planned.
 */
async function rollingRestarts({ record, cluster, servers }: Site, signal: AbortSignal): Promise<void> {
  for (let count = 0; !signal.aborted; count++) {
    const broker = (count % cluster.brokers.length) + 1
    const from = Date.now()
    await servers.restartCleanly(brokerProcess(broker))
    await waitUntil(`broker ${broker} in sync`, () => isInSync(cluster), IN_SYNC_DEADLINE_MS, POLL_MS)
    record.add({ kind: 'restart', broker, from })
    record.add({ kind: 'progress', what: 'brokers restarted', count: 1 })
    await pause(BETWEEN_RESTARTS_MS, signal)
  }
}

/** A replica that a reassignment is still adding does not count. */
async function isInSync({ brokers }: Cluster): Promise<boolean> {
  const views = await Promise.all(brokers.map((broker) => fetchMetadata(broker)))
  return views.every(
    (view) =>
      view.brokers.length === brokers.length &&
      [...view.partitions.values()].every(
        ({ topic, isr, replicas }) => isr.length >= (topic === MOVED_TOPIC.name ? MOVED_REPLICAS : replicas.length),
      ),
  )
}
