/** Plays cases side by side on a new cluster, and samples the truth and the exporter's statements. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../cluster.ts'
import { DEFAULT_VERSIONS } from '../servers/distribution.ts'
import { startWebhook } from '../monitoring/webhook.ts'
import type { Cluster } from '../types.ts'
import type { Case } from './case.ts'
import { Clients, prepareClients } from './clients.ts'
import { KILL_AT, OFFSETS_REPLICAS, placeCoordinators } from './failover.ts'
import { judgeCase } from './judge.ts'
import type { Sample, TrialRecord } from './record.ts'
import { startWatcher, type Watcher, type WatcherOptions } from './watcher.ts'

const KAFKA = DEFAULT_VERSIONS.kraft
const SAMPLE_MS = 2_000
const RESTART_AT = 160
const END_AT = 304
/**
 * From this second on, a short trial ends as soon as every case is right. By then a false alarm has had time to fire.
 */
const SHORT_END_AT = 90

export interface TrialOptions extends WatcherOptions {
  readonly isShort: boolean
  readonly onStart?: (exporterUrl: string) => void
}

export async function playTrial(options: TrialOptions): Promise<TrialRecord> {
  const { cases, directory, onStart } = options
  const java = await prepareClients(KAFKA)
  const cluster = await startKafka(options)
  const webhook = await startWebhook()
  const ended = new AbortController()
  setMaxListeners(cases.length, ended.signal)
  try {
    if (cluster.brokers.length > 1) await placeCoordinators(cluster)
    const clients = new Clients(java, cluster, directory)
    await Promise.all(cases.map((played) => setUp(played, clients)))
    const playSteps = (isDue: (at: number) => boolean, fromMs: number) =>
      cases.map(async (played) => {
        const due = played.steps?.filter(([at]) => isDue(at)) ?? []
        for (const [at, act] of due.sort(([a], [b]) => a - b)) {
          await sleep(Math.max(0, fromMs + at * 1_000 - Date.now()), undefined, { signal: ended.signal })
          await clients.perform(played, act)
        }
      })
    await Promise.all(playSteps((at) => at === 0, Date.now()))
    const watcher = await startWatcher(cluster, webhook, options)
    onStart?.(watcher.url)
    const steps = Promise.all(playSteps((at) => at > 0, Date.now()))
    const record = observe(options, cluster, clients, watcher)
    // A failed step aborts the trial, but the trial does not wait for steps after its end.
    return await Promise.race([record, steps.then(() => record)])
  } finally {
    ended.abort()
    webhook.stop()
    await cluster.destroy()
  }
}

function startKafka({ cases, isShort }: TrialOptions): Promise<Cluster> {
  const needsSecond = cases.some(({ needsFailover }) => needsFailover)
  return startCluster({
    kafka: KAFKA,
    nodes: needsSecond ? 2 : 1,
    coordinators: 1,
    quickStart: true,
    // A busy machine must not fence the only broker.
    ...(isShort && { sessionTimeoutMs: 60_000 }),
    brokerConfig: {
      'auto.create.topics.enable': 'false',
      'offsets.topic.num.partitions': `${OFFSETS_REPLICAS.length}`,
      'share.coordinator.state.topic.num.partitions': '1',
      'share.coordinator.state.topic.replication.factor': '1',
      'share.coordinator.state.topic.min.isr': '1',
      'transaction.state.log.num.partitions': '1',
      'offsets.retention.minutes': isShort ? '60' : '3',
      'offsets.retention.check.interval.ms': '5000',
      'log.retention.check.interval.ms': '5000',
      'log.initial.task.delay.ms': '5000',
    },
  })
}

/** Resolves when the group is at work. */
async function setUp(played: Case, clients: Clients): Promise<void> {
  for (const act of played.setUp) await clients.perform(played, act)
  const start = played.setUp.find((act) => act.do === 'start')
  if (start === undefined) return
  await clients.waitFor(`${played.group}: the first records`, () => {
    const { read, offsets } = clients.truth.of(played.group, Date.now())
    return (
      read > 0 && (start.commits === false || Object.values(offsets).some(({ committed }) => committed !== undefined))
    )
  })
}

async function observe(
  { cases, isShort }: TrialOptions,
  cluster: Cluster,
  clients: Clients,
  watcher: Watcher,
): Promise<TrialRecord> {
  const fromMs = Date.now()
  const samples: Record<string, Sample[]> = {}
  let restartedAt: number | undefined
  let killedAt: number | undefined
  for (;;) {
    clients.assertRunning()
    const statementOf = await watcher.read()
    const at = Math.round((Date.now() - fromMs) / 1_000)
    for (const { group } of cases)
      (samples[group] ??= []).push({ at, truth: clients.truth.of(group, Date.now()), ...statementOf(group) })
    const record = { isShort, restartedAt, killedAt, samples }
    const isRight = (played: Case): boolean => judgeCase(played, record).result === 'right'
    if (at >= END_AT || (isShort && at >= SHORT_END_AT && cases.every(isRight))) return record
    if (!isShort && restartedAt === undefined && at >= RESTART_AT) {
      restartedAt = at
      await watcher.restart()
    }
    if (cluster.brokers.length > 1 && killedAt === undefined && at >= KILL_AT) {
      killedAt = at
      await cluster.act('kill', 'kafka2')
    }
    await sleep(SAMPLE_MS)
  }
}
