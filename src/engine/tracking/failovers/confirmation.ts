/**
 * The verdict on whether a server's failure is real, or a fault between the exporter and the cluster. The two look the
 * same at first, so each failed server has a `Confirmation`, which begins as `probable`. Failovers, incidents and
 * their metrics read it. The status page's findings and the alerts describe the present, so they read only the server's
 * `Presence` (questions/servers/reachability.ts), which is also evidence here.
 *
 * | verdict       | meaning                                            | final | its impact is       | "not confirmed" |
 * | ------------- | -------------------------------------------------- | ----- | ------------------- | --------------- |
 * | `confirmed`   | Kafka, a restart or a hang has shown the failure   | yes   | shown               |                 |
 * | `probable`    | Kafka may still show it                            |       | shown               |                 |
 * | `one_sided`   | only servers on the exporter's host have shown it  |       | shown               |                 |
 * | `unwitnessed` | no server that could show it responds              |       | hidden              |                 |
 * | `improbable`  | Kafka contradicts it, or should have shown it      |       | hidden              | yes             |
 * | `refuted`     | the server is back, and nothing has confirmed it   | yes   | left out            | yes             |
 *
 * At each judgement, the first of the rows 1 to 19 that applies gives the next verdict, unless the verdict is final.
 * Rows 20 and 21 then align the servers of one failover. "Exited" means that the server's port was closed, and that the
 * other servers have never contradicted the failure.
 *
 * |    | if                                                             | the verdict becomes                        |
 * | -- | -------------------------------------------------------------- | ------------------------------------------ |
 * |    | **All servers were unresponsive; this port was never closed**  |                                            |
 * |  1 | the quorum has a new epoch                                     | `confirmed`                                |
 * |  2 | the period has another outcome, or this server shows a failure | that of rows 5 to 19                       |
 * |  3 | the server is back                                             | `improbable`                               |
 * |  4 | the period lasts, or ended less than 30 s ago                  | `unwitnessed`; all brokers back: as row 3  |
 * |    | **A broker**                                                   |                                            |
 * |  5 | Kafka has deregistered it, or its exit cause is known          | `confirmed`                                |
 * |  6 | `one_sided`, and back with current metadata                    | `refuted` if `haveTakenOver`, or else      |
 * |    |                                                                | `confirmed`                                |
 * |  7 | `one_sided`                                                    | unchanged                                  |
 * |  8 | Kafka has noticed the failure (`isNoticedByKafka`)             | `confirmed`; `one_sided` if no host but    |
 * |    |                                                                | the exporter's own responds                |
 * |  9 | it hangs, and was never contradicted                           | `probable`; after 30 s: `confirmed`        |
 * |    | or it is back from an undecided hang for less than 10 s        | `probable`; once prompt: `confirmed`       |
 * |    | ... and probes of some other servers have been late too        | `confirmed` only after 30 prompt seconds   |
 * |    | ... and probes of most other brokers have been late too        | that of rows 10 to 15                      |
 * | 10 | back with current metadata                                     | `refuted`; `confirmed` if it had exited    |
 * |    |                                                                | and has not kept its leaderships           |
 * | 11 | it has exited                                                  | `probable`                                 |
 * | 12 | back, without current metadata                                 | unchanged; `improbable` after row 9's hang |
 * | 13 | the other servers have contradicted the failure                | `improbable`                               |
 * | 14 | no broker responds                                             | `unwitnessed`                              |
 * | 15 | otherwise                                                      | `probable`; `improbable` once overdue      |
 * |    | **A ZooKeeper server or a controller**                         |                                            |
 * | 16 | its exit cause is known                                        | `confirmed`                                |
 * | 17 | it is back                                                     | `probable`; from `improbable`: `refuted`   |
 * |    | it is back from `unwitnessed`, and the epoch is the same       | `refuted`, unless its port was closed      |
 * |    | back without an election, and most servers' probes were late   | `refuted`, unless its port was closed      |
 * | 18 | the other servers miss it                                      | `confirmed`                                |
 * | 19 | otherwise                                                      | `probable`; `improbable` if contradicted   |
 * |    |                                                                | or perhaps at its connection limit         |
 * |    | **The failover, except in the 30 s of waiting for the epoch**  |                                            |
 * | 20 | the quorum was lost, and one broker is `confirmed`             | `confirmed` for all uncontradicted brokers |
 * | 21 | no broker's failure is presumed real                           | the brokers' verdict for `probable` voters |
 *
 * Rows 1 to 4 skip a server that failed after that period. In row 15, nothing is overdue while the quorum is lost.
 * Row 20 is the only one that changes a final verdict. Row 21 skips a voter whose port is closed, unless a broker's port
 * on the same host is closed too. If a failure is no longer followed, its incident closes the verdict: `improbable`
 * becomes `refuted`, and `lastConfirmationOf` decides for a server that had not recovered.
 *
 * Example: the probes of broker 2 time out from 0 s on, while other brokers respond. If its session expires at 18 s, the
 * failure is `confirmed` (row 5). If Kafka has not reacted by 30 s, it is `improbable` (row 15), and if the broker then
 * responds at 50 s, it is `refuted` (row 10).
 */
