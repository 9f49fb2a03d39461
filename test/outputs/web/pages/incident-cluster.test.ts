/** A report is pasted into a postmortem, where nothing else says which cluster it is about. */
import request from 'supertest'
import { expect, it } from 'vitest'
import type { Status } from '../../../../src/answers/status/status-json.ts'
import { fleetRoutes } from '../../../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { watchedCluster } from '../../../answers/incidents/watched-cluster.ts'
import { fleetOf, playedMember } from '../../../../testbed/scenes/fleet-scenes.ts'
import { totalOutage } from '../../../support/sample-incidents.ts'
import { depsWith, STATUS } from '../../../../testbed/scenes/web-deps.ts'

it('an incident in a fleet names its cluster', async () => {
  const payments = playedMember('payments', 'two-crashes')
  const app = request(fleetRoutes(fleetOf([payments])))
  const path = `/clusters/payments/incidents/${payments.incidents()[0]?.id}`
  expect((await app.get(path)).text).toContain('<b>Cluster:</b> payments<')
  expect((await app.get(`${path}.md`)).text).toContain('- **Cluster:** payments\n')
})

it.each<[why: string, cluster: Status['cluster'], html: string | undefined, markdown: string | undefined]>([
  ['its label', { name: 'pay', id: 'abc' }, 'pay', 'pay'],
  ['its id, without a label', { id: 'abc' }, 'unnamed, id abc', 'unnamed, id abc'],
  ['a label that stays text', { name: '<i>' }, '&lt;i&gt;', '`<i>`'],
  ['nothing, if neither is known', {}, undefined, undefined],
])('an incident of the only cluster has %s', async (_, cluster, html, markdown) => {
  const app = request(routes(depsWith({ status: () => ({ ...STATUS, cluster }), incident: () => totalOutage() })))
  expect(/<b>Cluster:<\/b> (.*)<\/p>/.exec((await app.get('/incidents/1').expect(200)).text)?.[1]).toEqual(html)
  expect(/\*\*Cluster:\*\* (.*)/.exec((await app.get('/incidents/1.md').expect(200)).text)?.[1]).toEqual(markdown)
})

it('a page is not titled with the cluster id, and says how to name the cluster', async () => {
  const app = request(routes(depsWith({ status: () => ({ ...STATUS, cluster: { id: 'abc' } }) })))
  const { text } = await app.get('/incidents')
  expect(text).toContain('<title>Incidents - Kafka</title>')
  expect(text).toContain('--kafka.labels=kafka_cluster=NAME')
})

it.each(['/incidents', '/api/v1/incidents'])('%s gives the availability of one topic', async (path) => {
  const { availability } = watchedCluster().log.recorder
  const app = request(routes(depsWith({ availability: (topic) => availability.report(topic) })))
  expect((await app.get(path)).text).toContain('__consumer_offsets')
  const { text } = await app.get(`${path}?topic=logs`)
  expect(text).toMatch(/[>"]logs[<"]/)
  expect(text).not.toContain('__consumer_offsets')
})

it.each([0, 200])('a report with %i unlisted topics links to the availability of its days', async (moreTopics) => {
  const app = request(routes(depsWith({ incident: () => ({ ...totalOutage(), moreTopics }) })))
  const link = /"\.\.\/availability\?from=([\d-]{10})&amp;to=\1#topics"/
  expect(link.test((await app.get('/incidents/1')).text)).toBe(moreTopics > 0)
})
