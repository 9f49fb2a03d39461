import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import type { ParseCoverage, ParserOptions, ReadLine } from '../../../src/collect/logs/parse/parser.ts'

export const fixtures = new URL('../../fixtures/logs/', import.meta.url)

export interface Parsed {
  readonly events: LogEvent[]
  /** Line counts by component and level, such as `kafka info`. */
  readonly lines: Map<string, number>
  /** Why the text is unreadable, if it is. */
  readonly unreadableReason: string | undefined
  readonly coverage: ParseCoverage
}

/** Parses a text with a fresh parser, including events of severity `noise`. */
export function parseText(text: string, options: Partial<ParserOptions> = {}): Parsed {
  const events: LogEvent[] = []
  const lines = new Map<string, number>()
  const sink = {
    line: ({ component, level }: ReadLine): void => {
      const key = `${component} ${level}`
      lines.set(key, (lines.get(key) ?? 0) + 1)
    },
    event: (event: LogEvent): void => {
      events.push(event)
    },
  }
  const parser = createParser({ file: 'server.log', component: 'kafka', timeZone: 'UTC', noise: true, ...options })
  parser.take(text, sink)
  parser.flush(sink)
  return { events, lines, unreadableReason: parser.unreadableReason(false), coverage: parser.coverage }
}

export function names(text: string, options: Partial<ParserOptions> = {}): string[] {
  return parseText(text, options).events.map(({ event }) => event)
}

/** A recorded log: `2.6.0/G/kafka2`. */
export function recorded(name: string): string {
  return gunzipSync(readFileSync(new URL(`${name}.log.gz`, fixtures))).toString('utf8')
}
