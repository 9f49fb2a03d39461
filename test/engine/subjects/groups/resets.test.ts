import { describe, expect, it } from 'vitest'
import { breachText } from '../../../../src/wording/group-diagnosis.ts'
import { wordingOf } from '../../../../src/answers/status/groups.ts'
import { lagBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { expiredGroup, Story } from './story.ts'

const textOf = ({ verdict }: Story) => verdict && wordingOf(verdict).text
const backBy = (story: Story, records: number) =>
  story.set({ committed: (story.partitions[0]?.committed ?? 0) - records, reads: 0 }, 0).run(15)

describe('a skip after expired offsets', () => {
  const skipped = () => expiredGroup().with({ exists: true }).resume().run(600)

  it('is still reported after a commit that goes back by one record', () => {
    expect(backBy(skipped(), 1).loss).toEqual(skipped().loss)
  })

  it('is still reported after a commit goes back by one record in a partition without newer records', () => {
    const story = skipped()
    expect(
      story
        .stop()
        .set({ committed: (expiredGroup().partitions[0]?.end ?? 0) - 1 }, 0)
        .run(15).loss,
    ).toEqual(skipped().loss)
  })

  it('ends for each partition whose commit returns into the skipped range', () => {
    const story = skipped().stop().set({ committed: 10_060 }, 0).run(15)
    expect(story.loss).toMatchObject({ records: 604_845, expired: [{ partition: 1, offset: 10_060 }] })
    expect(story.set({ committed: 20_000 }, 1).run(15).loss).toBeUndefined()
  })

  const atEnd = (protocolType: string) => {
    const story = expiredGroup().with({ exists: true, group: { members: 0, state: 'Empty', protocolType } })
    return story.set({ committed: story.partitions[0]?.end ?? 0 }).run(15)
  }

  it('is only a note if a tool has set the offsets', () => {
    const story = atEnd('').resume().run(60)
    expect([story.outcome, story.loss]).toEqual(['keeping_up, silent', undefined])
    expect(textOf(story)).toMatch(/set to the log end.*Former offsets: 10060 in partition 0/)
  })

  it('alerts if a job has come and left between two polls', () => {
    expect(atEnd('consumer').loss?.kind).toBe('records_skipped')
  })
})

describe('a rewind', () => {
  const stated = /went back by 9,000 records.*Former offsets: 10060 in partition 0\./

  it('is not replaced by a late commit', () => {
    expect(textOf(backBy(backBy(new Story().run(60), 9_000).run(120), 2))).toMatch(stated)
  })

  it('is replaced by a smaller one after the group has caught up', () => {
    const story = backBy(new Story().run(60), 9_000).resume().run(120)
    const former = story.partitions[0]?.committed
    expect(textOf(backBy(story, 8_000))).toMatch(new RegExp(`by 8,000 records.*Former offsets: ${former} in`))
  })

  it('is not replaced by a late commit in one partition while another is still behind', () => {
    const story = new Story().run(60).set({ committed: 1_060, reads: 0 }).run(15).set({ reads: Infinity }, 0).run(120)
    expect(textOf(backBy(story, 2))).toMatch(/went back by 18,000 records/)
  })

  it('is on the page and in the alert for the lag, also after a restart', () => {
    const story = backBy(new Story().run(60), 9_000).restart(true).run(7_200)
    expect(textOf(story)).toMatch(stated)
    expect(lagBreaches(story.state).map((breach) => breachText(breach, story.state).text)).toEqual([
      expect.stringMatching(stated),
    ])
    expect(story.loss).toBeUndefined()
    expect(textOf(story.resume().run(30))).not.toMatch(stated)
  })

  it('is not mentioned if it is a late commit of a few records', () => {
    expect(backBy(new Story().run(60), 5).verdict?.usage.resets).toEqual([])
  })
})
