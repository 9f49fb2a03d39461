/** Screenshots of the fleet page with simulated clusters: one for the manual, and more for a person to look at. */
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { fleetRoutes } from '../../src/outputs/web/fleet-routes.ts'
import { fleetOf, mixedFleet } from '../scenes/fleet-scenes.ts'
import { screens, visit } from './scenes.ts'

export async function drawFleetPicture(browser: Browser, folder: string): Promise<void> {
  const page = await browser.newPage({ viewport: screens.laptop })
  await visit(page, fleetRoutes(fleetOf(mixedFleet(5))), async () => {
    const path = join(folder, 'fleet.png')
    const height = (await page.locator('#footer').boundingBox())?.y ?? screens.laptop.height
    await page.screenshot({ path, clip: { x: 0, y: 0, width: screens.laptop.width, height } })
    console.log(path)
  })
}
