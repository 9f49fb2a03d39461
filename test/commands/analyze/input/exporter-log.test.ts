import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { entry, kindNames, logFields, type KindName } from '../../../../src/answers/journal/kinds.ts'
import { logfmt } from '../../../../src/answers/journal/logger.ts'
import { exporterEvent } from '../../../../src/commands/analyze/input/exporter-log.ts'

/** The kind and a line of each fixed journal message of 1.5.0. Releases 1.0.0 to 1.4.0 have no other. Never edit it. */
const released = readFileSync(new URL('../../../fixtures/journal-1.5.0.tsv', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((row) => row.split('\t') as [KindName, string])

const eventOf = (fields: object) =>
  exporterEvent({ message: logfmt(JSON.stringify({ time: '2026-12-23T06:10:00.000Z', level: 'warn', ...fields })) })

it.each(released)('reads the released line of %s, whose level stays', (kind, message) => {
  // Critical and major events had the same messages.
  const event = `exporter_${kind.replace('critical', 'major')}`
  expect(exporterEvent({ message })).toMatchObject({ event, level: entry(kind, {} as never).level })
})

it('reads each kind from its field, whatever the message says', () => {
  const events = kindNames.map((journal) => eventOf({ msg: 'quorum is back', journal })?.event)
  expect(events).toEqual(kindNames.map((kind) => `exporter_${kind}`))
})

it("keeps an entry's own field `kind`", () => {
  const lost = entry('quorum_lost', { kind: 'kraft' })
  const event = eventOf({ msg: lost.message, ...logFields(lost) })
  expect([event?.event, event?.facts]).toEqual(['exporter_quorum_lost', { kind: 'kraft' }])
})

it.each(['of_a_later_release', 'constructor', '__proto__', ''])('claims nothing for the kind "%s"', (journal) => {
  expect(eventOf({ msg: 'something happened', journal })?.event).toBe('exporter_other')
})
