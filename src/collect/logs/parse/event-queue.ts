/**
 * Redacts events and passes them on in line order. An event that may explain an exit is held back until the causes in
 * its stack trace have been read.
 */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { isException } from './error-reader.ts'
import { printable, quotable, quotableChain, withEachText } from './owned.ts'
import type { ParserSink } from './parser.ts'

/**
 * The most events that are held back. The lines of a stack trace can be events too, and these queue behind the error's
 * event.
 */
const maxHeld = 16

interface RawEvent {
  readonly event: LogEvent
  readonly source: string
  readonly inheritsTime: boolean | undefined
}

/**
 * Whether the event must be redacted. The status and the journal quote fatal and disk lines, and a fatal line may
 * include the setting that it rejects.
 */
const isQuoted = (event: LogEvent): boolean => event.class === 'fatal' || event.class === 'disk'

export class EventQueue {
  readonly #held: RawEvent[] = []

  get isHolding(): boolean {
    return this.#held.length > 0
  }

  /** `errorLine` is the number of the line whose stack trace is being read. */
  add(raw: RawEvent, errorLine: number | undefined, sink: ParserSink): void {
    const { event } = raw
    const mayHaveCauses = event.line === errorLine && isQuoted(event) && isException(event.fields.reason ?? '')
    if (mayHaveCauses || this.#held.length > 0) this.#held.push(raw)
    else sink.event(safeCopy(event), raw.source, raw.inheritsTime)
    if (this.#held.length > maxHeld) this.release([], sink)
  }

  /** Call when the stack trace has ended. */
  release(causes: readonly string[], sink: ParserSink): void {
    if (this.#held.length === 0) return
    for (const [i, { event, source, inheritsTime }] of this.#held.splice(0).entries())
      sink.event(i === 0 ? withChain(event, causes) : safeCopy(event), source, inheritsTime)
  }
}

function safeCopy(event: LogEvent): LogEvent {
  const safe = isQuoted(event) ? quotable : printable
  return { ...event, fields: withEachText(event.fields, safe), text: safe(event.text) }
}

function withChain(event: LogEvent, rawCauses: readonly string[]): LogEvent {
  const [reason = '', ...causes] = quotableChain(event.text, [event.fields.reason ?? '', ...rawCauses])
  const copy = safeCopy(event)
  // Redact the line together with its causes too, because in the JVM's own output the line itself is the exception.
  const [line = ''] = quotableChain('', [event.text, ...rawCauses])
  return { ...copy, text: quotable(line), fields: { ...copy.fields, reason }, ...(causes.length > 0 && { causes }) }
}
