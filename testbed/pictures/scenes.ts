/** Screenshots of the overview in every simulated scene, for a person to look at after a change to the page. */
import type { RequestListener } from 'node:http'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import type { WebDeps } from '../../src/outputs/web/contract.ts'
import { fleetRoutes } from '../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../src/outputs/web/routes.ts'
import { createWebServer } from '../../src/outputs/web/http/server.ts'
import { fleetOf, mixedFleet } from '../scenes/fleet-scenes.ts'
import { hugeOutage, pageScenes, played } from '../scenes/page-scenes.ts'

/** The viewports, without the browser's toolbars. A laptop's picture is its first screen, a phone's the whole page. */
export const screens = { laptop: { width: 1_440, height: 790 }, phone: { width: 390, height: 660 } } as const

/** How long a cluster is healthy before its scene. Simulating 100 brokers is slow, so they get less. */
const calmSeconds = (brokers: number): number => (brokers > 10 ? 10 : 240)

const clusterScenes: readonly (readonly [name: string, play: () => WebDeps])[] = [
  ...Object.entries(pageScenes).flatMap(([name, play]) =>
    [3, 100].map((brokers) => [`${name}-${brokers}`, () => played(play, { brokers }, calmSeconds(brokers))] as const),
  ),
  ['calm-1', () => played(pageScenes.calm, { brokers: 1 }, calmSeconds(1))],
  ['two-crashes-6', () => played(pageScenes['two-crashes'], { brokers: 6 }, calmSeconds(6))],
  ['third-offline-100', () => hugeOutage(2_000).deps],
]

const scenes: readonly (readonly [name: string, handler: () => RequestListener])[] = [
  ...clusterScenes.map(([name, play]) => [name, () => routes({ ...play(), onError })] as const),
  ...[5, 100].map((size) => [`fleet-${size}`, () => fleetRoutes(fleetOf(mixedFleet(size), { onError }))] as const),
]

/** Writes `SCENE-SIZE-SCREEN-SCHEME.png` for the scenes whose names match. */
export async function drawScenes(browser: Browser, folder: string, only: RegExp): Promise<void> {
  const page = await browser.newPage()
  for (const [name, handler] of scenes.filter(([candidate]) => only.test(candidate))) {
    await visit(page, handler(), async () => {
      for (const [screen, viewport] of Object.entries(screens)) {
        await page.setViewportSize(viewport)
        for (const colorScheme of ['light', 'dark'] as const) {
          await page.emulateMedia({ colorScheme })
          const path = join(folder, `${name}-${screen}-${colorScheme}.png`)
          await page.screenshot({ path, fullPage: screen === 'phone' })
          console.log(path)
        }
      }
    })
  }
}

/** Serves `handler`, and has its page `/` open while `look` runs. */
export async function visit(page: Page, handler: RequestListener, look: () => Promise<void>): Promise<void> {
  const server = createWebServer({ listen: { host: '127.0.0.1', port: 0 }, handler, onError })
  try {
    const response = await page.goto(`http://127.0.0.1:${(await server.start()).port}/`)
    if (response?.ok() !== true) throw new Error('the scene has no page')
    await look()
  } finally {
    await server.stop(0)
  }
}

function onError(what: string, error: unknown): void {
  console.error(what, error)
}
