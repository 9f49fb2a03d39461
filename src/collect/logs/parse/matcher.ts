/** Finds the rule that matches a log message, and extracts the event's fields. */
import type { EventFields, LogSeverity } from '../../../model/facts/log-event.ts'
import { shortName, type LoggerProgram } from './logger-name.ts'
import type { LogRule } from '../rules/rule.ts'
import { lengthOfList, readInto, type CompiledLine, type Writable } from '../rules/line-pattern.ts'

/** A log message, without its time, level, logger and stack trace. */
export interface LogMessage {
  readonly text: string
  readonly logger: string | undefined
  readonly thread: string | undefined
  readonly origin: LoggerProgram
  /** The id of the ZooKeeper server that wrote the line, if the layout includes it. */
  readonly myid: number | undefined
  /** The line has neither time nor level. */
  readonly isTimeless: boolean
}

export interface Match {
  readonly rule: LogRule
  readonly severity: LogSeverity
  readonly fields: EventFields
}

/** A rule matches so far, but also needs the first line of the stack trace. */
export const needsNextLine = Symbol('needsNextLine')

interface Candidate {
  readonly rule: LogRule
  readonly wording: CompiledLine
  readonly origin: LoggerProgram
}

/** Patterns are applied to at most this many characters of a message. */
const maxMatchedLength = 2_048

