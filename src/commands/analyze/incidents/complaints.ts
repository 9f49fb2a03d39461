/** Finds what a faulty server kept logging during an incident, by the rule of the running exporter. */
import {
  complaintIn,
  complaintQuote,
  hostWarningsIn,
  isrDetectionMs,
  maxSilenceMs,
  type Line,
} from '../../../engine/subjects/complaints.ts'
import { capitalize } from '../../../model/text/text.ts'
import { between } from '../timeline/by-time.ts'
import type { Actor, Loss } from '../timeline/types.ts'
import type { Context } from './context.ts'
import type { IncidentParts } from './grouping.ts'
import { serverLossesOf, serverName } from './servers.ts'

interface Fault {
  readonly actor: Actor
  readonly from: number
  readonly until: number | undefined
}

/** Enough to show that a warning is much older than the fault. */
const lookBackMs = 900_000

const isZookeeper = ({ role }: Actor): boolean => role === 'zookeeper'

/** The sentence for the first fault that has a complaint. */
export function complaintText(parts: IncidentParts, context: Context): string | undefined {
  const losses = parts.failovers.flatMap(serverLossesOf)
  for (const { actor, from, until = context.logsEndAt } of faultsOf(parts, context)) {
    const downPeers = losses
      .filter((loss) => loss.from <= until && (loss.backAt ?? until) >= from)
      .filter((loss) => isZookeeper(loss.actor) === isZookeeper(actor) && loss.actor.id !== actor.id)
      .map((loss) => loss.actor.id ?? loss.actor.name)
    const line = complaintIn(linesOf(actor, from, until, context), { from, until, downPeers })
    if (line !== undefined)
      return `${capitalize(serverName(actor, context.timeline.brokers))} kept logging: ${complaintQuote(line)}.`
  }
  return undefined
}

function faultsOf(
  { failovers, quorumGaps, fetchStalls, zookeeperGaps }: IncidentParts,
  context: Context,
): readonly Fault[] {
  const { timeline } = context
  // Kafka logs a failure other than an exit only after a timeout.
  const late = (role: Actor['role'], id: number, { from, until }: Omit<Fault, 'actor'>): Fault => {
    return { actor: { role, id, name: '' }, from: from - isrDetectionMs, until }
  }
  const hasLostZookeeper = failovers.flatMap(serverLossesOf).some(({ actor }) => isZookeeper(actor))
  const myids = [...new Set(timeline.files.flatMap(({ myid }) => myid ?? []))]
  const nodes = [...new Set(timeline.files.flatMap(({ node }) => node ?? []))]
  return [
    ...failovers.flatMap((failover) =>
      serverLossesOf(failover).map((loss) => ({
        actor: loss.actor,
        from: faultStartOf(loss, context),
        until: failover.until,
      })),
    ),
    ...quorumGaps.flatMap((gap) =>
      gap.system === 'kraft' ? nodes.map((id) => late('node', id, gap)) : myids.map((id) => late('zookeeper', id, gap)),
    ),
    ...fetchStalls.map((stall) => late('broker', stall.follower, stall)),
    // A broker names ZooKeeper's servers by address, so its lines cannot be related to a server that is down.
    ...(hasLostZookeeper ? [] : zookeeperGaps).flatMap((gap) => gap.brokers.map((id) => late('broker', id, gap))),
  ]
}

/** A start that fails continues the server's recent losses, unless a start has succeeded in between. */
function faultStartOf({ actor, from, hasFailedStart }: Loss, { events, timeline }: Context): number {
  if (!hasFailedStart || isZookeeper(actor)) return from
  const started = between(events, from - lookBackMs, from).findLast(
    ({ event, fields }) => event === 'kafka_started' && fields.self === actor.id,
  )
  const own = timeline.failovers
    .flatMap(serverLossesOf)
    .filter((loss) => loss.actor.role === actor.role && loss.actor.id === actor.id)
  return own.find((loss) => loss.from > (started?.at ?? from - lookBackMs) && loss.from < from)?.from ?? from
}

function linesOf(actor: Actor, from: number, until: number, { errors, events, timeline }: Context): readonly Line[] {
  const isOwn = ({ component, self, file }: Line): boolean => {
    if ((component === 'zookeeper') !== isZookeeper(actor)) return false
    if (actor.id === undefined) return file === actor.name
    const facts = timeline.files.find((each) => each.file === file)
    return (self ?? (isZookeeper(actor) ? facts?.myid : facts?.node)) === actor.id
  }
  // A count covers the whole file, so it may be that of single lines on several days.
  const dense = errors.filter(
    ({ isRepeating, lastAt, isOverflow }) => !isOverflow && (isRepeating || lastAt <= until + maxSilenceMs),
  )
  // An old error begins anew in each rotated file.
  const older = errors.filter(({ firstAt, lastAt }) => firstAt < from && lastAt >= from - maxSilenceMs).filter(isOwn)
  const oldKinds = new Set(older.map(({ kind }) => kind))
  return [
    ...dense.filter(({ kind }) => !oldKinds.has(kind)),
    ...hostWarningsIn(between(events, from - lookBackMs, until)),
  ]
    .filter(({ firstAt }) => firstAt <= until)
    .filter(isOwn)
}
