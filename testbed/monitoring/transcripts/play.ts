/** Plays a story on a real cluster, which several builds watch at once. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../../cluster.ts'
import { startApplications, type Applications } from '../../demo/applications.ts'
import { createTestTopic } from '../../test-topic.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../wait.ts'
import { startChain, type Chain } from './chain.ts'
import { startReceivers } from './receivers.ts'
import type { PlayedAct, StoryRecord } from './record.ts'
import type { Act, Story } from './stories.ts'

const AFTER_RECOVERY_MS = 5 * 60_000
const RECOVERY_DEADLINE_MS = 180_000

interface Stage {
  readonly cluster: Cluster
  readonly applications: Applications
  readonly chains: readonly Chain[]
}

async function perform(act: Act, { cluster, applications, chains }: Stage): Promise<void> {
  switch (act.do) {
    case 'kill':
    case 'start':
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
      await Promise.all(chains.map(({ prometheus }) => prometheus.stop()))
      return
    case 'start Prometheus':
      await Promise.all(chains.map(({ prometheus }) => prometheus.start()))
  }
}

async function playScript({ script }: Story, stage: Stage): Promise<readonly PlayedAct[]> {
  const acts: PlayedAct[] = []
  for (const act of script) {
    if (typeof act === 'number') await sleep(act * 1_000)
    else {
      const beganAt = Date.now()
      await perform(act, stage)
      acts.push({ act, beganAt, doneAt: Date.now() })
    }
  }
  return acts
}

async function isInSync(cluster: Cluster): Promise<boolean> {
  const partitions = await cluster.describeTopics()
  return (
    partitions.length > 0 &&
    partitions.every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length)
  )
}

/** Each build gets a subdirectory of `directory`, in which received.jsonl grows while the story plays. */
export async function playStory(story: Story, builds: readonly string[], directory: string): Promise<StoryRecord> {
  const { nodes = 3 } = story.cluster
  const brokerConfig = { 'offsets.topic.replication.factor': `${nodes}`, 'offsets.topic.num.partitions': '3' }
  const cluster = await startCluster({ ...story.cluster, brokerConfig, quickStart: true })
  const watchers = await Promise.all(
    builds.map(async (build, index) => {
      const own = join(directory, `build-${index + 1}`)
      const receivers = await startReceivers((request) => {
        appendFileSync(join(own, 'received.jsonl'), `${JSON.stringify(request)}\n`)
      })
      return { build, directory: own, receivers }
    }),
  )
  try {
    if (nodes === 3) await createTestTopic(cluster)
    const applications = await startApplications(cluster, story.orders)
    const chains = await Promise.all(
      watchers.map((watcher) => startChain(story, cluster, { ...watcher, receivers: watcher.receivers.url })),
    )
    const acts = await playScript(story, { cluster, applications, chains })
    await waitUntil('all replicas to be in sync', () => isInSync(cluster), RECOVERY_DEADLINE_MS, 2_000)
    const recoveredAt = Date.now()
    await sleep(AFTER_RECOVERY_MS)
    const watched = watchers.map(({ build, receivers }) => ({ build, received: receivers.received }))
    return { story: story.name, acts, recoveredAt, builds: watched }
  } finally {
    for (const { receivers } of watchers) receivers.stop()
    await cluster.destroy()
  }
}