import { isMetadataCurrent } from '../../history.ts'
import { isOwnHostAlone } from '../../questions/servers/hosts.ts'
import { isContradicted, serverPresenceOf } from '../../questions/servers/reachability.ts'
import type { AllUnresponsivePeriod, Confirmation, FailedServer, Failover } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import { isQuorumLost } from './departure.ts'
import { isJustBackFromHang, isUndecidedHang, verdictOnEndedHang } from './ended-hang.ts'
import {
  epochOutcomeOf,
  hasKeptHanging,
  hasKeptLeadership,
  hasLeftAnIsr,
  haveTakenOver,
  isNoticedByKafka,
} from './failure-evidence.ts'
import { isQuorumStillLost } from './recovery-proofs.ts'
import { causeByProbe } from './server-loss.ts'
import { ownTroubleOf } from '../../questions/servers/unstable.ts'

/**
 * Kafka confirms an ordinary failure within this time. Failovers on real clusters took 18 to 25.5 s with the default
 * zookeeper.session.timeout.ms of 18 s. A longer time would show a false outage for longer.
 */
const confirmedWithinMs = 30_000

type Judged = Pick<FailedServer, 'confirmation'>

export const isFinal = ({ confirmation }: Judged): boolean => confirmation === 'confirmed' || confirmation === 'refuted'

/** Whether the failure's impact is shown. A failure that an earlier release recorded without a verdict is real. */
export function isPresumedReal({ confirmation = 'probable' }: Judged): boolean {
  return confirmation === 'confirmed' || confirmation === 'probable' || confirmation === 'one_sided'
}

/** Whether the outputs call the failure "not confirmed", and say only that the server did not respond to the exporter. */
export function isOnlySeenByExporter({ confirmation }: Judged): boolean {
  return confirmation === 'refuted' || confirmation === 'improbable'
}

export function isUnconfirmedFailover({ members, isConfirmed, dataLoss }: Failover): boolean {
  return isConfirmed !== true && dataLoss === undefined && members.every(isOnlySeenByExporter)
}

export const isStillDown = ({ backAt, overAt }: FailedServer): boolean => backAt === undefined && overAt === undefined

/** Whether the probes show neither a closed port nor a hang, so that the network may be at fault. */
export const isOnlyUnresponsive = ({ hasEnded, lastReason }: FailedServer): boolean =>
  !hasEnded && lastReason !== 'hung'

export const awaitsEpoch = ({ totalSilence }: Failover): boolean =>
  totalSilence !== undefined && totalSilence.outcome === undefined

/** The verdict on a failure that is no longer followed: its server failed again, or its failover was a false alarm. */
export function lastConfirmationOf(member: FailedServer): Confirmation | undefined {
  const { kind, confirmation } = member
  if (confirmation === undefined || isFinal(member)) return confirmation
  if (isOnlySeenByExporter(member)) return 'refuted'
  if (kind !== 'broker') return confirmation
  return confirmation === 'one_sided' || hasExited(member) ? 'confirmed' : 'refuted'
}

/** Gives each server of an open failover its next verdict. */
export function withConfirmations(before: Failover, situation: Situation): Failover {
  const record = withAllUnresponsivePeriod(before, situation)
  const judged = record.members.map((member) => (isFinal(member) ? member : judge(member, record, situation)))
  const isWaiting = awaitsEpoch(record) && isWithinQuorumWait(record.totalSilence, situation)
  const members = isWaiting ? judged : align(judged, record)
  const isConfirmed = members.some(({ confirmation }) => confirmation === 'confirmed')
  return { ...record, members, ...(isConfirmed && { isConfirmed }) }
}

const hasExited = ({ hasEnded, wasAlive }: FailedServer): boolean => hasEnded && wasAlive !== true

