import { readFileSync } from 'node:fs'
import type { EventFields } from '../../../src/model/facts/log-event.ts'

/** A real log line, with the version that wrote it and the fields expected from it. */
export interface KnownLine {
  /** The Kafka or ZooKeeper version, such as `2.6.0` or `3.5.8`. */
  readonly version: string
  readonly fields: EventFields
  readonly line: string
  /** The first line of the stack trace. */
  readonly continuation?: string
}

/** The lines of test/fixtures/logs/known-lines.txt by event. That file's header explains its format. */
export const knownLines: ReadonlyMap<string, readonly KnownLine[]> = read()

export function linesOf({ event }: { readonly event: string }): readonly KnownLine[] {
  return knownLines.get(event) ?? []
}

function read(): ReadonlyMap<string, readonly KnownLine[]> {
  const text = readFileSync(new URL('../../fixtures/logs/known-lines.txt', import.meta.url), 'utf8')
  const sections = text.split(/^## /m).slice(1)
  return new Map(
    sections.map((section) => {
      const [event = '', ...rows] = section.trimEnd().split('\n')
      const known: KnownLine[] = []
      while (rows.length > 0) {
        const [head = '', line = ''] = rows.splice(0, 2)
        const space = head.indexOf(' ')
        const fields = JSON.parse(head.slice(space)) as EventFields
        const continuation = rows[0]?.startsWith('\t') === true ? { continuation: rows.shift()?.slice(1) ?? '' } : {}
        known.push({ version: head.slice(0, space), fields, line, ...continuation })
      }
      return [event, known]
    }),
  )
}
