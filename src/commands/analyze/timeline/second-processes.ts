/**
 * A start script that is run for a running broker starts a second process, which writes to the same log and exits. Its
 * lines would read as a crash and a restart of the first process.
 */
import { messageOf } from '../../../engine/subjects/brokers/exit-quotes.ts'
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import { groupBy } from '../../../model/helpers/group-by.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { firstLineEvents, shutdownEvents, startEvents } from './life-cycle-events.ts'
import type { ResourceError } from './types.ts'

/** Only a living process holds the lock of a log directory. */
const lockIsHeld = 'Failed to acquire lock on file .lock'
/** A controller and ZooKeeper fail on their port instead. Any program may hold it, so this proves no exit either way. */
const portIsHeld = 'Address already in use'
const maxStartMs = 120_000
/** After its first fatal line, a process logs its shutdown for up to this long. */
const shutdownMs = 5_000
const maxListed = 20

/** The second process never gets as far as partitions, so those lines are the running broker's. */
const isOfProcess = (event: TimedEvent): boolean =>
  startEvents.has(event.event) ||
  shutdownEvents.has(event.event) ||
  /^(?:zkc_|kafka_stopped)/.test(event.event) ||
  isFatalEvent(event)

export function withoutSecondProcesses(all: readonly TimedEvent[]): {
  readonly events: readonly TimedEvent[]
  readonly failedStarts: readonly ResourceError[]
} {
  const dropped = new Set<TimedEvent>()
  const failedStarts: ResourceError[] = []
  for (const { lines, fatal, what } of [...groupBy(all, ({ file }) => file).values()].flatMap(secondProcessesIn)) {
    for (const line of lines) {
      const isNear = line.at >= fatal.at - maxStartMs && line.at <= fatal.at + shutdownMs
      if (isNear && line.event !== 'kafka_signal') dropped.add(line)
    }
    const text = `${what} (${fatal.file}: ${messageOf(fatal)})`
    failedStarts.push({ at: fatal.at, text, proof: [fatal] })
  }
  return { events: all.filter((event) => !dropped.has(event)), failedStarts: failedStarts.slice(0, maxListed) }
}

interface SecondProcess {
  readonly lines: readonly TimedEvent[]
  readonly fatal: TimedEvent
  readonly what: string
}

function secondProcessesIn(ofFile: readonly TimedEvent[]): readonly SecondProcess[] {
  const found: SecondProcess[] = []
  let mayBeRunning = false
  for (const attempt of attemptsIn(ofFile)) {
    const lines = attempt.filter(isOfProcess)
    const fatal = lines.find(isFatalEvent)
    const failsOn = (words: string): boolean => fatal?.fields.reason?.includes(words) === true
    if (fatal !== undefined && failsOn(lockIsHeld))
      found.push({ lines, fatal, what: 'a second process failed to start' })
    else if (fatal !== undefined && failsOn(portIsHeld) && mayBeRunning)
      found.push({ lines, fatal, what: 'a start failed, and the server may have been running already' })
    else
      mayBeRunning = attempt.length > 0 && fatal === undefined && !lines.some(({ event }) => shutdownEvents.has(event))
  }
  return found
}

/** Splits one file's events at the first line of each process. */
function attemptsIn(events: readonly TimedEvent[]): readonly (readonly TimedEvent[])[] {
  const attempts: TimedEvent[][] = [[]]
  for (const event of events) {
    if (firstLineEvents.has(event.event)) attempts.push([])
    attempts.at(-1)?.push(event)
  }
  return attempts
}