const isBroker = ({ kind }: FailedServer): boolean => kind === 'broker'

function judge(member: FailedServer, record: Failover, situation: Situation): FailedServer {
  const byEpoch = afterAllUnresponsive(member, record, situation)
  if (byEpoch === 'confirmed' && member.cause === 'unknown' && !member.isFoundLost)
    return { ...member, cause: causeByProbe(member), confirmation: byEpoch }
  if (byEpoch !== undefined) return { ...member, confirmation: byEpoch }
  if (!isBroker(member)) return { ...member, confirmation: ofQuorumServer(member, record, situation) }
  const broker = isContradicted(situation, member) ? { ...member, wasAlive: true } : member
  return { ...broker, confirmation: ofBroker(broker, record, situation) }
}

/** Rows 1 to 4. Returns undefined if the later rows decide. */
function afterAllUnresponsive(
  member: FailedServer,
  { members, totalSilence: period }: Failover,
  situation: Situation,
): Confirmation | undefined {
  if (period === undefined || member.hasEnded || member.lostAt > period.until) return undefined
  if (period.outcome === 'new_epoch') return 'confirmed' // 1
  if (period.outcome !== undefined || showsOwnFailure(member, situation)) return undefined // 2
  if (!isStillDown(member)) return 'improbable' // 3
  if (!isWithinQuorumWait(period, situation)) return undefined
  const brokers = members.filter(isBroker)
  return brokers.length > 0 && !brokers.some(isStillDown) ? 'improbable' : 'unwitnessed' // 4
}

function showsOwnFailure(member: FailedServer, situation: Situation): boolean {
  if (member.reason !== undefined || member.givenUpAt !== undefined) return true
  // Voters that are paused together keep their epoch, so the epoch cannot refute a hang.
  if (isJustBackFromHang(member, situation)) return true
  return isBroker(member) && (hasLeftAnIsr(member, situation) || hasKeptHanging(member, situation))
}

/** Rows 5 to 15. */
function ofBroker(member: FailedServer, { members }: Failover, situation: Situation): Confirmation {
  const { confirmation: last = 'probable', wasAlive = false } = member
  const isBack = !isStillDown(member)
  const isBackInMetadata = isBack && (isMetadataCurrent(situation) || member.overAt !== undefined)
  const hangs = member.lastReason === 'hung' && !wasAlive && !isBack

  if (member.givenUpAt !== undefined || member.reason !== undefined) return 'confirmed' // 5
  if (last === 'one_sided' && isBackInMetadata) return haveTakenOver(members, situation) ? 'refuted' : 'confirmed' // 6
  if (last === 'one_sided') return last // 7
  if (isNoticedByKafka(member, failedAlike(member, members), situation))
    return isOwnHostAlone(situation) ? 'one_sided' : 'confirmed' // 8
  if (hangs) return hasKeptHanging(member, situation) ? 'confirmed' : 'probable' // 9
  const ofEndedHang = verdictOnEndedHang(member, situation)
  if (ofEndedHang !== undefined) return ofEndedHang // 9
  if (isBackInMetadata) return hasExited(member) && !hasKeptLeadership(member, situation) ? 'confirmed' : 'refuted' // 10
  if (hasExited(member)) return 'probable' // 11
  if (isBack) return isUndecidedHang(member) ? 'improbable' : last // 12
  if (wasAlive) return 'improbable' // 13
  if (situation.judgement.reachable !== true) return 'unwitnessed' // 14
  return isConfirmationOverdue(member, situation) ? 'improbable' : 'probable' // 15
}

/**
 * The ids of this broker and of the undecided brokers that share the blame for a stall with it. A broker that has exited
 * or hangs explains a stall by itself, so it shares the blame with no other.
 */
function failedAlike(member: FailedServer, members: readonly FailedServer[]): readonly number[] {
  const isAlike = (other: FailedServer): boolean =>
    other.id === member.id || (isOnlyUnresponsive(other) && isOnlyUnresponsive(member))
  return members.filter((other) => isBroker(other) && !isFinal(other) && isAlike(other)).map(({ id }) => Number(id))
}

/** Whether Kafka should have noticed the failure by now. Without a quorum it cannot, because no session expires. */
function isConfirmationOverdue({ lostAt }: FailedServer, situation: Situation): boolean {
  const { at, history } = situation
  return at.wall - lostAt >= confirmedWithinMs && !isQuorumStillLost(situation, history.coordinator ?? 'zookeeper')
}

