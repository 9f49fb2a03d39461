/** Turns one sidecar's pages into updates: dates them by the exporter's clock, and drops what a new run has read again. */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import type { SidecarPage } from '../../../model/facts/sidecar-page.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { quarterMs } from '../parse/zone-mismatch.ts'
import type { LogsUpdate } from './origin.ts'

/** A response can take this long, so a smaller difference between the clocks cannot be measured. */
const minSkewMs = 2_000
const maxFiles = 200

/** A sidecar corrects the time zone of a new line, but not of one that it reads again. */
const identityOf = ({ at = 0, event, text }: LogEvent): string => `${at % quarterMs} ${event} ${text}`

export class SidecarPages {
  /** For the next request. */
  position = { run: '', after: 0 }
  readonly #since: number
  /** By file, the identity of the last event that was passed on. */
  readonly #lastEvents = new Map<string, string>()
  /** By event, how many this run has read again. */
  #repeats = new Map<string, number>()
  #skewMs = 0

  /** `since`: when the exporter began to ask, in `mono` ms. */
  constructor(since: number) {
    this.#since = since
  }

  updateOf(page: SidecarPage, now: Instant): LogsUpdate {
    const { run, cursor, files, lines, rereads, uptimeMs } = page
    const isNewRun = run !== this.position.run
    this.position = { run, after: cursor }
    const skewMs = page.now - now.wall
    if (Math.abs(skewMs - this.#skewMs) > minSkewMs) this.#skewMs = Math.abs(skewMs) > minSkewMs ? skewMs : 0
    const dated = (at: number): number => Math.max(0, at - this.#skewMs)
    const unseen = isNewRun ? this.#withoutRepeats(page) : page.newest
    if (this.#lastEvents.size > maxFiles) this.#lastEvents.clear()
    for (const event of unseen) this.#lastEvents.set(event.file, identityOf(event))
    return {
      run,
      isPast: isNewRun && (rereads || uptimeMs > now.mono - this.#since),
      files,
      lines,
      events: page.events.map((tally) => ({
        ...tally,
        count: tally.count - (this.#repeats.get(tally.event) ?? 0),
        lastAt: tally.lastAt && dated(tally.lastAt),
      })),
      newest: unseen.map((event) => ({
        ...event,
        at: event.at && dated(event.at),
        ...(event.readAt !== undefined && { readAt: dated(event.readAt) }),
      })),
      errors: page.errors.map((error) => ({ ...error, firstAt: dated(error.firstAt), lastAt: dated(error.lastAt) })),
    }
  }

  /** A sidecar that was killed resumes at its last saved position. */
  #withoutRepeats({ newest: events, events: tallies }: SidecarPage): readonly LogEvent[] {
    const seenUpTo = new Map<string, number>()
    for (const [index, event] of events.entries())
      if (this.#lastEvents.get(event.file) === identityOf(event)) seenUpTo.set(event.file, index)
    const unseen = events.filter(({ file }, index) => index > (seenUpTo.get(file) ?? -1))
    // The page is too short to list every repeat, so only what it shows to be new is counted.
    const repeated = seenUpTo.size === 0 ? [] : tallies
    this.#repeats = new Map(
      repeated.map(({ event, count }) => [event, count - unseen.filter((each) => each.event === event).length]),
    )
    return unseen
  }
}
