/**
 * Finds the undecided brokers: they fail their probes while the metadata gives them partitions, and either the probe or
 * the metadata may simply be out of date. Whether their partitions are served is unknown until a newer probe or newer
 * metadata arrives, or the wait for it times out.
 *
 * - In a controlled shutdown, a broker hands over its partitions and closes its port. The probe notices at once, but the
 *   last metadata is up to 5 s old and still names the broker. After a crash, the next metadata names it too.
 * - After a start, a broker can join an ISR and be elected before a probe has succeeded. A dead broker joins no ISR.
 */
import { type SlowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import { hasAnsweredLastProbe, hasClosedPort, type BrokerVerdicts } from './brokers.ts'
import { sharingAnIsr } from './handovers.ts'

interface Wait {
  readonly awaits: 'metadata' | 'probe'
  /** `mono` ms. */
  readonly since: number
  /** The response time of the fastest broker when the wait began, if every broker was slow. */
  readonly responseMs?: number
  /** `handoverDelayMs` has passed, so the next metadata that is requested decides the broker's state. */
  readonly isDue?: boolean
}

/** By broker id. */
export type UndecidedBrokers = ReadonlyMap<number, Wait>

/**
 * The longest wait for newer metadata, and for a newer probe. The wait for metadata is short because a crash must be
 * reported within a second. A probe is due within 0.5 s, and may take 1.5 s.
 */
const maxWaitMs = { metadata: 1_000, probe: 2_000 } as const

/**
 * How long after a broker's port has closed the metadata may still predate its handover. Metadata that shows the broker
 * in a shared ISR decides its state only if it was requested after this delay. With ZooKeeper, the port closes before
 * the other brokers have applied the handover. On a busy host, a gap of 140 ms was seen.
 */
export const handoverDelayMs = 250

const isOver = ({ awaits, since, responseMs = 0 }: Wait, now: number): boolean =>
  now - since >= stretchedWaitMs(maxWaitMs[awaits], responseMs)

export function isAnyWaitOver(undecidedBrokers: UndecidedBrokers, now: number): boolean {
  return [...undecidedBrokers.values()].some((wait) => isOver(wait, now))
}

interface Facts {
  readonly brokers: BrokerVerdicts
  readonly partitions: Partitions | undefined
}

interface Current extends Facts {
  readonly slow?: SlowBrokerTimes
}

interface Earlier extends Facts {
  /** The followers that were seen to replicate although they fail their probes. */
  readonly fetching: readonly number[]
}

/** `metadataAt` is when the newest metadata was requested. Both times are in `mono` ms. */
export function nextUndecidedBrokers(
  before: UndecidedBrokers,
  last: Earlier,
  { brokers, partitions, slow }: Current,
  metadataAt: number,
  now: number,
): UndecidedBrokers {
  const next = new Map<number, Wait>()
  // Do not wait if no broker responds, because no newer metadata can arrive.
  const up = [...brokers].filter(([, { state }]) => state === 'up')
  if (partitions === undefined || up.length === 0) return next
  const responseMs = Math.min(...up.map(([id]) => slow?.get(id)?.probeMs ?? 0))
  for (const [id, broker] of brokers) {
    if (broker.state !== 'down') continue
    const isInSync = sharingAnIsr(partitions).has(id)
    const stateBefore = last.brokers.get(id)?.state
    let wait = before.get(id)
    const hasJustClosed = hasAnsweredLastProbe(last.brokers.get(id)) && hasClosedPort(broker)
    if (hasJustClosed && (isInSync || partitions.leader.includes(id)))
      wait = { awaits: 'metadata', since: now, responseMs }
    if (stateBefore === 'down' && isInSync && hasJoinedAndLeads(id, last, partitions))
      wait = { awaits: 'probe', since: now }
    if (wait === undefined || isOver(wait, now)) continue
    if (wait.awaits === 'probe' || metadataAt < wait.since + (isInSync ? handoverDelayMs : 0))
      next.set(id, { ...wait, isDue: wait.awaits === 'metadata' && now - wait.since >= handoverDelayMs })
  }
  return next
}

/**
 * Whether the broker has just become a leader, and has newly joined an ISR or was seen to replicate. An election alone
 * is no evidence that it runs: Kafka also elects a dead broker whose session has not expired, but such a broker was in
 * the ISR all along.
 */
function hasJoinedAndLeads(id: number, { partitions: before, fetching }: Earlier, partitions: Partitions): boolean {
  if (before === undefined || before === partitions || before.leader.includes(id)) return false
  return partitions.leader.includes(id) && (fetching.includes(id) || !sharingAnIsr(before).has(id))
}
