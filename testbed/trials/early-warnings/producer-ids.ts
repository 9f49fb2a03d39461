/** A deployment that restarts 500 producers, and an application that creates a producer for each record. */
import { setTimeout as sleep } from 'node:timers/promises'
import { waitUntil } from '../../helpers/wait.ts'
import type { NewTopic } from '../../types.ts'
import type { Stage } from './stage.ts'
import type { Watcher } from './watcher.ts'

const ALERT = 'KafkaProducerIdFlood'
const RATE = 'kafka_ha_producer_ids_per_second'
const FLOOD_PER_SECOND = 60

/** Small segments, because a broker logs a producer snapshot when a segment rolls. */
export const floodedTopic: NewTopic = {
  name: 'clicks',
  replicaAssignment: '1:2:3',
  config: { 'segment.bytes': String(2 ** 20) },
}

/** With KRaft, an exporter without logs cannot count producer ids. */
const counting = (stage: Stage): readonly Watcher[] =>
  stage.cluster.mode === 'kraft' ? [stage.withLogs, stage.withSidecars] : stage.watchers

function sayRates(stage: Stage): void {
  const rates = counting(stage).map((watcher) => watcher.value(RATE))
  stage.say(`producer ids a second: ${rates.join(', ')}`)
}

/** A KRaft broker refuses producers until it has its first block of ids. */
function startProducers({ writers }: Stage, count: number): Promise<void> {
  return waitUntil('producers', () => writers.startProducers(floodedTopic.name, count).then(() => true), 120_000)
}

export async function playDeployment(stage: Stage): Promise<void> {
  const end = stage.never('a deployment is taken for a flood', (watcher) =>
    watcher.series('kafka_ha_alert_state', { alertname: ALERT }).some(({ value }) => value > 0),
  )
  // The deployment is rolled out, rolled back, and rolled out again.
  for (let round = 0; round < 3; round++) {
    await sleep(round === 0 ? 30_000 : 180_000)
    await startProducers(stage, 500)
  }
  const isChecked = async (watcher: Watcher): Promise<boolean> =>
    (await watcher.text('/risks')).includes('The rate of new producer ids.')
  await stage.until('three restarts of 500 producers are checked, and are no flood', counting(stage), 5, isChecked)
  sayRates(stage)
  end()
}

export async function playFlood(stage: Stage): Promise<void> {
  const { withLogs, withSidecars, withoutLogs, writers, cluster } = stage
  await startProducers(stage, 3)
  const stop = stage.repeat(1_000, () => writers.startProducers(floodedTopic.name, FLOOD_PER_SECOND))
  await stage.until('the flood alerts', counting(stage), 12, (watcher) => watcher.fires(ALERT))
  sayRates(stage)
  stage.say(await withLogs.finding(ALERT))
  // Kafka logs the number of producer ids in a snapshot from 3.0 on.
  if (!cluster.kafka.startsWith('2.')) {
    const isNamed = async (watcher: Watcher): Promise<boolean> =>
      (await watcher.finding(ALERT)).includes(`${floodedTopic.name}-0`)
    await stage.until('the finding names the partition', [withLogs, withSidecars], 1, isNamed)
  }
  if (cluster.mode === 'kraft') {
    const saysSo = (await withoutLogs.text('/risks')).includes('The rate of new producer ids: that needs')
    stage.check('without logs, the rate is absent and not checked', saysSo && withoutLogs.value(RATE) === undefined)
  }
  stop()
}

/** Floods until the rate shows it, which takes a third of the time of the alert. */
export async function playShortFlood(stage: Stage): Promise<void> {
  const stop = stage.repeat(1_000, () => stage.writers.startProducers(floodedTopic.name, FLOOD_PER_SECOND))
  const isHigh = (watcher: Watcher): boolean => (watcher.value(RATE) ?? 0) > FLOOD_PER_SECOND / 2
  await stage.until('the rate shows a flood', counting(stage), 5, isHigh)
  sayRates(stage)
  stop()
}

export function awaitEndOfFlood(stage: Stage): Promise<void> {
  return stage.until('the alert about the flood resolves', counting(stage), 13, (watcher) => !watcher.fires(ALERT))
}
