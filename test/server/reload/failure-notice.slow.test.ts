/** What the pages and the `status` command show after a reload has failed. */
import { Writable } from 'node:stream'
import { expect, it } from 'vitest'
import { runStatus } from '../../../src/commands/cli/status.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { fakeKafka, runningApp } from './running-app.ts'

withoutDiskDeadlines()

const notice = /The reload of the configuration failed at \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/

it.each<[why: string, wrap: (cluster: object) => object, base: string, pages: readonly string[]]>([
  ['one cluster', (cluster) => cluster, '', ['/', '/exporter']],
  ['a fleet', (a) => ({ clusters: { a } }), '/clusters/a', ['/', '/clusters/a/', '/clusters/a/exporter']],
])('the pages of %s show a failed reload until one succeeds, and the level stays', async (_, wrap, base, pages) => {
  const settings = wrap({ kafka: { server: (await fakeKafka()).servers } })
  const app = await runningApp(settings)
  const texts = () => Promise.all(pages.map(async (page) => (await app.request(page)).text))
  await app.untilYes(base)
  const { level } = await app.status(base)
  for (const text of await texts()) expect(text).not.toMatch(notice)

  expect((await app.reload({ ...settings, geheim: 1 })).text).toContain('geheim')
  for (const text of await texts()) {
    expect(text).toMatch(notice)
    expect(text).not.toContain('geheim')
  }
  const [, searched = 'no hint'] = /log for "([^"]+)"/.exec((await texts()).join()) ?? []
  expect(app.lines.filter(({ msg }) => String(msg).includes(searched))).toHaveLength(1)
  expect([(await app.status(base)).level, (await app.status()).level]).toEqual([level, level])

  await app.reload(settings)
  for (const text of await texts()) expect(text).not.toMatch(notice)
})

async function status(...argv: readonly string[]): Promise<{ code: number; lines: readonly string[] }> {
  let text = ''
  const out = new Writable({
    write(chunk: Buffer, _, done) {
      text += chunk.toString()
      done()
    },
  })
  const code = await runStatus(argv, { out, env: {} })
  return { code, lines: text.split('\n') }
}

/** An exporter with a verdict, and its URL. */
async function exporterOf(wrap: (cluster: object) => object, base: string) {
  const settings = wrap({ kafka: { server: (await fakeKafka()).servers } })
  const app = await runningApp(settings)
  await app.untilYes(base)
  return { app, settings, url: app.url }
}

const inFleet = (cluster: object): object => ({ clusters: { a: cluster, b: cluster } })
const noticesIn = ({ lines }: { lines: readonly string[] }) => lines.filter((line) => line.includes('reload'))

it.each<[why: string, wrap: (cluster: object) => object, base: string, flags: readonly string[]]>([
  ['one cluster', (cluster) => cluster, '', []],
  ['a fleet', (a) => ({ clusters: { a } }), '/clusters/a', []],
  ['a cluster of a fleet', (a) => ({ clusters: { a } }), '/clusters/a', ['--cluster=a']],
])('`status` of %s shows a failed reload, with the same first line and exit code', async (_, wrap, base, flags) => {
  const { app, settings, url } = await exporterOf(wrap, base)
  const before = await status(url, ...flags)
  expect(noticesIn(before)).toEqual([])

  await app.reload({ ...settings, geheim: 1 })
  const after = await status(url, ...flags)
  expect(noticesIn(after)).toEqual([expect.stringMatching(notice)])
  expect(after.lines.join()).not.toContain('geheim')
  expect([after.code, after.lines[0]]).toEqual([before.code, before.lines[0]])
  expect((await status(url, ...flags, '--json')).lines.join()).toMatch(/"reloadFailedAt": "\d{4}-[\d-]+T[\d:.]+Z"/)

  await app.reload(settings)
  expect(noticesIn(await status(url, ...flags))).toEqual([])
})

it('`status` of several exporters names the one whose reload failed, once', async () => {
  const [good, bad] = await Promise.all([exporterOf((cluster) => cluster, ''), exporterOf(inFleet, '/clusters/a')])
  await bad.app.reload({ ...bad.settings, geheim: 1 })
  const notices = noticesIn(await status(good.url, bad.url))
  expect(notices).toEqual([expect.stringContaining(`The reload of the configuration of ${bad.url} failed at`)])
})
