/** The built sidecar, read by the built exporter. */
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hashSync } from 'bcryptjs'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'
import { parsePage } from '../../../src/collect/logs/remote/page-schema.ts'
import type { SidecarPage } from '../../../src/model/facts/sidecar-page.ts'
import { Exporter, runSubcommand } from '../../../testbed/exporter/exporter.ts'

async function launch(flags: readonly string[], port?: number): Promise<Exporter> {
  const started = await Exporter.launch(flags, { port })
  onTestFinished(async () => {
    await started.stop('SIGKILL')
  })
  await started.waitUntilReady(() => started.text('/-/healthy'), 60_000)
  return started
}

async function impostor(handler: RequestListener): Promise<string> {
  const server = createServer(handler)
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('loads neither the engine nor a Kafka client', async () => {
  const entryPoints = ['src/commands/sidecar/sidecar.ts']
  const { metafile } = await build({
    entryPoints,
    bundle: true,
    packages: 'external',
    format: 'esm',
    write: false,
    metafile: true,
  })
  expect(
    Object.keys(metafile.inputs).filter((path) => /^src\/(engine|collect\/(kafka|zookeeper))\//.test(path)),
  ).toEqual([])
})

it.each([
  [[], 'There is no log to follow'],
  [['--logs.kafka=a.log', '--kafka.server=127.0.0.1:1'], '--kafka.server: is not a flag of the sidecar'],
])('refuses %j', async (flags, message) => {
  const { code, stderr } = await runSubcommand(['sidecar', ...flags])
  expect([code, stderr]).toEqual([2, expect.stringContaining(message)])
})

it('serves the time at which it read a line of the JVM, which has none of its own', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'sidecar-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const log = join(directory, 'kafkaServer.out')
  writeFileSync(log, '')
  const sidecar = await launch(['sidecar', `--logs.kafka=${log}`])
  const newest = async () => parsePage(await sidecar.text('/api/v1/logs')) as { value: SidecarPage }
  await expect.poll(newest).toHaveProperty('ok', true)
  const writtenAt = Date.now()
  appendFileSync(
    log,
    '[2020-01-01 00:00:00,000] INFO Quiet (kafka.log.Log)\nTerminating due to java.lang.OutOfMemoryError\n',
  )
  await expect.poll(async () => (await newest()).value.newest[0]?.readAt).toBeGreaterThanOrEqual(writtenAt)
})

it.each(['/', '\\'])("refuses a sidecar's URL whose password has a %s, which begins the path", async (slash) => {
  const flags = ['--config.check', '--kafka.server=127.0.0.1:1', `--logs.sidecar=http://u:123${slash}s3cret@{host}:1`]
  const { code, stderr } = await runSubcommand(flags)
  expect([code, stderr]).toEqual([2, expect.stringContaining('percent-encode')])
  expect(stderr).not.toContain('s3cret')
})

it('passes on a log from another time zone, with a password, across its restart and a reload, beside broken sidecars', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'sidecar-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const saved = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const [log, local] = [saved('server.log', ''), saved('local.log', '')]
  const web = saved('web.yml', `basic_auth_users: { u: '${hashSync('s3cret', 4)}' }`)
  const flags = [
    'sidecar',
    `--logs.kafka=${log}`,
    `--logs.positions=${directory}/p.json`,
    `--web.config.file=${web}`,
    '--logs.time-zone=+05:00',
  ]
  const sidecar = await launch(flags)
  const { origin, port } = new URL(sidecar.url)
  const statusOf = async (path: string, method = 'GET') => (await fetch(`${origin}${path}`, { method })).status
  expect([await statusOf('/api/v1/logs'), await statusOf('/api/v1/logs', 'POST')]).toEqual([401, 405])

  const urls = [`http://u:s3cret@{host}:${port}`, `http://u:s3cret@localhost:${port}`, await impostor(() => undefined)]
  const configure = () => saved('exporter.yml', JSON.stringify({ logs: { kafka: [local], sidecar: urls } }))
  const exporter = await launch(['--kafka.server=127.0.0.1:1', `--config.file=${configure()}`])
  const shown = (path: string) => expect.poll(() => exporter.text(path), { interval: 200 })
  const outOfMemory = (file: string): void => {
    const time = new Date().toISOString().slice(0, -1).replace('T', ' ')
    appendFileSync(
      file,
      `[${time}] ERROR Uncaught exception in thread 'x': (kafka.utils.KafkaThread)\njava.lang.OutOfMemoryError: Metaspace\n`,
    )
  }
  const counts = (count: number) =>
    shown('/metrics').toContain(`_events_total{component="kafka",event="kafka_oom"} ${count}\n`)
  await shown('/metrics').toMatch(/^kafka_ha_log_origin_up.* 1$/m)
  outOfMemory(log)
  await counts(1)
  await shown('/api/v1/status').toMatch(/logged a fatal error.*Metaspace/)

  expect(await sidecar.stop()).toBe(0)
  await shown('/api/v1/status').toContain('ECONNREFUSED')
  outOfMemory(log)
  await launch(flags, Number(port))
  await counts(2)

  urls.push(await impostor((_, response) => response.end('x'.repeat(2 ** 21))))
  configure()
  exporter.child.kill('SIGHUP')
  await shown('/api/v1/status').toMatch(/no response within 8 s.*its response is too large/s)
  appendFileSync(local, readFileSync(log))
  await counts(4)
  expect(
    [await exporter.text('/api/v1/status'), await exporter.text('/metrics'), ...exporter.lastLines].join(),
  ).not.toContain('s3cret')
})