const searchedForQuotes = 300
const minQuoteLength = 16
/** Messages begin with a capital letter or with their prefix. */
const wordStart = /\[|\b[A-Z]/g
/** The marks that terminals and viewers append to a truncated line. */
const cutMark = /(?:\.{3}|…|>)$/
const unattributed = { logger: undefined, thread: undefined, origin: undefined, myid: undefined, isTimeless: false }

/**
 * Indexes the rules' line patterns by the first four characters of their body (the message after its prefix). Most
 * lines match no rule, and are rejected after one table lookup.
 */
export class Matcher {
  readonly #byBody = new PatternIndex()
  /** Patterns whose body starts with a variable, indexed by their prefix. */
  readonly #byPrefix = new PatternIndex()
  readonly #timeless = new PatternIndex()

  constructor(rules: readonly LogRule[]) {
    for (const rule of rules) {
      const origin = rule.component === 'zookeeper' ? 'zookeeper' : 'kafka'
      for (const wording of rule.wordings) {
        const candidate = { rule, wording, origin } as const
        if (wording.isTimeless === true) this.#timeless.add(wording.begins, candidate)
        else if (wording.begins === '') this.#byPrefix.add(wording.prefix ?? '', candidate)
        else this.#byBody.add(wording.begins, candidate)
      }
    }
  }

  /** A cheap test of whether `match` could succeed. It runs for every line, so it avoids slicing out the message. */
  isKnown(text: string, at: number, end: number): boolean {
    const body = bodyAt(text, at, end)
    if (this.#byBody.knows(text, afterNumber(text, body))) return true
    return body !== at && this.#byPrefix.knows(text, at)
  }

  /** Like `isKnown`, for a line that has neither time nor level. */
  isKnownTimeless(text: string, at: number): boolean {
    return this.#timeless.knows(text, at)
  }

  /**
   * Whether a known message starts near the beginning of the text. Messages short enough to match by chance are
   * ignored.
   */
  isQuotedIn(text: string, searchedLength = searchedForQuotes): boolean {
    const last = Math.min(text.length, searchedLength)
    wordStart.lastIndex = 0
    for (let word = wordStart.exec(text); word !== null && word.index < last; word = wordStart.exec(text)) {
      if (!this.isKnown(text, word.index, text.length)) continue
      const rest = text.slice(word.index, word.index + maxMatchedLength)
      const body = bodyAt(rest, 0, rest.length)
      const begins = afterNumber(rest, body)
      const distinctive = this.#byBody
        .at(rest, begins)
        .filter(({ wording }) => wording.prefix !== undefined || wording.begins.length >= minQuoteLength)
      if (firstMatch(distinctive, { ...unattributed, text: rest }, body, begins, null) !== undefined) return true
    }
    return false
  }

  /**
   * Whether the text is the beginning of a known message that was cut off within its first words. Returns false for
   * text so short that it could match by chance.
   */
  isCutOff(message: string): boolean {
    const body = bodyAt(message, 0, message.length)
    const begins = afterNumber(message, body)
    const candidates = this.#byBody.at(message, begins)
    if (candidates.length === 0) return false
    const words = message.slice(begins).replace(cutMark, '')
    return candidates.some(({ wording }) => {
      const isDistinctive =
        wording.prefix === undefined ? words.length >= minQuoteLength : body > 0 && message.startsWith(wording.prefix)
      const isWhole = words === wording.begins && wording.pattern === undefined
      return isDistinctive && !isWhole && wording.begins.startsWith(words)
    })
  }

  /**
   * The first matching rule. `trace` is the first line of the stack trace, undefined if there is none, or null if the
   * next line has not been read yet.
   */
  match(message: LogMessage, trace: string | null | undefined): Match | typeof needsNextLine | undefined {
    const { text } = message
    if (message.isTimeless) return firstMatch(this.#timeless.at(text, 0), message, 0, 0, trace)
    const body = bodyAt(text, 0, text.length)
    const begins = afterNumber(text, body)
    const found = firstMatch(this.#byBody.at(text, begins), message, body, begins, trace)
    return found ?? (body === 0 ? undefined : firstMatch(this.#byPrefix.at(text, 0), message, body, body, trace))
  }
}

function firstMatch(
  candidates: readonly Candidate[],
  message: LogMessage,
  body: number,
  begins: number,
  trace: string | null | undefined,
): Match | typeof needsNextLine | undefined {
  for (const candidate of candidates) {
    if (!mayMatch(candidate, message, body, begins)) continue
    const { rule, wording } = candidate
    const text = message.text.slice(body)
    const found = wording.pattern?.expression.exec(text.slice(0, maxMatchedLength))
    if (found === null) continue
    if (wording.trace !== undefined && trace === null) return needsNextLine
    const foundInTrace = wording.trace?.expression.exec(trace ?? '')
    if (foundInTrace === null) continue
    const fields = prefixFields(message.text.slice(0, body))
    if (message.myid !== undefined) fields.self ??= message.myid
    readInto(fields, wording.pattern, found)
    readInto(fields, wording.trace, foundInTrace)
    if (wording.trace !== undefined && trace) fields.reason ??= trace
    if (wording.length !== undefined) fields[wording.length] = lengthOfList(text, wording.begins.length)
    if (wording.more !== undefined) {
      Object.assign(fields, wording.more({ message: message.text, body: text, fields, thread: message.thread }))
    }
    return { rule, severity: wording.severity ?? rule.severity, fields }
  }
  return undefined
}

/** Checks everything except the regular expressions. */
function mayMatch({ wording, origin }: Candidate, message: LogMessage, body: number, begins: number): boolean {
  const { text, logger } = message
  if (!text.startsWith(wording.begins, begins)) return false
  if (wording.prefix !== undefined && (body === 0 || !text.startsWith(wording.prefix))) return false
  if (message.origin !== undefined && message.origin !== origin) return false
  if (wording.loggers === undefined) return true
  // Without a logger name, only an exact match of the whole message is specific enough.
  if (logger === undefined) return text === wording.begins && wording.trace === undefined
  return wording.loggers.includes(shortName(logger))
}

const number = /\d{1,10} /y

/**
 * Skips a leading number, as in `3 successfully elected as the controller`. Patterns are indexed by the text after it.
 */
function afterNumber(text: string, at: number): number {
  number.lastIndex = at
  return number.test(text) ? number.lastIndex : at
}

/** Line patterns by their first four characters. */
class PatternIndex {
  readonly #candidates = new Map<string, Candidate[]>()

  add(begins: string, candidate: Candidate): void {
    const key = begins.slice(0, 4)
    this.#candidates.getOrInsert(key, []).push(candidate)
  }

  at(text: string, at: number): readonly Candidate[] {
    return this.#candidates.get(text.slice(at, at + 4)) ?? []
  }

  knows(text: string, at: number): boolean {
    return this.at(text, at).some(({ wording }) => text.startsWith(wording.begins || (wording.prefix ?? ''), at))
  }
}

const prefixForm = /\[.{0,298}?\]:? /y

/**
 * The start of a message's body: after a prefix such as `[KafkaServer id=1] ` or `[LogDirFailureHandler]: `, if there
 * is one.
 */
function bodyAt(text: string, at: number, end: number): number {
  prefixForm.lastIndex = at
  return prefixForm.test(text) && prefixForm.lastIndex <= end ? prefixForm.lastIndex : at
}

const writerId =
  /(?:^\[Controller |^\[KafkaServer |^\[(?:zk-)?broker-| on broker |\bid=|\bbroker=|\bbrokerId=|\bnodeId=|\bcontrollerId=|\breplicaId=)(\d{1,10})\b/
const otherBroker = /\bleaderId=(\d{1,10})\b|^\[ReplicaFetcherThread-\d+-(\d{1,10})\]|\btargetBrokerId=(\d{1,10})\b/
const aboutPartition = /^\[Partition ([^ ]{1,260}) broker=|\bpartition=([^ ,\]]{1,260})/

/** The id of the logging node, if the message's prefix states it. */
export function writerIn(message: string): number | undefined {
  return prefixFields(message.slice(0, bodyAt(message, 0, message.length))).self
}

/** Extracts from a message prefix the id of the logging node, the peer's id and the partition. */
function prefixFields(prefix: string): Writable<EventFields> {
  const self = writerId.exec(prefix)?.[1]
  const peer = otherBroker.exec(prefix)?.slice(1).find(Boolean)
  const partition = aboutPartition.exec(prefix)?.slice(1).find(Boolean)
  return {
    ...(self && { self: Number(self) }),
    ...(peer && { peer: Number(peer) }),
    ...(partition && { partition }),
  }
}
