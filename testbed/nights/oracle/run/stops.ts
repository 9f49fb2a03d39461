/** What each stop after a yes cost: acknowledged records, even if the disk is replaced, or clients that did not recover. */
import type { Doubt, Run } from '../../../judges/run.ts'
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

type Stop = Omit<AllowedStop, 'kind'>
type Cost = Run['stops'][number]['costs'][number]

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

export function stopsOf(record: NightRecord): Run['stops'] {
  return eventsOf(record, 'allowed-stop').map((stop) => {
    const cost = lostRecords(record, stop) ?? harmedClients(record, stop)
    return {
      at: stop.signalledAt,
      text: `after the yes for ${stop.processes.join(', ')}`,
      costs: cost === undefined ? [] : [cost],
    }
  })
}

function lostRecords(record: NightRecord, stop: EventOf<'allowed-stop'>): Cost | undefined {
  const losses = lossesOf(record).filter((loss) => {
    const cause = causeOf(record, loss)
    return cause.kind === 'allowed-stop' && cause.stop === stop && !isAcceptedLoss(record, stop, loss.partition)
  })
  if (losses.length === 0) return undefined
  const lost = losses.map(({ partition, acknowledged }) => `${acknowledged.length} of ${partition.name}`)
  return { kind: 'loses records', text: `acknowledged records were lost: ${lost.join(', ')}` }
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

function harmedClients(record: NightRecord, stop: EventOf<'allowed-stop'>): Cost | undefined {
  const harmed = harmedStreams(record, stop, stop.at)
  if (harmed.length === 0) return undefined
  const failures = harmed.map((stream) => `${stream} (${lastAttempt(record, stream, stop.at)?.error ?? 'no response'})`)
  const text = `these still failed ${Math.round((stop.at - stop.exitedAt) / 1_000)} s after the exit: ${failures.join(', ')}`
  return { kind: 'costs writes', text, doubt: doubtAbout(record, stop) }
}

function doubtAbout(record: NightRecord, stop: EventOf<'allowed-stop'>): Doubt {
  if (stop.at - stop.exitedAt < handoverMs(record.plan.setup)) return 'the handover was not over'
  if (wasStarved(record, stop.signalledAt, stop.at)) return 'the machine was starved'
  const died = eventsOf(record, 'act', stop.signalledAt, stop.at).find(({ verb }) => verb === 'died')
  return died && `${died.process} exited by itself`
}
