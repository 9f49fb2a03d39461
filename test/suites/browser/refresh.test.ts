/** The refresh in Chromium: what it keeps, and what the page shows when the exporter stops answering. */
import type { RequestListener } from 'node:http'
import type { Page } from 'playwright-core'
import { expect, it } from 'vitest'
import { refreshSeconds, staleAfterSeconds } from '../../../src/outputs/web/pages/refresh.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { fleetOf, member, playedMember } from '../../../testbed/scenes/fleet-scenes.ts'
import { depsOf, pageScenes, played } from '../../../testbed/scenes/page-scenes.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { shop, withReaders } from '../../../testbed/scenes/topic-scenes.ts'
import { pass, passUntilTitle, refreshOnce } from './clock.ts'
import { subPath, useSite } from './site.ts'

const site = useSite()
const calm = () => played(pageScenes.calm, { brokers: 3 })
const filterOf = (page: Page): Promise<string> => page.locator('main').evaluate((main) => getComputedStyle(main).filter)
const hasTestClock = true

it('keeps the scroll position, the focus, open fold-outs and the selection, and shows what a reload would', async () => {
  const cluster = new ClusterScene({ brokers: 3 })
  const deps = depsOf(cluster.store)
  cluster.run(20).kill(2).run(20)
  const { page, repeatedErrors } = await site.open(deps, '', { viewport: { width: 1_440, height: 400 }, hasTestClock })
  await page.locator('#failovers summary').click()
  await page.locator('#broker-1 strong').selectText()
  await page.locator('#failovers summary').focus()
  const positionOf = async (): Promise<number> => (await page.locator('#failovers').boundingBox())?.y ?? Number.NaN
  const position = await positionOf()

  cluster.kill(3).run(30)
  await pass(page, refreshSeconds)
  await page.getByRole('heading', { name: 'under min ISR', level: 1 }).waitFor()

  expect(await page.evaluate(() => getSelection()?.toString())).toContain('Broker 1')
  expect(await page.locator('#failovers[open] summary:focus').count()).toBe(1)
  expect(await page.evaluate('scrollY')).toBeGreaterThan(0)
  expect(Math.abs((await positionOf()) - position)).toBeLessThan(400)
  const patched = (await page.locator('#page').innerHTML()).replace(' open=""', '')
  const title = await page.title()
  await page.reload()
  const sorted = (html: string): readonly string[] => html.split(/[ <>]/).sort()
  expect(patched.replace(/<[^>]+>/g, '')).toBe((await page.locator('#page').innerHTML()).replace(/<[^>]+>/g, ''))
  // A patched element may have its attributes in another order.
  expect(sorted(patched)).toEqual(sorted(await page.locator('#page').innerHTML()))
  expect(await page.title()).toBe(title)
  expect(repeatedErrors).toEqual([])
})

it('reorders the clusters of a fleet without losing the focus, and turns grey like the other pages', async () => {
  const clusters = [member('a'), member('b'), member('c')]
  const { page, repeatedErrors, answerWith } = await site.open(fleetOf(clusters), subPath, { hasTestClock })
  await page.locator('#link-a').focus()
  clusters.splice(1, 2, playedMember('c', 'two-crashes'))
  await passUntilTitle(page, /^2 clusters: 1 critical/)
  expect(await page.getByRole('rowheader').allInnerTexts()).toEqual(['c', 'a'])
  await page.keyboard.press('Enter')
  await page.waitForURL(`**${subPath}/clusters/a/`)
  await page.getByRole('link', { name: 'All clusters' }).click()
  await page.waitForURL(`**${subPath}/`)
  expect(repeatedErrors).toEqual([])

  answerWith(() => undefined)
  await passUntilTitle(page, /^Out of date/)
  expect(await filterOf(page)).toBe('grayscale(1)')
})

it.each([
  ['topics', 'topic', 'payments'],
  ['groups', 'group', 'pay-service'],
  ['search?q=pay', 'topic', 'payments'],
])('on %s, Enter opens the %s that had the focus before its row moved', async (path, key, name) => {
  const readers = { 'pay-service': 'payments', zeta: 'payments' }
  const { page, answerWith } = await site.open(withReaders({ payments: 1, zeta: 1 }, readers).deps, path, {
    hasTestClock,
  })
  const link = page.getByRole('link', { name, exact: true })
  const rowIndex = () => link.evaluate((element) => element.closest('tr')?.rowIndex)
  await link.focus()
  const before = await rowIndex()
  answerWith(routes(withReaders({ pay: 1, payments: 1, zeta: 1 }, { pay: 'payments', ...readers }).deps))
  await refreshOnce(page)
  expect(await rowIndex()).not.toBe(before)
  await page.keyboard.press('Enter')
  await page.waitForURL(`**/${key}s?${key}=${name}`)
})

