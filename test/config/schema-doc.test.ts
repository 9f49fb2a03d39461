/** Keeps the committed schemas current. `npm run docs` rewrites them. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { configSchema } from './schema.ts'

/** Puts each innermost list or object on one line. */
function textOf(schema: object): string {
  const innermost = /[[{]\n(?:.*[^[{\n]\n)+?\s*[\]}]/g
  return `${JSON.stringify(schema, undefined, 2).replaceAll(innermost, (text) => text.replaceAll(/\n */g, ' '))}\n`
}

it('config.schema.json matches the option table', async () => {
  const { root, definitions } = configSchema('exporter')
  const head = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Generated from src/config/options.ts by `npm run docs`.',
    title: 'The configuration file of kafka-ha-exporter',
  }
  await expect(textOf({ ...head, ...root, definitions })).toMatchFileSnapshot(resolve('config.schema.json'))
})

// Helm cannot follow a $ref to another file of a packaged chart.
it("the chart's schema has a current copy", async () => {
  const path = resolve('deploy/helm/kafka-ha-exporter/values.schema.json')
  const { definitions: before, ...values } = JSON.parse(readFileSync(path, 'utf8')) as { definitions: object }
  const own = Object.fromEntries(Object.entries(before).filter(([name]) => !name.startsWith('config')))
  const { root, definitions } = configSchema('helm')
  const config = { ...root, type: 'object' }
  await expect(textOf({ ...values, definitions: { ...own, config, ...definitions } })).toMatchFileSnapshot(path)
})