/** Rows 16 to 19. ZooKeeper's leader reports its followers only with `mntr`, so a real failure can stay `probable`. */
function ofQuorumServer(
  member: FailedServer,
  { quorumElectedAt, totalSilence: period }: Failover,
  situation: Situation,
): Confirmation {
  if (member.reason !== undefined) return 'confirmed' // 16
  const hasKeptEpoch = period?.outcome === 'same_epoch' && member.confirmation === 'unwitnessed' && !member.hasEnded
  if (!isStillDown(member)) {
    const isOwnTrouble =
      !member.hasEnded && quorumElectedAt === undefined && ownTroubleOf(situation, member) === 'likely'
    return isOnlySeenByExporter(member) || hasKeptEpoch || isOwnTrouble ? 'refuted' : 'probable' // 17
  }
  const presence = serverPresenceOf(situation, member)
  if (presence === 'down') return 'confirmed' // 18
  // A server at its connection limit closes new connections, and the quorum is not affected by that.
  const isQuorumCalm = quorumElectedAt === undefined && !isQuorumLost(situation)
  const mayBeFull = presence !== undefined && member.lastReason === 'closed' && isQuorumCalm
  return mayBeFull || isContradicted(situation, member) ? 'improbable' : 'probable' // 19
}

/** Rows 20 and 21. */
function align(members: readonly FailedServer[], { quorumLostMs }: Failover): readonly FailedServer[] {
  const brokers = members.filter(isBroker)
  // Without a quorum, Kafka cannot react to every failure, so one confirmed failure stands for the others.
  if (quorumLostMs > 0 && brokers.some(({ confirmation }) => confirmation === 'confirmed'))
    return members.map((member) =>
      isBroker(member) && member.wasAlive !== true ? { ...member, confirmation: 'confirmed' } : member,
    )
  if (brokers.length === 0 || brokers.some(isPresumedReal)) return members
  return members.map((member) =>
    member.confirmation === 'probable' ? { ...member, confirmation: sharedWith(brokers, member) } : member,
  )
}

/** Row 21. A voter's closed port is a failure of its own, unless a broker's port on the same host is closed too. */
function sharedWith(brokers: readonly FailedServer[], voter: FailedServer): Confirmation {
  if (voter.hasEnded && !brokers.some(({ host, hasEnded }) => host === voter.host && hasEnded)) return 'probable'
  if (!brokers.every(isOnlySeenByExporter)) return 'unwitnessed'
  return brokers.every(isFinal) && !isStillDown(voter) ? 'refuted' : 'improbable'
}

/**
 * Follows a period in which no server at all responds. A cut of the exporter's own network then looks the same as a
 * failed switch between the servers. Afterwards the quorum's epoch distinguishes the two, because voters that lose each
 * other have to elect a leader again.
 */
function withAllUnresponsivePeriod(record: Failover, situation: Situation): Failover {
  const { view, history, judgement, at } = situation
  const kind = history.coordinator ?? 'zookeeper'
  const voters = serversOf(view, kind)
  const pending = awaitsEpoch(record) ? record.totalSilence : undefined
  if (judgement.reachable === false && !voters.some(({ state }) => state === 'up')) {
    const epoch = pending === undefined ? history.quorums[kind]?.newest?.epoch : pending.epoch
    const isWatched = epoch !== undefined || voters.length > 0
    const isUndecided = pending !== undefined || record.members.some((member) => !member.hasEnded && !isFinal(member))
    return isWatched && isUndecided ? { ...record, totalSilence: { epoch, until: at.wall } } : record
  }
  if (pending === undefined) return record
  const mayStillRespond =
    isWithinQuorumWait(pending, situation) || record.members.some(isStillDown) || isQuorumStillLost(situation, kind)
  const outcome = epochOutcomeOf(pending, situation) ?? (mayStillRespond ? undefined : 'unknown')
  // A quorum that has kept its epoch only seemed to be lost.
  const hasKeptQuorum = outcome === 'same_epoch' && record.quorumElectedAt === undefined
  return { ...record, totalSilence: { ...pending, outcome }, ...(hasKeptQuorum && { quorumLostMs: 0 }) }
}

/**
 * Whether all servers are still unresponsive, or were so recently that the quorum and the other servers may be about to
 * respond.
 */
function isWithinQuorumWait(period: AllUnresponsivePeriod | undefined, { at }: Situation): boolean {
  return period !== undefined && at.wall - period.until < confirmedWithinMs
}
