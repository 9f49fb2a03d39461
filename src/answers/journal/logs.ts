/**
 * Journal entries about the followed server logs: unreadable or truncated files, severe events and quoted errors, with
 * rate limits.
 */
import type { Instant } from '../../model/time/instant.ts'
import { quoteText } from '../../model/facts/log-errors.ts'
import type { LogEvent } from '../../model/facts/log-event.ts'
import type { LogFile } from '../../model/facts/logs.ts'
import type { State } from '../../engine/store.ts'
import { shownErrors, type QuotedError } from '../../engine/questions/servers/logged-errors.ts'
import { logNews } from '../../engine/tracking/transitions.ts'
import { entry, type Entry } from './kinds.ts'
import { LoggedState } from './logged-state.ts'

/**
 * The maximum number of log files that are reported in one update. A glob may match thousands of files, and a disk
 * failure makes all of them unreadable at once.
 */
const maxFiles = 5
/** Only events of these severities are logged, the worst first. */
const loggedSeverities = ['critical', 'major'] as const
type LoggedSeverity = (typeof loggedSeverities)[number]
/**
 * The maximum number of events that are logged per minute for each severity. Further events are only counted, because
 * the servers' own logs already have them.
 *
 * The first critical event of each type is logged even beyond this limit. Otherwise an event that repeats for a
 * thousand partitions could hide a different event.
 */
const maxEventsPerMinute = 10
const minuteMs = 60_000
/** An event older than this is not logged, because it comes from a backlog of old lines. `analyze` still shows it. */
const maxEventAgeMs = 60_000
const maxTextLength = 300

export class LogsJournal {
  /** By path, the last logged failure of each unreadable file. */
  readonly #logged = new LoggedState()
  #minuteStart = -Infinity
  readonly #inMinute: Record<LoggedSeverity, number> = { critical: 0, major: 0 }
  readonly #suppressed: Record<LoggedSeverity, number> = { critical: 0, major: 0 }
  /** Names of the critical events that were logged in this minute. */
  readonly #criticalNames = new Set<string>()
  /** The errors that have been logged, and that the status still quotes. */
  #loggedErrors: ReadonlySet<string> = new Set()
  /** When errors were logged within the last minute (`mono` ms). */
  #errorTimes: readonly number[] = []

  entries(before: State, after: State): readonly Entry[] {
    return [...this.#newsEntries(before, after), ...this.#errorEntries(after)]
  }

  /**
   * Logs each error when the status begins to quote it, or as soon as the rate limit allows. Its end is not logged,
   * because the absence of new lines does not show that anything was fixed.
   */
  #errorEntries(state: State): readonly Entry[] {
    const { shown } = shownErrors(state)
    const now = state.at.mono
    const keyOf = ({ error }: QuotedError): string => `${error.file} ${error.kind} ${error.firstAt}`
    const known = shown.filter((each) => this.#loggedErrors.has(keyOf(each)))
    const times = this.#errorTimes.filter((at) => now - at < minuteMs)
    const added = shown.filter((each) => !known.includes(each)).slice(0, maxEventsPerMinute - times.length)
    this.#loggedErrors = new Set([...known, ...added].map(keyOf))
    this.#errorTimes = [...times, ...added.map(() => now)]
    return added.map(errorEntry)
  }

  #newsEntries(before: State, after: State): readonly Entry[] {
    const news = logNews(before, after)
    if (news === undefined) return []
    return [
      ...this.#fileEntries(news.files),
      ...truncationEntries(news.truncated),
      ...this.#eventEntries(news.events, after.at),
    ]
  }

  #fileEntries(files: readonly LogFile[]): readonly Entry[] {
    const entries = files.flatMap(({ path, up, failure = 'it cannot be read' }) => {
      if (!this.#logged.hasChanged(path, up ? '' : failure)) return []
      return [up ? entry('log_file_read', { file: path }) : entry('log_file_unread', { file: path, reason: failure })]
    })
    // Forget files that the glob no longer matches.
    this.#logged.retainOnly(new Set(files.map(({ path }) => path)))
    return capped(entries)
  }

  #eventEntries(events: readonly LogEvent[], at: Instant): readonly Entry[] {
    const entries = at.mono - this.#minuteStart < minuteMs ? [] : this.#nextMinute(at.mono)
    const isLogged = (event: LogEvent): boolean =>
      event.at !== undefined && Math.abs(at.wall - event.at) <= maxEventAgeMs
    for (const severity of loggedSeverities) {
      for (const event of events) {
        if (event.severity !== severity || !isLogged(event)) continue
        if (this.#hasRoomFor(severity, event)) entries.push(eventEntry(severity, event))
        else this.#suppressed[severity]++
      }
    }
    return entries
  }

  #hasRoomFor(severity: LoggedSeverity, { event }: LogEvent): boolean {
    const isFirst = severity === 'critical' && !this.#criticalNames.has(event)
    if (isFirst) this.#criticalNames.add(event)
    return this.#inMinute[severity]++ < maxEventsPerMinute || isFirst
  }

  #nextMinute(nowMs: number): Entry[] {
    const entries: Entry[] = []
    for (const severity of loggedSeverities) {
      const events = this.#suppressed[severity]
      this.#inMinute[severity] = this.#suppressed[severity] = 0
      if (events === 0) continue
      entries.push(entry(`more_${severity}_events`, { severity, events }))
    }
    this.#minuteStart = nowMs
    this.#criticalNames.clear()
    return entries
  }
}

function truncationEntries(truncated: readonly LogFile[]): readonly Entry[] {
  return capped(truncated.map(({ path, truncations }) => entry('log_file_truncated', { file: path, truncations })))
}

function capped(entries: readonly Entry[]): readonly Entry[] {
  if (entries.length <= maxFiles) return entries
  const files = entries.length - maxFiles
  const rest = entry('more_log_files', { files })
  return [...entries.slice(0, maxFiles), rest]
}

function errorEntry({ error, reason, server }: QuotedError): Entry {
  const { count, file } = error
  const at = new Date(error.lastAt).toISOString()
  const writer = server === undefined ? error.component : `${server.kind} ${server.id}`
  return entry('logged_error', { server: writer, reason, count, at, file, text: quoteText(error) })
}

function eventEntry(severity: LoggedSeverity, { event, component, at, file, text }: LogEvent): Entry {
  const time = at === undefined ? '' : new Date(at).toISOString()
  const short = text.length > maxTextLength ? `${text.slice(0, maxTextLength)}...` : text
  const fields = { event, severity, component, at: time, file, text: short }
  return entry(`${severity}_event`, fields)
}
