/** Checks the look and the accessibility of the pages in Chromium, served by the exporter's real web server. */
import { describe, expect, it } from 'vitest'
import { screens } from '../../../testbed/pictures/scenes.ts'
import { fleetOf, member, mixedFleet, playedMember, throwing } from '../../../testbed/scenes/fleet-scenes.ts'
import { logEvent, logsOf } from '../../../testbed/scenes/logs.ts'
import { depsOf, hugeOutage, pageScenes, played } from '../../../testbed/scenes/page-scenes.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { useSite } from './site.ts'
import { bottomOf, visualProblems } from './visual-problems.ts'

const site = useSite({ reusesTab: true })

/** The script would patch the page in the middle of a check. */
const stillQuery = '?refresh=off'

/** axe-core is slow, so it skips the scenes that only repeat the elements and colours of others. */
const axeScenes = {
  manyBrokers: ['maintenance', 'two-crashes'],
  foldOuts: ['before-anything', 'b-leaderless', 'quorum-lost', 'followed-logs'],
}

describe.each([3, 100])('with %i brokers', (brokers) => {
  it.each(Object.entries(pageScenes))(
    '%s has its verdict on the first screen, and no visual problems',
    async (name, play) => {
      const { page, repeatedErrors } = await site.open(played(play, { brokers }, 10), stillQuery, {
        viewport: screens.phone,
      })
      expect(await bottomOf(page, 'h1')).toBeLessThan(screens.phone.height / 2)
      const withAxe = brokers === 3 || axeScenes.manyBrokers.includes(name)
      expect(await visualProblems(page, { withAxe })).toEqual([])
      expect(await bottomOf(page, '#nodes')).toBeLessThan(screens.laptop.height)
      expect(repeatedErrors).toEqual([])
    },
  )
})

it.each(Object.entries(scenes))('%s has no visual problems with its fold-outs open', async (name, scene) => {
  const { page, repeatedErrors } = await site.open(depsOf(scene()), stillQuery)
  await page.evaluate(() => document.querySelectorAll('details').forEach((foldOut) => (foldOut.open = true)))
  expect(await visualProblems(page, { withAxe: axeScenes.foldOuts.includes(name) })).toEqual([])
  expect(repeatedErrors).toEqual([])
})

it.each(['incidents', 'groups', 'risks', 'exporter', 'runbook'])('%s has no visual problems', async (view) => {
  const { page, repeatedErrors } = await site.open(played(pageScenes['two-crashes'], { brokers: 3 }), view + stillQuery)
  expect(await visualProblems(page)).toEqual([])
  expect(repeatedErrors).toEqual([])
})

it.each([2_000, 1])('stays short with a third of 100,000 partitions offline in %i topics', async (topics) => {
  const { page } = await site.open(hugeOutage(topics).deps, stillQuery)
  expect(await page.getByRole('status').innerText()).toMatch(/^35035 of 100100 partitions .* take no writes/)
  expect(await page.evaluate('document.body.scrollHeight')).toBeLessThan(2.5 * screens.laptop.height)
  expect(await visualProblems(page, { withAxe: false })).toEqual([])
})

it('shows external text of any length as text, and executes none of it', async () => {
  const image = '<img src=x onerror=alert(1)>'
  const line = `ERROR </span></li><script>alert(2)</script><a href="javascript:alert(3)">${'x'.repeat(400)}`
  const [name, group] = ['"><svg onload=alert(4)>', '</text></svg><iframe src=x>']
  const cluster = new ClusterScene({ brokers: 3, topics: { [image]: 2, ['t'.repeat(249)]: 1 }, groups: [group] })
  const deps = depsOf(cluster.store, name.replace('=', ':'))
  cluster.run(10).kill(2, 3).run(30)
  const newest = [logEvent('kafka_logdir_failed', { severity: 'critical', text: line, at: cluster.store.now.wall })]
  cluster.store.receives('logs', logsOf({ newest }))
  const { page, repeatedErrors } = await site.open(deps, stillQuery)
  const text = await page.locator('#page').textContent()
  for (const external of [image, line.slice(0, 100), name.replace('=', ':'), group]) expect(text).toContain(external)
  expect(await page.locator('#page :is(img, script, iframe, [onload], a[href^="javascript"])').count()).toBe(0)
  expect(await visualProblems(page)).toEqual([])
  expect(repeatedErrors).toEqual([])
})

