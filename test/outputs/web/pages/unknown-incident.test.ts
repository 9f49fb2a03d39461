import request from 'supertest'
import { expect, it } from 'vitest'
import { routes } from '../../../../src/outputs/web/routes.ts'
import type { WebDeps } from '../../../../src/outputs/web/contract.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { totalOutage } from '../../../support/sample-incidents.ts'

const problem = { kind: 'left_alone', file: 'state.json', cause: 'it is damaged', fix: '' } as const

// The record is complete since 2025-01-02 03:04:05.
it.each<[id: string, outputs: ReturnType<WebDeps['outputs']>, reason: string]>([
  ['20250101-120000', {}, 'only since 2025-01-02 03:04:05 UTC. The exporter runs without --state.file'],
  ['20250101-120000-2', { isStateKept: true }, 'It keeps the last 300 incidents for 30 days'],
  ['20250101-120000', { isStateKept: false, stateFileProblem: problem }, 'lost earlier incidents: it is damaged'],
  ['20250103-120000', {}, 'The id names 2025-01-03 12:00:00 UTC. The link may be from another exporter'],
  ['20251399-120000', {}, 'An id is the start in UTC'],
  ['%3Cb%3E..%2F', {}, 'An id is the start in UTC'],
])('the page and the Markdown of %s with %j say: %s', async (id, outputs, reason) => {
  const app = request(routes(depsWith({ outputs: () => outputs })))
  for (const path of [id, `${id}.md`]) expect((await app.get(`/incidents/${path}`).expect(404)).text).toContain(reason)
})

it("links to this exporter's incident of the same time, and to no other", async () => {
  const incident = {
    ...totalOutage(),
    from: Date.parse('2025-01-03T12:00:02Z'),
    until: Date.parse('2025-01-03T12:05Z'),
  }
  const app = request(routes(depsWith({ incidents: () => [incident] })))
  expect((await app.get('/incidents/20250103-120000')).text).toContain(`<a href="${incident.id}">`)
  expect((await app.get('/incidents/20250103-130000')).text).not.toContain(incident.id)
})
