/** A damaged segment stops the compaction of one replica, beside healthy topics whose replicas differ in size. */
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { minOversizedMs, type Oversized } from '../../../src/checks/compaction/oversized.ts'
import { withAdmin } from '../../clients/client.ts'
import type { NewTopic } from '../../types.ts'
import type { Stage } from './stage.ts'
import type { Watcher } from './watcher.ts'

const ALERT = 'KafkaCompactionStopped'
const SERIES = 'kafka_ha_compaction_stopped'
const DAMAGED = { topic: 'damaged', partition: '0', broker: '3' }
/** The position of the magic byte in a record batch. */
const MAGIC_AT = 16
const RECORDS_PER_SECOND = 40
/** The short trial watches the sizes for this long, and then takes that for the hour. */
const SHORT_HOUR_MS = 240_000

const compacted = (name: string, keys: number, config = {}, replicaAssignment = '1:2:3') => ({
  name,
  keys,
  replicaAssignment,
  config: { 'cleanup.policy': 'compact', 'segment.bytes': String(2 ** 20), ...config },
})

export const compactedTopics: readonly (NewTopic & { readonly keys: number })[] = [
  compacted(DAMAGED.topic, 200),
  compacted('few-keys', 200),
  compacted('many-keys', 4_000),
  compacted('lazy', 2_000, { 'min.cleanable.dirty.ratio': '0.8' }),
  compacted('delayed', 200, { 'min.compaction.lag.ms': '120000' }),
  compacted('expiring', 4_000, { 'cleanup.policy': 'compact,delete', 'retention.ms': '180000' }),
  compacted('moved', 4_000, {}, '1:2'),
]

const isAboutDamage = ({ labels }: { readonly labels: Readonly<Record<string, string>> }): boolean =>
  labels['topic'] === DAMAGED.topic && labels['broker'] === DAMAGED.broker

/** `restart` restarts the exporters, and runs its argument while they are stopped. */
export async function playCompaction(
  stage: Stage,
  isLong: boolean,
  restart: (meanwhile: () => void) => Promise<void>,
): Promise<void> {
  const { withLogs, withSidecars, withoutLogs, watchers, writers } = stage
  const reports = (reason: string) => (watcher: Watcher) =>
    watcher.fires(ALERT) && watcher.value(SERIES, { ...DAMAGED, reason }) === 1
  stage.never('a healthy replica is reported', (watcher) => !watcher.series(SERIES).every(isAboutDamage))
  await damage(stage)
  stage.repeat(1_000, () =>
    Promise.all(compactedTopics.map(({ name, keys }) => writers.update(name, RECORDS_PER_SECOND, keys))),
  )
  await stage.until('the log names the replica', [withLogs, withSidecars], 4, reports('uncleanable'))
  stage.say(await withSidecars.finding(ALERT))
  await reassign(stage, 'moved', [1, 2, 3])

  await sleep(SHORT_HOUR_MS + 60_000)
  stage.check('the sizes alone raise no alert before the hour', !withoutLogs.fires(ALERT))
  await restart(() => isLong || skipHour(withoutLogs))
  await stage.until('the alert outlasts a restart', [withLogs, withSidecars], 2, reports('uncleanable'))
  await stage.until('the sizes name the replica', [withoutLogs], isLong ? 65 : 3, reports('oversized'))
  stage.say(await withoutLogs.finding(ALERT))

  await reassign(stage, DAMAGED.topic, [1, 2])
  await stage.until('removing the replica ends the stop', watchers, 1, (watcher) => watcher.series(SERIES).length === 0)
  stage.never('a stop is reported after the repair', (watcher) => watcher.series(SERIES).length > 0)
  await reassign(stage, DAMAGED.topic, [1, 2, 3])
  await stage.until('the alert resolves', watchers, 3, (watcher) => !watcher.fires(ALERT))
}

/** Overwrites a byte in the first segment of one follower, before the segment is closed. */
async function damage({ writers, cluster }: Stage): Promise<void> {
  await writers.update(DAMAGED.topic, 100, 100)
  const replica = join(cluster.directory, `kafka${DAMAGED.broker}`, 'data', `${DAMAGED.topic}-0`)
  const file = openSync(join(replica, `${'0'.repeat(20)}.log`), 'r+')
  writeSync(file, Buffer.of(99), 0, 1, MAGIC_AT)
  closeSync(file)
}

function reassign({ cluster }: Stage, topic: string, replicas: number[]): Promise<void> {
  return withAdmin(cluster.bootstrap, `reassign ${topic}`, (admin) =>
    admin.alterPartitionReassignments({ topics: [{ topic, partitionAssignment: [{ partition: 0, replicas }] }] }),
  )
}

/** Rewrites the state file as if each replica that has been too large for minutes had been so for the hour. */
function skipHour({ stateFile }: Watcher): void {
  const state = JSON.parse(readFileSync(stateFile, 'utf8')) as { compaction: { oversized: readonly Oversized[] } }
  state.compaction.oversized = state.compaction.oversized.map((replica) => {
    const factor = replica.watchedMs >= SHORT_HOUR_MS ? minOversizedMs / replica.watchedMs : 1
    return { ...replica, watchedMs: Math.ceil(replica.watchedMs * factor), grownBytes: replica.grownBytes * factor }
  })
  writeFileSync(stateFile, JSON.stringify(state))
}
