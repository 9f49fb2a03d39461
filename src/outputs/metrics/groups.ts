/** Consumer group families: committed offsets, consumer lag, lost records and members. */
import type { Commits, Group, GroupLayout } from '../../model/facts/groups.ts'
import type { Layout } from '../../model/facts/topology.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { State } from '../../engine/store.ts'
import {
  assignedPartitions,
  currentCommits,
  currentGroups,
  lagSeconds,
  retentionUsed,
} from '../../engine/questions/groups/commits.ts'
import { groupHeldSeconds, groupMembers, groupOffsets, type GroupOffsets } from '../../engine/questions/held-values.ts'
import {
  aggregation,
  bounded,
  columnGauge,
  firstOf,
  gauge,
  heldHelp,
  series,
  maxSeries,
  perKey,
  scalarGauge,
  type Bounded,
  type Columns,
  type Omitting,
  type Family,
  type Row,
  type Worst,
} from './family.ts'
import { groupVerdictFamilies } from './group-verdicts.ts'
import { labelText } from './label-text.ts'
import { LabelColumn } from './labels.ts'
import { smallest } from './partitions.ts'

/** Whether lag is exported for every partition, or only for the worst partition of each topic or group. */
export type Granularity = 'partition' | 'topic' | 'group'

const ofPartition = ['consumergroup', 'topic', 'partition'] as const
const ofTopic = ['consumergroup', 'topic'] as const

/** Each member series adds about 200 bytes to the exposition. */
const maxMembers = 10_000

interface GroupFamilies {
  /** kafka_exporter's families first, then this exporter's. */
  readonly families: readonly Family[]
  /** The families that may omit series. */
  readonly bounded: readonly Omitting[]
}

export function groupFamilies(granularity: Granularity, wantsTopic: (topic: string) => boolean): GroupFamilies {
  const perPartition = (name: string, help: string, value: CommitValue): Family =>
    columnGauge(name, `${help} ${aggregation.max}`, ofPartition, (state) => partitionColumns(state, value, granularity))
  const perGroup = (name: string, help: string, labels: readonly string[], row: (group: Group) => Row | undefined) =>
    gauge(name, `${help} ${aggregation.max}`, labels, (state) =>
      currentGroups(state).flatMap((group) => row(group) ?? []),
    )

  const lost = bounded(
    'kafka_ha_consumergroup_lost_records',
    `Records deleted before the group had read them, excluding aborted ones (largest ${maxSeries}). ${aggregation.max}`,
    ofPartition,
    lostRecords,
  )
  const member = bounded(
    'kafka_ha_consumergroup_member',
    `1 if the partition is assigned to this member. Needs --group.members (at most ${maxMembers}). ${aggregation.max}`,
    [...ofPartition, 'client_id', 'host'],
    (state) => memberRows(currentGroups(state), wantsTopic),
  )
  const stalledSince = bounded(
    'kafka_ha_consumergroup_stalled_since_timestamp_seconds',
    `Unix time since which the group's partition of __consumer_offsets has accepted no writes (oldest ${maxSeries}). ${aggregation.none}`,
    ['consumergroup', 'offsets_partition'],
    ({ judgement: { stalledGroups = [] } }) =>
      firstOf(stalledGroups, ({ id, offsetsPartition, since }) =>
        series({ consumergroup: id, offsets_partition: offsetsPartition }, since / 1_000),
      ),
  )
  // While the groups are unknown, the number of omitted series is unknown too.
  const omitting = [lost, member, stalledSince].map(({ family, omitted }: Bounded) => ({
    family,
    omitted: (state: State) => (state.view.groups === undefined ? undefined : omitted(state)),
  }))
  const commits = {
    family: { name: 'kafka_consumergroup_current_offset' },
    omitted: ({ view }: State) => view.groups?.value.omitted,
  }
  return {
    bounded: [commits, ...omitting],
    families: [
      ...heldFamilies(granularity, wantsTopic),
      perGroup(
        'kafka_ha_consumergroup_state',
        "1 for the group's state as Kafka reports it, such as Stable, Empty or PreparingRebalance.",
        ['consumergroup', 'state'],
        ({ id, state }) => (state === undefined ? undefined : series({ consumergroup: id, state }, 1)),
      ),
      perPartition(
        'kafka_ha_consumergroup_lag_seconds',
        'Consumer lag in time: the age of the oldest unconsumed record at the last poll, or 0 without lag.',
        (commits, row, state) => rounded(lagSeconds(commits, row, state), 1e3),
      ),
      perPartition(
        'kafka_ha_consumergroup_retention_used_ratio',
        'Experimental estimate: lag as a share of the retained records. At 1, the next deletion loses records. Absent with unlimited retention.',
        (commits, row, state) => rounded(retentionUsed(commits, row, state), 1e6),
      ),
      scalarGauge(
        'kafka_ha_stalled_consumergroups',
        `Groups that can neither commit nor rebalance, because their partition of __consumer_offsets accepts no writes. ${aggregation.min}`,
        ({ judgement }) => judgement.stalledGroups?.length,
      ),
      perPartition(
        'kafka_ha_consumergroup_uncommitted_records',
        'Records in an assigned partition that has no committed offset.',
        ({ committed, end, start }, row) => {
          const kept = (end[row] ?? Number.NaN) - (start[row] ?? Number.NaN)
          return Number.isNaN(committed[row]) && kept > 0 ? kept : Number.NaN
        },
      ),
      columnGauge(
        'kafka_ha_consumergroup_assigned_partitions',
        `Partitions of the topic that are assigned to the group's members. 0: the group has members, but has abandoned the topic. ${aggregation.max}`,
        ofTopic,
        assignedColumns,
      ),
      lost.family,
      member.family,
      stalledSince.family,
      ...groupVerdictFamilies,
    ],
  }
}

