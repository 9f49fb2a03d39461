/** The header in Chromium: at no width does it cover what a link or the keyboard leads to. */
import { describe, expect, it } from 'vitest'
import { readManual } from '../../../src/server/manual.ts'
import { fleetOf, playedMember } from '../../../testbed/scenes/fleet-scenes.ts'
import { useSite } from './site.ts'

const site = useSite({ reusesTab: true })
/** A long name and the way back to the fleet make the header wrap even on a wide screen. */
const name = 'payments.eu-central-1.production.mirror-of-the-old-data-centre'
const manual = readManual(new URL('../../../docs/', import.meta.url))
const fleet = fleetOf([playedMember(name, 'two-crashes')], manual)

/** Runs in the browser. The pixels of the element that are above the window or below the header. */
function coveredPixels(element: Element): number {
  const bottoms = [...document.querySelectorAll('.bar, #stale')].map((part) => part.getBoundingClientRect().bottom)
  return Math.max(0, Math.floor(Math.max(0, ...bottoms) - element.getBoundingClientRect().top))
}

describe.each([390, 768, 960, 1_200, 1_280])('at %i px', (width) => {
  const options = { viewport: { width, height: 400 } }

  it.each(['runbook#kafkapartitionsleaderless', '?refresh=off#timeline'])('%s is in sight', async (path) => {
    const { page } = await site.open(fleet, `clusters/${name}/${path}`, options)
    expect(await page.evaluate('scrollY')).toBeGreaterThan(0)
    expect(await page.locator(':target').evaluate(coveredPixels)).toBe(0)
  })

  it('each link is in sight while the focus moves up the page', async () => {
    const { page } = await site.open(fleet, `clusters/${name}/?refresh=off`, options)
    // On a slow machine, the page would otherwise become out of date.
    await page.evaluate("document.body.className = ''")
    await page.locator('footer a').first().focus()
    const covered: number[] = []
    while ((await page.locator('#header :focus').count()) === 0) {
      covered.push(await page.locator(':focus').evaluate(coveredPixels))
      await page.keyboard.press('Shift+Tab')
    }
    expect([covered.length > 10, Math.max(...covered)]).toEqual([true, 0])
  })
})
