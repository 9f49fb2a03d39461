/**
 * Counts the lines of a file that the parser did and did not understand, and decides when the file is unreadable.
 * Without this, a log in an unknown format would look like a healthy one.
 */
import { originOf } from './logger-name.ts'
import { owned, quotable } from './owned.ts'
import type { ParseCoverage } from './parser.ts'

/** A file with this many lines and no timestamp is unreadable. The limit is longer than any stack trace. */
const enoughLines = 300
/**
 * This many consecutive non-log lines are reported as unreadable, not counting stack traces. The limit is longer than a
 * start script's banner.
 */
const enoughForeignLines = 50
/**
 * The parser reports that it misreads a file's layout after this many known messages at an unexpected position in their
 * lines. One is not enough, because a log message may quote another message.
 */
const enoughMissedMessages = 3
/**
 * Like `enoughMissedMessages`, for known messages directly after a custom layout field such as `[tenant=a]`. It is
 * lower, because a quoted message is unlikely at that position.
 */
const enoughMessagesBehindField = 2
const searchedLength = 400

/**
 * Typical words of Kafka and ZooKeeper logs. They identify such a log even if no rule matches and the logger name is
 * shortened or missing.
 */
const vocabulary = new RegExp(
  [
    'kafka|zookeeper|broker|controller|coordinator|partition|replica|\\btopic|offset|segment|snapshot|epoch|quorum|raft',
    '\\bISR\\b|rebalance|cleaner|SocketServer|Selector\\b|Principal = |SASL|authenticated',
    '\\b(?:o\\.a\\.[kz]|k\\.[a-z])\\.|Cnxn|zxid|session ?(?:id:? ?)?0x|socket connection|command from /|purge task',
  ].join('|'),
  'i',
)
/** Text that looks like a log record: it has a time of day, JSON fields, or a level and a Kafka logger. */
const recordLike = /\d:\d\d:\d\d|[{,] ?["'][\w@.]{1,60}["'] ?[:=]|\b(?:INFO|WARN|ERROR)\b.*\((?:org\.apache\.)?kafka\./

/**
 * Normal server output between log lines: thread dumps, and configuration as printed by Strimzi's start script or by
 * Kafka.
 */
const serverOutput = /^\s*(?:#|[\w.-]{1,200} ?=|java\.lang\.Thread\.State: |- \w|"[^"]{1,200}" .{0,200}prio=)/

class Count {
  count = 0
  firstLine: number | undefined

  add(line: number, count = 1): void {
    this.count += count
    this.firstLine = Math.min(line, this.firstLine ?? line)
  }
}

/** Counts known messages found at a position where the parser did not expect the message to start. */
export class MissedMessages extends Count {
  /**
   * True once a line has shown that the parser finds the start of the message correctly. From then on, a known message
   * elsewhere in a line is treated as quoted text.
   */
  isLayoutProven = false

  layoutProven(): void {
    this.isLayoutProven = true
    this.count = 0
    this.firstLine = undefined
  }
}

export class CoverageCounter {
  /** Known messages at an unexpected position. Lines in a default layout and all other lines are counted separately. */
  readonly missedInKnownLayout = new MissedMessages()
  readonly missed = new MissedMessages()
  #timed = 0
  #recognized = 0
  /**
   * The number of lines that have a time but no date. It is capped, so that the file is soon reported as readable again
   * after its layout is fixed.
   */
  #dateless = 0
  /**
   * A line matched a rule but had no readable timestamp. So the file is a log, and its time format is not supported.
   */
  #hasEventWithoutTime = false
  /** Lines with a timestamp but no level or known message, and how many of those use Kafka's vocabulary. */
  #withoutLevel = 0
  #recognizedWithoutLevel = 0
  readonly #unreadable = new Count()
  /** The line number of the last broken record. Text recovered from that record must not be counted again. */
  #brokenLine = 0
  /** Non-log lines since the last line with a timestamp. */
  #foreign = new Count()
  /**
   * Thread dumps and printed configuration. They are reported as unreadable only if the file has no log line at all.
   */
  readonly #serverOutput = new Count()
  #firstText = ''

  get coverage(): Omit<ParseCoverage, 'ambiguousZone'> {
    const counts: Count[] = [this.#unreadable, this.missed, this.missedInKnownLayout]
    if (this.#timed === 0) counts.push(this.#serverOutput)
    if (this.#timed === 0 || this.#foreign.count >= enoughForeignLines) counts.push(this.#foreign)
    const firstLines = counts.flatMap(({ firstLine }) => firstLine ?? [])
    return {
      timed: this.#timed,
      recognized: this.#recognized,
      unreadable: counts.reduce((sum, { count }) => sum + count, 0),
      firstUnreadableLine: firstLines.length === 0 ? undefined : Math.min(...firstLines),
    }
  }

  /** Keeps the file's first line, to quote it in error messages. */
  sample(text: string): void {
    if (this.#firstText === '') this.#firstText = owned(text.slice(0, 300))
  }

  timed(isRecognized: boolean): void {
    this.#timed++
    if (isRecognized) this.#recognized++
    if (this.#foreign.firstLine === undefined) return
    if (this.#foreign.count >= enoughForeignLines) this.#unreadable.add(this.#foreign.firstLine, this.#foreign.count)
    this.#foreign = new Count()
  }

  /** Counts a line that has a level or a known message, but no readable timestamp. */
  untimed(line: number, what: { isDateless: boolean; isEvent: boolean; isRecognized: boolean }): void {
    if (what.isDateless && this.#dateless < enoughLines) this.#dateless++
    this.#hasEventWithoutTime ||= what.isEvent
    // A level alone does not make this a log line. Start scripts and the JVM print levels too:
    // `WARNING: An illegal reflective access`.
    if (what.isRecognized) this.unreadable(line)
    else this.#foreign.add(line)
  }

  withoutLevel(isRecognized: boolean): void {
    this.#withoutLevel++
    if (isRecognized) this.#recognizedWithoutLevel++
  }

  /** Counts a line that has no timestamp or level, and is not part of a stack trace. */
  text(line: number, text: string): void {
    const start = text.slice(0, searchedLength)
    if (recordLike.test(start)) this.unreadable(line)
    else if (serverOutput.test(start)) this.#serverOutput.add(line)
    else this.#foreign.add(line)
  }

  unreadable(line: number): void {
    if (line !== this.#brokenLine) this.#unreadable.add(line)
  }

  brokenRecords(line: number, count: number): void {
    this.#brokenLine = line
    this.#unreadable.add(line, count)
  }

  /** See `LogParser.unreadableReason`. */
  unreadableReason(isWhole: boolean, lines: number, hasAmbiguousDates: boolean): string | undefined {
    if (this.#firstText === '') return undefined
    const cause = this.#timeCause(isWhole, lines, hasAmbiguousDates) ?? (isWhole ? undefined : this.#contentCause())
    return cause === undefined ? undefined : `${cause}: ${JSON.stringify(quotable(this.#firstText, 160))}`
  }

  #timeCause(isWhole: boolean, lines: number, hasAmbiguousDates: boolean): string | undefined {
    // A date such as `02/03` cannot be read until another date in the file shows whether the day comes first. A
    // followed file becomes readable from then on. `analyze` reports the whole file as unreadable instead, because its
    // report would miss the earlier lines.
    const timed = isWhole && hasAmbiguousDates ? 0 : this.#timed
    if (this.#timed > 0 && timed >= this.#dateless) return undefined
    if (!isWhole && !this.#hasEventWithoutTime) {
      if (this.#dateless === 0 && this.#recognizedWithoutLevel > 0) return undefined
      const others = this.#foreign.count + this.#unreadable.count + this.#withoutLevel
      if (lines < enoughLines && others < enoughForeignLines) return undefined
    }
    if (this.#dateless > 0) {
      return hasAmbiguousDates
        ? 'its dates are ambiguous (day first or month first)'
        : 'its timestamps have no readable date'
    }
    if (/\ufffd.*\ufffd/.test(this.#firstText)) return 'it is compressed or binary'
    return this.#withoutLevel > 0 && !this.#hasEventWithoutTime
      ? 'no line has a readable timestamp and level'
      : 'no line has a readable timestamp'
  }

  #contentCause(): string | undefined {
    const isMissing =
      this.missed.count >= enoughMissedMessages || this.missedInKnownLayout.count >= enoughMessagesBehindField
    if (isMissing) return 'the start of the message cannot be found in its layout'
    const isForeign = this.#recognized + this.#recognizedWithoutLevel === 0 && this.#timed >= enoughForeignLines
    return isForeign ? 'no line is recognized as Kafka or ZooKeeper output' : undefined
  }
}

/** Whether a line in a custom layout comes from Kafka or ZooKeeper. `text` is the part after the level. */
export function looksLikeKafka(logger: string | undefined, text: string): boolean {
  return originOf(logger) !== undefined || vocabulary.test(`${logger ?? ''} ${text.slice(0, searchedLength)}`)
}