/** kafka_exporter's families, which keep their last values during an outage, and the age of those values. */
function heldFamilies(granularity: Granularity, wantsTopic: (topic: string) => boolean): readonly Family[] {
  const family = (name: string, help: string, labels: readonly string[], columns: (offsets: GroupOffsets) => Columns) =>
    columnGauge(name, `${help} ${heldHelp} ${aggregation.max}`, labels, (state) => {
      const offsets = groupOffsets(state)
      return offsets && columns(ofWantedTopics(offsets, wantsTopic))
    })
  const perPartition = [
    family('kafka_consumergroup_current_offset', 'Offset that the group committed.', ofPartition, (offsets) => ({
      labels: labelsOf(offsets.layout),
      value: offsets.committed,
    })),
    family(
      'kafka_consumergroup_lag',
      'Consumer lag in records. Negative if the log was truncated below the committed offset.',
      ofPartition,
      (offsets) => ({ labels: labelsOf(offsets.layout), value: offsets.lag }),
    ),
  ]
  return [
    ...(granularity === 'partition' ? perPartition : []),
    family(
      'kafka_consumergroup_current_offset_sum',
      'Sum of the offsets that the group committed.',
      ofTopic,
      (offsets) => sumColumns(offsets, offsets.committed),
    ),
    family('kafka_consumergroup_lag_sum', 'Consumer lag in records, summed over the topic.', ofTopic, (offsets) =>
      sumColumns(offsets, (row) => Math.max(0, offsets.lag(row))),
    ),
    gauge(
      'kafka_consumergroup_members',
      `Members of the group. ${heldHelp} ${aggregation.max}`,
      ['consumergroup'],
      (state) =>
        groupMembers(state).flatMap(({ id, members }) =>
          members === undefined ? [] : series({ consumergroup: id }, members),
        ),
    ),
    gauge(
      'kafka_ha_consumergroup_held_age_seconds',
      `Time since the oldest held offset, lag or member count of the group was read. Absent if none is held. ${aggregation.none}`,
      ['consumergroup'],
      (state) => perKey('consumergroup', groupHeldSeconds(state), (seconds) => seconds),
    ),
    columnGauge(
      'kafka_ha_consumergroup_lag_sum_incomplete',
      `1 if kafka_consumergroup_lag_sum is a lower bound, because it lacks a partition. Absent otherwise. ${aggregation.none}`,
      ofTopic,
      (state) => {
        const offsets = groupOffsets(state)
        return offsets && incompleteColumns(ofWantedTopics(offsets, wantsTopic))
      },
    ),
  ]
}

