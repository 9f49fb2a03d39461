import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { processMetrics } from '../../../src/outputs/metrics/process.ts'
import { promtool } from '../../support/promtool.ts'

const goldens = new URL('./golden/', import.meta.url)
const files = readdirSync(goldens).filter((name) => name.endsWith('.prom'))

/** Promtool's complaints, one per line. */
function complaints(page: string): readonly string[] {
  const { isOk, text } = promtool(['check', 'metrics'], page)
  const lines = text.split('\n').filter((line) => line !== '')
  return isOk || lines.length > 0 ? lines : ['promtool failed']
}

/** These names come from prom-client, and users' dashboards depend on them. */
const keptForCompatibility = [
  'nodejs_active_handles_total non-counter metrics should not have "_total" suffix',
  'nodejs_active_requests_total non-counter metrics should not have "_total" suffix',
  'nodejs_active_resources_total non-counter metrics should not have "_total" suffix',
]

describe('promtool check metrics', () => {
  it('has files to check, and detects invalid input', () => {
    expect(files.length).toBeGreaterThanOrEqual(5)
    expect(complaints('a_total{a="b} 1\n')).not.toEqual([])
    expect(complaints('# TYPE a_count gauge\na_count 1\n')).not.toEqual([])
  })

  it.each(files)('%s is clean', (name) => {
    expect(complaints(readFileSync(new URL(name, goldens), 'utf8'))).toEqual([])
  })

  it('the process metrics are clean, except for names kept for compatibility', async () => {
    const found = complaints(await processMetrics({ env: 'test' })())
    expect(found.filter((line) => !keptForCompatibility.includes(line))).toEqual([])
  })
})
