/** Plays a story on a real cluster, which several builds watch at once. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../../cluster.ts'
import { startApplications, type Applications } from '../../demo/applications.ts'
import { readStatus } from '../../demo/watch.ts'
import { fetchMetadata, type Partition } from '../../drills/kafka.ts'
import { createTestTopic } from '../../clients/test-topic.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { startChain, type Chain } from './chain.ts'
import { startReceivers, type Receivers } from './receivers.ts'
import { ROUTES, type PlayedAct, type Route, type Sample, type StoryRecord } from './record.ts'
import { downAfter, serversOf, unitOf } from './servers.ts'
import { FOLLOW, type Act, type Story } from './stories.ts'

/**
 * How long to wait for the last messages after the recovery. An alert can outlast its fault by 2 minutes. The
 * `group_interval` of the route `stranger` is 5 minutes, and ours are under 2.
 */
const afterRecoveryMs = (routes: readonly Route[]): number => (routes.includes('stranger') ? 7 : 4) * 60_000
const RECOVERY_DEADLINE_MS = 180_000
const SAMPLE_EVERY_MS = 2_000

/** A list that is also written to a file, so that a story can be followed while it plays. */
class Journal<Entry> {
  readonly entries: Entry[] = []
  readonly #file: string

  constructor(file: string) {
    this.#file = file
  }

  add(entry: Entry): void {
    this.entries.push(entry)
    appendFileSync(this.#file, `${JSON.stringify(entry)}\n`)
  }
}

interface Stage {
  readonly cluster: Cluster
  readonly applications: Applications
  readonly chains: readonly Chain[]
  readonly acts: Journal<PlayedAct>
}

async function perform(act: Act, { cluster, applications, chains }: Stage): Promise<void> {
  const prometheuses = chains.flatMap((chain) => chain.prometheuses)
  switch (act.do) {
    case 'kill':
    case 'start':
    case 'pause':
    case 'resume':
      await Promise.all(act.units.map((unit) => cluster.act(act.do, unit)))
      return
    case 'break':
    case 'repair':
      applications.act(act.do, act.group)
      return
    case 'restart the exporter':
      await Promise.all(chains.map((chain) => chain.restartExporter()))
      return
    case 'stop Prometheus':
      await Promise.all(prometheuses.map((prometheus) => prometheus.stop()))
      return
    case 'start Prometheus':
      await Promise.all(prometheuses.map((prometheus) => prometheus.start()))
  }
}

type Choice = Pick<PlayedAct, 'act' | 'advice'>

/**
 * Repairs one server that the first build's first step names. If the step names none that is down, the story goes on
 * with the server that failed last. Undefined if all servers are running.
 */
async function advisedRepair({ cluster, chains, acts }: Stage): Promise<Choice | undefined> {
  const down = [...downAfter(acts.entries)]
  const [step] = (await readStatus(`${chains[0]?.page}/metrics`)).nextSteps
  const named = step?.targets.map((name) => unitOf(serversOf(cluster), step.kind, name)) ?? []
  const advised = down.find(([unit]) => named.includes(unit))
  const chosen = advised ?? down.at(-1)
  if (chosen === undefined) return undefined
  const [unit, repair] = chosen
  return { act: { do: repair, units: [unit] }, advice: { text: step?.text ?? '', isFollowed: advised !== undefined } }
}

async function playScript({ script }: Story, stage: Stage): Promise<void> {
  for (const line of script) {
    if (typeof line === 'number') {
      await sleep(line * 1_000)
      continue
    }
    const choice = line === FOLLOW ? await advisedRepair(stage) : { act: line }
    if (choice === undefined) continue
    const beganAt = Date.now()
    await perform(choice.act, stage)
    stage.acts.add({ ...choice, beganAt, doneAt: Date.now() })
  }
}

/**
 * The partitions according to the broker with the newest metadata. Paused brokers are not asked, because the
 * connections would fill their accept queues and so change what the exporter sees.
 */
async function newestPartitions({ cluster, acts }: Stage): Promise<readonly Partition[]> {
  const down = downAfter(acts.entries)
  const running = cluster.brokers.filter(({ id }) => !down.has(`kafka${id}`))
  const answers = await Promise.allSettled(running.map((broker) => fetchMetadata(broker)))
  const views = answers.flatMap((answer) =>
    answer.status === 'fulfilled' ? [[...answer.value.partitions.values()]] : [],
  )
  const epochsOf = (view: readonly Partition[]): number => view.reduce((sum, { epoch }) => sum + epoch + 1, 0)
  return views.toSorted((a, b) => epochsOf(b) - epochsOf(a))[0] ?? []
}

async function keepSampling(stage: Stage, samples: Journal<Sample>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const partitions = await newestPartitions(stage)
    samples.add({ at: Date.now(), partitions, lags: stage.applications.lags() })
    await sleep(SAMPLE_EVERY_MS)
  }
}

