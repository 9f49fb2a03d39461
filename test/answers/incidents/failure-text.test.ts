import { expect, it } from 'vitest'
import type { ServerFailure } from '../../../src/answers/incidents/record.ts'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import { crash, stop, told } from './records.ts'

const failedStart = { reason: 'port_taken', failedStartAt: 20_000 } as const
const cost = { unwritable: 0, unwritableMs: 0, unwrittenRecords: 0, groups: [] }

it.each<[title: string, losses: ServerFailure[]]>([
  ['Brokers 1 and 4 crashed', [crash(1, 0, 60), crash(4, 0, 60)]],
  [
    'Broker 1 crashed and later could not start (port already in use); broker 4 crashed',
    [crash(1, 0, 60, failedStart), crash(4, 0, 60)],
  ],
  [
    'Broker 1 exited (out of memory); broker 4 crashed',
    [crash(1, 0, 60, { reason: 'out_of_memory' }), crash(4, 0, 60)],
  ],
  ['Broker 1 stopped cleanly; broker 4 was found down', [stop(1, 0, 60), crash(4, 0, 60, { isFoundLost: true })]],
  ['Broker 1 stopped responding', [crash(1, 0, 60, { cause: 'unknown', hasEnded: false, givenUpAt: undefined })]],
])('a failover and an incident both say: %s', (title, losses) => {
  const [failover] = failoversOf([{ from: 0, members: losses, quorumLostMs: 0, cost }])
  expect([failover?.text, told([], { losses }).title]).toEqual([title, title])
})
