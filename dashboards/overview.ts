/** The overview dashboard, for the first minute of an incident: whether Kafka is serving, what to do first, and what changed. */
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard'
import { brokerVerdicts } from '../src/outputs/metrics/summaries.ts'
import { verdicts as allVerdicts, type Verdict } from '../src/answers/status/verdict.ts'
import { page } from './frame.ts'
import {
  clusterTitles,
  duration,
  graph,
  grey,
  list,
  margin,
  noneIsGood,
  redFromOne,
  states,
  total,
  upOrDown,
  verdict,
  type AnyPanel,
  type Columns,
  type Texts,
  type Tile,
} from './panels.ts'
import { maxOf, minOf, notCurrent, ofJob, on, over, scraped, select, untilThen, worstOf } from './queries.ts'
import { quorumTile } from './quorum-tile.ts'
import { nextSteps } from './steps.ts'

export function overview(): Dashboard {
  return page({
    uid: 'kafka-ha-overview',
    title: 'Kafka: is it up, and can it take a hit?',
    description: 'The cluster at a glance: what is down, what to do first, and what changed.',
    rows: [
      {
        panels: [
          serving(),
          exporters(),
          ...partitionTiles(),
          ...clusterTiles(),
          nextSteps(),
          brokers(),
          whichTopics(),
          whatChanged(),
          alerts(),
        ],
      },
    ],
  })
}

const verdictTexts: Readonly<Record<Verdict, Texts[string]>> = {
  serving: ['SERVING', 'green'],
  writes_not_checked: ['Up, writes not checked', 'text'],
  maintenance: ['Serving, in maintenance', 'blue'],
  warning: ['Serving, degraded', 'orange'],
  records_lost: ['RECORDS LOST', 'red'],
  critical: ['CLIENTS AFFECTED', 'red'],
  no_failover: ['NO FAILOVER', 'red'],
  groups_stalled: ['GROUPS STALLED', 'red'],
  writes_stalled: ['WRITES STALLED', 'red'],
  writes_rejected: ['WRITES REJECTED', 'red'],
  partly_down: ['PARTLY DOWN', 'red'],
  no_broker_responds: ['NO BROKER RESPONDS', 'red'],
}
const partlyDown = allVerdicts.indexOf('partly_down')
/** The text and colour for each value of `verdictNow`. */
export const serves: Texts = {
  ...Object.fromEntries(allVerdicts.map((name, value) => [value, verdictTexts[name]])),
  [partlyDown + 0.5]: ['NO TOPIC WRITABLE', 'red'],
}

const brokerTexts: Readonly<Record<(typeof brokerVerdicts)[number], Texts[string]>> = {
  up: ['up', 'green'],
  maintenance: ['planned', 'blue'],
  degraded: ['degraded', 'orange'],
  down: ['DOWN', 'red'],
}
/** The text and colour for each value of `kafka_ha_broker_verdict`. */
export const brokerStates: Texts = Object.fromEntries(brokerVerdicts.map((name, value) => [value, brokerTexts[name]]))
export const brokerState = maxOf('kafka_ha_broker_verdict', 'broker')

/**
 * `kafka_ha_verdict`, plus a half if "partly down" would understate the outage. The gauge itself has no value for that,
 * because the dashboards of earlier releases would show it as a bare number.
 */
export const verdictNow = over(
  'max',
  [],
  `(${select('kafka_ha_verdict')} == ${partlyDown}) + 0.5 * ${select('kafka_ha_no_topic_writable')}\nor ${select('kafka_ha_verdict')}`,
)
export const unavailablePartitions = maxOf('kafka_ha_unavailable_partitions')
export const brokersDown = maxOf('kafka_ha_down_brokers')
const stalledWrites = maxOf('kafka_ha_stalled_write_partitions')
const hasQuorum = minOf('kafka_ha_quorum_available', 'kind')
const whileCurrent = (family: string): string => `${select(family)} unless ${ofJob('kafka_ha_metadata_current')} == 0`
/**
 * A count from Kafka's metadata, or `notCurrent` while the metadata is frozen, because frozen metadata would still give
 * 0.
 */
const ofMetadata = (family: string): string =>
  over('max', [], `${whileCurrent(family)}\nor ${notCurrent} + (${select('kafka_ha_metadata_current')} == 0)`)
const ifFrozen: Texts = { [notCurrent]: ['not current', grey] }
const underMinIsr = over('max', [], whileCurrent('kafka_ha_under_min_isr_partitions'))
const spare = select('kafka_ha_broker_failure_margin', 'scope="all"')
/**
 * How many broker failures the cluster tolerates. A positive margin is shown only while min ISR is known: otherwise it
 * covers only leaders and not writes, and would promise too much.
 */
export const failureMargin = over(
  'min',
  [],
  `${spare} <= 0\nor ${spare} and ${on('instance')} ${ofJob('kafka_ha_under_min_isr_partitions')}`,
)

