import { expect, it } from 'vitest'
import { run } from '../../../testbed/exporter/analyze.ts'

const line = (time: string, text: string): string => `[2026-01-01 10:${time},000] ${text} (kafka.server.KafkaServer)\n`
const refusal = `${line('02:30', 'ERROR [KafkaServer id=3] Fatal error during KafkaServer shutdown.')}java.lang.IllegalStateException: Kafka server is still starting up, cannot shut down!\n`

it.each(['', refusal])('names the signal that ended a start after a crash (%#)', async (after) => {
  const log = [
    line('00:00', 'INFO [KafkaServer id=3] started'),
    line('02:00', 'INFO starting'),
    line('02:30', 'INFO Terminating process due to signal SIGTERM'),
    after,
    line('02:40', 'INFO starting'),
    line('03:30', 'INFO [KafkaServer id=3] started'),
  ]
  expect((await run(['-'], log.join(''))).out).toContain('crashed, then failed to start: a signal ended its start')
})
