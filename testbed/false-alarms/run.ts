/** Runs workloads on a new cluster, which two exporters and the witness watch, and returns what they observed. */
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../cluster.ts'
import { messageOf } from '../nights/oracle/waiting.ts'
import type { Cluster, ClusterOptions } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { Clients, prepareClients } from './clients.ts'
import { EXPORTERS, type Restart, type RunRecord, type Workload } from './record.ts'
import { startWatcher, type Watcher } from './watcher.ts'
import { LOAD_TOPIC, MOVED_TOPIC, runWorkload, type Stage } from './workloads.ts'

const WITNESS_DEADLINE_MS = 120_000
/** A write is reported when it is done. The witness gets this long to finish the writes that were pending at the end. */
const LAST_WRITES_MS = 5_000

/** Timeouts stay at Kafka's defaults. */
const BROKER_CONFIG = {
  'auto.create.topics.enable': 'false',
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'transaction.state.log.num.partitions': '3',
  'log.retention.check.interval.ms': '10000',
  // Leaders return to a restarted broker before the next one stops, as a careful operator arranges it.
  'leader.imbalance.check.interval.seconds': '15',
}

export interface RunOptions {
  readonly cluster: Pick<ClusterOptions, 'kafka' | 'mode'>
  readonly workloads: readonly Workload[]
  readonly minutes: number
  /** The exporter's checkout. */
  readonly build: string
  /** Where the logs go. */
  readonly directory: string
}

export async function runWorkloads(options: RunOptions): Promise<RunRecord> {
  const { workloads, minutes, build, directory } = options
  const java = await prepareClients()
  // Only saturation needs the brokers' full throughput.
  const quickStart = !workloads.includes('saturation')
  const cluster = await startCluster({ ...options.cluster, quickStart, brokerConfig: BROKER_CONFIG })
  const watchers: Watcher[] = []
  try {
    const clients = new Clients(java, cluster, directory)
    await startWitness(cluster, clients, workloads)
    const link = workloads.includes('slow-link') ? await cluster.faults.slowLink(0) : undefined
    for (const name of EXPORTERS) watchers.push(await startWatcher(name, { cluster, build, directory, gid: link?.gid }))

    const restarts: Restart[] = []
    const from = Date.now()
    const failure = await play(workloads, minutes, watchers, { cluster, clients, link, restarts })
    const until = Date.now()
    await sleep(LAST_WRITES_MS)
    const pollsOf = (name: string): number => watchers.find((watcher) => watcher.name === name)?.polls ?? 0
    return {
      cluster: `Kafka ${cluster.kafka} (${cluster.mode})`,
      workloads,
      from,
      until,
      alarms: watchers.flatMap(({ alarms }) => alarms),
      writes: clients.writes.filter(({ doneAt }) => doneAt >= from),
      restarts,
      progress: { ...clients.progress },
      polls: { plain: pollsOf('plain'), canary: pollsOf('canary') },
      failure: failure ?? clients.failure,
    }
  } finally {
    for (const watcher of watchers) watcher.close()
    await cluster.destroy()
  }
}

/** The witness writes to every partition that a workload uses. */
async function startWitness(cluster: Cluster, clients: Clients, workloads: readonly Workload[]): Promise<void> {
  const topics = workloads.includes('reassignment') ? [LOAD_TOPIC, MOVED_TOPIC] : [LOAD_TOPIC]
  for (const topic of topics) {
    await cluster.createTopic(topic)
    clients.start('witness', topic.name, topic.partitions)
  }
  const expected = topics.reduce((sum, { partitions }) => sum + partitions, 0)
  const hasWritten = (): boolean => new Set(clients.writes.map(({ partition }) => partition)).size === expected
  await waitUntil('the first writes of the witness', hasWritten, WITNESS_DEADLINE_MS)
}

/** Returns why the run was aborted, if it was. */
async function play(
  workloads: readonly Workload[],
  minutes: number,
  watchers: readonly Watcher[],
  stage: Omit<Stage, 'signal'>,
): Promise<string | undefined> {
  const aborted = new AbortController()
  const { signal } = aborted
  const timer = setTimeout(() => aborted.abort(), minutes * 60_000)
  let failure: string | undefined
  const tasks = [
    ...watchers.map((watcher) => watcher.watch(signal)),
    ...workloads.map((workload) => runWorkload(workload, { ...stage, signal })),
  ]
  const fail = (error: unknown): void => {
    failure ??= messageOf(error)
    aborted.abort()
  }
  await Promise.all(tasks.map((task) => task.catch(fail)))
  clearTimeout(timer)
  return failure
}
