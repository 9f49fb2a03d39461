/** Checks a stage: compares /metrics with the output of Kafka's command-line tools, and with the stage's claims. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, TruthOffset, TruthPartition } from '../types.ts'
import { ofSecond, unmet } from './claims.ts'
import { seriesKey, type Metrics } from './exposition.ts'
import { TOPICS, type Check, type Moment, type Stage, type ExpectedPartition } from './scenario.ts'
import { usability } from './truth.ts'

/** A generous deadline that only ends a stage whose values never appear. */
const STAGE_DEADLINE_MS = 120_000
/** After this long without agreement, the tools run again. */
const SETTLE_MS = 8000

export interface ToolsOutput {
  readonly partitions: readonly TruthPartition[]
  /** The end offsets of the partitions of `topics`, except leaderless partitions. */
  readonly offsets: readonly TruthOffset[]
  readonly topics: readonly string[]
}

/** Runs Kafka's tools. GetOffsetShell blocks on an unresponsive leader, so topics with such a leader are skipped. */
async function runTools(
  cluster: Cluster,
  { truth }: Moment,
  expected: Readonly<Record<string, ExpectedPartition>>,
): Promise<ToolsOutput> {
  const isUsable = (topic: string): boolean =>
    [...truth.named]
      .filter(([key]) => key.startsWith(`${topic}/`))
      .every(([, { leader }]) => ['live', 'leaderless'].includes(usability(truth, leader)))
  const withOffsets = Object.entries(expected).flatMap(([key, { offset }]) =>
    offset === undefined ? [] : key.replace(/\/\d+$/, ''),
  )
  const topics = [...new Set([...TOPICS.map(({ name }) => name), ...withOffsets])].filter(isUsable)
  // From Kafka 3 on the tool takes a pattern, which saves a JVM for each further topic.
  const patterns = cluster.kafka.startsWith('2.') || topics.length === 0 ? topics : [topics.join('|')]
  const [partitions, ...offsets] = await Promise.all([
    cluster.describeTopics(),
    ...patterns.map((pattern) => cluster.getOffsets(pattern, -1)),
  ])
  return { partitions, offsets: offsets.flat(), topics }
}

/** Lists where Kafka itself differs from what the scenario expects. */
export function kafkaDiffers(
  expected: Readonly<Record<string, ExpectedPartition>>,
  { partitions, offsets }: ToolsOutput,
): string[] {
  return Object.entries(expected).flatMap(([key, { leader, isr, offset }]) => {
    const matchesKey = (entry: { readonly topic: string; readonly partition: number }): boolean =>
      `${entry.topic}/${entry.partition}` === key
    const described = partitions.find(matchesKey)
    if (described === undefined) return [`Kafka does not know ${key}`]
    const lines: string[] = []
    if (leader !== undefined && leader !== described.leader)
      lines.push(`leader ${described.leader}, expected ${leader}`)
    // Kafka 4 empties the ISR of a leaderless partition, and keeps its last member as an eligible leader replica.
    const isMoved = described.leader === -1 && described.isr.length === 0
    if (isr !== undefined && !isMoved && sorted(isr) !== sorted(described.isr))
      lines.push(`isr ${sorted(described.isr)}, expected ${sorted(isr)}`)
    const end = offsets.find(matchesKey)?.offset ?? 'none'
    if (offset !== undefined && offset !== end) lines.push(`offset ${end}, expected ${offset}`)
    return lines.map((line) => `Kafka's tools, ${key}: ${line}`)
  })
}

const sorted = (ids: readonly number[]): string => ids.toSorted((a, b) => a - b).join()

/** Lists the series that are missing or wrong, and the series for partitions that Kafka's tools do not list. */
export function metricsDiffer({ exposition }: Metrics, { partitions, offsets, topics }: ToolsOutput): string[] {
  const wanted = new Map<string, number>()
  const want = (family: string, { topic, partition }: { topic: string; partition: number }, value: number): unknown =>
    wanted.set(seriesKey(`kafka_topic_partition_${family}`, { topic, partition: String(partition) }), value)
  for (const entry of partitions) {
    want('leader', entry, entry.leader)
    want('replicas', entry, entry.replicas.length)
    want('in_sync_replica', entry, entry.isr.length)
  }
  for (const entry of offsets) want('current_offset', entry, entry.offset)
  // The tools print no offset for a leaderless partition. It may be held, and a stage's claims then give its value.
  for (const { topic, partition } of partitions.filter(({ leader }) => leader === -1)) {
    const key = seriesKey('kafka_topic_partition_current_offset', { topic, partition: String(partition) })
    const held = exposition.series.get(key)?.value
    const hasAge = exposition.series.has(seriesKey('kafka_ha_topic_held_age_seconds', { topic }))
    if (held !== undefined && hasAge) wanted.set(key, held)
  }
  const isCompared = (family: string, topic = ''): boolean =>
    /^kafka_topic_partition_(leader|replicas|in_sync_replica)$/.test(family) ||
    (family === 'kafka_topic_partition_current_offset' && topics.includes(topic))
  const shown = [...exposition.series].filter(([, { family, labels }]) => isCompared(family, labels['topic']))
  const keys = new Set([...wanted.keys(), ...shown.map(([key]) => key)])
  return [...keys].flatMap((key) => {
    const [actual, expected] = [exposition.series.get(key)?.value, wanted.get(key)]
    return actual === expected ? [] : [`${key} is ${actual ?? 'absent'}, Kafka's tools print ${expected ?? 'nothing'}`]
  })
}

/**
 * Retries until /metrics agrees or the deadline passes. The tools run again each time, because the cluster may have
 * changed.
 */
export async function checkStage(cluster: Cluster, stage: Stage, now: () => Moment): Promise<Check> {
  const began = now().at
  const done = (ok: boolean, lines: readonly string[]): Check => {
    return { kind: 'stage', name: stage.stage, ok, seconds: (now().at - began) / 1000, detail: lines.join('\n') }
  }
  let lines: string[] = []
  /** The mismatches of /metrics from the last attempt in which Kafka itself was as expected. */
  let wrong: string[] | undefined
  while (now().at < began + STAGE_DEADLINE_MS) {
    const isAnyBrokerUp = now().truth.brokers.size > 0
    const { kafkaTools = {} } = stage
    let output: ToolsOutput | undefined
    try {
      if (kafkaTools !== 'none' && isAnyBrokerUp) output = await runTools(cluster, now(), kafkaTools)
    } catch (error) {
      lines = [String(error)]
      continue
    }
    lines = output === undefined || kafkaTools === 'none' ? [] : kafkaDiffers(kafkaTools, output)
    if (lines.length > 0) continue
    const until = now().at + SETTLE_MS
    while (now().at < until) {
      lines = mismatches(stage, output, now())
      if (lines.length === 0) return done(true, [])
      await sleep(50)
    }
    wrong = lines
  }
  return wrong === undefined ? { ...done(false, lines), isSetup: true } : done(false, wrong)
}

function mismatches({ shows = {}, secondShows }: Stage, output: ToolsOutput | undefined, moment: Moment): string[] {
  const second = secondShows === undefined ? [] : unmet(secondShows, ofSecond(moment))
  const tools = output === undefined || moment.metrics === undefined ? [] : metricsDiffer(moment.metrics, output)
  return [...tools, ...unmet(shows, moment), ...second.map((line) => `second exporter: ${line}`)]
}
