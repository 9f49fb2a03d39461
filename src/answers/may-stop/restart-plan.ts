/**
 * Plans a rolling restart: which brokers can be down together, in which order, and which `--accept` values each round
 * needs. Later rounds are judged as if every replica were in sync again, by the same rule that may-stop uses.
 */
import { listOf } from '../../model/helpers/int-lists.ts'
import type { Broker } from '../../engine/subjects/brokers/details.ts'
import { isCanary, type PartitionTable } from '../../engine/subjects/partitions/table.ts'
import type { Situation } from '../../engine/situation.ts'
import { judgeStop, type StopVerdict } from './may-stop.ts'
import { causeWhenInSync } from '../../engine/questions/what-if/without.ts'
import { leavingServers, mayVote, noServers } from '../../engine/questions/what-if/processes.ts'
import {
  acceptableReasons,
  ruleOf,
  type GateSituation,
  type StopReason,
} from '../../engine/questions/what-if/objections.ts'
import { blocksOtherStops } from '../../engine/tracking/faults/open-faults.ts'
import { arePartitionsJudged } from '../../engine/questions/what-if/freshness.ts'

export interface Round {
  readonly brokers: readonly number[]
  /** The reasons that must be accepted for this round, because waiting does not remove them. */
  readonly accept: readonly StopReason[]
}

export interface RestartOrder {
  /**
   * The rounds of restarts, in order. Empty if no plan is possible: may-stop would always refuse one of the rounds, and
   * `--accept` cannot override that refusal.
   */
  readonly rounds: readonly Round[]
  /** The current may-stop verdict for the first round, or for the round that makes a plan impossible. */
  readonly now: StopVerdict | undefined
}

/**
 * Returns undefined if the partitions are not known. If the facts were read again for a request that arrived at
 * `takenAt`, the first round is judged like a request for a turn (a restart lock).
 */
export function planRestarts(situation: GateSituation, takenAt?: number): RestartOrder | undefined {
  const table = situation.judgement.partitions
  if (table === undefined || (situation.judgement.margins === undefined && !arePartitionsJudged(situation)))
    return undefined
  const rowsOf = rowsByBroker(situation, table)
  const rounds: Round[] = []
  let first: StopVerdict | undefined
  for (const brokers of groupBrokers(situation, table, rowsOf)) {
    const stop = { ...noServers, brokers: new Set(brokers) }
    const verdict = judgeStop(situation, stop)
    const permanent = verdict.against.map(ruleOf).filter(({ isLasting }) => isLasting === true)
    const reasons = [...permanent.map(({ reason }) => reason), ...reasonsWhenInSync(table, brokers, rowsOf)]
    if (permanent.some(({ reason }) => !acceptableReasons.includes(reason))) return { rounds: [], now: verdict }
    const accept = acceptableReasons.filter((reason) => reasons.includes(reason))
    rounds.push({ brokers, accept })
    first ??= judgeStop(situation, stop, { accepted: accept, takenAt })
  }
  return { rounds, now: first }
}

type RowsByBroker = ReadonlyMap<number, readonly number[]>

function rowsByBroker(situation: Situation, partitions: PartitionTable): RowsByBroker {
  const rowsOf = new Map<number, number[]>([...situation.judgement.brokers.keys()].map((id) => [id, []]))
  for (let row = 0; row < partitions.leader.length; row++) {
    if (isCanary(partitions, row)) continue
    for (const id of listOf(partitions.replicas, row)) rowsOf.get(id)?.push(row)
  }
  return rowsOf
}

function reasonsWhenInSync(
  table: PartitionTable,
  brokers: readonly number[],
  rowsOf: RowsByBroker,
): ReadonlySet<StopReason> {
  const reasons = new Set<StopReason>()
  for (const id of brokers) {
    for (const row of rowsOf.get(id) ?? []) {
      const cause = causeWhenInSync(table, row, brokers)
      if (cause !== undefined) reasons.add(ruleOf({ cause }).reason)
    }
  }
  return reasons
}

function groupBrokers(
  situation: GateSituation,
  table: PartitionTable,
  rowsOf: RowsByBroker,
): readonly (readonly number[])[] {
  const { judgement } = situation
  const ids = [...rowsOf.keys()]
  // Brokers that are leaving, cannot take over, or have offline replicas go first, because all other restarts have
  // to wait for them anyway.
  const isDue = (id: number): boolean =>
    leavingServers(situation).brokers.has(id) ||
    isUnreliable(judgement.brokers.get(id)) ||
    table.offline.values.includes(id)
  // Brokers with a fault that blocks other stops, such as a crash loop, come next. Their own stop may have to wait for
  // the brokers above.
  const due = [...ids.filter(isDue), ...ids.filter((id) => !isDue(id) && blocksOtherStops(situation, id))]
  // The controller goes last. Otherwise its role would move to a broker that still has to be restarted.
  const last = ids.filter((id) => id === judgement.controller?.id && !due.includes(id))
  // Sorting by rack fills the rounds better, because brokers in one rack rarely share a partition.
  const rackOf = (id: number): string => judgement.brokers.get(id)?.rack ?? ''
  let waiting = ids
    .filter((id) => !due.includes(id) && !last.includes(id))
    .sort((a, b) => rackOf(a).localeCompare(rackOf(b)) || a - b)
  const rounds = due.map((id) => [id])
  while (waiting.length > 0) {
    const round = nextRound(situation, table, rowsOf, waiting)
    rounds.push(round.toSorted((a, b) => a - b))
    waiting = waiting.filter((id) => !round.includes(id))
  }
  return [...rounds, ...last.map((id) => [id])]
}

/**
 * Whether a broker cannot be relied on to take over. The obstacle `restarted` does not count, because it ends with the
 * next metadata and should not change the order.
 */
function isUnreliable(broker: Broker | undefined): boolean {
  return (
    broker !== undefined && broker.state !== 'unknown' && !broker.canTakeOver && broker.takeoverObstacle !== 'restarted'
  )
}

/** Picks as many waiting brokers as can be down together, with at most one KRaft voter among them. */
function nextRound(
  situation: Situation,
  table: PartitionTable,
  rowsOf: RowsByBroker,
  waiting: readonly number[],
): readonly number[] {
  const round: number[] = []
  const affected = new Uint8Array(table.leader.length)
  // Restart one broker at a time in two cases. With shared storage, any broker can take over, so replica lists do not
  // say how many must remain for the load. Where the quorum is hidden, any broker may be a voter.
  const { replication, disklessTopics, hasQuorum } = situation.judgement.service
  if (replication === 'shared' || disklessTopics.size > 0 || !hasQuorum) return waiting.slice(0, 1)
  for (const id of waiting) {
    if (mayVote(situation, id) && round.some((other) => mayVote(situation, other))) continue
    const rows = rowsOf.get(id) ?? []
    // Some partitions are disrupted even by a single restart. The plan cannot avoid that, but it never puts two
    // replicas of such a partition in the same round.
    const isFree = (row: number): boolean =>
      affected[row] === 0 || causeWhenInSync(table, row, [...round, id]) === undefined
    if (!rows.every(isFree)) continue
    for (const row of rows) affected[row] = 1
    round.push(id)
  }
  return round
}
