/** Finds the log directories that failed while their broker kept running. */
import { exitCauseIn } from '../../../engine/subjects/brokers/exit-causes.ts'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { between } from './by-time.ts'
import type { ExplainedOutage } from './causes.ts'
import { directoryExceptionIn } from './error-text.ts'
import { followMs, openEnd, simultaneousMs } from './timing.ts'
import type { DirectoryFailure } from './types.ts'

/**
 * Returns the failures in the order of their start. A broker has at most one failure until it restarts, however many of
 * its directories fail.
 */
export function directoryFailuresIn(
  events: readonly TimedEvent[],
  processes: ProcessResolver,
  outages: readonly ExplainedOutage[],
): DirectoryFailure[] {
  const failures: DirectoryFailure[] = []
  const knownUntil = new Map<number, number>()
  for (const line of events) {
    const { event, at, fields } = line
    if (event !== 'kafka_logdir_failed' && event !== 'kafka_controller_logdir_failed') continue
    const broker = event === 'kafka_logdir_failed' ? processes.writerOf(line) : fields.peer
    if (broker === undefined || at <= (knownUntil.get(broker) ?? -Infinity)) continue
    const exits = outages.filter(
      ({ process, cause }) =>
        process.id === broker && process.role !== 'zookeeper' && cause.how !== 'frozen' && cause.how !== 'cut',
    )
    const exit = exits.find(({ from }) => from >= at - simultaneousMs)
    const own = between(events, at - followMs, at + followMs).filter(
      (other) => other.component === 'kafka' && processes.writerOf(other) === broker,
    )
    // A broker exits when its last directory fails. Skip that case: it is reported as a server failure, with the disk
    // as its cause.
    if (own.some(isFatalEvent)) continue
    // The controller may report the old directory of a broker that returns with a new disk. So during a restart, count
    // a failure only if the broker logged it too.
    const hasReturned = exits.some(({ from, backAt = from }) => from < at && at <= backAt + followMs)
    const path = own.find((other) => other.event === 'kafka_logdir_failed')?.fields.name
    if (path === undefined && hasReturned) continue
    const until = exit && Math.max(at, exit.from)
    knownUntil.set(broker, until ?? openEnd)
    failures.push({
      broker,
      path,
      isFull: exitCauseIn(own)?.cause === 'disk_full',
      exception: directoryExceptionIn(own),
      from: at,
      until,
      partitions: new Set(own.flatMap(offlinePartitionsIn)),
      proof: [...own.filter((other) => other.event === 'kafka_logdir_error').slice(0, 1), line],
    })
  }
  return failures
}

const offlinePartitionsIn = ({ text }: TimedEvent): string[] =>
  /^Logs for partitions (\S+)/.exec(text)?.[1]?.split(',') ?? []
