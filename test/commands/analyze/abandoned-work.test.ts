import { expect, it } from 'vitest'
import { linesOf } from '../../collect/logs/known-lines.ts'
import { run } from '../../../testbed/exporter/analyze.ts'

const crash =
  '[2026-12-28 13:25:50,000] INFO [Controller id=1] Broker failure callback for 2 (kafka.controller.KafkaController)\n'

it.each([
  ['kafka_partition_uncleanable', 'the log cleaner marked prices-0 uncleanable (LogCleaningException)'],
  ['kafka_cleaner_died', 'a log cleaner thread died (NumberFormatException)'],
])('reports %s, alone and beside a failover', async (event, text) => {
  const { line = '', continuation = '' } = linesOf({ event }).at(-1) ?? {}
  for (const rest of ['', crash]) {
    const { out } = await run(['-'], `${line}\n${continuation}\n${rest}`)
    expect(out.toLowerCase()).toContain(text.toLowerCase())
  }
})
