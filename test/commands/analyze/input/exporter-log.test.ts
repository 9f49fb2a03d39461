import { expect, it } from 'vitest'
import { entry, kindNames, logFields } from '../../../../src/answers/journal/kinds.ts'
import { logfmt } from '../../../../src/answers/journal/logger.ts'
import { exporterEvent } from '../../../../src/commands/analyze/input/exporter-log.ts'

const eventOf = (fields: object) =>
  exporterEvent({ message: logfmt(JSON.stringify({ time: '2026-12-23T06:10:00.000Z', level: 'warn', ...fields })) })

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
