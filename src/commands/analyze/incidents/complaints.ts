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
import type { Actor } from '../timeline/types.ts'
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
  { timeline }: Context,
): readonly Fault[] {
  // Kafka logs a failure other than an exit only after a timeout.
  const late = (role: Actor['role'], id: number, { from, until }: Omit<Fault, 'actor'>): Fault => {
    return { actor: { role, id, name: '' }, from: from - isrDetectionMs, until }
  }
  const myids = [...new Set(timeline.files.flatMap(({ myid }) => myid ?? []))]
  const nodes = [...new Set(timeline.files.flatMap(({ node }) => node ?? []))]
  return [
    ...failovers.flatMap((failover) =>
      serverLossesOf(failover).map(({ actor, from }) => ({ actor, from, until: failover.until })),
    ),
    ...quorumGaps.flatMap((gap) =>
      gap.system === 'kraft' ? nodes.map((id) => late('node', id, gap)) : myids.map((id) => late('zookeeper', id, gap)),
    ),
    ...fetchStalls.map((stall) => late('broker', stall.follower, stall)),
    ...zookeeperGaps.flatMap((gap) => gap.brokers.map((id) => late('broker', id, gap))),
  ]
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
  return [...dense, ...hostWarningsIn(between(events, from - lookBackMs, until))]
    .filter(({ firstAt, lastAt }) => firstAt <= until && lastAt >= from)
    .filter(isOwn)
}
