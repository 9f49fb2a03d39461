/** Copies the confirmation of each broker failure from the failover records, which keep only a broker's last failure. */
import type { BrokerFailure } from '../../records/downtime.ts'
import type { Confirmation, FailedServer, Failover } from '../../records/failovers.ts'
import { isFinal, isPresumedReal, lastConfirmationOf } from '../failovers/confirmation.ts'
import { wasStillNeeded } from '../failovers/departure.ts'
import { isUndecidedHang } from '../failovers/ended-hang.ts'

/** Bounds the list if a broker flaps. */
const maxFailures = 2_000

/** Broker id -> its failure in an open failover record. */
function failedBrokers(records: readonly Failover[]): ReadonlyMap<number, FailedServer> {
  const members = records.flatMap(({ until, members }) => (until === undefined ? members : []))
  const brokers = members.filter(({ kind }) => kind === 'broker').sort((a, b) => a.lostAt - b.lostAt)
  return new Map(brokers.map((member) => [Number(member.id), member]))
}

/** A broker that Kafka kept using until it shut down cleanly was working, although the exporter could not reach it. */
const confirmationOf = (member: FailedServer): Confirmation =>
  member.cause === 'clean_stop' && wasStillNeeded(member) ? 'refuted' : (member.confirmation ?? 'probable')

/** Updates the verdicts of the known failures, and adds the new ones. Returns the same list if nothing has changed. */
export function nextFailures(
  before: readonly BrokerFailure[],
  recordsBefore: readonly Failover[],
  records: readonly Failover[],
  now: number,
): readonly BrokerFailure[] {
  const [was, is] = [failedBrokers(recordsBefore), failedBrokers(records)]
  if (was.size + is.size === 0 && before.every(isFinal)) return before
  const follow = (failure: BrokerFailure): Pick<BrokerFailure, 'lostAt' | 'confirmation'> => {
    const { broker, lostAt } = failure
    const isSame = (member?: FailedServer): boolean => member?.id === String(broker) && member.lostAt === lostAt
    const [last, current] = [was.get(broker), is.get(broker)]
    if (current !== undefined && isSame(current)) return { lostAt, confirmation: confirmationOf(current) }
    if (isFinal(failure)) return failure
    // If a broker fails again before its hang has a verdict, the hang gets the verdict on the new failure.
    if (current !== undefined && last !== undefined && isUndecidedHang(last))
      return { lostAt: current.lostAt, confirmation: confirmationOf(current) }
    const ended = records.flatMap(({ members }) => members).find(isSame) ?? last
    const confirmation = ended && lastConfirmationOf({ ...ended, confirmation: confirmationOf(ended) })
    return { lostAt, confirmation: confirmation ?? (isPresumedReal(failure) ? 'confirmed' : 'refuted') }
  }
  const next = before.map((failure) => {
    const { lostAt, confirmation } = failure.confirmation === 'confirmed' ? failure : follow(failure)
    if (lostAt === failure.lostAt && confirmation === failure.confirmation) return failure
    const hadNoWitness = confirmation === 'unwitnessed' || failure.hadNoWitness
    return { ...failure, lostAt, confirmation, hadNoWitness, decidedAt: isFinal({ confirmation }) ? now : undefined }
  })
  for (const [broker, member] of is) {
    const { lostAt, overAt } = member
    if (overAt !== undefined || next.findLast((failure) => failure.broker === broker)?.lostAt === lostAt) continue
    const [id, confirmation] = [(next.at(-1)?.id ?? 0) + 1, confirmationOf(member)]
    next.push({ id, broker, from: lostAt, lostAt, confirmation, ...(isFinal({ confirmation }) && { decidedAt: now }) })
  }
  return next.every((failure, i) => failure === before[i]) ? before : next.slice(-maxFailures)
}
