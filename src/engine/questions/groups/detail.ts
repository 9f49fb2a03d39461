/** Lists the partitions of one consumer group, worst first, each with its diagnosis and its member. */
import type { Member } from '../../../model/facts/groups.ts'
import { findRow, hiddenLeader, noLeader, topicsByName } from '../../../model/facts/topology.ts'
import { pageOf, type Paged } from '../../../model/helpers/paging.ts'
import { areLeadersCurrent } from '../topics/access.ts'
import type { Situation } from '../../situation.ts'
import { activityOf, asOfReading, rankOf, type DiagnosisKind } from '../../subjects/groups/diagnosis.ts'
import { lagOf, totalsOf, type Lag } from '../../subjects/groups/lag-totals.ts'
import { Partition, PartitionJudge } from '../../subjects/groups/partition-rules.ts'
import { readCommitHistory, type CommitHistories } from '../../subjects/groups/commit-history.ts'
import { pollFactsOf, verdictOnGroup } from './states.ts'
import { withoutAbandoned, worstTopicFirst, type TopicVerdict } from '../../subjects/groups/verdict.ts'

export interface TopicLag extends Pick<TopicVerdict, 'topic' | 'isAbandoned' | 'limit' | 'isOverLimit'> {
  readonly partitions: number
  readonly lag: Lag
}

export interface PartitionLag {
  readonly topic: string
  readonly partition: number
  readonly diagnosis: DiagnosisKind
  readonly member: Member | undefined
  /** The partition's leader, or `none`. undefined without current metadata. */
  readonly leader: number | 'none' | undefined
  readonly committed: number | undefined
  readonly end: number | undefined
  readonly lag: Lag
}

export interface GroupDetail {
  readonly topics: readonly TopicLag[]
  readonly partitions: Paged<PartitionLag>
}

const partitionsPerPage = 50

/** `row` is -1 for a partition that the group has neither committed in nor been assigned. */
interface Judged extends Pick<PartitionLag, 'topic' | 'partition' | 'diagnosis'> {
  readonly row: number
  readonly pasts: CommitHistories
}

/** `page` selects a page of the partitions. undefined if no coordinator that is up has reported the group. */
export function groupDetailOf(situation: Situation, id: string, page: string | null = null): GroupDetail | undefined {
  const newest = pollFactsOf(situation)
  const verdict = verdictOnGroup(situation, id)
  if (newest === undefined || verdict?.group === undefined) return undefined
  const poll = asOfReading(newest, verdict.group)
  const { commits, isValid, nowMs } = poll
  const judge = new PartitionJudge(
    poll,
    verdict.group,
    verdict.usage,
    activityOf(verdict.usage),
    withoutAbandoned(verdict.topics),
  )
  const shown = verdict.topics.filter(({ isAbandoned, diagnosis }) => !isAbandoned || diagnosis !== undefined)
  const hasLoss = ({ row, pasts, topic, partition, diagnosis }: Judged): boolean =>
    rankOf[diagnosis] > rankOf.records_skipped &&
    verdict.losses.some((loss) => loss.topic === topic) &&
    (readCommitHistory(pasts, row).isLost ||
      verdict.usage.skipped.some((run) => run.topic === topic && run.partition === partition))
  const all = shown
    .flatMap((topic) => partitionsOf(topic, judge))
    .map((each): Judged => (hasLoss(each) ? { ...each, diagnosis: 'records_skipped' } : each))
  const lagAt = (row: number): number => (commits.lag[row] ?? 0) || 0
  all.sort((a, b) => rankOf[a.diagnosis] - rankOf[b.diagnosis] || lagAt(b.row) - lagAt(a.row))
  const ifKnown = (value = Number.NaN): number | undefined => (Number.isNaN(value) ? undefined : value)
  const isIdle = verdict.diagnosis.kind === 'no_consumers'
  const paged = pageOf(all, partitionsPerPage, page)
  return {
    topics: verdict.topics.toSorted(worstTopicFirst).map(({ topic, totals, isAbandoned, limit, isOverLimit }) => {
      return {
        topic,
        isAbandoned,
        limit,
        isOverLimit,
        partitions: totals.endRow - totals.firstRow,
        lag: lagOf(totals, nowMs),
      }
    }),
    partitions: {
      ...paged,
      items: paged.items.map(({ row, pasts, topic, partition, diagnosis }) => {
        const totals = totalsOf(poll, { pasts, firstRow: row, endRow: row + 1 })
        return {
          topic,
          partition,
          diagnosis: isIdle ? 'no_consumers' : diagnosis,
          member: judge.memberAt(row),
          leader: leaderOf(situation, topic, partition),
          committed: ifKnown(commits.committed[row]),
          end: isValid(row) ? ifKnown(commits.end[row]) : undefined,
          lag: lagOf(totals, nowMs),
        }
      }),
    },
  }
}

function leaderOf(situation: Situation, name: string, partition: number): PartitionLag['leader'] {
  const table = situation.judgement.partitions
  const topic = table && topicsByName(table.layout).get(name)
  if (table === undefined || topic === undefined || !areLeadersCurrent(situation)) return undefined
  const leader = table.leader[findRow(table.layout, topic, partition)] ?? hiddenLeader
  return leader === noLeader ? 'none' : leader === hiddenLeader ? undefined : leader
}

function partitionsOf(verdict: TopicVerdict, judge: PartitionJudge): readonly Judged[] {
  const { topic, totals, diagnosis, usage } = verdict
  const unread = new Set(diagnosis?.kind === 'unread_partitions' ? diagnosis.numbers : [])
  const { pasts } = usage
  const cursor = new Partition(judge, verdict)
  const judged: Judged[] = []
  for (let row = totals.firstRow; row < totals.endRow; row++) {
    const { partition } = cursor.at(row).commitHistory
    const isUnread = unread.delete(partition) || usage.isDropped
    judged.push({ row, pasts, topic, partition, diagnosis: isUnread ? 'unread_partitions' : cursor.kind })
  }
  for (const partition of unread) judged.push({ row: -1, pasts, topic, partition, diagnosis: 'unread_partitions' })
  return judged
}
