import { describe, expect, it } from 'vitest'
import {
  CanaryLedger,
  type AcknowledgedRecord,
  type Found,
  type PartitionLeader,
  type RecordId,
} from '../../../../src/collect/sources/canary/ledger.ts'

const first: PartitionLeader = { broker: 1, epoch: 4, returnedAt: undefined }
const elected: PartitionLeader = { broker: 2, epoch: 5, returnedAt: undefined }

function recordAt(offset: number, leadership: PartitionLeader, sentAt: number): AcknowledgedRecord {
  return { offset, timestamp: sentAt, leadership, sentAt, acknowledgedAt: sentAt + 0.5 }
}

/** 100 records at the even offsets from 0 to 198. The odd offsets belong to another exporter. */
async function filled(): Promise<CanaryLedger> {
  const ledger = new CanaryLedger()
  const never = () => Promise.reject(new Error('one leader needs no search'))
  for (let i = 0; i < 100; i++) await ledger.add(0, recordAt(2 * i, first, i), never)
  return ledger
}

const truncatedAt = (end: number) => (record: RecordId) =>
  Promise.resolve<Found>(record.offset < end ? 'same' : 'replaced')

describe('the ledger of the canary', () => {
  it.each([
    ['a clean election', elected, 199, 199, 0],
    ['a shorter log', elected, 190, 190, 5],
    ['a shorter log that others have filled again', elected, 190, 500, 5],
    ['an empty log', elected, 0, 0, 100],
    ['a leader that restarted without its unflushed records', { ...first, returnedAt: 150 }, 190, 190, 5],
    ['a recreated topic with the same leader', first, 0, 0, 0],
    ['a recreated topic with another leader in the same epoch', { ...first, broker: 2 }, 0, 0, 0],
    ['a recreated topic with a lower epoch', { ...elected, epoch: 0 }, 0, 0, 0],
  ])('%s', async (_, leadership, logEnd, nextOffset, lost) => {
    const ledger = await filled()
    await ledger.add(0, recordAt(nextOffset, leadership, 200), truncatedAt(logEnd))
    await ledger.add(0, recordAt(nextOffset + 1, { ...leadership, epoch: 9 }, 201), () => Promise.resolve('same'))
    expect(ledger.lostRecords).toBe(lost)
  })

  it('finds every truncation point with a few reads', async () => {
    for (let end = 0; end <= 200; end++) {
      const ledger = await filled()
      let reads = 0
      await ledger.add(0, recordAt(500, elected, 200), (record) => {
        reads++
        return truncatedAt(end)(record)
      })
      expect(ledger.lostRecords).toBe(100 - Math.ceil(end / 2))
      expect(reads).toBeLessThanOrEqual(end > 198 ? 1 : 8)
    }
  })

  it('does not count records that retention or compaction removed', async () => {
    const ledger = await filled()
    await ledger.add(0, recordAt(500, elected, 200), () => Promise.resolve('removed'))
    expect(ledger.lostRecords).toBe(0)
  })

  it('searches again after a read has failed', async () => {
    const ledger = await filled()
    await ledger.add(0, recordAt(500, elected, 200), () => Promise.resolve('unknown'))
    expect(ledger.lostRecords).toBe(0)
    await ledger.add(0, recordAt(501, elected, 201), truncatedAt(190))
    expect(ledger.lostRecords).toBe(5)
  })

  it("ignores the old leader's acknowledgement if it arrives after the new leader's", async () => {
    const ledger = await filled()
    await ledger.add(0, recordAt(200, elected, 200), truncatedAt(200))
    await ledger.add(0, recordAt(199, first, 150), truncatedAt(201))
    await ledger.add(0, recordAt(196, { ...first, epoch: 6 }, 300), truncatedAt(196))
    expect(ledger.lostRecords, 'the earlier records are still remembered').toBe(3)
  })
})
