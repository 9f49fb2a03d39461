/** A report's Copy and Download in Chromium, also after the exporter has failed or has forgotten the report. */
import type { RequestListener } from 'node:http'
import type { Page } from 'playwright-core'
import { expect, it } from 'vitest'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'
import { totalOutage } from '../../support/sample-incidents.ts'
import { passUntilTitle, refreshOnce } from './clock.ts'
import { useSite } from './site.ts'

const site = useSite()
const permissions = ['clipboard-read', 'clipboard-write']
const resultOf = (page: Page): Promise<string> =>
  page.locator('#copy').evaluate((button) => getComputedStyle(button, '::after').content)

const incident = totalOutage()
const reportDeps = depsWith({ incident: () => incident })
const markdown = incidentMarkdown(incident, reportDeps.now(), { cluster: 'orders-prod' })

it.each([
  ['with HTTPS', ''],
  ['with plain HTTP, which has no clipboard API', "Object.defineProperty(navigator, 'clipboard', {})"],
])('copies a report %s', async (_, prepare) => {
  const { page, repeatedErrors } = await site.open(reportDeps, `incidents/${incident.id}`, { permissions })
  await page.evaluate(`window.board = navigator.clipboard; board.writeText('old').then(() => { ${prepare} })`)
  await page.getByRole('button', { name: 'Copy' }).click()
  await expect.poll(() => page.evaluate('board.readText()'), { timeout: 60_000 }).toBe(markdown)
  expect(repeatedErrors).toEqual([])
})

it('downloads a report without JavaScript, and then offers no Copy', async () => {
  const { page } = await site.open(reportDeps, `incidents/${incident.id}?refresh=off`, { javaScriptEnabled: false })
  expect(await page.locator('.ir-copy').isVisible()).toBe(false)
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download').click()])
  expect(download.suggestedFilename()).toBe(`incident-${incident.id}.md`)
  expect(Buffer.concat(await (await download.createReadStream()).toArray()).toString()).toBe(markdown)
})

it('still says "copied" after a refresh', async () => {
  const { page } = await site.open(reportDeps, `incidents/${incident.id}`, { permissions, hasTestClock: true })
  await page.clock.pauseAt(Date.now() + 600_000)
  await page.locator('#copy').click()
  await expect.poll(() => resultOf(page)).toBe('"✓ copied"')
  await refreshOnce(page)
  expect(await resultOf(page)).toBe('"✓ copied"')
  await page.clock.runFor(10_000)
  expect(await resultOf(page)).toBe('none')
})

const forgetful = routes(depsWith({ incident: () => undefined }))

it.each<readonly [string, RequestListener]>([
  ['is down', (request) => request.socket.destroy()],
  ['hangs', () => undefined],
  ['has forgotten it', forgetful],
  ['is behind a login form', (_, response) => response.setHeader('Content-Type', 'text/html').end('<h1>Log in')],
])('keeps the report, and copies its text, if the exporter %s', async (_, failure) => {
  const { page, answerWith } = await site.open(reportDeps, `incidents/${incident.id}`, { permissions })
  const folded = (await page.locator('details[id^=said] .ir-what').first().textContent()) ?? ''
  answerWith(failure)
  await page.locator('#copy').click()
  await expect.poll(() => resultOf(page)).toContain('copied as plain text')
  const text = await page.evaluate(() => navigator.clipboard.readText())
  for (const part of [incident.title, folded]) expect(text).toContain(part)
  expect([await page.locator('h1').innerText(), await page.locator('details[open]').count()]).toEqual([
    incident.title,
    0,
  ])
})

it('says so if the browser refuses to copy', async () => {
  const { page } = await site.open(reportDeps, `incidents/${incident.id}`)
  await page.evaluate('void (navigator.clipboard.writeText = () => Promise.reject(new Error()))')
  await page.locator('#copy').click()
  await expect.poll(() => resultOf(page)).toContain('not copied')
})

it('keeps an open report that the exporter has forgotten, says so, and recovers', async () => {
  const { page, answerWith } = await site.open(reportDeps, `incidents/${incident.id}`, { hasTestClock: true })
  answerWith(forgetful)
  await passUntilTitle(page, /^Out of date/)
  await page.getByRole('alert').getByText('The exporter no longer has this report').waitFor()
  expect(await page.locator('h1').innerText()).toBe(incident.title)
  answerWith(routes(reportDeps))
  await passUntilTitle(page, /^(?!Out of date)/)
  expect(await page.locator('#stale').isVisible()).toBe(false)
})
