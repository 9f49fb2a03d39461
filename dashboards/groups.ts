/** The dashboard for consumer groups: diagnoses, lag, stalled groups, lost records and open transactions. */
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard'
import { groupLabelVariable, page } from './frame.ts'
import { duration, graph, list, noneIsGood, redFromOne, verdict, type AnyPanel, type Texts } from './panels.ts'
import { maxOf, minOf, ofJob, on, over, select, sinceThen, worstOf } from './queries.ts'

const ofChosenTeam = ['name="team"', 'value=~"$team"'] as const

/** Keeps the groups of the chosen teams. Only "All" matches the absent label `no_team`, and so keeps the family's other groups. */
function ofTeam(family: string, vector: string): string {
  const groups = `${ofJob('kafka_ha_consumergroup_label', ...ofChosenTeam)} or ${ofJob(family, 'no_team=~"$team"')}`
  return `${vector}\nand ${on('consumergroup')} (${groups})`
}

const third = { width: 8, height: 8 }
const highest = (family: string, ...by: readonly string[]): string =>
  ofTeam(family, maxOf(family, 'consumergroup', ...by))
const lowest = (family: string): string => ofTeam(family, minOf(family, 'consumergroup'))
const age = highest('kafka_ha_consumergroup_lag_seconds')
const unread = over('sum', ['consumergroup'], highest('kafka_consumergroup_lag_sum', 'topic'))
const skipped = `(${highest('kafka_ha_consumergroup_skipped_records_total')}) > 0`
const members = lowest('kafka_consumergroup_members')
const stalled = maxOf('kafka_ha_stalled_consumergroups')
const blocked = maxOf('kafka_ha_blocked_consumergroups')
const overLimit = over('max', ['group_team'], select('kafka_ha_over_limit_consumergroups', 'group_team=~"$team"'))

export function groups(): Dashboard {
  return page({
    uid: 'kafka-ha-groups',
    title: 'Kafka: consumer groups',
    description: 'The diagnosis of each consumer group, its lag and limit, lost records and open transactions.',
    variables: [groupLabelVariable('team', 'Team')],
    rows: [
      { title: 'Which groups have a problem, and why?', panels: [...verdicts(), diagnoses(), all()] },
      { title: 'Since when?', panels: behind() },
      { title: 'Do groups lose records to retention?', isCollapsed: true, panels: [losses(), skips()] },
      { title: 'Do transactions block consumers?', isCollapsed: true, panels: [heldBack()] },
    ],
  })
}

