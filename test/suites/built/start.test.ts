/** The built exporter between its first response to a liveness probe and the end of its start. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { BUILT, Exporter } from '../../../testbed/exporter/exporter.ts'

const dist = dirname(BUILT)
const read = (name: string): string => readFileSync(join(dist, name), 'utf8')

it('loads no routes, Kafka client or logger before it listens', () => {
  const files = new Set(readdirSync(dist).filter((name) => /^(main|exporter|start-\w+)\.js$/.test(name)))
  expect(files.size).toBe(3)
  for (const name of files)
    for (const [chunk] of read(name)
      .replaceAll('\\\n', '')
      .matchAll(/chunk-\w+\.js/g))
      files.add(chunk)
  const sources = [...files].flatMap((name) => (JSON.parse(read(`${name}.map`)) as { sources: string[] }).sources)
  const found = (pattern: RegExp) => [...new Set(sources.flatMap((path) => pattern.exec(path)?.[1] ?? []))].toSorted()
  expect(found(/node_modules\/([^/]+)/)).toEqual(['fastest-levenshtein', 're2js', 'yaml', 'zod'])
  expect(found(/src\/((?:answers|collect|outputs)\/.*)\//)).toEqual(['collect/net', 'outputs/web/http'])
})

it.each([
  ['25.20.0', 3, 'kafka-ha-exporter needs Node 26.15 or newer with Temporal, but this is Node 25.20.0\n'],
  ['26.9.0', 3, 'kafka-ha-exporter needs Node 26.15 or newer with Temporal, but this is Node 26.9.0\n'],
  ['26.15.0', 0, ''],
  ['27.0.0', 0, ''],
])('on Node %s, exits with %i after --version', (node, code, message) => {
  const pretend = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${node}'})`
  const { status, stderr } = spawnSync(process.execPath, [pretend, BUILT, '--version'], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([code, message])
})

it('refuses a build of Node without Temporal', () => {
  const pretend = '--import=data:text/javascript,delete globalThis.Temporal'
  const { status, stderr } = spawnSync(process.execPath, [pretend, BUILT, '--version'], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([3, expect.stringMatching(/this is Node [\d.]+ without Temporal\n$/)])
})

async function justListening(): Promise<Exporter> {
  const exporter = await Exporter.launch(['--kafka.server=127.0.0.1:1'])
  onTestFinished(async () => {
    await exporter.stop()
  })
  await exporter.waitUntilReady(() => exporter.text('/healthz'), 60_000, 5)
  return exporter
}

it('gives an early scrape the result of the first polls', async () => {
  const exporter = await justListening()
  expect(await exporter.text('/metrics')).toMatch(/^kafka_ha_source_up\{.*\} 0$/m)
})

it('stops gracefully on an early SIGTERM', async () => {
  const exporter = await justListening()
  expect(await exporter.stop()).toBe(0)
})

it('reloads after an early SIGHUP', async () => {
  const exporter = await justListening()
  exporter.child.kill('SIGHUP')
  await expect.poll(() => exporter.lastLines.join('\n')).toContain('SIGHUP')
})