/**
 * Hides the offsets of topics that the filter excludes. The source applies the filter too, but a reload may have
 * changed it since a held offset was read.
 */
function ofWantedTopics(offsets: GroupOffsets, wantsTopic: (topic: string) => boolean): GroupOffsets {
  const { partitions, partitionOf } = offsets.layout
  const unwanted = unwantedTopics(offsets.layout, wantsTopic)
  if (unwanted.size === 0) return offsets
  const ifWanted = (value: (row: number) => number) => (row: number) =>
    unwanted.has(partitions.topicOf[partitionOf[row] ?? -1] ?? -1) ? Number.NaN : value(row)
  return { ...offsets, committed: ifWanted(offsets.committed), lag: ifWanted(offsets.lag) }
}

/** The indexes of the topics that have rows although the filter excludes them. */
const unwantedTopics = memoize(({ partitions, partitionOf }: GroupLayout, wantsTopic: (topic: string) => boolean) => {
  const topics = new Set(partitionOf.map((partition) => partitions.topicOf[partition] ?? -1))
  return new Set([...topics].filter((topic) => !wantsTopic(partitions.topics[topic]?.name ?? '')))
})

/** Computes a family's value for one committed offset (one group in one partition). NaN means no series. */
type CommitValue = (commits: Commits, row: number, state: State) => number

/**
 * Rounds an estimate to multiples of `1 / scale`. Its further digits are noise, but with a series for each committed
 * offset they are slow to print, and gzip cannot compress them.
 */
function rounded(value: number, scale: number): number {
  return Math.round(value * scale) / scale
}

function topicAt({ topics, topicOf }: Layout, partition = -1): string {
  return topics[topicOf[partition] ?? -1]?.name ?? ''
}

// Building label text is most of the cost of a scrape, so it is memoized for as long as the same groups commit in the
// same partitions.

const labelsOf = memoize(({ ids, groupOf, partitionOf, partitions }: GroupLayout): LabelColumn => {
  return new LabelColumn(groupOf.length, (row) => {
    const partition = partitionOf[row] ?? -1
    return labelText({
      consumergroup: ids[groupOf[row] ?? -1] ?? '',
      topic: topicAt(partitions, partition),
      partition: partitions.partition[partition] ?? -1,
    })
  })
})

/**
 * Splits the committed offsets by (group, topic) pair. Pair p covers the indexes from `starts[p]` up to, but not
 * including, `starts[p + 1]`.
 */
const pairsOf = memoize(({ ids, groupOf, partitionOf, partitions }: GroupLayout) => {
  const topicOf = (row: number): number => partitions.topicOf[partitionOf[row] ?? -1] ?? -1
  const starts: number[] = []
  for (let row = 0; row < groupOf.length; row++) {
    if (row === 0 || groupOf[row] !== groupOf[row - 1] || topicOf(row) !== topicOf(row - 1)) starts.push(row)
  }
  const labels = new LabelColumn(starts.length, (pair) => {
    const row = starts[pair] ?? -1
    return labelText({ consumergroup: ids[groupOf[row] ?? -1] ?? '', topic: topicAt(partitions, partitionOf[row]) })
  })
  return { starts: Int32Array.from([...starts, groupOf.length]), labels }
})

function partitionColumns(state: State, value: CommitValue, granularity: Granularity): Columns | undefined {
  const current = currentCommits(state)
  if (current === undefined) return undefined
  const { commits, isValid } = current
  const known = (row: number): number => (isValid(row) ? value(commits, row, state) : Number.NaN)
  const labels = labelsOf(commits.layout)
  if (granularity === 'partition') return { labels, value: known }
  const shown = worstOf(commits.layout, known, granularity)
  return { labels, value: (row) => (shown[row] === 1 ? known(row) : Number.NaN) }
}

