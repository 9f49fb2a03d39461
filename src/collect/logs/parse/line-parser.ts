/**
 * Turns the lines of one log file into events: unwraps JSON and table records, parses each line's head, and matches the
 * message against the rules.
 */
import { failedLaunch } from '../../../model/facts/exit-lines.ts'
import type { LogComponent, LogLevel } from '../../../model/facts/log-event.ts'
import { parseTimeZone } from '../../../model/time/time-zone.ts'
import { mayBeOfOtherProgram } from '../rules/jvm.ts'
import { allRules } from '../rules/all.ts'
import { causesInText } from './causes.ts'
import { cleanLine, needsCleaning, splitJoined, withoutMarkup } from './clean-line.ts'
import { CoverageCounter, looksLikeKafka, type MissedMessages } from './coverage.ts'
import { ErrorReader, thrownWith } from './error-reader.ts'
import { EventQueue } from './event-queue.ts'
import { Head, readHead } from './head.ts'
import { valuesIn } from './json-values.ts'
import { readKnownLayout } from './known-layouts.ts'
import { levelPattern } from './levels.ts'
import { Times } from './log-time.ts'
import { componentOf, originOf } from './logger-name.ts'
import { Matcher, needsNextLine, type Match, type LogMessage } from './matcher.ts'
import { owned } from './owned.ts'
import type { ParseCoverage, LogParser, ParserOptions, ParserSink } from './parser.ts'
import { composePrefixLength, Prefixes, sourceOf } from './prefixes.ts'
import { recordsOf, type LogRecord } from './records.ts'
import { RepeatFilter } from './repeats.ts'
import { beginsWithField, hasLineBesideMessage, isBase64Text, isKnownBehindField } from './unread-messages.ts'
import { Unwrapper } from './unwrapper.ts'

const maxMessageLength = 65_536
const maxTraceLength = 8_192
/** How deeply records may be nested in other records. */
const maxDepth = 3
/**
 * The limit on lines per JSON record or table row in a followed log. Pasted logs have no limit, because one JSON string
 * may hold a whole log.
 */
const maxRecordLines = 1_000
/** The limit on the pieces of one wrapped line. */
const maxPieces = 64

const traceBegins = /^\s*(?:at |\.{3} |Caused by|Suppressed|[\w.$]{1,200}(?:Exception|Error|Throwable)\b)/
/** An indented log line or JSON record, which must not be mistaken for a stack frame. */
const indentedLine = new RegExp(`\\s{1,40}(?:\\[?(?:\\d{4}|${levelPattern})|\\{")`, 'y')
const indentedLevel = new RegExp(`^\\s{1,40}\\[?${levelPattern}`)
/**
 * java.util.logging writes two lines per entry. Matches the end of the first:
 * `5:31:33 PM kafka.server.KafkaServer info`
 */
const julHeading = /[\dM] (?:[\w$]+\.)+[\w$]+ [\w$<>]+$/
const maxHeadingLength = 400
/** The start scripts of Bitnami's images: `kafka 17:29:50.12 INFO  ==> Starting Kafka` */
const startScriptLine = /(?:^|kafka|zookeeper) ?\d\d:\d\d:\d\d\.\d\d(?: |$)/

/** The fields of a JSON record or table row other than the message, such as time, level and logger. */
type RecordMetadata = Omit<LogRecord, 'message'>
const noMetadata: RecordMetadata = {}

interface ParsedLine {
  readonly message: LogMessage
  readonly level: LogLevel | undefined
  readonly at: number | undefined
  readonly line: number
  readonly source: string
  readonly inheritsTime?: boolean
}

interface Found {
  readonly message: LogMessage
  readonly match: Match | typeof needsNextLine
}

const isError = (level: LogLevel | undefined): boolean => level === 'error' || level === 'fatal'
const mayBeFatal = (match: Found['match']): boolean => match === needsNextLine || match.rule.class === 'fatal'

const matcher = new Matcher(allRules)
const noSink: ParserSink = { line: () => undefined, event: () => undefined }

export function createParser(options: ParserOptions): LogParser {
  return new LineParser(options)
}

