/** Redacts events and passes them on in line order. One that may explain an exit waits for the causes in its stack trace. */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { isException } from './error-reader.ts'
import { printable, quotable, quotableChain, withEachText } from './owned.ts'
import type { ParserSink } from './parser.ts'

/** The lines of a stack trace can be events too. */
const maxHeld = 16

interface RawEvent {
  readonly event: LogEvent
  readonly source: string
  readonly inheritsTime: boolean | undefined
}

/** The status and the journal quote these lines, and a fatal one may include the setting that it rejects. */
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
  // The JVM's own output has the exception in its line.
  const [line = ''] = quotableChain('', [event.text, ...rawCauses])
  return { ...copy, text: quotable(line), fields: { ...copy.fields, reason }, ...(causes.length > 0 && { causes }) }
}
