/** The page of the availability in Chromium. */
import axe from 'axe-core'
import type { Page } from 'playwright-core'
import { expect, it } from 'vitest'
import { screens } from '../../../testbed/pictures/scenes.ts'
import { watchedWinter } from '../../../testbed/scenes/availability-watch.ts'
import { fleetOf, member } from '../../../testbed/scenes/fleet-scenes.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'
import { useSite } from './site.ts'
import { layoutProblems } from './visual-checks.ts'

const site = useSite()
const hostileNames = ['..', `a/b?c=d&e#f"'<img src=x onerror=alert(1)>`, 'a.b', 'x'.repeat(249)]
const figuresOf = (page: Page): Promise<string[]> => page.locator('#figures dd').allInnerTexts()

it('gives last month in one step and other dates through the form, in a fleet and without JavaScript', async () => {
  const fleet = fleetOf([member('pay', watchedWinter().deps)])
  const { page, repeatedErrors } = await site.open(fleet, 'clusters/pay/availability', { javaScriptEnabled: false })
  await page.getByRole('button', { name: 'Last month' }).click()
  await page.waitForURL(/period=last-month/)
  expect(await figuresOf(page)).toEqual(['99.837 %', '1 h 10 min', '10 min', '30 days', '24 h'])
  await page.getByLabel('First day').fill('2026-12-10')
  await page.getByLabel('Last day').fill('2026-12-10')
  await page.locator('main').getByLabel('Topic').fill('scratch')
  await page.getByLabel('Maintenance').selectOption('excluded')
  await page.getByRole('button', { name: 'Show' }).click()
  await page.waitForURL(/topic=scratch/)
  expect(await figuresOf(page)).toEqual(['100 %', 'none seen', '10 min', '23 h 50 min', 'none'])
  expect(repeatedErrors).toEqual([])
  await page.getByLabel('First day').fill('2026-12-11')
  await page.getByRole('button', { name: 'Show' }).click()
  expect(await page.locator('#error').innerText()).toContain('ends on 2026-12-10, before it begins on 2026-12-11')
  expect(await page.locator('main').getByLabel('Topic').inputValue()).toBe('scratch')
})

it('keeps the entered topic and maintenance for a named period, and takes the dates on Enter', async () => {
  const deps = depsWith(watchedWinter().deps)
  const { page, repeatedErrors } = await site.open(deps, 'availability')
  const topic = page.locator('main').getByLabel('Topic')
  await topic.fill('orders')
  await page.getByLabel('Maintenance').selectOption('excluded')
  await page.getByRole('button', { name: 'Today' }).click()
  await page.waitForURL(/period=today/)
  const today = new Date(deps.now()).toISOString().slice(0, 10)
  expect(await page.locator('#figures').innerText()).toMatch(
    new RegExp(`^Topic orders\\s+${today} to ${today} .*without maintenance`),
  )
  await page.getByLabel('First day').fill('2026-12-10')
  await topic.press('Enter')
  await page.waitForURL(/from=2026-12-10/)
  expect(await page.locator('#figures').innerText()).toContain(`2026-12-10 to ${today}`)
  expect(repeatedErrors).toEqual([])
})

it('labels each figure of a row on a phone, and only there', async () => {
  const { page } = await site.open(depsWith(watchedWinter().deps), 'availability', { viewport: screens.phone })
  const cells = page.locator('#topics tbody tr').first().locator('td')
  const labels = () => cells.evaluateAll((all) => all.map((cell) => getComputedStyle(cell, '::before').content))
  const headings = await page.locator('#topics thead').first().locator('th').allTextContents()
  expect(await labels()).toEqual(headings.slice(1).map((heading) => `"${heading}"`))
  await page.setViewportSize(screens.laptop)
  expect(new Set(await labels())).toEqual(new Set(['none']))
})

it('leads to every topic, whatever its name, and keeps the period', async () => {
  const others = Array.from({ length: 100 }, (_, i) => `topic-${i}`)
  const deps = depsWith(watchedWinter([...hostileNames, ...others]).deps)
  const { page, repeatedErrors } = await site.open(deps, 'availability?period=last-month')
  for (const name of hostileNames) {
    await page.getByRole('link', { name, exact: true }).click()
    expect(await page.locator('#figures h2').innerText()).toBe(`Topic ${name}`)
    expect(await page.locator('#figures').innerText()).toContain('2026-12-01 to 2026-12-31 (UTC)')
    await page.getByRole('link', { name: 'The cluster and all topics' }).click()
  }
  await page.getByRole('link', { name: 'Next' }).click()
  await page.waitForURL(/page=2/)
  expect(await page.locator('#topics tbody th').allInnerTexts()).toEqual(others.slice(-4))
  expect(repeatedErrors).toEqual([])
})

it.each(['period=last-month', `period=2026-11&topic=${'x'.repeat(249)}`, 'period=soon'])(
  'is readable and accessible with %s',
  async (query) => {
    const { page } = await site.open(depsWith(watchedWinter(hostileNames).deps), `availability?${query}`)
    await page.evaluate(axe.source)
    for (const [viewport, colorScheme] of [
      [screens.phone, 'dark'],
      [screens.laptop, 'light'],
    ] as const) {
      await page.setViewportSize(viewport)
      await page.emulateMedia({ colorScheme })
      const problems = await page.evaluate(layoutProblems)
      // The options of a closed list are not drawn.
      expect(problems.filter((text) => !/^not shown: (?:counts as downtime|is left out)$/.test(text))).toEqual([])
      const { violations } = await page.evaluate<axe.AxeResults>("axe.run({ resultTypes: ['violations'] })")
      expect(violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([])
    }
  },
)
