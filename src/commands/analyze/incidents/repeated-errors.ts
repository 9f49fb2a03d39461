/** Finds what a faulty server kept logging during an incident, by the same rule as the running exporter. */
import {
  repeatedErrorIn,
  repeatedErrorQuote,
  hostWarningsIn,
  isrDetectionMs,
  maxRepeatGapMs,
  type ErrorCandidate,
} from '../../../engine/subjects/repeated-errors.ts'
import { capitalize } from '../../../model/text/text.ts'
import { between } from '../timeline/by-time.ts'
import type { LoggedProcess, ProcessFailure } from '../timeline/types.ts'
import type { Context } from './context.ts'
import type { IncidentParts } from './grouping.ts'
import { serverFailuresOf, serverName } from './servers.ts'

interface ProcessFault {
  readonly process: LoggedProcess
  readonly from: number
  readonly until: number | undefined
}

/**
 * How far before a fault the log is searched. This is enough to recognize a warning that is much older than the fault.
 */
const lookBackMs = 900_000

const isZookeeper = ({ role }: LoggedProcess): boolean => role === 'zookeeper'

/** A sentence that quotes the repeated error of the first faulty server that has one. */
export function repeatedErrorText(parts: IncidentParts, context: Context): string | undefined {
  const failures = parts.failovers.flatMap(serverFailuresOf)
  for (const { process, from, until = context.logsEndAt } of faultsOf(parts, context)) {
    const downPeers = failures
      .filter((failure) => failure.from <= until && (failure.backAt ?? until) >= from)
      .filter((failure) => isZookeeper(failure.process) === isZookeeper(process) && failure.process.id !== process.id)
      .map((failure) => failure.process.id ?? failure.process.name)
    const line = repeatedErrorIn(linesOf(process, from, until, context), { from, until, downPeers })
    if (line !== undefined)
      return `${capitalize(serverName(process, context.timeline.brokers))} kept logging: ${repeatedErrorQuote(line)}.`
  }
  return undefined
}

function faultsOf(
  { failovers, quorumGaps, fetchStalls, zookeeperGaps }: IncidentParts,
  context: Context,
): readonly ProcessFault[] {
  const { timeline } = context
  // Builds a fault whose start is moved back by the detection time, because Kafka logs any failure other than an exit
  // only after a timeout.
  const late = (
    role: LoggedProcess['role'],
    id: number,
    { from, until }: Omit<ProcessFault, 'process'>,
  ): ProcessFault => {
    return { process: { role, id, name: '' }, from: from - isrDetectionMs, until }
  }
  const hasLostZookeeper = failovers.flatMap(serverFailuresOf).some(({ process }) => isZookeeper(process))
  const myids = [...new Set(timeline.files.flatMap(({ myid }) => myid ?? []))]
  const nodes = [...new Set(timeline.files.flatMap(({ node }) => node ?? []))]
  return [
    ...failovers.flatMap((failover) =>
      serverFailuresOf(failover).map((failure) => ({
        process: failure.process,
        from: faultStartOf(failure, context),
        until: failover.until,
      })),
    ),
    ...quorumGaps.flatMap((gap) =>
      gap.system === 'kraft' ? nodes.map((id) => late('node', id, gap)) : myids.map((id) => late('zookeeper', id, gap)),
    ),
    ...fetchStalls.map((stall) => late('broker', stall.follower, stall)),
    // Skip these brokers if a ZooKeeper server was down. A broker names ZooKeeper's servers by address, so its lines
    // about the failed server could not be recognized and left out.
    ...(hasLostZookeeper ? [] : zookeeperGaps).flatMap((gap) => gap.brokers.map((id) => late('broker', id, gap))),
  ]
}

/**
 * When the server's fault began. If a start failed, the fault goes back to the server's first recent failure since its
 * last successful start.
 */
function faultStartOf({ process, from, hasFailedStart }: ProcessFailure, { events, timeline }: Context): number {
  if (!hasFailedStart || isZookeeper(process)) return from
  const started = between(events, from - lookBackMs, from).findLast(
    ({ event, fields }) => event === 'kafka_started' && fields.self === process.id,
  )
  const own = timeline.failovers
    .flatMap(serverFailuresOf)
    .filter((failure) => failure.process.role === process.role && failure.process.id === process.id)
  return own.find((failure) => failure.from > (started?.at ?? from - lookBackMs) && failure.from < from)?.from ?? from
}

function linesOf(
  process: LoggedProcess,
  from: number,
  until: number,
  { errors, events, timeline }: Context,
): readonly ErrorCandidate[] {
  const isOwn = ({ component, self, file }: ErrorCandidate): boolean => {
    if ((component === 'zookeeper') !== isZookeeper(process)) return false
    if (process.id === undefined) return file === process.name
    const facts = timeline.files.find((each) => each.file === file)
    return (self ?? (isZookeeper(process) ? facts?.myid : facts?.node)) === process.id
  }
  // An error's count covers the whole file, so it may come from single lines on several days. Keep only errors that
  // repeated closely, or that ended by about the end of the fault.
  const dense = errors.filter(
    ({ isRepeating, lastAt, isOverflow }) => !isOverflow && (isRepeating || lastAt <= until + maxRepeatGapMs),
  )
  // Leave out the errors that were already repeating before the fault. Each rotated file has its own counts, so an old
  // error looks new in the next file.
  const older = errors.filter(({ firstAt, lastAt }) => firstAt < from && lastAt >= from - maxRepeatGapMs).filter(isOwn)
  const oldKinds = new Set(older.map(({ kind }) => kind))
  return [
    ...dense.filter(({ kind }) => !oldKinds.has(kind)),
    ...hostWarningsIn(between(events, from - lookBackMs, until)),
  ]
    .filter(({ firstAt }) => firstAt <= until)
    .filter(isOwn)
}