function verdicts(): readonly AnyPanel[] {
  const small = { width: 6, height: 4 }
  return [
    verdict(
      {
        ...small,
        title: 'Groups over their limit',
        description:
          'Groups whose lag exceeds their limit (group.max-lag, group.limits), or that are expected and missing. Idle groups do not count. A group of several teams counts for each.',
        queries: [[over('sum', [], overLimit), '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Blocked groups, all teams',
        description:
          'Groups that Kafka holds up: they cannot commit, or they read a partition that is offline or stalled. The table below also has the groups that are behind for other reasons.',
        queries: [[blocked, '']],
      },
      { colours: noneIsGood },
    ),
    verdict(
      {
        ...small,
        title: 'Highest lag in time',
        description: 'Age of the oldest unconsumed record in any group, including groups without members.',
        queries: [[over('max', [], age), '']],
      },
      { unit: duration },
    ),
    verdict(
      {
        ...small,
        title: 'Groups without members',
        description: 'Groups with committed offsets but no members. This may be intended.',
        queries: [[over('sum', [], `(${members}) == bool 0`), '']],
      },
      {},
    ),
  ]
}

const levels: Texts = {
  '0': ['idle', 'text'],
  '1': ['ok', 'green'],
  '2': ['unknown', 'text'],
  '3': ['warning', 'orange'],
  '4': ['CRITICAL', 'red'],
}

function diagnoses(): AnyPanel {
  const family = 'kafka_ha_consumergroup_diagnosis'
  const diagnosis = ofTeam(family, worstOf(family, 'consumergroup', 'diagnosis', 'cause'))
  const teams = over('max', ['consumergroup', 'value'], select('kafka_ha_consumergroup_label', ...ofChosenTeam))
  return list({
    width: 24,
    height: 10,
    title: 'Diagnoses, the worst first',
    description:
      "The exporter's page /groups has the evidence and the next step. Cause: Kafka or a producer, if the exporter has evidence for that. An empty cause clears neither of them. Lag: age of the oldest unconsumed record. Limit: the strictest one among the group's topics. Skipped: all records that the exporter has seen the group skip.",
    emptyText: 'No group is known',
    labels: {
      consumergroup: { title: 'Group' },
      diagnosis: {
        title: 'Diagnosis',
        width: 145,
        texts: { waiting_for_kafka: ['waiting for Kafka', 'text'], _: [' ', 'text'] },
      },
      cause: { title: 'Cause', width: 95, texts: { kafka: ['Kafka', 'text'] } },
    },
    values: [
      [diagnosis, { title: 'Level', width: 90, texts: levels }],
      [age, { title: 'Lag', width: 115, unit: duration }],
      [lowest('kafka_ha_consumergroup_lag_limit_seconds'), { title: 'Limit', width: 100, unit: duration }],
      [skipped, { title: 'Skipped', width: 80, colours: redFromOne }],
      [teams, { title: 'Team', label: 'value', width: 110 }],
    ],
    sort: ['-Level', '-Lag'],
  })
}

const groupStates: Texts = {
  // Not green: the members of a Stable group may still be stuck.
  Stable: ['stable', 'text'],
  Empty: ['no members', 'orange'],
  Dead: ['gone', 'orange'],
  PreparingRebalance: ['rebalancing', 'orange'],
  CompletingRebalance: ['rebalancing', 'orange'],
}

function all(): AnyPanel {
  const stalledSince = lowest('kafka_ha_consumergroup_stalled_since_timestamp_seconds')
  // Held offsets are left out of the commit rate: they stay constant even while the group commits unobserved.
  const isHeld = `ignoring (topic) ${ofJob('kafka_ha_consumergroup_held_age_seconds')}`
  const committed = `deriv(${select('kafka_consumergroup_current_offset_sum')}[$__rate_interval]) unless ${isHeld}`
  const reads = over('sum', ['consumergroup'], over('max', ['consumergroup', 'topic'], committed))
  const lag = 'kafka_consumergroup_lag_sum'
  return list({
    width: 24,
    height: 9,
    title: 'Records and members, stalled groups first',
    description:
      'A stalled group recovers by itself when its coordinator is back; until then its lag counts from its last known commit. Records per second: the commit rate, shown while the group has lag.',
    emptyText: 'No group is known',
    labels: { consumergroup: { title: 'Group' } },
    values: [
      [sinceThen(`(${stalledSince})`), { title: 'Stalled for', width: 120, unit: duration, colours: [['red', 0]] }],
      [unread, { title: 'Lag in records', width: 130 }],
      [lowest('kafka_ha_consumergroup_lag_limit_records'), { title: 'Limit', width: 90 }],
      [
        ofTeam(lag, `clamp_min(${reads}, 0)\nand ${on('consumergroup')} ${ofJob(lag)} > 0`),
        { title: 'Records per second', width: 160, decimals: 1, texts: { '0': ['nothing', 'orange'] } },
      ],
      [
        highest('kafka_ha_consumergroup_state', 'state'),
        { title: 'State', label: 'state', width: 110, texts: groupStates },
      ],
      [members, { title: 'Members', width: 90 }],
    ],
    sort: ['-Stalled for', '-Lag in records'],
  })
}

function behind(): readonly AnyPanel[] {
  return [
    graph({
      ...third,
      title: 'Blocked groups, all teams',
      description: 'Groups that Kafka holds up. The stalled ones among them can neither commit nor rebalance.',
      queries: [
        [blocked, 'blocked'],
        [stalled, 'stalled'],
      ],
    }),
    graph(
      {
        ...third,
        title: 'Consumer lag in time',
        description: 'The 10 groups with the highest lag. A gap means that the offsets could not be read.',
        emptyText: 'No group is known',
        queries: [[`topk(10, ${age})`, '{{consumergroup}}']],
      },
      { unit: duration },
    ),
    graph({
      ...third,
      title: 'Consumer lag in records',
      description:
        'The 10 groups with the highest lag. Lag is held in a failover. A gap means that the offsets could not be read for 2 minutes.',
      emptyText: 'No group is known',
      queries: [[`topk(10, ${unread})`, '{{consumergroup}}']],
    }),
  ]
}

function losses(): AnyPanel {
  const of = ['topic', 'partition'] as const
  // The ratio says nothing about a partition that has never deleted records, or that retains only a few.
  const isDeletedFrom = `${ofJob('kafka_topic_partition_current_offset')} - (${ofJob('kafka_topic_partition_oldest_offset')} > 0) >= 1000`
  return list({
    width: 24,
    height: 6,
    title: 'Records lost or about to be lost to retention',
    description:
      'Lost: records deleted before the group had read them. Retention used (experimental): at 100 %, the next deletion loses records. Shown above 50 %.',
    emptyText: 'No group is known to lose records',
    labels: {
      consumergroup: { title: 'Group' },
      topic: { title: 'Topic' },
      partition: { title: 'Partition', width: 90 },
    },
    values: [
      [highest('kafka_ha_consumergroup_lost_records', ...of), { title: 'Lost', width: 110, colours: redFromOne }],
      [
        `(${highest('kafka_ha_consumergroup_retention_used_ratio', ...of)}) > 0.5\nand ${on(...of)} ${isDeletedFrom}`,
        { title: 'Retention used', width: 130, unit: 'percentunit', decimals: 0 },
      ],
    ],
    sort: ['-Lost', '-Retention used'],
  })
}

function skips(): AnyPanel {
  return graph({
    width: 24,
    height: 6,
    title: 'Skipped records, running total',
    description:
      'The 10 groups that have skipped the most records. A line begins or rises when its group skips records.',
    emptyText: 'No group is known to have skipped records',
    queries: [[`topk(10, ${skipped})`, '{{consumergroup}}']],
  })
}

function heldBack(): AnyPanel {
  const of = ['topic', 'partition', 'producer_id', 'transactional_id'] as const
  return list({
    width: 24,
    height: 6,
    title: 'Partitions blocked by an open transaction, all teams',
    description:
      'Partitions in which read_committed consumers have been blocked for over a minute. Most transactions complete by themselves. A hanging transaction must be aborted: the alert KafkaTransactionHanging has the command.',
    emptyText: 'No partition is known to be blocked',
    labels: {
      topic: { title: 'Topic' },
      partition: { title: 'Partition', width: 90 },
      transactional_id: { title: 'Transaction' },
      producer_id: { title: 'Producer', width: 110 },
    },
    values: [
      [maxOf('kafka_ha_held_back_records', ...of), { title: 'Blocked records', width: 150 }],
      [
        `${maxOf('kafka_ha_hanging_transaction_start_offset', ...of)} >= bool 0`,
        { title: 'Hanging', width: 90, texts: { '1': ['yes', 'red'] } },
      ],
    ],
    sort: ['-Hanging', '-Blocked records'],
  })
}
