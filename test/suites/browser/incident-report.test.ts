/** Checks the layout and the accessibility of incident reports in Chromium, with nothing but their own CSS. */
import axe from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Html } from '../../../src/model/text/html.ts'
import { colourCss, reportCss } from '../../../src/outputs/report/style.ts'
import { incidentListView, incidentView } from '../../../src/outputs/web/pages/incidents.ts'
import { openBrowser } from '../../../testbed/pictures/browser.ts'
import { screens } from '../../../testbed/pictures/scenes.ts'
import * as sample from '../../support/sample-incidents.ts'

const now = sample.after(180)
const amounts = {
  ratio: 0.9998,
  unwritableMs: 1_411_000,
  maintenanceMs: 61_000,
  observedMs: 1.7e9,
  unobservedMs: 0.9e9,
}
const topics = [{ topic: sample.hostileName, isInternal: false, isDeleted: true, isNeverWritable: false, ...amounts }]
const availability = {
  from: now - 2.6e9,
  until: now,
  excludesMaintenance: false,
  countedSince: undefined,
  detailedSince: undefined,
  notKeptMs: 0,
  mayLackTopics: false,
  cluster: amounts,
  offset: 0,
  observedMs: 1.7e9,
  topics,
  moreTopics: 3,
}
/** Hosts of every length, so that one of them ends just before the edge of each column. */
const names = Array.from(
  { length: 28 },
  (_, i) => `ZooKeeper ${'zookeeper1.kafka.internal.example.com'.slice(0, i + 8)}:21811`,
)
const withAddresses = sample.totalOutage({
  servers: names.map((name) => sample.brokerEpisode(1, 0, 240, { name })),
  lanes: names.map((name) => sample.laneOf(name, [[0, 'critical', 'down']])),
})
const views: readonly (readonly [string, Html])[] = [
  ['a total outage', incidentView(sample.totalOutage(), now)],
  ['an open incident with a gap', incidentView(sample.ongoingOutage(), now)],
  ['a rolling restart', incidentView(sample.rollingRestart(12), now)],
  ['servers with addresses', incidentView(withAddresses, now)],
  ['hostile names', incidentView(sample.hostileIncident(), now)],
  [
    'the list',
    incidentListView(
      [sample.ongoingOutage(), ...sample.sampleHistory().slice(1)],
      now,
      sample.after(-1e6),
      availability,
    ),
  ],
]

let browser: Browser
let page: Page

beforeAll(async () => {
  browser = await openBrowser()
  page = await browser.newPage()
}, 60_000)
afterAll(() => browser.close(), 60_000)

async function show(view: Html): Promise<void> {
  const css = `${colourCss}${reportCss} body { margin: 10px; background: var(--background); font-family: system-ui, sans-serif }`
  await page.setContent(
    `<!doctype html><html lang="en"><title>Report</title><style>${css}</style><main>${view.toString()}</main>`,
  )
  await page.evaluate(() => {
    for (const foldOut of document.querySelectorAll('details')) foldOut.open = true
  })
}

/** Runs in the browser. Finds labels of the chart that are cut off or overlap, and a page that scrolls sideways. */
function clippedText(): string[] {
  const { scrollWidth, clientWidth } = document.documentElement
  const found = scrollWidth > clientWidth ? ['the page scrolls sideways'] : []
  for (const track of document.querySelectorAll('.tl-track')) {
    const frame = track.getBoundingClientRect()
    let free = frame.left - 1
    for (const label of track.querySelectorAll('text')) {
      const { left, right, width } = label.getBoundingClientRect()
      if (width === 0) continue
      if (left < free || right > frame.right + 1) found.push(label.innerHTML)
      free = right
    }
  }
  return found
}

/** Runs in the browser. Finds ports whose digits are on two lines. */
function brokenPorts(): string[] {
  const found: string[] = []
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  for (let node = texts.nextNode(); node !== null; node = texts.nextNode()) {
    for (const { index, 0: port, input } of (node.textContent ?? '').matchAll(/(?<=:)\d{4,5}/g)) {
      const range = document.createRange()
      range.setStart(node, index)
      range.setEnd(node, index + port.length)
      if (range.getClientRects().length > 1) found.push(input)
    }
  }
  return found
}

it("has the title, the figures and what was not observed on a phone's first screen", async () => {
  const title = 'Broker 3 hung; then broker 1 crashed; then controllers 101 and 102 hung'
  await page.setViewportSize(screens.phone)
  await show(incidentView({ ...sample.ongoingOutage(), title }, now))
  const figures = page.locator('.ir-figures')
  const { y = Infinity, height = 0 } = (await figures.boundingBox()) ?? {}
  expect(await figures.innerText()).toContain('lower bounds')
  // The remaining quarter of the screen is for the header of the page.
  expect(y + height).toBeLessThan(0.75 * screens.phone.height)
})

describe.each([
  ['a small phone', 340, 'dark'],
  ['a laptop', 1_440, 'light'],
] as const)('on %s', (_, width, colorScheme) => {
  it.each(views)('%s is readable and accessible', async (_name, view) => {
    await page.setViewportSize({ width, height: 800 })
    await page.emulateMedia({ colorScheme })
    await show(view)
    expect(await page.evaluate(clippedText)).toEqual([])
    expect(await page.evaluate(brokenPorts)).toEqual([])
    expect(await page.locator('main script, main img, main [style]').count()).toBe(0)
    await page.evaluate(axe.source)
    const { violations } = await page.evaluate<axe.AxeResults>("axe.run({ resultTypes: ['violations'] })")
    expect(violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([])
  })
})