it('gives the focus to no other row if its row has gone', async () => {
  const { page, answerWith } = await site.open(shop().deps, 'topics', { hasTestClock })
  await page.getByRole('link', { name: 'clicks' }).focus()
  answerWith(routes(withReaders({ a: 1, b: 1, c: 1, d: 1, e: 1 }, {}).deps))
  await refreshOnce(page)
  expect(await page.locator('a:focus').count()).toBe(0)
})

it('stays paused after a choice of window', async () => {
  const { page } = await site.open(calm(), '?refresh=off')
  await page.getByRole('link', { name: '24 h' }).click()
  await page.getByRole('heading', { name: 'Last 24 hours' }).waitFor()
  expect(await page.locator('body').getAttribute('data-refresh')).toBe('off')
})

it('is complete without JavaScript, and refreshes', async () => {
  const outage = played(pageScenes['two-crashes'], { brokers: 3 })
  const text = await (await site.open(outage)).page.locator('main').innerText()
  const { page, answerWith } = await site.open(outage, '', { javaScriptEnabled: false })
  expect(await page.locator('main').innerText()).toBe(text)
  expect(text).toContain('Start brokers 2 and 3')
  answerWith(routes(calm()))
  await page.getByRole('heading', { name: 'Serving' }).waitFor()
})

const failures: readonly (readonly [string, RequestListener])[] = [
  ['hangs', () => undefined],
  ['closes the connection', (request) => request.socket.destroy()],
  [
    "is replaced by a proxy's login form",
    (_, response) => response.setHeader('Content-Type', 'text/html').end('<h1>Log in'),
  ],
]

it.each(failures)('turns grey while the exporter %s, and recovers', async (_, failure) => {
  const deps = calm()
  const { page, answerWith } = await site.open(deps, '', { hasTestClock })
  expect(await page.locator('#stale').isVisible()).toBe(false)
  answerWith(failure)
  await passUntilTitle(page, /^Out of date/)
  await page.getByRole('alert').getByText('The exporter does not answer').waitFor()
  expect(await filterOf(page)).toBe('grayscale(1)')

  answerWith(routes(deps))
  await passUntilTitle(page, /^Serving/)
  expect(await page.locator('#stale').isVisible()).toBe(false)
  expect(await filterOf(page)).toBe('none')
})

it('never turns grey while the exporter answers, even if nothing changes', async () => {
  const { page } = await site.open(calm(), '', { hasTestClock })
  for (let seconds = 0; seconds < 2 * staleAfterSeconds; seconds += refreshSeconds) {
    await refreshOnce(page)
    expect(await page.title()).toMatch(/^Serving/)
    expect([await page.locator('#stale').isVisible(), await filterOf(page)]).toEqual([false, 'none'])
  }
})

it('turns grey without JavaScript too, while the reload hangs', async () => {
  const { page, answerWith } = await site.open(calm(), '', { javaScriptEnabled: false })
  // Chromium suspends most DevTools commands during a navigation, but a screencast that is running goes on.
  const devTools = await page.context().newCDPSession(page)
  let frame = ''
  devTools.on('Page.screencastFrame', ({ data, sessionId }) => {
    frame = data
    devTools.send('Page.screencastFrameAck', { sessionId }).catch(() => undefined)
  })
  await devTools.send('Page.startScreencast', { format: 'png' })
  const viewer = (await site.open(calm(), 'runbook')).page
  const hasGreen = (): Promise<boolean | undefined> => viewer.evaluate(hasGreenPixel, frame)
  await expect.poll(hasGreen).toBe(true)
  answerWith(() => undefined)
  await expect.poll(hasGreen, { interval: 1_000 }).toBe(false)
})

/** Runs in the browser. undefined if there is no picture yet. */
async function hasGreenPixel(png: string): Promise<boolean | undefined> {
  if (png === '') return undefined
  const picture = await createImageBitmap(new Blob([Uint8Array.from(atob(png), (byte) => byte.charCodeAt(0))]))
  const canvas = new OffscreenCanvas(picture.width, picture.height).getContext('2d')
  canvas?.drawImage(picture, 0, 0)
  const pixels = canvas?.getImageData(0, 0, picture.width, picture.height).data ?? []
  // Subpixel rendering gives text green edges, so only a run of equal pixels counts.
  let run = 0
  for (let i = 4; i < pixels.length && run < 10; i += 4) {
    const [red = 0, green = 0, blue = 0] = [pixels[i], pixels[i + 1], pixels[i + 2]]
    run = green > red + 30 && green > blue + 30 && green === pixels[i - 3] ? run + 1 : 0
  }
  return run === 10
}

it('stays under a sub-path that was opened without its trailing slash', async () => {
  const { page, repeatedErrors } = await site.open(calm(), subPath)
  await page.getByRole('link', { name: 'Risks' }).click()
  await page.waitForURL(`**${subPath}/risks`)
  expect(repeatedErrors).toEqual([])
})
