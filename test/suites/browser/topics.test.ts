/** Uses the pages of topics and the search in Chromium, behind a proxy's sub-path. */
import type { Page } from 'playwright-core'
import { describe, expect, it } from 'vitest'
import { screens } from '../../../testbed/pictures/scenes.ts'
import { fleetOf, member } from '../../../testbed/scenes/fleet-scenes.ts'
import { awkward, awkwardNames, shop } from '../../../testbed/scenes/topic-scenes.ts'
import { useSite } from './site.ts'
import { bottomOf, visualProblems } from './visual-problems.ts'

const site = useSite({ reusesTab: true })
const ownTab = useSite()

const calm = shop().deps
const outage = (() => {
  const { cluster, deps } = shop()
  cluster.kill(2).run(20).kill(3).run(14).kill(4).run(30)
  return deps
})()

const heading = (page: Page): Promise<string> => page.locator('h1').innerText()

async function follow(page: Page, act: () => Promise<void>): Promise<void> {
  await Promise.all([page.waitForEvent('load'), act()])
}

describe.each([
  ['healthy', calm, ['yes', 'yes', '1']],
  ['in an outage', outage, ['no', 'partly', '0']],
])('%s', (_, deps, answer) => {
  it("a topic's page has the answer on the first screen of a phone, and no visual problems", async () => {
    const { page, repeatedErrors } = await site.open(deps, 'topics?topic=clicks&refresh=off', {
      viewport: screens.phone,
    })
    expect(await page.locator('#answer dd').allInnerTexts()).toEqual(answer)
    expect(await bottomOf(page, '#answer dl')).toBeLessThan(screens.phone.height)
    expect(await visualProblems(page)).toEqual([])
    expect(repeatedErrors).toEqual([])
  })

  it.each(['topics?', 'search?q=a&', 'groups?group=search-indexer&'])('%s has no visual problems', async (path) => {
    const { page, repeatedErrors } = await site.open(deps, `${path}refresh=off`)
    expect(await visualProblems(page, { withAxe: deps === outage })).toEqual([])
    expect(repeatedErrors).toEqual([])
  })
})

it('leads from an unknown name to the nearest topic, and on to the rest of its partitions', async () => {
  const { page } = await site.open(calm, 'topics?topic=cliks&refresh=off')
  expect(await visualProblems(page)).toEqual([])
  await follow(page, () => page.locator('#nearest a').click())
  expect(await heading(page)).toBe('Topic clicks')
  await follow(page, () => page.getByRole('link', { name: 'Last', exact: true }).click())
  expect(await page.locator('#partitions tbody th').last().innerText()).toBe('59')
})

it('keeps awkward names as text, and follows their links from the list to the topic, its group and back', async () => {
  const { page, repeatedErrors } = await site.open(awkward().deps, 'topics?refresh=off')
  expect(await visualProblems(page, { withAxe: false })).toEqual([])
  const list = page.url()
  for (const name of awkwardNames) {
    await page.goto(list)
    await follow(page, () => page.getByRole('link', { name, exact: true }).click())
    await follow(page, () => page.locator('#groups tbody a').click())
    await follow(page, () => page.locator('#topics tbody a').click())
    expect([await heading(page), await page.locator('#page img').count()]).toEqual([`Topic ${name}`, 0])
  }
  await page.goto(`${page.url()}&refresh=off`)
  expect(await visualProblems(page, { withAxe: false })).toEqual([])
  expect(repeatedErrors).toEqual([])
})

describe('the search', () => {
  it("works by keyboard from an incident's page, one level down", async () => {
    const { page, repeatedErrors } = await site.open(outage, `incidents/${outage.incidents()[0]?.id}?refresh=off`)
    await page.getByRole('link', { name: 'Runbook', exact: true }).first().focus()
    await page.keyboard.press('Tab')
    await page.keyboard.type('retry')
    await follow(page, () => page.keyboard.press('Enter'))
    await page.locator('#main').focus()
    await page.keyboard.press('Tab')
    await follow(page, () => page.keyboard.press('Enter'))
    expect([await heading(page), repeatedErrors]).toEqual(['Topic orders.retry', []])
  })

  it('works on a phone without JavaScript, and has a page that never reloads under the typist', async () => {
    const options = { viewport: screens.phone, hasTouch: true, javaScriptEnabled: false }
    const { page, repeatedErrors } = await ownTab.open(calm, '?refresh=off', options)
    await follow(page, () => page.getByRole('button', { name: 'Search' }).tap())
    expect(await page.locator('meta[http-equiv=refresh]').count()).toBe(0)
    await page.getByRole('searchbox').fill('mail')
    await follow(page, () => page.getByRole('button', { name: 'Search' }).tap())
    expect([await page.locator('#groups tbody th').allInnerTexts(), repeatedErrors]).toEqual([['order-mailer'], []])
  })

  it('keeps what is being typed through a refresh that shows an outage', async () => {
    const { cluster, deps } = shop()
    const { page } = await ownTab.open(deps, 'topics?topic=orders', { hasTestClock: true })
    await page.getByRole('searchbox').fill('pay')
    cluster.kill(3, 4).run(30)
    await page.clock.fastForward(5_000)
    await page.locator('#answer.critical').waitFor()
    await page.keyboard.type('ments')
    expect(await page.getByRole('searchbox').inputValue()).toBe('payments')
  })

  it("leads from a fleet's page to a topic of one cluster, whose search stays in that cluster", async () => {
    const { page, repeatedErrors } = await site.open(
      fleetOf([member('eu', calm), member('us', outage)]),
      '?refresh=off',
    )
    await page.getByRole('searchbox').fill('orders')
    await follow(page, () => page.keyboard.press('Enter'))
    await page.goto(`${page.url()}&refresh=off`)
    expect(await visualProblems(page)).toEqual([])
    await follow(page, () => page.locator('#cluster-us').getByRole('link', { name: 'orders', exact: true }).click())
    expect(await page.locator('#answer dd').first().innerText()).toBe('no')
    await page.getByRole('searchbox').fill('kafka1')
    await follow(page, () => page.keyboard.press('Enter'))
    expect([page.url(), repeatedErrors]).toEqual([expect.stringContaining('/kafka/clusters/us/search?q=kafka1'), []])
  })
})
