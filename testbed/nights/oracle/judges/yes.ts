/**
 * Checks that a stop after a yes loses no acknowledged record, even if the disk is replaced, and that clients recover
 * once leadership has moved.
 */
import {
  eventsOf,
  isBrokerUp,
  lastAttempt,
  lastIsr,
  minIsrOf,
  viewOf,
  wasStarved,
  workingStreams,
  works,
} from '../history.ts'
import { causeOf, lossesOf } from '../losses.ts'
import { brokerIds, type PartitionPlan, type Setup } from '../plan.ts'
import { COMMITS, type AllowedStop, type EventOf, type NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

type Stop = Omit<AllowedStop, 'kind'>

/** The longest handover: the quorum elects a leader, the stopped broker's session expires, and clients find the new leaders. */
export const handoverMs = ({ sessionMs }: Setup): number => sessionMs + 9_000

/**
 * The streams (a partition's writes, or the group's commits) that the stop broke. They worked before the stop, and have
 * not worked since the server exited. Failures that the caller accepted with `--accept` are left out.
 */
export function harmedStreams(record: NightRecord, stop: Stop, at: number): string[] {
  return workingStreams(record, stop.signalledAt).filter(
    (stream) => !works(record, stream, stop.exitedAt, at) && !isAccepted(record, stop, stream),
  )
}

/**
 * Whether the caller accepted that this stream fails. An accepted reason applies only to matching partitions:
 * `single-replica`, for example, only to partitions with one replica.
 */
export function isAccepted(record: NightRecord, { processes, accepted, signalledAt }: Stop, stream: string): boolean {
  const partition = stream === COMMITS ? '__consumer_offsets-0' : stream
  const { replicas = [], isr = [] } = viewOf(record, partition, signalledAt) ?? {}
  const stopped = brokerIds(processes)
  if (!replicas.some((id) => stopped.includes(id))) return false
  const minIsr = Math.max(...replicas.map((id) => minIsrOf(record, partition, id, signalledAt)))
  const covers: Readonly<Record<string, boolean>> = {
    'single-replica': replicas.length === 1,
    'strict-min-isr': minIsr >= replicas.length,
    'only-copy': isr.every((id) => stopped.includes(id) || !isBrokerUp(record, id, signalledAt)),
  }
  return accepted.some((reason) => covers[reason] === true)
}

export function judgeYeses(record: NightRecord): Finding[] {
  return eventsOf(record, 'allowed-stop').map((stop) => judgeRecords(record, stop) ?? judgeClients(record, stop))
}

function judgeRecords(record: NightRecord, stop: EventOf<'allowed-stop'>): Finding | undefined {
  const losses = lossesOf(record).filter((loss) => {
    const cause = causeOf(record, loss)
    return cause.kind === 'allowed-stop' && cause.stop === stop && !isAcceptedLoss(record, stop, loss.partition)
  })
  if (losses.length === 0) return undefined
  const lost = losses.map(({ partition, acknowledged }) => `${acknowledged.length} of ${partition.name}`)
  return about('yes', stop.signalledAt).violated(
    `after the yes for ${stop.processes.join(', ')} acknowledged records were lost: ${lost.join(', ')}`,
  )
}

/**
 * Whether the caller accepted losing this partition's records. Accepting `only-copy` permits that only if no other
 * in-sync replica of the partition was running.
 */
function isAcceptedLoss(record: NightRecord, stop: Stop, { name, replicas }: PartitionPlan): boolean {
  if (replicas.length === 1 && stop.accepted.includes('single-replica')) return true
  const before = stop.signalledAt - 1
  const stopped = brokerIds(stop.processes)
  const hasOtherCopy = lastIsr(record, name, before).some(
    (id) => !stopped.includes(id) && isBrokerUp(record, id, before),
  )
  return stop.accepted.includes('only-copy') && !hasOtherCopy
}

function judgeClients(record: NightRecord, stop: EventOf<'allowed-stop'>): Finding {
  const { held, violated, undecided } = about('yes', stop.signalledAt)
  const harmed = harmedStreams(record, stop, stop.at)
  const subject = `after the yes for ${stop.processes.join(', ')}`
  if (harmed.length === 0) return held(`${subject} the clients went on`)
  const failures = harmed.map((stream) => `${stream} (${lastAttempt(record, stream, stop.at)?.error ?? 'no response'})`)
  const seconds = Math.round((stop.at - stop.exitedAt) / 1_000)
  const text = `${subject} these still failed ${seconds} s after the exit: ${failures.join(', ')}`
  if (stop.at - stop.exitedAt < handoverMs(record.plan.setup)) return undecided(`${text}; the handover was not over`)
  if (wasStarved(record, stop.signalledAt, stop.at)) return undecided(`${text}; the machine was starved`)
  const died = eventsOf(record, 'act', stop.signalledAt, stop.at).find(({ verb }) => verb === 'died')
  return died === undefined ? violated(text) : undecided(`${text}; ${died.process} exited by itself`)
}
