/** Joins an error line with the exception and the causes in its stack trace, and finds the rule that recognizes it. */
import type { LogComponent, LogLevel } from '../../../model/facts/log-event.ts'
import type { LogRule } from '../rules/rule.ts'
import { withCause } from './causes.ts'
import { needsNextLine, writerIn, type Matcher, type LogMessage } from './matcher.ts'
import type { ErrorLine } from './parser.ts'
import { isLostConnection } from '../../../model/facts/log-errors.ts'

/**
 * A line that may be reported as an error: it has the level ERROR or FATAL, may match a fatal rule, or is a warning.
 */
export interface Candidate extends Pick<ErrorLine, 'at' | 'line' | 'source' | 'component'> {
  readonly level: LogLevel | undefined
  /**
   * The line is only a warning, so it is reported only if it has an exception. A fatal exception does not make the
   * warning fatal: that exception is reported separately, as output of the JVM.
   */
  readonly isOnlyWarning?: boolean
  readonly message: LogMessage
  /** The first line of the stack trace, if the line or its record includes it. */
  readonly trace: string | undefined
  /** The `Caused by` lines of the stack trace, if the line or its record includes them. */
  readonly causes?: readonly string[] | undefined
}

/** A class name with its package, or one that is named like an exception. */
const exceptionLine = /^(?:(?:[a-z]\w*\.){2,20}[A-Z][\w$]*(?::|$)|[\w.$]{1,200}(?:Exception|Error|Throwable)\b)/
const causedBy = 'Caused by: '

export const isException = (text: string): boolean => exceptionLine.test(text)

/** A line of a message's stack trace, in the form in which the rules for the JVM's output match it. */
export function thrownWith(message: LogMessage, component: LogComponent, text: string): LogMessage {
  return { ...message, text, origin: component === 'zookeeper' ? 'zookeeper' : 'kafka', isTimeless: true }
}

export class ErrorReader {
  readonly #matcher: Matcher
  #candidate: Candidate | undefined
  #exception: string | undefined
  #causes: readonly string[] = []

  constructor(matcher: Matcher) {
    this.#matcher = matcher
  }

  /** The number of the error line whose stack trace is being read. */
  get line(): number | undefined {
    return this.#candidate?.isOnlyWarning === true ? undefined : this.#candidate?.line
  }

  get causes(): readonly string[] {
    return this.#causes
  }

  begin(candidate: Candidate): void {
    this.#candidate = candidate
    this.#exception = candidate.trace
    this.#causes = []
    for (const cause of candidate.causes ?? []) this.#addCause(cause)
  }

  #addCause(cause: string): void {
    this.#causes = withCause(this.#causes, cause, this.#exception)
  }

  /** Takes a line that is no log line. Returns whether it is the exception or a cause of the error before it. */
  take(text: string): boolean {
    if (this.#candidate === undefined) return false
    const line = text.trim()
    if (line.startsWith(causedBy)) {
      // Skip a `Caused by` line that is indented with a tab, because it belongs to a suppressed exception.
      if (!text.startsWith('\t')) this.#addCause(line.slice(causedBy.length))
      return true
    }
    if (this.#exception !== undefined || this.#candidate.message.isTimeless || !exceptionLine.test(line)) return false
    this.#exception = line
    return true
  }

  /** Call when the stack trace has ended. Returns undefined if there was no error. */
  end(): ErrorLine | undefined {
    if (this.#candidate === undefined) return undefined
    const candidate = this.#candidate
    const { at, line, source, component, level, message, isOnlyWarning = false } = candidate
    this.#candidate = undefined
    const thrown = this.#causes.at(-1) ?? this.#exception
    const isTellingWarning = level === 'warn' && thrown !== undefined && !isLostConnection(thrown)
    if (isOnlyWarning && !isTellingWarning) return undefined
    const rule = this.#ruleOf(candidate)
    const isFatal = level === 'fatal' || (rule?.class === 'fatal' && !isOnlyWarning)
    if (!isFatal && level !== 'error' && !isTellingWarning) return undefined
    return {
      at,
      line,
      source,
      component,
      self: message.myid ?? writerIn(message.text),
      level: isFatal ? 'fatal' : isTellingWarning ? 'warn' : 'error',
      isTimeless: message.isTimeless,
      rule,
      message: message.text,
      exception: this.#exception,
      middleCauses: this.#causes.slice(0, -1),
      rootCause: this.#causes.at(-1),
    }
  }

  /**
   * The rule that matches the message, its exception or its root cause. A fatal rule is preferred, so an
   * OutOfMemoryError is fatal whichever line reports it.
   */
  #ruleOf({ message, component }: Candidate): LogRule | undefined {
    const thrown = [this.#exception, this.#causes.at(-1)].flatMap((text) =>
      text === undefined ? [] : thrownWith(message, component, text),
    )
    const rules = [message, ...thrown].flatMap((part) => {
      const match = this.#matcher.match(part, this.#exception)
      return match === undefined || match === needsNextLine ? [] : match.rule
    })
    return rules.find((rule) => rule.class === 'fatal') ?? rules[0]
  }
}