async function isInSync(stage: Stage): Promise<boolean> {
  const partitions = await newestPartitions(stage)
  return (
    partitions.length > 0 &&
    partitions.every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length)
  )
}

async function startRoutes(directory: string): Promise<Readonly<Record<Route, Receivers>>> {
  const start = (route: Route): Promise<Receivers> =>
    startReceivers((request) => appendFileSync(join(directory, `${route}.jsonl`), `${JSON.stringify(request)}\n`))
  return {
    recommended: await start('recommended'),
    stranger: await start('stranger'),
    webhook: await start('webhook'),
    'direct-alerts': await start('direct-alerts'),
  }
}

/** Each build gets a subdirectory of `directory`, in which a file for each route grows while the story plays. */
export async function playStory(story: Story, builds: readonly string[], directory: string): Promise<StoryRecord> {
  const { nodes = 3 } = story.cluster
  const { routes = ROUTES } = story
  const brokerConfig = {
    'offsets.topic.replication.factor': `${nodes}`,
    'offsets.topic.num.partitions': '3',
    ...story.cluster.brokerConfig,
  }
  const cluster = await startCluster({ ...story.cluster, brokerConfig, quickStart: true })
  const watchers = await Promise.all(
    builds.map(async (build, index) => {
      const own = join(directory, `build-${index + 1}`)
      return { build, directory: own, receivers: await startRoutes(own) }
    }),
  )
  const end = new AbortController()
  let sampling: Promise<void> | undefined
  try {
    if (nodes === 3) await createTestTopic(cluster)
    const applications = await startApplications(cluster, story.orders)
    const chains = await Promise.all(
      watchers.map((watcher) =>
        startChain(story, cluster, { ...watcher, receiversOf: (route) => watcher.receivers[route].url }),
      ),
    )
    const stage = { cluster, applications, chains, acts: new Journal<PlayedAct>(join(directory, 'acts.jsonl')) }
    const samples = new Journal<Sample>(join(directory, 'samples.jsonl'))
    sampling = keepSampling(stage, samples, end.signal)
    await playScript(story, stage)
    await waitUntil('all replicas to be in sync', () => isInSync(stage), RECOVERY_DEADLINE_MS, 2_000)
    const recoveredAt = Date.now()
    await sleep(afterRecoveryMs(routes))
    const watched = watchers.map(({ build, receivers }, index) => ({
      build,
      page: chains[index]?.page ?? '',
      routes: routes.map((route) => ({ route, received: receivers[route].received })),
    }))
    return {
      story: story.name,
      servers: serversOf(cluster),
      acts: stage.acts.entries,
      samples: samples.entries,
      recoveredAt,
      builds: watched,
    }
  } finally {
    end.abort()
    await sampling
    for (const { receivers } of watchers) for (const route of ROUTES) receivers[route].stop()
    await cluster.destroy()
  }
}