/** The tiles stand in four columns of width 5, and one of this width. */
const lastColumn = 4

function serving(): AnyPanel {
  return verdict(
    {
      width: 24 - lastColumn,
      height: 4,
      title: 'Is Kafka serving?',
      description:
        'The worst verdict of the selected exporters, as on their status pages. Partly down: some partitions are unavailable. No topic writable: in addition, none of your topics takes writes with acks=all. Records lost: within the last hour. Writes not checked: the metadata is healthy, but a stall would go unnoticed. Not known: no exporter responds, or it lacks the facts.',
      emptyText: 'NOT KNOWN',
      queries: [[verdictNow, '']],
    },
    { texts: serves },
  )
}

function partitionTiles(): readonly AnyPanel[] {
  const small = { width: 5, height: 3 }
  return [
    verdict(
      {
        ...small,
        title: 'Unavailable',
        description:
          'Partitions that are offline, or whose leader is unreachable. Clients can neither read nor write them.',
        more: 'kafka-ha-brokers',
        queries: [[unavailablePartitions, '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Leaderless',
        description:
          'Offline partitions: Kafka reports no leader. Not current: Kafka still lists a dead broker, or nothing fails over.',
        more: 'kafka-ha-brokers',
        queries: [[ofMetadata('kafka_ha_leaderless_partitions'), '']],
      },
      { texts: ifFrozen, colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Under min ISR',
        description: 'Partitions with fewer in-sync replicas than min.insync.replicas. They reject acks=all writes.',
        more: 'kafka-ha-brokers',
        queries: [[ofMetadata('kafka_ha_under_min_isr_partitions'), '']],
      },
      { texts: ifFrozen, colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Without writes',
        description:
          'Partitions that take no acks=all writes: they are unavailable or under min ISR, or their writes are stalled.',
        more: 'kafka-ha-brokers',
        queries: [[maxOf('kafka_ha_unwritable_partitions'), '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        width: lastColumn,
        title: 'Under-replicated',
        description:
          'Partitions with replicas outside the ISR. Not current: Kafka still lists a dead broker, or nothing fails over.',
        more: 'kafka-ha-brokers',
        queries: [[ofMetadata('kafka_ha_under_replicated_partitions'), '']],
      },
      {
        texts: ifFrozen,
        colours: [
          ['green', 0],
          ['orange', 1],
        ],
      },
    ),
  ]
}

function clusterTiles(): readonly AnyPanel[] {
  const small = { width: 5, height: 3 }
  return [
    verdict(
      {
        ...small,
        title: 'Blocked groups',
        description:
          'Consumer groups that Kafka holds up: they cannot commit, or they read a partition that is offline or stalled.',
        more: 'kafka-ha-groups',
        queries: [[maxOf('kafka_ha_blocked_consumergroups'), '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Brokers down',
        description: 'Expected brokers that an exporter cannot reach.',
        more: 'kafka-ha-brokers',
        queries: [[brokersDown, '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Broker margin',
        description:
          'Broker failures tolerated in the worst case, with every partition online and accepting acks=all writes. A partition with one replica tolerates none.',
        more: 'kafka-ha-brokers',
        queries: [[failureMargin, '']],
      },
      { texts: margin, colours: [['green', 0]] },
    ),
    quorumTile({ ...small, more: 'kafka-ha-quorum' }),
    controller({ ...small, width: lastColumn, more: 'kafka-ha-quorum' }),
  ]
}

export function controller(place: Pick<Tile, 'width' | 'height' | 'more'>): AnyPanel {
  return verdict(
    {
      ...place,
      title: 'Controller',
      description:
        'Down: no controller responds, its quorum is lost, or leader elections are overdue. Nothing fails over then: do not restart brokers.',
      queries: [[minOf('kafka_ha_controller_up'), '']],
    },
    { texts: upOrDown },
  )
}

function exporters(): AnyPanel {
  return total(
    {
      width: lastColumn,
      height: 4,
      title: 'Exporters',
      description: 'Whether Prometheus can scrape all selected exporters that are still among its targets.',
      more: 'kafka-ha-exporter',
      queries: [[`min(${scraped})`, '']],
    },
    { texts: upOrDown },
  )
}

function brokers(): AnyPanel {
  return list({
    width: 14,
    height: 7,
    title: 'Brokers',
    description:
      'Session expires in: the time until ZooKeeper expires the session of a broker that is down, and the failover begins. The broker cannot start again before then.',
    emptyText: 'No broker is known',
    more: 'kafka-ha-brokers',
    labels: { broker: { title: 'Broker', width: 70 } },
    values: whyDown(),
    sort: downFirst,
  })
}

const reasons: Texts = {
  refused: ['connection refused', 'red'],
  closed: ['closes connections', 'red'],
  timeout: ['timeout', 'red'],
  no_route: ['no route to host', 'red'],
  hung: ['hung', 'red'],
  tls: ['TLS fails', 'red'],
  auth: ['authentication fails', 'red'],
  protocol: ['not a Kafka port', 'red'],
  not_replicating: ['does not replicate', 'orange'],
  not_fetched_from: ['no follower fetches', 'orange'],
  isolated: ['cut off from brokers', 'orange'],
  not_writing: ['does not write', 'orange'],
  slow: ['slow', 'orange'],
  isr_flapping: ['ISR flapping', 'orange'],
}
const expiry = untilThen(maxOf('kafka_ha_broker_session_expiry_timestamp_seconds', 'broker'))
/** Shown only for brokers that are down, because a healthy broker keeps renewing its session. */
export const sessionExpiresIn = `clamp_min(${expiry}, 0) and ${on('broker')} ${select('kafka_ha_broker_up')} == 0`

function whatChanged(): AnyPanel {
  const downIf = (isFaulty: string): string => `${brokerVerdicts.indexOf('down')} * (${isFaulty})`
  return states(
    {
      width: 14,
      height: 9,
      title: 'Availability timeline',
      description: 'Red: down. Orange: degraded. Blue: maintenance. A gap means unknown. Vertical lines are alerts.',
      more: 'kafka-ha-quorum',
      queries: [
        [brokerState, 'broker {{broker}}'],
        [downIf(`${minOf('kafka_ha_controller_up')} == bool 0`), 'controller'],
        [downIf(`${hasQuorum} == bool 0`), '{{kind}} quorum'],
        [downIf(`${unavailablePartitions} > bool 0`), 'partitions available'],
        [downIf(`${underMinIsr} > bool 0`), 'min ISR met'],
        [downIf(`${stalledWrites} > bool 0`), 'no write stall'],
      ],
    },
    brokerStates,
  )
}

function whichTopics(): AnyPanel {
  const unhealthy = over(
    'max',
    ['topic', 'partition', 'state'],
    select('kafka_ha_partition_unhealthy_since_timestamp_seconds'),
  )
  return list({
    width: 10,
    height: 7,
    title: 'Affected topics',
    description: 'Unhealthy partitions by topic and state. The link leads to the individual partitions.',
    emptyText: 'No partition is known to be unhealthy',
    more: 'kafka-ha-brokers',
    labels: { topic: { title: 'Topic' }, state: { title: 'State', width: 150, texts: partitionStates } },
    values: [[over('count', ['topic', 'state'], unhealthy), { title: 'Count', width: 65 }]],
    // Sorting by state puts the worst state first, because `leaderless` is first in the alphabet.
    sort: ['State', '-Count'],
  })
}

export const partitionStates: Texts = {
  leaderless: ['no leader', 'red'],
  unreachable_leader: ['leader unreachable', 'red'],
  under_min_isr: ['under min ISR', 'red'],
}

export function alerts(size = { width: 10, height: 9 }): AnyPanel {
  // Not filtered by cluster, so that a user who looks at a healthy cluster still notices another cluster's alerts.
  const everywhere = over('count', ['alertname', 'severity'], 'ALERTS{alertname=~"Kafka.+", alertstate="firing"}')
  return list({
    ...size,
    title: 'Alerts in all clusters',
    description:
      'Firing alerts, including those of clusters that are not selected. Some alerts resolve minutes after their cause.',
    emptyText: 'No alert is known to fire',
    labels: { alertname: { title: 'Alert' }, severity: { title: 'Severity', width: 90, texts: severities } },
    values: [[everywhere, undefined]],
    sort: ['Severity', 'Alert'],
  })
}

const severities: Texts = { critical: ['critical', 'red'], warning: ['warning', 'orange'], info: ['info', 'text'] }

export const unhealthyOverTime = (): AnyPanel =>
  graph({
    width: 12,
    height: 8,
    title: 'Unhealthy partitions over time',
    description: 'Partitions with client impact, by state.',
    queries: [
      [maxOf('kafka_ha_leaderless_partitions'), 'no leader'],
      [maxOf('kafka_ha_unreachable_leader_partitions'), 'leader unreachable'],
      [maxOf('kafka_ha_under_min_isr_partitions'), 'under min ISR'],
      [stalledWrites, 'writes stalled'],
    ],
  })

/** Columns for a table of brokers: the state, why it is down or degraded, when its session expires, and how many partitions wait for it. */
export function whyDown(): Columns {
  return [
    [brokerState, { title: 'State', width: 80, texts: brokerStates }],
    [
      worstOf('kafka_ha_broker_verdict', 'broker', 'reason'),
      { title: 'Reason', label: 'reason', width: 150, texts: reasons },
    ],
    [sessionExpiresIn, { title: 'Session expires in', width: 145, unit: duration }],
    [
      maxOf('kafka_ha_broker_awaited_partitions', 'broker'),
      { title: 'Partitions waiting', width: 160, colours: redFromOne },
    ],
  ]
}

/** Sorts brokers that are down to the top, and keeps each cluster's brokers together. */
export const downFirst = ['-State', '-Partitions waiting', ...clusterTitles, 'Broker'] as const
