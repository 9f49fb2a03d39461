/** Follows docs/getting-started.md with a fake Kafka, the built exporter, and a real Prometheus and Alertmanager. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { startFakeCluster } from '../../../testbed/fake-kafka/cluster/start.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { run } from '../../../testbed/helpers/run.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { findPrograms } from '../../../testbed/monitoring/programs.ts'
import { startReceivers } from '../../../testbed/monitoring/receivers.ts'
import { ServerProcess } from '../../../testbed/servers/server-process.ts'
import { saveFilesOf, textOfPage } from './saved-files.ts'

/** The last page waits about 4 minutes for its rule. */
const DEADLINE_MS = 480_000
const page = textOfPage('getting-started.md')

/** A directory with the page's files, and with what the page needs of a built clone. */
function newClone(): string {
  const clone = mkdtempSync(join(tmpdir(), 'getting-started-'))
  onTestFinished(() => rmSync(clone, { recursive: true }))
  for (const folder of ['alerts', 'dist']) symlinkSync(resolve(folder), join(clone, folder))
  saveFilesOf('getting-started.md', clone)
  return clone
}

/** The page's shell block that begins with these words. */
const commandOf = (start: string): string =>
  [...page.matchAll(/^```sh\n([^]*?)\n```$/gm)].map(([, text = '']) => text).find((text) => text.startsWith(start)) ??
  expect.fail(`the page has no command that begins with ${start}`)

const isOk = async (url: string) => (await fetch(url, { signal: AbortSignal.timeout(5_000) })).ok

it('has at most 2,500 words', () => {
  expect(page.split(/\s+/).length).toBeLessThanOrEqual(2_500)
})

it('the exporter accepts the file for KRaft and for ZooKeeper without a warning', () => {
  const forKraft = readFileSync(join(newClone(), 'exporter.yml'), 'utf8')
  const zookeeper = /^zookeeper: .*/m.exec(page)?.[0] ?? expect.fail('the page has no line for ZooKeeper')
  for (const file of [forKraft, forKraft.replace(/^ +controller: .*\n/m, '') + zookeeper]) {
    const loaded = loadConfig(['--config.file=exporter.yml'], {}, () => Buffer.from(file))
    expect(loaded, file).toMatchObject({ ok: true, warnings: [], config: { labels: { kafka_cluster: 'shop' } } })
  }
})

it('leads to a test page and to a real page in the chat', { timeout: 2 * DEADLINE_MS }, async () => {
  const clone = newClone()
  const kafka = await startFakeCluster({ brokers: 3, partitions: 6 })
  onTestFinished(() => kafka.stop())
  const chat = await startReceivers()
  onTestFinished(() => chat.stop())
  const [exporterAt, alertmanagerAt, prometheusAt] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)

  // What the reader fills in. The fake has no listener for controllers.
  const filledIn = (text: string): string =>
    text
      .replace('broker1:9092, broker2:9092, broker3:9092', kafka.servers.flat().join(', '))
      .replace(/^ +controller: .*\n/m, '')
      .replace('WEBHOOK_URL', `${chat.url}/slack`)
      .replace(/^alertmanager/, findPrograms().alertmanager ?? 'alertmanager')
      .replaceAll('localhost:10308', `${exporterAt}`)
      .replaceAll('localhost:9193', `${alertmanagerAt}`)
      .replaceAll('localhost:9190', `${prometheusAt}`)
  for (const file of ['exporter.yml', 'prometheus.yml'].map((name) => join(clone, name)))
    writeFileSync(file, filledIn(readFileSync(file, 'utf8')))

  const type = (start: string) =>
    run('sh', ['-ec', filledIn(commandOf(start))], { cwd: clone, deadlineMs: DEADLINE_MS })
  async function leaveRunning(name: string, start: string, address = ''): Promise<ServerProcess> {
    const server = new ServerProcess({
      name,
      command: 'sh',
      args: ['-c', `cd "$0" && exec ${filledIn(commandOf(start))}`, clone],
      directory: clone,
      outputFile: join(clone, `${name}.txt`),
      isReady: () => isOk(`http://${address}/-/ready`),
    })
    await server.start()
    onTestFinished(async () => {
      if (server.isRunning) await server.stop()
    })
    return server
  }
  async function messageTitled(title: string): Promise<string> {
    const find = () => chat.received.find(({ body }) => body.includes(`"title":"shop: ${title}"`))
    await waitUntil(`the message "${title}"`, () => find() !== undefined, DEADLINE_MS, 500)
    return find()?.body ?? ''
  }

  expect((await type('node dist/main.js check')).stdout).toMatch(/^(OK|WARNING): /)
  const exporter = await leaveRunning('exporter', 'node dist/main.js --config', exporterAt)
  expect(await isOk(`http://${exporterAt}/`)).toBe(true)

  expect(await type('(umask')).toMatchObject({ code: 0 })
  await leaveRunning('alertmanager', 'alertmanager', alertmanagerAt)
  expect(await type('node dist/main.js test-alert')).toMatchObject({ code: 0 })
  await messageTitled('KafkaHaTest firing')

  await leaveRunning('prometheus', 'prometheus', prometheusAt)
  const isScraped = async () => {
    const url = `http://${prometheusAt}/api/v1/query?query=kafka_ha_cluster_reachable`
    return (await (await fetch(url, { signal: AbortSignal.timeout(5_000) })).text()).includes('"shop"')
  }
  await waitUntil('the first scrape', isScraped, DEADLINE_MS, 1_000)

  await exporter.stop()
  const [, quoted = 'the page quotes no alert'] = /^> (.*)/m.exec(page) ?? []
  expect(await messageTitled('KafkaHaNoExporter firing')).toContain(quoted)
})
