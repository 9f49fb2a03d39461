import { expect, it } from 'vitest'
import { nextMetadataLog, type MetadataLog } from '../../../../src/engine/subjects/quorum/metadata-log.ts'
import { described, replica } from '../../../../testbed/scenes/coordinators.ts'

/**
 * Whether the metadata log counts as lost after these polls. They are a second apart, and follow a first poll with
 * epoch 7 at offset 5,000. Each is written as `epoch:high watermark:fetching broker:...`.
 */
function isLostAfter(polls: string): boolean {
  let log: MetadataLog | undefined
  for (const [second, poll] of `7:5000:1:2 ${polls}`.split(' ').entries()) {
    const [epoch, offset = 0, ...brokers] = poll.split(':').map(Number)
    const observers = brokers.map((id) => replica(id, offset, 0))
    const { quorum } = described([replica(101, offset, 0)], epoch, observers)
    log = nextMetadataLog(log, [quorum], [1, 2], second * 1_000)
  }
  return log?.lost !== undefined
}

const formatted = '1:4 1:6 1:8'

it.each([
  ['formatted, with a lower epoch', formatted, true],
  ['formatted, with the same epoch', '7:4 7:6 7:8', true],
  ['formatted, with a higher epoch', '8:-1 8:4', true],
  ['an election', '8:-1 8:-1 8:-1 8:5001', false],
  ['a deposed leader', '6:4000 6:4000 6:4000 6:4000', false],
  ['delayed responses', '7:4996 7:4998 7:5002 7:5000', false],
  ['the new log outgrows the old one', '8:4 8:4999 8:5001 9:5003', true],
  ['an election in the new log', `${formatted} 8:-1 8:10`, true],
  ['one broker of two was started', `${formatted} 1:20:1`, true],
  ['rebuilt on purpose', `${formatted} 1:20:1:2 1:22 1:24 1:26`, false],
  ['restored', `${formatted} 8:5001`, false],
  ['restored, with the epoch of the new log', '8:4 8:5001', false],
  ['restored after the new log outgrew the old one', `${formatted} 1:6000 8:5001`, false],
  ['restored from an old backup', `${formatted} 8:3000`, true],
])('%s: %s -> lost: %s', (_, polls, isLost) => {
  expect(isLostAfter(polls)).toBe(isLost)
})
