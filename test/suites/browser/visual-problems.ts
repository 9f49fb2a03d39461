/** Checks the look and the accessibility of an open page. */
import axe from 'axe-core'
import type { Page } from 'playwright-core'
import { screens } from '../../../testbed/pictures/scenes.ts'
import { layoutProblems } from './visual-checks.ts'

/** Checks the layout on a phone and a laptop, with axe-core in light mode on one and in dark mode on the other. */
export async function visualProblems(page: Page, { withAxe = true } = {}): Promise<readonly string[]> {
  const found: string[] = []
  // On a slow machine, the page would otherwise fade as out of date.
  await page.evaluate("document.body.className = ''")
  if (withAxe) await page.evaluate(axe.source)
  for (const [screen, colorScheme] of [
    ['phone', 'dark'],
    ['laptop', 'light'],
  ] as const) {
    await page.setViewportSize(screens[screen])
    await page.emulateMedia({ colorScheme })
    const problems = [...(await page.evaluate(layoutProblems))]
    if (withAxe) problems.push(...(await page.evaluate(seriousViolations)))
    found.push(...problems.map((text) => `${screen}, ${colorScheme}: ${text}`))
  }
  return found
}

/** Runs in the browser. */
async function seriousViolations(): Promise<readonly string[]> {
  const { violations } = await (window as unknown as { axe: typeof axe }).axe.run({ resultTypes: ['violations'] })
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.slice(0, 3).map(({ html }) => `${id}: ${html.slice(0, 120)}`))
}

export async function bottomOf(page: Page, selector: string): Promise<number> {
  const box = await page.locator(selector).boundingBox()
  return box === null ? Infinity : box.y + box.height
}
