import { expect, it } from 'vitest'
import { fullHistory } from '../../../bench/soak/full-history.ts'
import { IncidentRecorder, maxIncidentRecords, retentionMs } from '../../../src/answers/incidents/recorder.ts'
import { incidentSection } from '../../../src/outputs/state-file/incidents-section.ts'
import { Store } from '../../../src/engine/store.ts'

it('fills the list with distinct incidents that have ended and not expired', () => {
  const now = Date.UTC(2031, 0, 1)
  const recorder = new IncidentRecorder()
  const store = new Store({ clock: () => ({ wall: now, mono: 0 }), bootstrapServers: [], brokerRetentionMs: 0 })
  incidentSection(recorder, store).read(fullHistory(now), now)

  expect(new Set(recorder.incidents().map(({ id }) => id)).size).toBe(maxIncidentRecords)
  const times = [now - retentionMs, ...recorder.finished.flatMap(({ from, until = Infinity }) => [from, until]), now]
  expect(times).toEqual(times.toSorted((a, b) => a - b))
})
