/** Generates config.schema.json, and its copy in the chart's values.schema.json. */
import { configSchema } from './config-schema.ts'

/** Puts each innermost list or object on one line. */
function textOf(schema: object): string {
  const innermost = /[[{]\n(?:.*[^[{\n]\n)+?\s*[\]}]/g
  return `${JSON.stringify(schema, undefined, 2).replaceAll(innermost, (text) => text.replaceAll(/\n */g, ' '))}\n`
}

export function exporterSchema(): string {
  const { root, definitions } = configSchema('exporter')
  const head = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Generated from src/config/options.ts by `npm run docs`.',
    title: 'The configuration file of kafka-ha-exporter',
  }
  return textOf({ ...head, ...root, definitions })
}

/**
 * Copies the configuration's schema into the chart's, because Helm cannot follow a $ref to another file of a packaged
 * chart.
 */
export function chartSchema(current: string): string {
  const { definitions: before, ...values } = JSON.parse(current) as { definitions: object }
  const own = Object.fromEntries(Object.entries(before).filter(([name]) => !name.startsWith('config')))
  const { root, definitions } = configSchema('helm')
  const config = { ...root, type: 'object' }
  return textOf({ ...values, definitions: { ...own, config, ...definitions } })
}
