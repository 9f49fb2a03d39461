/** Two topics go silent and are emptied by retention, and Schema Registry's topic is not compacted. */
import { CONFIG_TOOLS } from '../../drills/cluster.ts'
import { getDistribution, hasClass } from '../../servers/distribution.ts'
import type { NewTopic } from '../../types.ts'
import type { Stage } from './stage.ts'
import type { Watcher } from './watcher.ts'

const ALERT = 'KafkaTopicSilent'
const LAST_RECORD = 'kafka_ha_topic_last_record_timestamp_seconds'
const QUIET = ['limited', 'unlimited']

export const quietTopics: readonly NewTopic[] = [
  ...QUIET.map((name) => ({ name, replicaAssignment: '1:2:3', config: { 'retention.ms': '30000' } })),
  { name: '_schemas', replicaAssignment: '1:2:3', config: { 'cleanup.policy': 'delete' } },
]

/** `few-keys` keeps receiving records. */
export const limitsFlag = '--topic.limits=[{topic: [limited, few-keys], max-silence: 1m, labels: {team: billing}}]'

/** `restarted` resolves when the exporters have been restarted. */
export async function playSilence(stage: Stage, restarted: Promise<void>): Promise<void> {
  const { watchers, writers } = stage
  const timesOf = (watcher: Watcher): string => QUIET.map((topic) => watcher.value(LAST_RECORD, { topic })).join()
  const fires = (watcher: Watcher): boolean => watcher.fires(ALERT, { topic: 'limited', team: 'billing' })
  stage.never('a topic alerts that is busy or has no limit', (watcher) =>
    watcher.series('kafka_ha_alert_firing', { alertname: ALERT }).some(({ labels }) => labels['topic'] !== 'limited'),
  )
  await stage.until(
    'the offsets are read',
    watchers,
    1,
    (watcher) => watcher.series('kafka_ha_topic_silence_seconds').length === 2,
  )
  for (const topic of QUIET) await writers.update(topic, 1, 1)
  await stage.until('the last records have a time', watchers, 1, (watcher) => /^\d+,\d+$/.test(timesOf(watcher)))
  const times = new Map(watchers.map((watcher) => [watcher, timesOf(watcher)]))
  const keepsTimes = (watcher: Watcher): boolean => timesOf(watcher) === times.get(watcher)

  await stage.until('the silent topic with a limit alerts', watchers, 3, fires)
  stage.say(await stage.withoutLogs.finding(ALERT))
  await stage.until('the times outlast retention', watchers, 2, (watcher) => {
    const isEmpty = (topic: string): boolean => watcher.value('kafka_topic_partition_oldest_offset', { topic }) === 1
    return QUIET.every(isEmpty) && keepsTimes(watcher)
  })
  await restarted
  await stage.until('the times and the alert outlast a restart', watchers, 1, (each) => keepsTimes(each) && fires(each))
  stage.repeat(10_000, () => writers.update('limited', 1, 1))
  await stage.until('new records resolve the alert', watchers, 3, (watcher) => !fires(watcher))
}

export async function playUncompacted(stage: Stage): Promise<void> {
  const { withoutLogs: watcher, cluster } = stage
  const names = (): string =>
    watcher
      .series('kafka_ha_config_risk', { risk: 'not_compacted' })
      .map(({ labels }) => labels['name'])
      .join()
  await stage.until('_schemas with cleanup.policy=delete is a risk', [watcher], 2, () => names() === '_schemas')
  const printed = async (): Promise<string | undefined> =>
    /kafka-configs\.sh ([^<]*cleanup\.policy=compact)/.exec(await watcher.text('/risks'))?.[1]
  await stage.until('the risks page has a command', [watcher], 3, async () => (await printed()) !== undefined)
  const distribution = await getDistribution(cluster.kafka)
  const tool = CONFIG_TOOLS.find((name) => hasClass(distribution, name)) ?? ''
  const { code, stderr } = await cluster.tool(tool, ((await printed()) ?? '').split(' '))
  stage.check(`the printed command succeeds ${code === 0 ? '' : stderr}`, code === 0)
  await stage.until('the printed command ends the risk', [watcher], 3, () => names() === '')
}