class LineParser implements LogParser {
  readonly #options: ParserOptions
  readonly #isPasted: boolean
  readonly #times: Times
  readonly #repeats: RepeatFilter
  readonly #unwrapper: Unwrapper
  readonly #prefixes = new Prefixes()
  readonly #counter = new CoverageCounter()
  readonly #errors = new ErrorReader(matcher)
  readonly #events = new EventQueue()
  /** Reusable buffers for the heads of the current line, its prefix, and a preceding wrapped line. */
  readonly #head = new Head()
  readonly #prefixHead = new Head()
  readonly #wrappedHead = new Head()
  /** The sink of the current `take` or `flush` call. */
  #sink = noSink
  /** The number of lines consumed so far. `#line` is the number of the line being parsed, which may lag behind. */
  #lineCount = 0
  #line = 0
  /** A matched line whose event is held back until the first line of its stack trace is read. */
  #waiting: ParsedLine | undefined
  /** A pasted line that lacks its trailing logger, and so may continue on the next line. */
  #wrapped: { readonly pieces: string[]; readonly line: number } | undefined
  /** True if the previous log line lacked a syslog-style prefix. If so, an indented line is its continuation. */
  #isBare = false
  /**
   * java.util.logging writes the time and class on one line, and the message on the next. This holds the first line
   * until the second is read.
   */
  #heading = ''
  #hasKafkaEvents = false

