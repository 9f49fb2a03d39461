/** Plays whole applications, and checks the sequence of their diagnoses. */
import { describe, expect, it } from 'vitest'
import { breachText, commandsFor } from '../../../../src/wording/group-diagnosis.ts'
import { wordingOf } from '../../../../src/answers/status/groups.ts'
import { dataLossBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { groupBehind, hasGroupCaughtUp } from '../../../../src/checks/group-limits/verdict.ts'
import { Prng } from '../../../../testbed/helpers/prng.ts'
import { backfill, changesOf, expiredGroup, partition, readInTurn, Story } from './story.ts'

const commandsOf = ({ verdict, state }: Story): readonly string[] =>
  verdict ? commandsFor(verdict.diagnosis, verdict, state).map(({ command }) => command) : []
const textOf = ({ verdict }: Story): string => (verdict ? wordingOf(verdict).text : '')

describe('a backfill, one partition at a time', () => {
  it.each([
    ['a new group', Number.NaN],
    ['a group that was reset', 1_000],
  ])('catches up to the end, and is offered no command: %s', (_, committed) => {
    const story = backfill(committed)
    const changes = changesOf(story, 95, () => {
      readInTurn(story)
      expect(commandsOf(story)).toEqual([])
    })
    expect(changes).toEqual(['behind', 'catching_up'])
  })

  it('has not caught up while partitions without a commit are queued', () => {
    const story = backfill(Number.NaN)
    for (let poll = 0; poll < 20; poll++) readInTurn(story)
    expect([story.outcome, hasGroupCaughtUp(story.state, { consumergroup: story.id })]).toEqual([
      'catching_up, silent',
      false,
    ])
  })

  it('has an estimate that includes the partitions without a commit', () => {
    const story = backfill(Number.NaN)
    for (let poll = 0; poll < 8; poll++) readInTurn(story)
    // 24,960 records are left, and the lag falls by 17 a second.
    expect(textOf(story)).toMatch(/about 24 min\. That includes 18,240 records in 2 partitions without a commit/)
  })
})

describe('a retry topic with a steady delay', () => {
  /**
   * Returns the sequence of diagnoses for a retry topic. Failed records arrive at random times, `size` at once, and
   * each is consumed 180 s later.
   */
  function changes(seed: number, everySeconds: number, size: number): readonly string[] {
    const random = new Prng(seed)
    const logs: number[][] = [[], [], []]
    let now = 0
    const story = new Story().with({ ageOf: (index, offset) => now - (logs[index]?.[offset] ?? now) })
    const pass = (seconds: number): void => {
      for (const until = now + seconds; now < until; now++)
        if (random.chance(1 / everySeconds)) random.pick(logs).push(...Array.from({ length: size }, () => now))
      const committedIn = (log: readonly number[]): number => log.filter((at) => at <= now - 180).length
      story.partitions = logs.map((log) => ({ ...partition('orders', committedIn(log)), end: log.length }))
      story.runQuietly(15)
    }
    pass(600)
    return changesOf(story, 120, () => pass(15))
  }

  it.each([1, 2, 3])('is diagnosed as behind, and the diagnosis does not change (seed %i)', (seed) => {
    expect(changes(seed, 15, 1)).toEqual(['unknown', 'behind'])
    expect(changes(seed, 15, 200)).toEqual(['unknown', 'behind'])
  })

  it.each([1, 2, 3])('is never diagnosed as faulty if its records are rare (seed %i)', (seed) => {
    expect(['unknown', 'behind', 'periodic', 'keeping_up']).toEqual(expect.arrayContaining([...changes(seed, 120, 1)]))
  })
})

describe('a group without members', () => {
  it.each([
    ['never had any', () => new Story().stop()],
    ['has had some', () => new Story().run(60).stop()],
  ])('stays periodic while MirrorMaker sets its offsets, if it %s', (_, start) => {
    const story = start()
    let polls = 0
    // The copied offsets are ten seconds old, and come after four or five polls.
    const sync = (): void => {
      if ([0, 4].includes(polls++ % 9)) story.set({ committed: (story.partitions[0]?.end ?? 0) + 5 })
      story.run(15)
    }
    changesOf(story, 20, sync)
    expect(changesOf(story, 40, sync)).toEqual(['periodic'])
  })

  it('counts as keeping up between the records of a quiet topic, and as without consumers after a long idle period', () => {
    const story = new Story().with({ group: { members: 0, state: 'Empty' } }).run(60)
    expect(changesOf(story, 5, () => story.runQuietly(120).run(15).runQuietly(120))).toEqual(['keeping_up'])
    expect(story.runQuietly(900).outcome).toBe('no_consumers, silent')
  })
})

describe('a restart after the offsets have expired', () => {
  const skipped = (): Story => expiredGroup().with({ exists: true }).resume().run(30)
  const alertOf = ({ state, id }: Story): string =>
    groupBehind(state).length > 0 ? 'lasts' : hasGroupCaughtUp(state, { consumergroup: id }) ? 'over' : 'not known'
  const reset = "printf '%s\\n' orders,0,10060 orders,1,10060 > offsets.csv"

  it('is preceded by the command that restores them', () => {
    expect(commandsOf(expiredGroup())).toEqual([expect.stringContaining(reset)])
  })

  it('has one command for all topics', () => {
    const story = expiredGroup(new Story().with({ partitions: [partition('audit'), partition()] }))
    const both = [expect.stringContaining(' audit,0,10060 orders,0,10060 > ')]
    expect(commandsOf(story)).toEqual(both)
    expect(commandsOf(story.with({ exists: true }).resume().run(30))).toEqual(both)
  })

  it('says in the alert and beside the command that the skip is uncertain', () => {
    const { state, verdict } = skipped()
    const [alert] = dataLossBreaches(state).map((breach) => breachText(breach, state))
    expect(alert?.text).toMatch(/probably skipped .*, unless it read them before that commit/)
    expect(verdict && commandsFor(verdict.diagnosis, verdict, state)[0]?.text).toMatch(/^If the application's output/)
  })

  it('keeps the diagnosis offsets_expired until the first commit', () => {
    const group = { assignment: new Map([['orders', [0, 1]]]) }
    const story = expiredGroup().with({ exists: true, group }).set({ committed: Number.NaN })
    expect(story.run(30).outcome).toBe('offsets_expired, alerts')
  })

  it('keeps the offsets if the consumers leave before their first commit, and Kafka deletes the empty group', () => {
    const group = { assignment: new Map([['orders', [0, 1]]]) }
    const story = expiredGroup().with({ exists: true, group }).set({ committed: Number.NaN }).run(30)
    story.stop().run(30).with({ exists: false }).run(600)
    expect([story.outcome, commandsOf(story)]).toEqual(['offsets_expired, alerts', [expect.stringContaining(reset)]])
    expect(story.restart(true).run(15).outcome).toBe('offsets_expired, alerts')
    const committed = story.partitions[0]?.end ?? 0
    story.with({ exists: true }).resume().set({ committed }).run(30)
    expect([story.verdict?.diagnosis.kind, alertOf(story)]).toEqual(['records_skipped', 'lasts'])
  })

  it('at the log end counts as skipped records, which keeps the lag alert firing', () => {
    const story = skipped().run(7_200, 600)
    expect(story.loss).toMatchObject({ records: 1_209_660, isInferred: true })
    expect([story.verdict?.diagnosis.kind, alertOf(story)]).toEqual(['records_skipped', 'lasts'])
    expect(commandsOf(story)).toEqual([expect.stringContaining(reset)])
  })

  it('no longer counts as skipped records once the group is reset', () => {
    const story = skipped().stop().set({ committed: 10_060 }).run(15).resume().run(30)
    expect([story.outcome, alertOf(story), story.loss]).toEqual(['keeping_up, silent', 'over', undefined])
  })

  it.each([
    ['at the log start', 0],
    ['at the restored offsets', 10_060],
    ['at the log start, if the first commit is beyond the expired one', 20_000],
  ])('skips no records %s', (_, committed) => {
    const story = expiredGroup().with({ exists: true }).resume().set({ committed, reads: 5 }).run(15)
    expect(story.resume().run(30).loss).toBeUndefined()
  })

  it('skips no records if the first commit is below the log end at the restart, however recent the lag is', () => {
    const story = expiredGroup().run(600)
    const committed = (story.partitions[0]?.end ?? 0) - 10
    expect(story.with({ exists: true, group: {} }).set({ committed }).run(15).resume().run(30).loss).toBeUndefined()
  })

  it.each([
    ['the coordinator was silent', (story: Story) => story.with({ hidden: true }).run(600).with({ hidden: false })],
    ['the exporter was down', (story: Story) => story.restart(true)],
  ])('skips no records if the consumers had time to read everything while %s', (_, interrupt) => {
    const story = interrupt(expiredGroup().with({ exists: true }).resume()).run(600, 600)
    expect([story.outcome, story.loss]).toEqual(['keeping_up, silent', undefined])
  })

  it('counts as skipped records long after the expiry, even if the group was briefly not observed', () => {
    const story = expiredGroup().run(3_600, 600).with({ exists: true, hidden: true }).resume().run(30)
    expect(story.with({ hidden: false }).run(15).loss).toMatchObject({ isInferred: true })
  })

  it('is not inferred for a running consumer whose offset has expired in a quiet partition', () => {
    const story = new Story().with({ group: { members: 0, state: 'Empty' } }).run(60)
    story.runQuietly(7 * 86_400, 86_400).set({ committed: Number.NaN }, 1)
    story.runQuietly(15).set({ committed: 10_060 }, 1).run(30)
    expect(story.loss).toBeUndefined()
  })

  it('skips no records in a partition in which no record was waiting', () => {
    const story = new Story().run(60).stop()
    const pass = (seconds: number): Story => story.runQuietly(seconds, Math.min(seconds, 86_400))
    story.set({ end: 10_500 }, 0)
    pass(7 * 86_400).with({ exists: false })
    // Some clients commit only in the partitions from which they have received a record.
    pass(15).with({ exists: true }).resume().set({ committed: 10_500 }, 0).set({ committed: Number.NaN }, 1)
    expect(pass(15).loss).toMatchObject({ records: 440 })
    for (let poll = 0; poll < 300; poll++) pass(300)
    expect(story.loss).toBeUndefined()
    story.set({ end: 10_061, committed: 10_061 }, 1)
    expect([pass(15).loss, commandsOf(story)]).toEqual([undefined, []])
  })

  it('counts as skipped records in a partition whose records arrived after the consumers had left again', () => {
    const story = new Story().run(60).stop()
    const group = { assignment: new Map([['orders', [0, 1]]]) }
    story.set({ end: 10_500 }, 0)
    story.runQuietly(7 * 86_400, 86_400).with({ exists: false })
    story.runQuietly(15).with({ exists: true, group }).set({ committed: Number.NaN })
    story.runQuietly(30).stop().set({ end: 10_560 }, 1)
    story.runQuietly(30).resume().set({ committed: 10_500 }, 0).set({ committed: 10_560 }, 1)
    expect(story.runQuietly(15).loss).toMatchObject({ records: 940 })
    expect(commandsOf(story)).toEqual([expect.stringContaining(reset)])
  })

  it('is forgotten once the offsets are deleted', () => {
    const story = skipped().stop().set({ committed: Number.NaN }).run(15)
    expect([story.verdict?.losses, commandsOf(story)]).toEqual([[], []])
  })

  it('counts as skipped records even if the offset of only one partition had expired', () => {
    const story = new Story().run(60).stop()
    story
      .run(7 * 86_400, 86_400)
      .set({ committed: Number.NaN }, 1)
      .run(15)
    story.resume().set({ committed: 600_000 }, 1).run(30)
    expect(story.loss).toMatchObject({ expired: [{ partition: 1, offset: 10_060 }] })
  })
})

describe('a consumer that keeps crashing before its first commit', () => {
  const joined = { assignment: new Map([['orders', [0, 1]]]) }

  it.each([
    ['is replaced at once', { state: 'PreparingRebalance', members: 2 }, 2],
    ['is restarted after minutes', { state: 'Empty', members: 0 }, 10],
  ])('is rebalancing, and alerts by its limit, if it %s', (_, between, pollsBetween) => {
    const story = new Story({ maxLagMs: 120_000 }).set({ committed: Number.NaN })
    let polls = 0
    const poll = () => story.with({ group: polls++ % (2 + pollsBetween) < 2 ? joined : between }).run(15)
    changesOf(story, 3 * (2 + pollsBetween), poll)
    expect(changesOf(story, 30, poll)).toEqual(['rebalancing'])
    expect(story.outcome).toBe('rebalancing, alerts')
  })

  it('is not inferred for an application that never commits', () => {
    const story = new Story({ maxLagMs: 120_000 }).with({ group: joined }).set({ committed: Number.NaN })
    expect(story.run(600).outcome).toBe('unknown, silent')
  })
})
