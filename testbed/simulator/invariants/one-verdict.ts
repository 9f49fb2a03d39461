/** Invariant 3: the series, the status, `check` and the direct alerts agree on what is wrong. */
import type { Outputs } from '../outputs.ts'
import type { Moment, Objection } from './invariant.ts'

export function* seriesAgreeWithStatus({ outputs }: Moment): Iterable<Objection> {
  const { partitions, margin, quorums } = outputs.status
  const expected: (readonly [series: string, value: number | undefined])[] = [
    ['unavailable_partitions', partitions.unavailable],
    ['leaderless_partitions', partitions.leaderless],
    ['unreachable_isr_partitions', partitions.unreachableIsr],
    ['under_min_isr_partitions', partitions.underMinIsr],
    ['under_replicated_partitions', partitions.underReplicated],
    ['broker_failure_margin{guarantee="leader",scope="all"}', margin?.leader],
    ['broker_failure_margin{guarantee="acks_all",scope="all"}', margin?.acksAll],
  ]
  // docs/reference/metrics.md: this series is "absent instead of 0 while a leader's offsets cannot be read".
  if (partitions.stalled !== 0 || outputs.series.has('stalled_partitions'))
    expected.push(['stalled_partitions', partitions.stalled])
  for (const { kind, available } of quorums)
    expected.push([`quorum_available{kind="${kind}"}`, available === undefined ? undefined : Number(available)])
  for (const { id, state, degraded } of outputs.brokers) {
    expected.push([`broker_up{broker="${id}"}`, { up: 1, down: 0, unknown: undefined }[state]])
    if (degraded !== undefined) expected.push([`broker_degraded{broker="${id}",reason="${degraded}"}`, 1])
  }
  for (const [series, value] of expected) {
    const exported = outputs.series.get(series)
    if (exported !== value)
      yield [
        `${series.replace(/\{.*/, '')} differs from the status`,
        `${series} is ${exported}, the status has ${value}`,
      ]
  }
}

export function* levelAgreesWithCounts({ outputs }: Moment): Iterable<Objection> {
  const { level, partitions, quorums, summary } = outputs.status
  if (level !== 'ok') return
  for (const key of ['unavailable', 'stalled', 'underMinIsr'] as const)
    if ((partitions[key] ?? 0) > 0) yield [`the level is ok with ${key} partitions`, summary]
  if (quorums.some(({ available, decides }) => decides && available === false))
    yield ['the level is ok without a quorum', summary]
}

export function* firstLineIsShort({ outputs }: Moment): Iterable<Objection> {
  const { level, summary, brief } = outputs.status
  const line = `${level}: ${summary} ${brief.action}`.trim()
  if (line.split(' ').length > 45) yield ['the first line has over 45 words', line]
}

/** `check` adds risks and its own doubts, so it may be stricter. It is never milder, and has the same outages. */
export function* checkAgreesWithStatus({ outputs }: Moment): Iterable<Objection> {
  const { level, summary } = outputs.status
  const checked = outputs.exporter.check()
  if ((level === 'critical') !== (checked.level === 'critical') || (checked.level === 'ok' && level !== 'ok'))
    yield [`the status is ${level}, check is ${checked.level}`, `${summary} / ${checked.summary}`]
}

type Evidence = (outputs: Outputs, broker: string | undefined) => boolean

const brokerIn = ({ brokers }: Outputs, broker: string | undefined) => brokers.find(({ id }) => String(id) === broker)

/** What the status must show while an alert fires. */
const evidence: Readonly<Record<string, Evidence>> = {
  KafkaHaClusterUnreachable: ({ status }) => status.cluster.reachable === false,
  KafkaQuorumLost: ({ status }) => status.quorums.some(({ available }) => available === false),
  KafkaPartitionsLeaderless: ({ status }) => status.partitions.leaderless !== 0,
  KafkaPartitionLeadersUnreachable: ({ status }) => status.partitions.unreachableLeader !== 0,
  KafkaPartitionsUnderMinIsr: ({ status }) => status.partitions.underMinIsr !== 0,
  KafkaBrokerDown: (outputs, broker) => brokerIn(outputs, broker)?.state === 'down',
  KafkaBrokerDegraded: (outputs, broker) =>
    brokerIn(outputs, broker)?.degraded !== undefined ||
    outputs.status.findings.some(({ runbook }) => runbook === 'KafkaBrokerDegraded'),
}

/** The critical alerts of docs/alerts.md that mean "clients are affected, or failover no longer works". */
export const outageAlerts: readonly string[] = [
  'KafkaHaClusterUnreachable',
  'KafkaQuorumLost',
  'KafkaPartitionsLeaderless',
  'KafkaPartitionLeadersUnreachable',
  'KafkaAcksAllWritesStalled',
  'KafkaPartitionsUnderMinIsr',
  'KafkaControllerUnableToAct',
]

export function* alertsAgreeWithStatus({ outputs }: Moment): Iterable<Objection> {
  const { level, summary } = outputs.status
  for (const { name, labels } of outputs.exporter.alerts()) {
    if (evidence[name]?.(outputs, labels['broker']) === false)
      yield [`${name} fires, the status does not show it`, summary]
    // The level is about Kafka. A group's alert has a line of its own in the status.
    if (labels['consumergroup'] !== undefined) {
      if (outputs.status.groupAlerts === undefined) yield [`${name} fires, the status does not show it`, summary]
    } else if (level === 'ok' || (level === 'warning' && outageAlerts.includes(name)))
      yield [`${name} fires, the level is ${level}`, summary]
  }
}