it('wraps the log lines that findings quote', async () => {
  const deps = played(pageScenes.crash, { brokers: 3 })
  const exception = 'org.apache.kafka.storage.internals.log.CorruptIndexException$UnexpectedAppendOffsetException'
  const text = `Broker 1 logs "${exception}: /var/lib/kafka/data/orders-0/00000000000000000000.timeindex".`
  const findings = (['warning', 'warning', 'note'] as const).map((severity) => ({ severity, text, advice: text }))
  const status = () => ({
    ...deps.status(),
    summary: text,
    findings,
    brief: { ...deps.status().brief, also: findings },
  })
  const { page } = await site.open({ ...deps, status }, stillQuery)
  expect(await page.locator('#also').innerText()).toContain(exception)
  expect(await visualProblems(page, { withAxe: false })).toEqual([])
})

it('leads by keyboard from the verdict to the right section of the runbook', async () => {
  const { page, repeatedErrors } = await site.open(depsOf(scenes['b-leaderless']()), '', { viewport: screens.phone })
  // The skip link, then past the link to the incident.
  for (const key of ['Tab', 'Enter', 'Tab', 'Tab']) await page.keyboard.press(key)
  expect(await page.locator('#verdict :focus').innerText()).toBe('Runbook: KafkaPartitionsLeaderless')
  await page.keyboard.press('Enter')
  const heading = page.locator('h2:target')
  expect(await heading.innerText()).toMatch(/^Kafka[A-Z]/)
  expect((await heading.boundingBox())?.y).toBeLessThan(screens.phone.height / 2)
  expect(repeatedErrors).toEqual([])
})

it('leads from a step to its section of the runbook, whose tables fit a phone, and on to the manual', async () => {
  const { page, repeatedErrors } = await site.open(depsOf(scenes['b-leaderless']()), '', { viewport: screens.phone })
  await page.locator('#steps').getByRole('link', { name: 'Runbook: Start' }).click()
  expect(await page.locator('h3:target').innerText()).toBe('Start')
  const rightEdges = await page
    .locator('td')
    .evaluateAll((cells) => cells.map((td) => td.getBoundingClientRect().right))
  expect(Math.max(...rightEdges)).toSatisfy((edge: number) => edge > 0 && edge <= screens.phone.width)
  await page.locator('a[href$="install.md#acls"]').first().click()
  expect(await page.locator(':target').innerText()).toBe('ACLs')
  // The sticky header would cover the text that has scrolled below it.
  await page.evaluate(() => scrollTo(0, 0))
  expect(await visualProblems(page)).toEqual([])
  expect(repeatedErrors).toEqual([])
})

it('sets a long headline larger than the remark below it, on a phone', async () => {
  const deps = played(pageScenes['two-crashes'], { brokers: 3 })
  const changes = { summary: 'Partitions have no leader. '.repeat(6), adviceBesideSteps: 'Do not restart brokers.' }
  const status = () => ({ ...deps.status(), ...changes })
  const { page } = await site.open({ ...deps, status }, stillQuery, { viewport: screens.phone })
  const sizeOf = (selector: string) =>
    page.locator(selector).evaluate((element) => Number.parseFloat(getComputedStyle(element).fontSize))
  expect(await sizeOf('h1')).toBeGreaterThan(await sizeOf('.advice'))
})

describe('a fleet', () => {
  const longName = 'payments.eu-central-1.production.mirror-of-the-old-data-centre'

  it.each([5, 100])('of %i clusters has the worst on the first screen, and no visual problems', async (size) => {
    const others = [throwing('broken'), playedMember('upgraded', 'maintenance'), member(longName)]
    const { page, repeatedErrors } = await site.open(fleetOf([...mixedFleet(size), ...others]), stillQuery, {
      viewport: screens.phone,
    })
    expect(await bottomOf(page, '#cluster-payments')).toBeLessThan(screens.phone.height)
    expect(await visualProblems(page, { withAxe: size === 5 })).toEqual([])
    expect(repeatedErrors).toEqual([])
  })

  it('has cluster pages without visual problems', async () => {
    const fleet = fleetOf([playedMember(longName, 'crash')])
    const { page, repeatedErrors } = await site.open(fleet, `clusters/${longName}${stillQuery}`)
    expect(await page.locator('#header .cluster').innerText()).toBe(`All clusters › ${longName}`)
    expect(await visualProblems(page)).toEqual([])
    expect(repeatedErrors).toEqual([])
  })
})
