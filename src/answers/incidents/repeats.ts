/**
 * Finds the earlier records that an incident continues, although the cluster recovered in between.
 *
 * Example: broker 2 crashes at 0 minutes, and hangs at 3 and at 12 minutes. These are one incident, because each began
 * within 10 minutes (`repeatWithinMs`) of the last recovery. A crash of broker 3 at 15 minutes is the next incident.
 */
import { wallOf } from '../../model/time/instant.ts'
import { repeatWithinMs } from '../../engine/subjects/episodes/recurrence.ts'
import { isStillDown } from '../../engine/tracking/failovers/confirmation.ts'
import { serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { recurringStallsOf, unstableServers } from '../../engine/tracking/faults/unstable.ts'
import { diagnose } from './causes.ts'
import { isOfInstability } from './origins.ts'
import { isPlanned, type IncidentRecord, type RecordFacts } from './record.ts'
import type { ObservedSituation } from './sample.ts'

/** When the first episode of a fault that is recurring now began (Unix ms), or `known` if that is earlier. */
export function instabilityStart(state: ObservedSituation, known: number | undefined): number | undefined {
  const starts = [...unstableServers(state), recurringStallsOf(state) ?? []]
    .flat()
    .map(({ from }) => wallOf(from, state.at))
  const earliest = Math.min(...starts)
  // The conversion to Unix ms varies a little, which must not count as a change.
  return earliest < (known ?? Infinity) - 1_000 ? earliest : known
}

/**
 * The servers that a record names as faulty, by `serverKey`. A failure that only the exporter saw does not count, nor
 * does an exit that may be planned work. A quorum server's exit always may be, and so may a broker's exit without a
 * known cause, unless it disrupted clients.
 */
function faultyServersOf(record: RecordFacts): readonly string[] {
  if (record.test !== undefined) return []
  return diagnose(record)
    .roots.filter(({ kind, serverFailure, degraded, fault }) =>
      serverFailure === undefined
        ? degraded !== undefined || (fault !== undefined && isOfInstability(fault))
        : kind !== 'unconfirmed' &&
          !isPlanned(serverFailure) &&
          (kind !== 'down' || (serverFailure.kind === 'broker' && record.isDisruptive)),
    )
    .flatMap(({ servers }) => servers.map(serverKey))
}

/**
 * Whether a finished record ends with a server that is still down or degraded. The recorder cuts off an old incident like
 * that if another failure begins. The next record lists the same fault, so joining the two would count it twice.
 */
const isCutOff = ({ losses, degraded }: RecordFacts): boolean =>
  losses.some(isStillDown) || degraded.some(({ until }) => until === undefined)

/** Whether a fault that begins at `at` may still continue this record. */
export function awaitsRepeat(record: RecordFacts, at: number): boolean {
  return Math.abs(at - (record.until ?? at)) < repeatWithinMs && !isCutOff(record) && faultyServersOf(record).length > 0
}

/**
 * The newest records, from the first one that `current` continues. `unstableFrom` is the start of an instability, which
 * also explains the brief incidents that name no server. A failover test stays an incident of its own.
 */
export function continuedRecords(
  finished: readonly IncidentRecord[],
  current: RecordFacts,
  unstableFrom = Infinity,
): readonly IncidentRecord[] {
  if (current.test !== undefined) return []
  const isApart = (record: IncidentRecord): boolean =>
    (record.until ?? record.from) > current.from || record.test !== undefined || isCutOff(record)
  const joinable = finished.slice(finished.findLastIndex(isApart) + 1)
  const faulty = new Set(faultyServersOf(current))
  const first = joinable.findIndex(
    (record) =>
      (record.until ?? record.from) > unstableFrom ||
      (awaitsRepeat(record, current.from) && faultyServersOf(record).some((server) => faulty.has(server))),
  )
  return first < 0 ? [] : joinable.slice(first)
}
