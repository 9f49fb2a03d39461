import { expect, it } from 'vitest'
import { errorLog } from '../../../src/answers/journal/error-log.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'

it('logs a repeated error once a minute with a count, and another error at once', () => {
  const lines: object[] = []
  let now = 0
  const logger = { error: (fields: object, msg: string) => lines.push({ msg, ...fields }) } as unknown as Logger
  const log = errorLog(logger, () => now)
  for (; now <= 60_000; now += 1_000) log('failed', 'a bug', { source: 'topology' })
  log('failed', 'a bug', { source: 'disks' })
  expect(lines).toEqual([
    { msg: 'failed', source: 'topology', detail: 'a bug' },
    { msg: 'failed', source: 'topology', detail: 'a bug', suppressed: 59 },
    { msg: 'failed', source: 'disks', detail: 'a bug' },
  ])
})
