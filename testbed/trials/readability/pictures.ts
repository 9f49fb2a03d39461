/** The overview dashboard and the status page at the same moment, so that a person can compare them. */
import type { Browser, Page } from 'playwright-core'
import { drawDashboard } from '../../pictures/dashboards.ts'

const widths = [1_280, 1_600]
const timelineSeconds = 300

export interface Studio {
  readonly browser: Browser
  /** Draws dashboards. */
  readonly easel: Page
}

/** Writes `PREFIX-overview-WIDTH.png` and `PREFIX-status-WIDTH.png`. */
export async function drawBoth(
  { browser, easel }: Studio,
  { prometheus, exporter }: { readonly prometheus: string; readonly exporter: string },
  prefix: string,
): Promise<void> {
  for (const width of widths) {
    const picture = `${prefix}-overview-${width}.png`
    const options = { prometheus, dashboard: 'kafka-ha-overview.json', picture, width, lastS: timelineSeconds }
    const cut = await drawDashboard(easel, options)
    if (cut.length > 0) console.log(`${picture}, cut off: ${cut.join('; ')}`)
    const page = await browser.newPage({ viewport: { width, height: 900 } })
    await page.goto(exporter)
    await page.screenshot({ path: `${prefix}-status-${width}.png` })
    await page.close()
  }
}
