/** The workloads: what a healthy cluster goes through, and what could be mistaken for a stall or a degraded broker. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fetchMetadata } from '../drills/kafka.ts'
import { Prng } from '../helpers/prng.ts'
import type { Cluster, NewTopic, SlowLink } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { Clients } from './clients.ts'
import type { Restart, Workload } from './record.ts'

export type Topic = NewTopic & { readonly partitions: number }

export const LOAD_TOPIC: Topic = {
  name: 'load',
  partitions: 6,
  replicaAssignment: '1:2:3,2:3:1,3:1:2,1:3:2,2:1:3,3:2:1',
  // Retention keeps a saturating producer from filling the disk.
  config: {
    'min.insync.replicas': '2',
    'retention.bytes': '100000000',
    'segment.bytes': '50000000',
    'file.delete.delay.ms': '1000',
  },
}
/** Three brokers then leave room for a move. */
const MOVED_REPLICAS = 2
export const MOVED_TOPIC: Topic = { name: 'moved', partitions: 3, replicaAssignment: '1:2,2:3,3:1' }

/** In each direction. The round trips reach from a link across an ocean to a congested satellite link. */
const LINK_DELAYS_MS = [75, 150, 250, 400]
const LINK_CHANGES_EVERY_MS = 10_000
/** A throttled replica can need minutes. */
const IN_SYNC_DEADLINE_MS = 480_000
/** Longer than an alarm may outlast its cause, so that a warning that does not end is noticed. */
const BETWEEN_RESTARTS_MS = 20_000

export interface Stage {
  readonly cluster: Cluster
  readonly clients: Clients
  readonly link: SlowLink | undefined
  readonly restarts: Restart[]
  /** Aborts at the end of the run. */
  readonly signal: AbortSignal
}

export async function runWorkload(workload: Workload, stage: Stage): Promise<void> {
  if (workload === 'restarts') return rollingRestarts(stage)
  if (workload === 'slow-link') return varyDelay(stage)
  const { name, partitions } = workload === 'reassignment' ? MOVED_TOPIC : LOAD_TOPIC
  stage.clients.start(workload, name, partitions)
}

const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined)

async function varyDelay({ link, clients, signal }: Stage): Promise<void> {
  if (link === undefined) throw new Error('the slow link was not opened')
  const dice = new Prng(1)
  while (!signal.aborted) {
    link.delayMs = dice.pick(LINK_DELAYS_MS)
    clients.count(`seconds with a round trip of ${2 * link.delayMs} ms`, LINK_CHANGES_EVERY_MS / 1_000)
    await pause(LINK_CHANGES_EVERY_MS, signal)
  }
}

/** No turn is taken, so the exporters do not know that the restarts are planned. */
async function rollingRestarts({ cluster, clients, restarts, signal }: Stage): Promise<void> {
  for (let count = 0; !signal.aborted; count++) {
    const broker = (count % cluster.brokers.length) + 1
    const from = Date.now()
    await cluster.act('stop', `kafka${broker}`)
    await cluster.act('start', `kafka${broker}`)
    await waitUntil(`broker ${broker} in sync`, () => isInSync(cluster), IN_SYNC_DEADLINE_MS, 500)
    restarts.push({ broker, from, until: Date.now() })
    clients.count('brokers restarted')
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
