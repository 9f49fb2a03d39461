/**
 * Checks that an alert resolves only when its condition is really false. The truth comes from the actions performed on
 * the servers, the brokers' metadata and the clients' results.
 */
import {
  eventsOf,
  holdsThroughout,
  impairmentAt,
  isBrokerUp,
  isSilent,
  latest,
  MAJORITY,
  streamsOf,
  wasStarved,
} from '../history.ts'
import { brokerProcess, brokersOf, hasOperations, votersOf, type Setup } from '../plan.ts'
import { COMMITS, type EventOf, type NightRecord, type PartitionView } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/** The exporter may not have detected a condition that is younger than this. Detecting a paused broker takes 5 s. */
const NOTICE_MS = 6_000

/** Whether the alert's condition was true from `from` to `until`. */
type Condition = (record: NightRecord, from: number, until: number, labels: Readonly<Record<string, string>>) => boolean

const always =
  (holds: (record: NightRecord, at: number, labels: Readonly<Record<string, string>>) => boolean): Condition =>
  (record, from, until, labels) =>
    holdsThroughout(record, from, until, (at) => holds(record, at, labels))

const somePartition = (holds: (partition: PartitionView, isDown: (id: number) => boolean) => boolean): Condition =>
  always((record, at) => {
    const isDown = (id: number): boolean => id >= 0 && isSilent(record, brokerProcess(id), at)
    return Object.values(latest(record, 'view', at)?.partitions ?? {}).some((partition) => holds(partition, isDown))
  })

const votersLeft = (record: NightRecord, at: number): number =>
  votersOf(record.plan.setup).filter((voter) => !isSilent(record, voter, at)).length

function alwaysFails(record: NightRecord, stream: string, from: number, until: number, error = ''): boolean {
  const attempts = record.attempts.filter(
    (attempt) => attempt.stream === stream && attempt.doneAt >= from && attempt.doneAt <= until,
  )
  return attempts.length > 1 && attempts.every((attempt) => attempt.error?.startsWith(error) === true)
}

const waitsForSilentFollower = somePartition(
  ({ leader, isr }, isDown) => leader >= 0 && !isDown(leader) && isr.some(isDown),
)

/** A leader appends records, and the writes still time out. */
const hasStalledWrites: Condition = (record, from, until) =>
  eventsOf(record, 'appended', from, until).some(({ partitions }) =>
    partitions.some((partition) => alwaysFails(record, partition, from, until, 'Timeout')),
  )

/** Whether the broker runs and is registered. Otherwise other alerts report it. */
const isRegistered = (record: NightRecord, broker: number, at: number): boolean =>
  isBrokerUp(record, broker, at) && latest(record, 'view', at)?.brokers.includes(broker) === true

function isDegraded(record: NightRecord, broker: number, at: number): boolean {
  const impairment = impairmentAt(record, at)
  // A slow broker, or one end of a blocked link, may or may not deserve the alert.
  if (impairment === undefined || impairment.type === 'slow' || impairment.type === 'link') return false
  return impairment.broker === broker && isRegistered(record, broker, at)
}

function isOutOfSync(record: NightRecord, broker: number, at: number): boolean {
  const partitions = Object.values(latest(record, 'view', at)?.partitions ?? {})
  const lags = partitions.some(
    ({ leader, replicas, isr }) => leader >= 0 && replicas.includes(broker) && !isr.includes(broker),
  )
  return lags && isRegistered(record, broker, at)
}

const conditions: Readonly<Record<string, Condition>> = {
  KafkaBrokerDown: always((record, at, labels) => isSilent(record, brokerProcess(Number(labels['broker'])), at)),
  KafkaHaClusterUnreachable: always((record, at) =>
    brokersOf(record.plan.setup).every((broker) => isSilent(record, broker, at)),
  ),
  KafkaQuorumLost: always((record, at) => votersLeft(record, at) < MAJORITY),
  KafkaQuorumNoFailureMargin: always((record, at) => votersLeft(record, at) === MAJORITY),
  KafkaControllerUnableToAct: always((record, at) => votersLeft(record, at) < MAJORITY),
  KafkaPartitionsLeaderless: somePartition(({ leader }) => leader < 0),
  KafkaPartitionLeadersUnreachable: somePartition(({ leader }, isDown) => isDown(leader)),
  KafkaAcksAllWritesStalled: (...window) => waitsForSilentFollower(...window) || hasStalledWrites(...window),
  KafkaBrokerDegraded: always((record, at, labels) => isDegraded(record, Number(labels['broker']), at)),
  // Without an impairment a replica that is out of sync catches up, which is no reason for this alert.
  KafkaPartitionsUnderReplicated: always(
    (record, at, labels) => impairmentAt(record, at) !== undefined && isOutOfSync(record, Number(labels['broker']), at),
  ),
  KafkaPartitionsUnderMinIsr: (record, from, until) =>
    streamsOf(record).some((stream) => alwaysFails(record, stream, from, until, 'NotEnoughReplicas')),
  KafkaConsumerGroupsStalled: (record, from, until) => alwaysFails(record, COMMITS, from, until),
}

/** The alerts whose resolution is checked. A night shortens their `--alert.wait`, so that they fire early. */
export const JUDGED_ALERTS: readonly string[] = Object.keys(conditions)

const WARNINGS = [
  'KafkaBrokerDown',
  'KafkaBrokerDegraded',
  'KafkaPartitionsUnderReplicated',
  'KafkaQuorumNoFailureMargin',
]

/** docs/runbooks.md: a removed broker is forgotten 10 s after it has left the metadata, which a calm poll sees in 5 s. */
export const WARNING_WAIT_SECONDS = 15

/** The `--alert.wait` of a judged alert. Planned work must raise no warning, which needs a wait that a user could set. */
export function waitSecondsOf(setup: Setup, alert: string): number {
  return hasOperations(setup) && WARNINGS.includes(alert) ? WARNING_WAIT_SECONDS : setup.alertWaitSeconds
}

export function judgeAlerts(record: NightRecord): Finding[] {
  return eventsOf(record, 'alert')
    .filter(({ status }) => status === 'resolved')
    .map((alert) => judgeResolved(record, alert))
}

function judgeResolved(record: NightRecord, { labels, receiver, at }: EventOf<'alert'>): Finding {
  const { held, violated, undecided } = about('alert resolves', at)
  const { alertname = '', broker } = labels
  const text = `${alertname}${broker === undefined ? '' : ` of broker ${broker}`} was resolved at the ${receiver}`
  const condition = conditions[alertname]
  if (condition === undefined) return undecided(`${text}; the night does not know its condition`)
  if (!condition(record, at - NOTICE_MS, at, labels)) return held(text)
  if (wasStarved(record, at - NOTICE_MS, at)) return undecided(`${text}; the machine was starved`)
  return violated(`${text}, while its condition had held for ${NOTICE_MS / 1_000} s or more`)
}
