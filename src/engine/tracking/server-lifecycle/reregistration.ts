/**
 * Detects a restarted broker that exits or hangs before it has answered a probe. Such a broker looks down throughout.
 * Failing probes alone prove nothing, because a load balancer refuses connections until the new process has passed its
 * health check.
 */
import { wallOf } from '../../../model/time/instant.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import { downReasonOf, isPortClosed } from '../../subjects/brokers/brokers.ts'
import type { Situation } from '../../situation.ts'

type Moment = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

/**
 * How long a broker must be listed again to count as registered again. Brokers learn of a deregistration at different
 * times, so metadata may briefly list a stopped broker again.
 */
const minListedMs = 3_000

/** The time (Unix ms) at which Kafka listed this broker again, although it still fails its probes. */
export function reregisteredAtOf(id: number, { at, view, history }: Moment): number | undefined {
  const relistedAt = history.deregistrations.relistedAt.get(id)
  const confirmedAt = view.topology?.at.mono ?? -Infinity
  return relistedAt !== undefined && confirmedAt - relistedAt >= minListedMs ? wallOf(relistedAt, at) : undefined
}

/** For a broker that Kafka has listed again: whether Kafka has dropped it once more, or writes wait for it. */
export function hasFailedAgain(id: number, { history, judgement }: Moment): boolean {
  const reason = downReasonOf(judgement, id)
  const isDropped = history.deregistrations.unlistedAt.get(id) !== undefined
  // A broker that is still starting does not respond either, so only the end of its new session proves a hang.
  if (!isPortClosed(reason)) return reason === 'hung' && isDropped
  if (isDropped) return true
  const { stalls, partitions } = judgement
  if (stalls === undefined || stalls.layout !== partitions?.layout) return false
  return stalls.rows.some((row) => listHas(partitions.isr, row, id))
}