/** Sums the known values of the partitions that have a commit, as kafka_exporter does. Absent if none is known. */
function sumColumns({ layout, committed }: GroupOffsets, value: (row: number) => number): Columns {
  const { starts, labels } = pairsOf(layout)
  return {
    labels,
    value: (pair) => {
      let sum: number | undefined
      for (let row = starts[pair] ?? 0; row < (starts[pair + 1] ?? 0); row++) {
        const term = value(row)
        if (!Number.isNaN(committed(row) + term)) sum = (sum ?? 0) + term
      }
      return sum ?? Number.NaN
    },
  }
}

function incompleteColumns(offsets: GroupOffsets): Columns | undefined {
  const { isIncomplete } = offsets
  if (isIncomplete === undefined) return undefined
  const { labels, value } = sumColumns(offsets, (row) => (isIncomplete(row) ? 1 : Number.NaN))
  return { labels, value: (pair) => Math.sign(value(pair)) }
}

function lostRecords(state: State): Worst {
  const known = currentCommits(state)
  if (known === undefined) return { rows: [], omitted: 0 }
  const { commits, isValid } = known
  const { worst, omitted } = lostOf(commits)
  const { text } = labelsOf(commits.layout)
  const rows = worst.filter(({ row }) => isValid(row)).map(({ row, value }) => ({ labels: text(row) ?? '', value }))
  return { rows, omitted }
}

/**
 * The number of assigned partitions for each consumer group and topic. A group whose assignment is unknown has no
 * series.
 */
function assignedColumns(state: State): Columns | undefined {
  const commits = currentCommits(state)?.commits
  if (commits === undefined) return undefined
  const { starts, labels } = pairsOf(commits.layout)
  return { labels, value: (pair) => assignedPartitions(commits, starts[pair] ?? -1, state) }
}

function memberRows(groups: readonly Group[], wantsTopic: (topic: string) => boolean): Worst {
  // Deduplicate series by their labels, because two members of a share group may read the same partition from one host.
  const rows = new Map<string, Row>()
  let omitted = 0
  for (const { id: consumergroup, memberList = [] } of groups) {
    for (const { clientId: client_id, host, assignment = [] } of memberList) {
      for (const [topic, partitions] of assignment) {
        if (!wantsTopic(topic)) continue
        const shown = partitions.slice(0, maxMembers - rows.size)
        omitted += partitions.length - shown.length
        for (const partition of shown) {
          const row = series({ consumergroup, topic, partition, client_id, host: host.replace(/^.*\//, '') }, 1)
          rows.set(row.labels, row)
        }
      }
    }
  }
  return { rows: [...rows.values()], omitted }
}

/**
 * The (group, partition) pairs that lost the most unread records, and how many other pairs lost records. Memoized,
 * because each scrape calls it twice, and abandoned groups may have lost records in every partition.
 */
const lostOf = memoize(({ lost }: Commits) => {
  const rows: number[] = []
  for (let row = 0; row < lost.length; row++) if ((lost[row] ?? 0) > 0) rows.push(row)
  if (rows.length === 0) return { worst: [], omitted: 0 }
  const ahead = lost.map((records) => -records)
  const worst = smallest(rows, ahead, maxSeries).map((row) => ({ row, value: lost[row] ?? 0 }))
  return { worst: worst.sort((a, b) => b.value - a.value), omitted: rows.length - worst.length }
})

/**
 * Finds the partition with the highest value in each (group, topic) pair or in each group, depending on `granularity`.
 * The returned array has 1 for those partitions and 0 for all others.
 */
function worstOf(layout: GroupLayout, value: (row: number) => number, granularity: Granularity): Uint8Array {
  const { starts } = pairsOf(layout)
  const shown = new Uint8Array(layout.groupOf.length)
  let [worst, highest] = [-1, -Infinity]
  for (let pair = 0; pair + 1 < starts.length; pair++) {
    const first = starts[pair] ?? 0
    if (granularity === 'topic' || layout.groupOf[first] !== layout.groupOf[first - 1]) {
      if (worst >= 0) shown[worst] = 1
      worst = -1
      highest = -Infinity
    }
    for (let row = first; row < (starts[pair + 1] ?? 0); row++) {
      const known = value(row)
      if (known > highest) [worst, highest] = [row, known]
    }
  }
  if (worst >= 0) shown[worst] = 1
  return shown
}
