/**
 * Background observers of a night. They poll the brokers and the exporter, record changes, and detect stalls of the
 * machine.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fetchControllerRole, fetchMetadata, fetchZooKeeperRole, type Metadata } from '../../drills/kafka.ts'
import { unitDirectoryOf } from '../../servers/layout.ts'
import { viewOf } from './history.ts'
import { brokerProcess, CANARY_TOPIC, partitionsOf, votersOf } from './plan.ts'
import type { Happening, KafkaView, PartitionView, Status } from './record.ts'
import type { Site } from './site.ts'

const POLL_MS = 600
const TICK_MS = 100
const MIN_STALL_MS = 500
/** A night writes too little for a second segment. */
const FIRST_SEGMENT = '00000000000000000000.log'

/** Returns a function that stops the observers. */
export function startObservers(site: Site): () => void {
  const { record, cluster, servers, exporter } = site
  const stopped = new AbortController()
  const last = new Map<string, string>()
  const watch = async (observe: () => Promise<Happening | undefined>): Promise<void> => {
    while (!stopped.signal.aborted) {
      // Ignore errors, because polls fail whenever the script has stopped the exporter.
      const seen = await observe().catch(() => undefined)
      if (seen !== undefined && last.get(seen.kind) !== JSON.stringify(seen)) {
        last.set(seen.kind, JSON.stringify(seen))
        record.add(seen)
      }
      await sleep(POLL_MS)
    }
  }
  let controllers: readonly number[] = []
  const askBrokers = async (): Promise<KafkaView | undefined> => {
    const running = cluster.brokers.filter(({ id }) => servers.stateOf(brokerProcess(id)) === 'up')
    const answers = await Promise.allSettled(
      running.map(async (broker) => [broker.id, await fetchMetadata(broker)] as const),
    )
    const byBroker = new Map(answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : [])))
    controllers = [...new Set([...byBroker.values()].map(({ controller }) => controller))]
    return mergeViews(byBroker)
  }
  const askStatus = async (): Promise<Status> => {
    const askedAt = Date.now()
    const status = await exporter.status()
    if (status.saysServing === true) record.add({ kind: 'serving', askedAt })
    if (status.level === 'critical') record.add({ kind: 'critical', askedAt, text: status.text })
    return status
  }
  const logSizes = new Map<string, number>()
  void watch(askBrokers)
  void watch(() => askLeaders(site, controllers))
  void watch(() => recordAppends(site, logSizes))
  void watch(() => exporter.scrape())
  void watch(askStatus)
  void watch(async () => ({ kind: 'snapshot', ...(await exporter.snapshot()) }))

  let tickedAt = Date.now()
  const timer = setInterval(() => {
    const ms = Date.now() - tickedAt - TICK_MS
    tickedAt = Date.now()
    if (ms >= MIN_STALL_MS) record.add({ kind: 'stall', ms })
    servers.noticeDeaths()
  }, TICK_MS)
  return () => {
    stopped.abort()
    clearInterval(timer)
  }
}

/** `controllers` are the ids that the brokers name as their controller. */
async function askLeaders({ record, cluster, servers }: Site, controllers: readonly number[]): Promise<Happening> {
  const { setup } = record.plan
  const hasZooKeeper = setup.coordination === 'zookeeper'
  const roles = await Promise.all(
    votersOf(setup).map(async (voter, index) => {
      const server = (hasZooKeeper ? cluster.zookeepers : cluster.controllers)[index]
      if (server === undefined || servers.stateOf(voter) !== 'up') return undefined
      return (hasZooKeeper ? fetchZooKeeperRole : fetchControllerRole)(server).catch(() => undefined)
    }),
  )
  const leaders = votersOf(setup).filter((_, index) => roles[index] === 'leads')
  const hasController = !hasZooKeeper || (controllers.length === 1 && !controllers.includes(-1))
  const processes = [...leaders, ...(hasZooKeeper ? controllers.map(brokerProcess) : [])]
  return { kind: 'leaders', processes: leaders.length === 1 && hasController ? processes : [] }
}

/** Looks at the files, so that the oracle does not depend on the same requests as the exporter. `sizes` is by path. */
async function recordAppends({ record, cluster }: Site, sizes: Map<string, number>): Promise<undefined> {
  const partitions: string[] = []
  for (const { name } of partitionsOf(record.plan.setup)) {
    const leader = viewOf(record, name, Date.now())?.leader ?? -1
    const path = join(unitDirectoryOf(cluster.directory, brokerProcess(leader)), 'data', name, FIRST_SEGMENT)
    const file = await stat(path).catch(() => undefined)
    if (file === undefined) continue
    if (file.size > (sizes.get(path) ?? file.size)) partitions.push(name)
    sizes.set(path, file.size)
  }
  if (partitions.length > 0) record.add({ kind: 'appended', partitions })
  return undefined
}

/**
 * Merges the brokers' metadata. For each partition, the response with the highest leader epoch wins. On a tie, the
 * leader's own response wins. Returns undefined if no response lists any partitions.
 */
export function mergeViews(answers: ReadonlyMap<number, Metadata>): KafkaView | undefined {
  const informed = [...answers].filter(([, metadata]) => metadata.partitions.size > 0)
  if (informed.length === 0) return undefined
  const epochs = new Map<string, number>()
  const partitions: Record<string, PartitionView> = {}
  const canary: Record<string, PartitionView> = {}
  for (const [id, metadata] of informed) {
    for (const { topic, partition, epoch, leader, replicas, isr } of metadata.partitions.values()) {
      const name = `${topic}-${partition}`
      const known = epochs.get(name)
      if (known !== undefined && (epoch < known || (epoch === known && leader !== id))) continue
      epochs.set(name, epoch)
      const views = topic === CANARY_TOPIC ? canary : partitions
      views[name] = { leader, replicas, isr }
    }
  }
  const lists = informed.map(([, metadata]) => metadata.brokers)
  const brokers = (lists[0] ?? []).filter((id) => lists.every((list) => list.includes(id)))
  return { kind: 'view', brokers, partitions, canary }
}