  constructor(options: ParserOptions) {
    this.#options = options
    this.#isPasted = options.pasted === true
    this.#repeats = options.repeats ?? new RepeatFilter()
    const zone = parseTimeZone(options.timeZone) ?? parseTimeZone(undefined) ?? (() => 0)
    this.#times = new Times(zone, Date.now())
    this.#unwrapper = new Unwrapper(this.#times, options, {
      record: (record, line) => {
        this.#line = line
        this.#record(record, 0)
      },
      unreadable: (line, count) => this.#counter.brokenRecords(line, count),
    })
  }

  get isWaiting(): boolean {
    return (this.#waiting ?? this.#wrapped) !== undefined || this.#heading !== '' || this.#unwrapper.isWaiting
  }

  get isHolding(): boolean {
    return this.#events.isHolding
  }

  get coverage(): ParseCoverage {
    return { ...this.#counter.coverage, ambiguousZone: this.#times.ambiguousZone }
  }

  take(text: string, sink: ParserSink): void {
    this.#sink = sink
    const isClean = !needsCleaning(text, this.#isPasted)
    for (let start = 0; start < text.length;) {
      const found = text.indexOf('\n', start)
      const next = found < 0 ? text.length : found
      const end = next > start && text[next - 1] === '\r' ? next - 1 : next
      this.#lineCount++
      if (!isClean || this.#unwrapper.isWaiting || !this.#readInPlace(text, start, end)) {
        const line = cleanLine(text.slice(start, end))
        this.#counter.sample(line)
        this.#unwrapper.take(line, this.#lineCount)
      }
      start = next + 1
    }
  }

  flush(sink: ParserSink): void {
    this.#sink = sink
    this.#unwrapper.flush()
    this.#endWrapped()
    this.#complete(undefined)
    this.#endError()
  }

  unreadableReason(isWhole: boolean): string | undefined {
    return this.#counter.unreadableReason(isWhole, this.#lineCount, this.#times.hasAmbiguousDates)
  }

  /** The fast path for the default layouts and their stack frames. Returns false if the line needs the general path. */
  #readInPlace(text: string, start: number, end: number): boolean {
    if (text[start] === '\t') {
      indentedLine.lastIndex = start
      if (!this.#isBare || this.#unwrapper.isTable || indentedLine.test(text)) return false
      this.#endWrapped()
      this.#complete(undefined)
      return true
    }
    const head = this.#head
    if (this.#unwrapper.isTable && text[start] !== '[') return false
    if (!readKnownLayout(text, start, end, this.#times, head)) return false
    this.#endWrapped()
    this.#line = this.#lineCount
    this.#isBare = true
    const line = text.slice(start, end)
    this.#counter.sample(line)
    this.#logLine(text, line, head, '', noMetadata, this.#find(text, head, noMetadata))
    return true
  }

  #record(record: LogRecord, depth: number): void {
    if (this.#readOther(record)) return
    const { message, at, source, isPlain = false } = record
    if (this.#isPasted && record.fields !== undefined && hasLineBesideMessage(matcher, record.fields, message)) {
      this.#counter.unreadable(this.#line)
    }
    const lines = message.includes('\n') ? message.split('\n', this.#isPasted ? undefined : maxRecordLines) : [message]
    let metadata: RecordMetadata = record
    for (const line of lines) {
      const clean = isPlain ? line : cleanLine(line)
      for (const text of this.#isPasted ? splitJoined(clean) : [clean]) this.#read(text, metadata, depth)
      // Apply the record's level and logger only to its first line. Later lines either belong to a stack trace, or have
      // their own level and logger.
      metadata = { at, source, isPlain }
    }
  }

  /**
   * Passes the record to `options.others`, the parser for other programs. Returns true if that parser recognized it.
   */
  #readOther(record: LogRecord): boolean {
    const other = this.#options.others?.(record)
    if (other === undefined) return false
    this.#endWrapped()
    this.#events.release(this.#errors.causes, this.#sink)
    this.#counter.timed(true)
    const event = { ...other, file: this.#options.file, line: this.#line }
    this.#sink.line({ ...event, source: '' })
    this.#sink.event(event, '')
    return true
  }

  /** Parses one line, with the metadata of its record. */
  #read(given: string, record: RecordMetadata, depth: number): void {
    if (given === '') return
    const text = this.#heading === '' ? given : `${this.#heading} ${given}`
    this.#heading = ''
    const isPlain = record.isPlain === true
    const start = isPlain ? this.#prefixes.lengthIn(text) : 0
    // Do not parse stack trace lines. An exception may quote client input that looks like a time and level, or like
    // JSON.
    const isTrace = (this.#waiting !== undefined || !this.#isPasted) && traceBegins.test(text.slice(start))
    const isUnprefixed = start > 0 || !isPlain
    const head = this.#head
    if (isTrace) head.reset(start, text.length)
    else {
      if (!readKnownLayout(text, start, text.length, this.#times, head))
        readHead(text, start, this.#times, isUnprefixed, head)
      if (head.level === undefined && depth < maxDepth && this.#readJson(text, start, record, depth)) return
    }
    this.#classify(text, start, isUnprefixed, record)
  }

  /** Decides from the parsed head whether the text is a log line or a continuation. `start` is the length of a known prefix. */
  #classify(text: string, start: number, isUnprefixed: boolean, record: RecordMetadata): void {
    const head = this.#head
    const prefix = text.slice(0, start || head.ownAt)
    const found = head.hasTime || isUnprefixed ? this.#find(text, head, record) : undefined
    if (found === undefined && head.isDateless && startScriptLine.test(text)) return
    if (found === undefined && (!hasLevel(text, head, record, isUnprefixed) || this.#isAwaitedTrace(text, head))) {
      this.#readWithoutLevel(text, prefix, record)
      return
    }
    const isPlain = record.isPlain === true
    if (isPlain && start === 0 && prefix !== '') this.#prefixes.add(prefix)
    this.#beginLogLine(text, prefix, record, found)
  }

  /** Emits a log line, or holds it back if it was pasted and may continue on the next line. */
  #beginLogLine(text: string, prefix: string, record: RecordMetadata, found: Found | undefined): void {
    const head = this.#head
    const isPlain = record.isPlain === true
    this.#endWrapped()
    this.#isBare = isPlain && prefix === ''
    if (this.#isPasted && isPlain && head.anyLogger === undefined) {
      this.#wrapped = { pieces: [owned(text)], line: this.#line }
    } else this.#logLine(text, text, head, prefix, record, found)
  }

  /**
   * Whether the line begins the stack trace of the previous line, even though a log collector put a time and level
   * before it.
   */
  #isAwaitedTrace(text: string, head: Head): boolean {
    if ((this.#waiting ?? this.#wrapped) === undefined || head.at === undefined || head.logger !== undefined)
      return false
    return traceBegins.test(text.slice(head.messageAt))
  }

  /** Parses JSON records that follow a prefix or are the message of another record. Returns false if there are none. */
  #readJson(text: string, start: number, outer: RecordMetadata, depth: number): boolean {
    const offset = /[}\]],?$/.test(text) ? text.slice(start).search(/\{["']/) : -1
    // If the outer record has a logger, it is already a log message. JSON in the middle of that message is just text,
    // so do not parse it as a nested record.
    if (offset < 0 || (offset > 0 && outer.logger !== undefined)) return false
    const { records } = recordsOf(valuesIn(text.slice(start + offset)).values, this.#times)
    if (records.length === 0) return false
    const prefix = text.slice(0, start + offset)
    const outerAt = this.#timeOf(this.#head, prefix, outer)
    const outerSource = this.#sourceOf(prefix, outer)
    for (const record of records) {
      const { at = outerAt, level = outer.level, logger = outer.logger } = record
      // Prefer the container's name, so that its JSON and non-JSON lines get the same name.
      const source = outer.source ?? record.source ?? outerSource
      this.#record({ ...record, at, level, logger, source }, depth + 1)
    }
    return true
  }

  /** Tries the known patterns at each position where the message could begin. */
  #find(text: string, head: Head, record: RecordMetadata): Found | undefined {
    let found = findAt(text, head.messageAt, head.logger ?? record.logger, head, record)
    for (const { at, logger } of head.laterStarts) found ??= findAt(text, at, logger ?? record.logger, head, record)
    return found
  }

  /** Emits a line that has a level or a known message. The positions in `head` refer to `text`. */
  #logLine(
    text: string,
    whole: string,
    head: Head,
    prefix: string,
    record: RecordMetadata,
    found: Found | undefined,
  ): void {
    this.#complete(undefined)
    this.#endError()
    const line = this.#line
    const level = head.level ?? record.level
    const logger = found?.message.logger ?? head.anyLogger ?? record.logger
    const source = this.#sourceOf(prefix, record)
    const at = this.#timeOf(head, prefix, record)
    const isRecognized = this.#checkLayout(text, head, logger, found)
    if (at === undefined) {
      this.#counter.untimed(line, { isDateless: head.isDateless, isEvent: found !== undefined, isRecognized })
    } else {
      this.#times.before = at
      this.#counter.timed(isRecognized)
    }
    const component = this.#componentOf(text, head, logger)
    this.#sink.line({ component, level, at, line, text: whole, source })
    const mayBeError = isError(level) || (found !== undefined && mayBeFatal(found.match))
    if (mayBeError || level === 'warn') {
      const message = found?.message ?? messageAt(text, head.messageAt, logger, head, record)
      const trace = head.trace ?? record.trace
      const causes = head.trace === undefined ? record.causes : causesInText(whole)
      this.#errors.begin({ component, level, at, line, source, message, trace, causes, isOnlyWarning: !mayBeError })
      // Match an exception in the line or its record against the rules too, so that it gives the same event as on a
      // line of its own.
      if (mayBeError && found === undefined && trace !== undefined)
        this.#settleIfKnown({ message: thrownWith(message, component, trace), level: undefined, at, line, source })
    }
    if (found !== undefined) this.#settle({ message: found.message, level, at, line, source }, found.match)
  }

  #settleIfKnown(parsed: ParsedLine): void {
    const match = matcher.match(parsed.message, undefined)
    if (match !== undefined) this.#settle(parsed, match)
  }

  #endError(): void {
    this.#events.release(this.#errors.causes, this.#sink)
    const error = this.#errors.end()
    if (error !== undefined) this.#sink.error?.(error)
  }

  /**
   * Tracks whether known messages appear where the parser expects them, to detect a misread layout. Returns whether the
   * line comes from Kafka or ZooKeeper.
   */
  #checkLayout(text: string, head: Head, logger: string | undefined, found: Found | undefined): boolean {
    if (head.isKnownLayout && !this.#isPasted) {
      this.#checkForCustomField(text, head, found)
      return true
    }
    const missed = head.isKnownLayout ? this.#counter.missedInKnownLayout : this.#counter.missed
    if (this.#isPasted && hasMessageInHead(text, head)) this.#counter.unreadable(this.#line)
    if (found !== undefined) {
      if (!head.isKnownLayout || !mayBeginWithField(found)) missed.layoutProven()
      return true
    }
    const message = text.slice(head.messageAt, head.messageEnd)
    if (this.#isPasted && (isBase64Text(message) || isCutOff(text, head))) this.#counter.unreadable(this.#line)
    else if (!this.#isPasted && !missed.isLayoutProven && hasMessageInHead(text, head)) missed.add(this.#line)
    else this.#countIfMissed(message, missed)
    return head.isKnownLayout || head.thread !== undefined || looksLikeKafka(logger, message)
  }

  /**
   * Detects a followed log whose layout is the default plus a custom field before the message, such as `[tenant=a]`.
   * Such a field would be in every line, so checking stops for good at the first line that has no such field.
   *
   * Only the start of the message is searched. Searching whole lines would be too slow. It would also let a client get
   * the file reported as down, by putting a known message into its client id.
   */
  #checkForCustomField(text: string, head: Head, found: Found | undefined): void {
    const missed = this.#counter.missedInKnownLayout
    if (missed.isLayoutProven) return
    const mayHaveField = found === undefined ? beginsWithField(text, head.messageAt) : mayBeginWithField(found)
    if (!mayHaveField) missed.layoutProven()
    else if (found === undefined && isKnownBehindField(matcher, text, head.messageAt, head.messageEnd)) {
      missed.add(this.#line)
    }
  }

  #countIfMissed(message: string, missed: MissedMessages): void {
    // If HTML or Markdown hides a known message, always count the line as unreadable. Other lines that parsed well do
    // not rule this out, because markup may affect only some lines.
    const plain = this.#isPasted ? withoutMarkup(message) : undefined
    if (plain !== undefined && matcher.isQuotedIn(plain, 1)) this.#counter.unreadable(this.#line)
    else if (!missed.isLayoutProven && matcher.isQuotedIn(plain ?? message)) missed.add(this.#line)
  }

  #componentOf(text: string, head: Head, logger = ''): LogComponent {
    // `[myid:]` always means ZooKeeper. `[thread:Class@66]` alone means ZooKeeper only if the file has had no Kafka
    // event, because a broker's layout may imitate ZooKeeper's.
    if (head.isZooKeeperLayout || (head.thread !== undefined && !this.#hasKafkaEvents)) return 'zookeeper'
    const isByController =
      text.startsWith('[Controller ', head.messageAt) ||
      head.laterStarts.some(({ at }) => text.startsWith('[Controller ', at))
    return componentOf(logger, isByController, this.#options.component)
  }

  /** The line's timestamp, or else that of its record or prefix. */
  #timeOf(head: Head, prefix: string, record: RecordMetadata): number | undefined {
    const at = head.at ?? record.at
    if (at !== undefined || prefix === '') return at
    readHead(prefix, 0, this.#times, false, this.#prefixHead)
    return this.#prefixHead.at
  }

  #sourceOf(prefix: string, record: RecordMetadata): string {
    return record.source ?? (this.#isPasted && prefix !== '' ? sourceOf(prefix) : '')
  }

  /** Handles a line without a level or a known message, which usually continues the previous line. */
  #readWithoutLevel(text: string, prefix: string, record: RecordMetadata): void {
    const head = this.#head
    if (head.hasTime && text.length < maxHeadingLength && julHeading.test(text)) {
      this.#complete(undefined)
      this.#heading = owned(text)
      return
    }
    // In a continuation line, a timestamp with a date comes from a prefix such as syslog's, so skip it. A level or a
    // time without a date is part of the line's own text, so keep it.
    const isPrefixed = head.at !== undefined || (head.level === undefined && !head.isDateless)
    const restAt = (isPrefixed ? head.messageAt : 0) || composePrefixLength(text)
    const rest = text.slice(restAt)
    // Skip separator lines, such as grep's `--`.
    if (!/\w/.test(rest) || this.#addToWrapped(rest)) return
    this.#endWrapped()
    const isOfError = this.#errors.take(rest) && this.#errors.line !== undefined
    const isFrame = rest.startsWith('\t')
    if (this.#waiting !== undefined) this.#complete(isFrame ? undefined : rest.slice(0, maxTraceLength).trim())
    else if (isFrame && !indentedLevel.test(rest)) return
    else if (matcher.isKnownTimeless(rest, 0))
      this.#readJvmOutput(rest, prefix || text.slice(0, restAt), record, isOfError)
    else if (!traceBegins.test(rest)) this.#countWithoutLevel(text, rest, prefix, record)
  }

  #countWithoutLevel(text: string, rest: string, prefix: string, record: RecordMetadata): void {
    const head = this.#head
    const hasTime = this.#timeOf(head, prefix, record) !== undefined
    if (hasTime) this.#counter.withoutLevel(this.#checkLayout(text, head, head.anyLogger ?? record.logger, undefined))
    else if (matcher.isQuotedIn(rest) || isBase64Text(rest)) this.#counter.unreadable(this.#line)
    else this.#counter.text(this.#line, rest)
  }

  /** JVM output has no timestamp, so it inherits that of the previous line. */
  #readJvmOutput(text: string, prefix: string, record: RecordMetadata, isOfError: boolean): void {
    const ownAt = this.#timeOf(this.#head, prefix, record)
    const at = ownAt ?? this.#times.before
    const writer = /zoo|zk|kafka|broker/i.exec(`${record.source ?? prefix} ${this.#options.component}`)?.[0] ?? ''
    const origin = /^z/i.test(writer) ? 'zookeeper' : 'kafka'
    const message = { text, logger: undefined, thread: undefined, myid: undefined, origin, isTimeless: true } as const
    const match = matcher.match(message, undefined)
    const source = this.#sourceOf(prefix, record)
    if (match === undefined || match === needsNextLine) return
    if (this.#isPasted && mayBeOfOtherProgram(match.rule, text)) return
    const parsed = { message, level: undefined, at, line: this.#line, source }
    if (!isOfError) {
      this.#endError()
      this.#errors.begin({ ...parsed, component: origin, trace: undefined })
    }
    this.#settle({ ...parsed, inheritsTime: ownAt === undefined && !isOfError }, match)
  }

  /** Appends the text to the pending wrapped line. Returns false if it is not a continuation of one. */
  #addToWrapped(text: string): boolean {
    const pieces = this.#wrapped?.pieces
    if (pieces === undefined || pieces.length >= maxPieces) return false
    if (traceBegins.test(text) || matcher.isKnownTimeless(text, 0)) return false
    pieces.push(owned(text))
    return true
  }

  /** Rejoins a wrapped line. Tries both ways of wrapping: at a fixed width, and between words. */
  #endWrapped(): void {
    const wrapped = this.#wrapped
    if (wrapped === undefined) return
    this.#wrapped = undefined
    const line = this.#line
    this.#line = wrapped.line
    const head = this.#wrappedHead
    // Shells mark a line break with `\`.
    const pieces = wrapped.pieces.map((piece) => piece.replace(/\\$/, ''))
    // eslint-disable-next-line no-useless-assignment -- the compiler cannot know that the loop runs
    let text = ''
    let found: Found | undefined
    for (text of new Set([pieces.join(''), pieces.join(' ')])) {
      if (!readKnownLayout(text, 0, text.length, this.#times, head)) readHead(text, 0, this.#times, false, head)
      found = this.#find(text, head, noMetadata)
      if (found !== undefined) break
    }
    this.#logLine(text, text, head, text.slice(0, head.ownAt), noMetadata, found)
    this.#line = line
  }

  /**
   * Finishes the line that was waiting for its stack trace, by matching it against the rules again. `trace` is the
   * first line of the stack trace, or undefined if there is none.
   */
  #complete(trace: string | undefined): void {
    const waiting = this.#waiting
    if (waiting === undefined) return
    this.#waiting = undefined
    const match = matcher.match(waiting.message, trace)
    if (match !== undefined) this.#settle(waiting, match)
  }

  #settle(parsed: ParsedLine, match: Match | typeof needsNextLine): void {
    if (match !== needsNextLine) {
      this.#emit(match, parsed)
      return
    }
    const { text, logger, thread } = parsed.message
    const message = {
      ...parsed.message,
      text: owned(text.slice(0, maxMessageLength)),
      logger: logger === undefined ? undefined : owned(logger),
      thread: thread === undefined ? undefined : owned(thread),
    }
    this.#waiting = { ...parsed, message }
  }

  #emit({ rule, severity, fields }: Match, { message, level, at, line, source, inheritsTime }: ParsedLine): void {
    if ((severity === 'noise' || isClientConnectionError(rule.event, message.text)) && this.#options.noise !== true)
      return
    this.#hasKafkaEvents ||= rule.component !== 'zookeeper'
    // Failed launches log no timestamp, so all of them inherit the same one. Ignore that time, or separate attempts
    // would be merged as repeats.
    const isUndated = inheritsTime === true && failedLaunch.test(message.text)
    if (!this.#repeats.isNew(rule, fields, isUndated ? undefined : at, line)) return
    const event = {
      at,
      component: rule.component,
      level,
      event: rule.event,
      class: rule.class,
      severity,
      fields,
      file: this.#options.file,
      line,
      text: message.text,
    }
    this.#events.add({ event, source, inheritsTime }, this.#errors.line, this.#sink)
  }
}

/**
 * Whether the line has a real log level. A log collector's level on a stack trace line is ignored, because collectors
 * assign a level to every line.
 */
function hasLevel(text: string, head: Head, record: RecordMetadata, isUnprefixed: boolean): boolean {
  if (head.level !== undefined) return head.hasTime || isUnprefixed
  return record.level !== undefined && !traceBegins.test(text)
}

/**
 * Whether the message's leading `[...]` may be a custom field such as `[tenant=a]`, and not one of Kafka's prefixes.
 */
function mayBeginWithField({ message, match }: Found): boolean {
  return message.text.startsWith('[') && (match === needsNextLine || match.fields.self === undefined)
}

/**
 * Whether the line was cut off in the middle of a known message. Always false for Kafka's default layout: there the
 * logger comes last, so a line that has a logger is complete.
 */
function isCutOff(text: string, head: Head): boolean {
  if (head.isKnownLayout && !head.isZooKeeperLayout) return false
  const starts = [head.messageAt, ...head.laterStarts.map(({ at }) => at)]
  return starts.some((at) => matcher.isCutOff(text.slice(at, head.messageEnd)))
}

/** Detects a layout that puts the time or the level after the message. */
function hasMessageInHead(text: string, head: Head): boolean {
  return !head.isKnownLayout && matcher.isQuotedIn(text.slice(0, head.messageAt))
}

function findAt(
  text: string,
  at: number,
  logger: string | undefined,
  head: Head,
  record: RecordMetadata,
): Found | undefined {
  if (!matcher.isKnown(text, at, head.messageEnd)) return undefined
  const message = messageAt(text, at, logger, head, record)
  const match = matcher.match(message, head.trace ?? record.trace ?? null)
  return match === undefined ? undefined : { message, match }
}

function messageAt(
  text: string,
  at: number,
  logger: string | undefined,
  head: Head,
  record: RecordMetadata,
): LogMessage {
  return {
    text: text.slice(at, head.messageEnd),
    logger,
    thread: head.thread ?? record.thread,
    origin: head.isZooKeeperLayout ? 'zookeeper' : originOf(logger),
    myid: head.myid,
    isTimeless: false,
  }
}

/** Connection errors of a producer, consumer or admin client, which are no evidence that a broker failed. */
export const isClientConnectionError = (event: string, message: string): boolean =>
  event.startsWith('kafka_peer_') && /^\[[^\]]{0,80}\bclientId=/.test(message)
