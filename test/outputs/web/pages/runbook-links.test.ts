/** Every link to the runbook, and every link in it, leads to a section that the exporter serves. */
import { marked } from 'marked'
import request from 'supertest'
import { expect, it } from 'vitest'
import { stepHeadings } from '../../../../src/answers/advice/step-headings.ts'
import { statusText } from '../../../../src/answers/status/text.ts'
import { alertNames } from '../../../../src/engine/tracking/faults/alerts.ts'
import { faultKinds, runbookOf, type FaultKind } from '../../../../src/engine/tracking/faults/kinds.ts'
import { runbookPathOf } from '../../../../src/model/text/runbook-link.ts'
import { fleetRoutes } from '../../../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { fleetOf, member } from '../../../../testbed/scenes/fleet-scenes.ts'
import { depsOf } from '../../../../testbed/scenes/page-scenes.ts'
import { leaderless } from '../../../../testbed/scenes/scenes.ts'
import { totalOutage } from '../../../support/sample-incidents.ts'

const deps = depsOf(leaderless())
const app = routes(deps)

/** The links whose page or anchor does not exist. `from` is the page that has them. */
async function deadLinks(links: readonly string[], from = '/', served = app): Promise<readonly string[]> {
  const pages = new Map<string, string>()
  const dead: string[] = []
  for (const link of links) {
    const { pathname, hash } = new URL(link, `http://exporter.test${from}`)
    const html = pages.get(pathname) ?? (await request(served).get(pathname).expect(200)).text
    pages.set(pathname, html)
    if (hash !== '' && !html.includes(` id="${hash.slice(1)}"`)) dead.push(link)
  }
  return dead
}

it('has a section for every kind of step, alert and fault', async () => {
  const ofFaults = (Object.keys(faultKinds) as FaultKind[]).flatMap((kind) => runbookOf(kind) ?? [])
  expect(await deadLinks([...Object.values(stepHeadings), ...alertNames, ...ofFaults].map(runbookPathOf))).toEqual([])
})

it('names and links the step and the alert of an outage on the page, in the JSON and in the terminal', async () => {
  const { text } = await request(app).get('/')
  expect(text).toMatch(/<ol id="steps".*<a href="\.\/runbook#start">Runbook: Start<\/a>.*<\/ol>/)
  expect(text).toContain('<a href="./runbook#kafkapartitionsleaderless">Runbook: KafkaPartitionsLeaderless</a>')
  expect(deps.status().nextSteps[0]).toMatchObject({ runbook: 'Start', runbookPath: '/runbook#start' })
  expect(statusText(deps.status(), 'https://ops.test/kafka')).toMatch(
    /\nRunbook\n {2}KafkaPartitionsLeaderless: https:\S+\n[^]* {2}Start: https:\/\/ops\.test\/kafka\/runbook#start\n/,
  )
})

it("links the alerts of an incident's report", async () => {
  const sample = totalOutage()
  const alert = { at: sample.from, name: 'KafkaBrokerDown', subject: '', state: 'firing', isDelivered: true } as const
  const served = routes({ ...deps, incident: () => ({ ...sample, alerts: [alert] }) })
  expect((await request(served).get(`/incidents/${sample.id}`)).text).toContain('href="../runbook#kafkabrokerdown"')
})

it.each([
  ['/runbook', app],
  ['/runbook', fleetRoutes(fleetOf([], { runbook: deps.runbook, manual: deps.manual }))],
  ['/clusters/a/runbook', fleetRoutes(fleetOf([member('a')], { runbook: deps.runbook, manual: deps.manual }))],
])('keeps every link of the runbook at %s', async (path, served) => {
  const linksIn = (html: string) => [...html.matchAll(/<a href="([^"]*)"/g)].map(([, href = '']) => href)
  const { text } = await request(served).get(path)
  const links = linksIn(/<article[^]*<\/article>/.exec(text)?.[0].replaceAll(/<nav.*<\/nav>/g, '') ?? '')
  expect(links).toHaveLength(linksIn(await marked(deps.runbook ?? '')).length)
  const local = links.filter((link) => !link.startsWith('https:'))
  expect(await deadLinks(local, path, served)).toEqual([])
})

it('links the pages of the manual to each other, and serves no other file', async () => {
  expect((await request(app).get('/docs/topics/canary.md')).text).toContain('<a href="./../')
  for (const path of ['/docs/../package.json', '/docs/%2e%2e/README.md', '/docs/pictures/fleet.png', '/docs/topics'])
    await request(app).get(path).expect(404)
})
