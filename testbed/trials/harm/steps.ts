/** Performs the steps of a case on a real cluster. */
import { randomBytes } from 'node:crypto'
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { setBrokerConfig } from '../../drills/cluster.ts'
import { commitOffset, fetchMetadata } from '../../drills/kafka.ts'
import { delayAuthorizer } from '../../faults/slow-authorizer.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { unitDirectoryOf } from '../../servers/layout.ts'
import { threadDump } from '../../servers/thread-dump.ts'
import type { Cluster } from '../../types.ts'
import { AFFECTED, BROKER, type Step } from './case.ts'
import { writeInVain } from './writes.ts'

const DEADLINE_MS = 90_000
const BATCH_RECORDS = 10
const UNIT = `kafka${BROKER}` as const

export async function perform(cluster: Cluster, steps: readonly Step[]): Promise<void> {
  for (const step of steps) await performStep(cluster, step)
}

async function performStep(cluster: Cluster, step: Step): Promise<void> {
  switch (step[0]) {
    case 'freeze disk':
      return cluster.faults.freezeDisk(BROKER)
    case 'thaw disk':
      return cluster.faults.thawDisk(BROKER)
    case 'add healthy disk':
      return addHealthyDisk(cluster)
    case 'create topic': {
      const [, name, replicaAssignment] = step
      const config = name === '__consumer_offsets' ? { 'cleanup.policy': 'compact' } : {}
      return cluster.createTopic({ name, replicaAssignment, config })
    }
    case 'write':
      for (let batch = 0; batch < step[2]; batch++) await cluster.produce(AFFECTED, step[1], BATCH_RECORDS)
      return
    case 'write in vain':
      return writeInVain(cluster, step[1])
    case 'commit':
      return commit(cluster, step[1])
    case 'configure':
      return setBrokerConfig(cluster, BROKER, { [step[1]]: step[2] })
    case 'delay authorizer':
      delayAuthorizer(cluster, step[1])
      return
    case 'await thread in':
      return awaitThread(cluster, step[1])
    case 'sleep':
      return sleep(step[1] * 1_000)
    case 'start':
    case 'stop':
    case 'kill':
    case 'pause':
    case 'resume':
    case 'cut':
    case 'heal': {
      const [verb, ...units] = step
      await Promise.all(units.map((unit) => cluster.act(verb, unit)))
    }
  }
}

/**
 * Adds a second log directory to the broker. The existing partitions stay on the disk that can hang, and Kafka puts the
 * next one on the emptier new disk.
 */
async function addHealthyDisk(cluster: Cluster): Promise<void> {
  const home = unitDirectoryOf(cluster.directory, UNIT)
  // A directory called `data` is left out of a failed step's evidence.
  const [old, added] = [join(home, 'data'), join(home, 'second-disk/data')]
  await cluster.act('stop', UNIT)
  if (cluster.mode === 'kraft') formatDisk(old, added)
  appendFileSync(join(home, 'server.properties'), `log.dirs=${added},${old}\n`)
  await cluster.act('start', UNIT)
  const isSettled = async (): Promise<boolean> =>
    (await Promise.all(cluster.brokers.map((broker) => fetchMetadata(broker))))
      .flatMap(({ partitions }) => [...partitions.values()])
      .every(({ leader, replicas, isr }) => leader === replicas[0] && isr.length === replicas.length)
  await waitUntil('preferred leaders and full ISRs', isSettled, DEADLINE_MS)
}

/** Formats the new disk for KRaft. The metadata log moves to it, so that the broker keeps following the controller. */
function formatDisk(old: string, added: string): void {
  cpSync(join(old, '__cluster_metadata-0'), join(added, '__cluster_metadata-0'), { recursive: true })
  rmSync(join(old, '__cluster_metadata-0'), { recursive: true })
  const id = `directory.id=${randomBytes(16).toString('base64url')}`
  const meta = readFileSync(join(old, 'meta.properties'), 'utf8').replace(/^directory\.id=.*$/m, id)
  writeFileSync(join(added, 'meta.properties'), meta)
}

function commit(cluster: Cluster, offset: number): Promise<void> {
  const isAccepted = async (): Promise<boolean> => {
    for (const broker of cluster.brokers)
      if (await commitOffset(broker, { group: 'lagging', topic: AFFECTED, partition: 0, offset })) return true
    return false
  }
  return waitUntil(`the commit of offset ${offset}`, isAccepted, DEADLINE_MS)
}

function awaitThread(cluster: Cluster, method: RegExp): Promise<void> {
  const isThere = async (): Promise<boolean> => method.test(await threadDump(cluster, UNIT))
  const stays = async (): Promise<boolean> => (await isThere()) && isThere()
  return waitUntil(`a thread of ${UNIT} in ${method.source}`, stays, DEADLINE_MS, 1_000)
}
