/** Lets time pass in a page that was opened with `hasTestClock`. */
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { refreshSeconds } from '../../../src/outputs/web/pages/refresh.ts'

/** Advances the script's timers and the style sheet's countdown. */
export async function pass(page: Page, seconds: number): Promise<void> {
  await page.evaluate((ms) => {
    for (const animation of document.getAnimations()) animation.currentTime = Number(animation.currentTime) + ms
  }, seconds * 1_000)
  await page.clock.runFor(seconds * 1_000)
}

/** Time passes in small steps, so that the requests of the refresh can end in between. */
export async function passUntilTitle(page: Page, title: RegExp): Promise<void> {
  const nextTitle = (): Promise<string> => pass(page, 1).then(() => page.title())
  await expect.poll(nextTitle, { interval: 100 }).toMatch(title)
}

/** Resolves once a refresh has ended, which shows in the title that it restores. */
export async function refreshOnce(page: Page): Promise<void> {
  await page.evaluate("document.title = ''")
  await pass(page, refreshSeconds)
  await expect.poll(() => page.title()).toMatch(/^(?!Out of date)./)
}
