/** Lists the periods without a quorum, without ZooKeeper and without a partition leader, and other changes. */
import { count } from '../../../model/text/text.ts'
import type { LeaderlessTime, QuorumLoss } from '../timeline/types.ts'
import { duration, type LogClock } from '../wording.ts'
import type { LogFinding } from './findings.ts'
import { lostFor, withoutZookeeper, type AnalysisReport } from './report.ts'

export interface PeriodList {
  readonly heading: string
  /** Each text states its own times. */
  readonly periods: readonly Omit<LogFinding, 'at'>[]
  /** What was left out, if anything. */
  readonly rest: string | undefined
}

function periodText({ from, until }: QuorumLoss | LeaderlessTime, clock: LogClock): string {
  if (until === undefined) return `${clock.time(from)} to the end of the logs`
  return `${clock.time(from)} to ${clock.time(until)} (${duration(until - from)})`
}

export function quorumPeriodsOf({ timeline, clock }: AnalysisReport): PeriodList {
  const periods = timeline.quorumGaps.map((gap) => {
    const system = gap.system === 'kraft' ? 'KRaft' : 'ZooKeeper'
    const state = gap.kind === 'lost' ? 'without a quorum' : 'electing a leader'
    const source = gap.seenBy === undefined ? '' : `, according to member ${gap.seenBy}`
    return { text: `${system} ${state}${source}: ${periodText(gap, clock)}`, proof: gap.proof }
  })
  return { heading: 'Elections and lost quorums', periods, rest: undefined }
}

export function zookeeperPeriodsOf({ timeline, clock }: AnalysisReport): PeriodList {
  const periods = timeline.zookeeperGaps.map((gap) => ({
    text: `${withoutZookeeper(gap)}${lostFor(gap, clock)}`,
    proof: gap.proof,
  }))
  return { heading: 'Brokers without ZooKeeper', periods, rest: undefined }
}

/** The `limit` longest periods, which show the impact, and then the `limit` earliest, which show where it began. */
export function leaderlessPeriodsOf(
  { timeline: { leaderless }, clock, logsEndAt }: AnalysisReport,
  limit: number,
): PeriodList {
  const lengthOf = ({ from, until = logsEndAt }: LeaderlessTime): number => until - from
  const longest = leaderless.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, limit)
  const periods = [...new Set([...longest, ...leaderless.slice(0, limit)])].map((period) => ({
    text: `${period.partition} without a leader: ${periodText(period, clock)}`,
    proof: period.proof,
  }))
  const more = leaderless.length - periods.length
  const rest = `${count(more, 'more period')} in which a partition had no leader: --format=json lists all`
  return { heading: 'Partitions without a leader', periods, rest: more === 0 ? undefined : rest }
}

/**
 * The limit on the periods or changes that a report lists. A cluster may have 100,000 partitions, or a broker that
 * flaps for a week, and a list of all would be unreadable.
 */
const maxInDocument = 200

export function otherChangesOf({ timeline: { otherChanges }, clock }: AnalysisReport): PeriodList {
  const periods = otherChanges
    .slice(0, maxInDocument)
    .map(({ at, text, proof }) => ({ text: `${clock.time(at)}  ${text}`, proof }))
  const more = otherChanges.length - periods.length
  const rest = more === 0 ? undefined : `${count(more, 'later change')}: --format=json lists all`
  return { heading: 'Other controller and ISR changes', periods, rest }
}

/** The lists of periods for the HTML and Markdown reports. Empty lists are left out. */
export const periodListsOf = (report: AnalysisReport): PeriodList[] =>
  [
    quorumPeriodsOf(report),
    zookeeperPeriodsOf(report),
    leaderlessPeriodsOf(report, maxInDocument),
    otherChangesOf(report),
  ].filter(({ periods }) => periods.length > 0)
