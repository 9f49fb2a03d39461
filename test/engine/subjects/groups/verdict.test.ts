import { describe, expect, it } from 'vitest'
import { matcherOf } from '../../../../src/model/settings/group-limits.ts'
import { membersJsonOf } from '../../../../src/model/facts/groups.ts'
import { breachText, commandsFor } from '../../../../src/wording/group-diagnosis.ts'
import { groupsJsonOf } from '../../../../src/answers/status/groups-json.ts'
import { wordingOf as groupWording } from '../../../../src/answers/status/groups.ts'
import { LagHistory } from '../../../../src/answers/status/lag-history.ts'
import { lagBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { groupsView } from '../../../../src/outputs/web/pages/groups/view.ts'
import { wordingOf } from '../../../support/wording.ts'
import { expiredGroup as expired, partition, Story } from './story.ts'
import { groupDetailOf } from '../../../../src/engine/questions/groups/detail.ts'

const [hour, day] = [3_600, 86_400]
const minute = { maxLagMs: 60_000 }
const named = { ...minute, groups: ['billing'] }
const selected = { ...minute, groups: ['bill*'] }
const assigned = (...topics: readonly string[]) => ({
  group: { assignment: new Map(topics.map((topic) => [topic, [0]])) },
})
const member = (n: number) => ({ clientId: `app-${n}`, host: '/10.0.0.7', assignment: new Map([['orders', [n]]]) })
const twoMembers = { group: { members: 2, membersJson: membersJsonOf([member(0), member(1)]) } }
const noMembers = { group: { members: 0 } }

type Entries = ConstructorParameters<typeof Story>
const running = (...entries: Entries) => new Story(...entries).run(60)
const created = (...entries: Entries) => new Story(...entries).with({ exists: false }).run(15).with({ exists: true })
const twoTopics = (...entries: Entries) =>
  new Story(...entries).with({ partitions: [partition('audit'), partition()], ...assigned('audit', 'orders') }).run(60)
const dropAudit = (story: Story) => story.with(assigned('orders')).set({ reads: 0 }, 0).run(90)
const droppedEarlier = () =>
  new Story().with({ partitions: [partition('audit', 5), partition()], ...assigned('orders') }).set({ reads: 0 }, 0)
const batchJob = () => created().run(60).stop().run(hour, 600).resume().run(60).stop()
const vanishesAfterHang = (type: 'classic' | 'consumer') =>
  running()
    .with({ group: { type } })
    .set({ reads: 0 })
    .run(6 * day, day)
    .with({ group: { type, members: 0 } })
    .run(day, day)
    .with({ exists: false })
    .run(15)
const rebalancing = () =>
  running()
    .with({ group: { state: 'Reconciling' } })
    .set({ reads: 0 })
    .run(75)
/** Without the ACL Read, records from before the exporter's start have no age. */
const stuckWithoutAge = (story: Story) =>
  story
    .with({ ageOf: () => NaN })
    .set({ reads: 0 })
    .run(3 * hour, 600)
const grow = (story: Story) => story.with({ partitions: [...story.partitions, partition('orders', NaN)] }).run(120)

const stories: readonly (readonly [string, string, () => Story])[] = [
  [
    'a record blocks one partition',
    'stuck, alerts',
    () => running(minute).with(twoMembers).set({ reads: 0 }, 1).run(75),
  ],
  ['the same within the default limit', 'stuck, silent', () => running().set({ reads: 0 }, 1).run(75)],
  [
    'one member is stuck, and another is slow',
    'stuck, silent',
    () => running().with(twoMembers).set({ reads: 0.2 }, 0).set({ reads: 0 }, 1).run(300),
  ],
  ['every partition stops', 'not_committing, alerts', () => running(minute).set({ reads: 0 }).run(75)],
  [
    'members have not read since the exporter started',
    'not_committing, alerts',
    () => new Story().set({ reads: 0 }).run(3 * hour, 600),
  ],
  [
    'a slow job without members',
    'too_slow, alerts',
    () => new Story().with(noMembers).set({ committed: 2_000, reads: 0.2 }).run(300),
  ],
  ['a topic was dropped before the exporter started', 'keeping_up, silent', () => droppedEarlier().run(hour, 600)],
  ['the consumers exit', 'consumers_gone, alerts', () => running(minute).stop().run(75)],
  [
    'a rebalance does not end',
    'rebalancing, alerts',
    () =>
      running(minute)
        .with({ group: { state: 'Reconciling' } })
        .set({ reads: 0 })
        .run(75),
  ],
  [
    'a rebalance of a deployment',
    'unknown, silent',
    () =>
      running(minute)
        .with({ group: { state: 'Reconciling' } })
        .set({ reads: 0 })
        .run(30),
  ],
  ['slow consumers', 'too_slow, alerts', () => running(minute).set({ reads: 0.2 }).run(180)],
  ['a limit in records', 'too_slow, alerts', () => running({ maxRecords: 50 }).set({ reads: 0.4 }).run(180)],
  ['a stall on records without an age', 'unknown, not known', () => stuckWithoutAge(new Story(named))],
  ['the same with a limit in records', 'not_committing, alerts', () => stuckWithoutAge(new Story({ maxRecords: 50 }))],
  [
    'the same with an age from the state file',
    'not_committing, alerts',
    () => stuckWithoutAge(running().set({ reads: 0 }).run(60).restart(true)),
  ],
  ['a replay', 'catching_up, silent', () => running().set({ committed: 7_000, reads: 6 }).run(120)],
  [
    'the first commit after a stall',
    'behind, silent',
    () => running().stop().run(600).resume().set({ reads: 3 }).run(15),
  ],
  ['a batch job between its runs', 'periodic, silent', () => batchJob().run(3_000, 600)],
  ['a batch job that has missed two runs', 'consumers_gone, alerts', () => batchJob().run(3 * hour, 600)],
  [
    'commits at checkpoints',
    'periodic, silent',
    () => new Story().stop().run(300).set({ reads: Infinity }).run(15).stop().run(240),
  ],
  [
    'a short look at a topic',
    'no_consumers, lasts',
    () =>
      created()
        .run(120)
        .stop()
        .run(3 * hour, hour),
  ],
  [
    'a console consumer that ran for an hour',
    'no_consumers, silent',
    () => created(minute).with({ id: 'console-consumer-7' }).run(hour, 600).stop().run(120),
  ],
  ['a group that was never seen alive', 'no_consumers, lasts', () => new Story(minute).stop().run(120)],
  ['the same, but expected', 'consumers_gone, alerts', () => new Story(named).stop().run(120)],
  ['the same, but selected by a pattern', 'consumers_gone, alerts', () => new Story(selected).stop().run(120)],
  ['the same, within its limit', 'no_consumers, silent', () => new Story({ groups: ['bill*'] }).stop().run(600)],
  [
    'the same, with records that have waited for 5 days',
    'no_consumers, lasts',
    () =>
      new Story(selected)
        .stop()
        .set({ end: 10_000 + 5 * day })
        .run(120),
  ],
  [
    'the same, after retention has deleted the oldest unread records',
    'no_consumers, lasts',
    () => new Story(selected).stop().set({ committed: 1_000, start: 9_000 }).run(120),
  ],
  [
    'a selected group with a generated id, which an earlier deployment has left behind',
    'no_consumers, lasts',
    () => new Story(selected).with({ id: 'billing-1700000000' }).stop().run(120),
  ],
  [
    'the same, but its consumers were seen to stop',
    'consumers_gone, alerts',
    () => new Story(selected).with({ id: 'billing-1700000000' }).run(60).stop().run(120),
  ],
  ['an expected group vanishes', 'missing, alerts', () => running(named).with({ exists: false }).run(15)],
  [
    'an earlier entry ignores it',
    'deleted, silent',
    () => running({ isIgnored: true }, named).with({ exists: false }).run(15),
  ],
  [
    'an ignored group',
    'consumers_gone, silent',
    () =>
      running({ isIgnored: true })
        .stop()
        .run(3 * hour, hour),
  ],
  [
    'a restart with the state file',
    'consumers_gone, alerts',
    () =>
      running()
        .stop()
        .run(hour, 600)
        .restart(true)
        .run(2 * hour, 600),
  ],
  [
    'a restart without it',
    'no_consumers, lasts',
    () =>
      running()
        .stop()
        .run(hour, 600)
        .restart(false)
        .run(2 * hour, 600),
  ],
  [
    'an operator deletes the group',
    'deleted, silent',
    () => running().stop().run(day, day).with({ exists: false }).run(15),
  ],
  ['the offsets expire', 'offsets_expired, lasts', expired],
  ['the same after a restart', 'offsets_expired, lasts', () => expired().restart(true).run(15)],
  [
    'the consumers return at the log end',
    'records_skipped, silent',
    () => expired().with({ exists: true }).resume().run(30),
  ],
  [
    'the offsets cannot be read',
    'unknown, not known',
    () =>
      running()
        .with({ group: { areOffsetsUnknown: true } })
        .set({ committed: NaN })
        .run(15),
  ],
  ['a topic loses its members', 'unread_partitions, silent', () => dropAudit(twoTopics(named))],
  [
    'a partition has just stopped, under a short limit',
    'behind, alerts',
    () => running({ maxLagMs: 20_000 }).run(120).set({ reads: 0 }, 1).run(30),
  ],
  [
    'old timestamps at the first poll',
    'unknown, not known',
    () => new Story({ ...minute, waitMs: 0 }).set({ committed: 0, reads: 0 }).run(15),
  ],
  [
    'these records stay unread',
    'behind, alerts',
    () => new Story({ ...minute, waitMs: 0 }).set({ committed: 0, reads: 0 }).run(45),
  ],
  [
    'a pattern precedes the exact name of a dead group',
    'consumers_gone, alerts',
    () => new Story({ ...minute, groups: ['bill*'] }, named).stop().run(120),
  ],
  ['the last member has just left', 'no_consumers, silent', () => running().stop().run(15)],
  ['a topic lost its members a day ago', 'keeping_up, silent', () => dropAudit(twoTopics(named)).run(day, day)],
  [
    'the same during a rebalance',
    'unread_partitions, silent',
    () =>
      dropAudit(twoTopics(named))
        .with({ group: { state: 'Assigning' } })
        .run(15),
  ],
  [
    'the same if an entry names the topic',
    'unread_partitions, alerts',
    () => dropAudit(twoTopics({ ...named, topics: ['audit'] })),
  ],
  [
    'the same if it was over its limit',
    'unread_partitions, alerts',
    () => dropAudit(twoTopics(minute).set({ reads: 0 }, 0).run(90)),
  ],
  [
    'only one of two dead services returns',
    'unread_partitions, alerts',
    () => dropAudit(twoTopics(minute).stop().run(90).resume()),
  ],
  [
    'a consumer fails on the first record, and exits',
    'unread_partitions, alerts',
    () =>
      grow(new Story(minute).with(assigned('orders')).with({ partitions: [partition(), partition('orders', NaN)] }))
        .stop()
        .run(15),
  ],
  [
    'an expected group never finishes its first rebalance',
    'rebalancing, alerts',
    () =>
      new Story(named)
        .with({ group: { state: 'Assigning' } })
        .set({ committed: NaN })
        .run(90),
  ],
  [
    'offsets expire after a restart without state',
    'no_consumers, lasts',
    () =>
      running()
        .stop()
        .restart(false)
        .run(7 * day, day)
        .with({ exists: false })
        .run(15),
  ],
  [
    'one consumer has a slow and a stuck partition',
    'too_slow, silent',
    () => running().set({ reads: 0.2 }, 0).set({ reads: 0 }, 1).run(600),
  ],
  [
    'a partition is stuck a second time',
    'stuck, silent',
    () => running().set({ reads: 0 }, 1).run(900).resume().run(15).set({ reads: 0 }, 1).run(120),
  ],
  [
    'the consumers have been gone for five days',
    'consumers_gone, lasts',
    () =>
      running()
        .stop()
        .run(5 * day, day),
  ],
  [
    'an abandoned group cannot be described',
    'no_consumers, lasts',
    () =>
      new Story(minute)
        .stop()
        .run(120)
        .with({ group: { members: undefined } })
        .run(15),
  ],
  [
    'the limit of another topic',
    'stuck, silent',
    () =>
      twoTopics({ ...minute, topics: ['ord*'] })
        .set({ reads: 0 }, 0)
        .run(90),
  ],
  [
    'assign() misses a new partition',
    'unread_partitions, alerts',
    () => grow(new Story(minute).with(noMembers).run(60)),
  ],
  [
    'a topic that alerts for a partition without commits loses its members',
    'unread_partitions, alerts',
    () =>
      dropAudit(
        new Story(minute)
          .with({
            partitions: [partition('audit'), partition('audit', NaN), partition()],
            ...assigned('audit', 'orders'),
          })
          .run(300),
      ),
  ],
  [
    'a topic with little lag is dropped while its sibling is over the limit',
    'keeping_up, silent',
    () =>
      dropAudit(twoTopics({ maxRecords: 500 }).set({ committed: 10_055, reads: 1 }, 0).set({ reads: 0 }, 1).run(900))
        .set({ reads: Infinity }, 1)
        .run(3 * day, hour),
  ],
  [
    'a console share consumer',
    'no_consumers, silent',
    () => new Story(minute).with({ id: 'console-share-consumer' }).run(120).stop().run(120),
  ],
  [
    'the offsets of a KIP-848 group expire a week after its last commit',
    'offsets_expired, alerts',
    () => vanishesAfterHang('consumer'),
  ],
  ['a classic group that vanishes then was deleted', 'deleted, silent', () => vanishesAfterHang('classic')],
  [
    'the workers of Kafka Connect',
    'no_consumers, silent',
    () =>
      new Story()
        .with({ group: { protocolType: 'connect' } })
        .set({ committed: NaN })
        .run(60),
  ],
  [
    'a sink connector fails',
    'consumers_gone, alerts',
    () => new Story(minute).with({ id: 'connect-s3' }).run(60).stop().run(90),
  ],
  [
    'a streams group lacks a source topic',
    'not_ready, alerts',
    () =>
      running(minute)
        .with({ group: { type: 'streams', state: 'NotReady' } })
        .set({ reads: 0 })
        .run(90),
  ],
  [
    'a partition sticks at a failover',
    'stuck, silent',
    () =>
      running()
        .with({ group: { coordinator: 2 } })
        .set({ reads: 0 }, 1)
        .run(90),
  ],
  [
    'slow consumers beside an idle member',
    'too_slow, silent',
    () =>
      new Story()
        .with({
          partitions: [partition(), partition(), partition()],
          group: { members: 2, membersJson: membersJsonOf([member(0), { ...member(1), assignment: new Map() }]) },
        })
        .set({ reads: 0.2 })
        .run(180),
  ],
  [
    'slow consumers are repaired',
    'behind, silent',
    () => running().set({ reads: 0.2 }).run(300).set({ reads: 2 }).run(15),
  ],
  [
    'a stuck partition is repaired',
    'behind, silent',
    () => running().set({ reads: 0 }, 1).run(300).set({ reads: 1.2 }, 1).run(15),
  ],
  [
    'an endless rebalance is Stable for a moment',
    'rebalancing, silent',
    () => rebalancing().with({ group: {} }).run(15),
  ],
  ['a rebalance has ended long ago', 'not_committing, silent', () => rebalancing().with({ group: {} }).run(90)],
  [
    'a group has always read some partitions',
    'unread_partitions, silent',
    () => grow(new Story(minute).with(noMembers)),
  ],
]

describe('the verdict on a group', () => {
  it.each(stories)('%s: %s', (_, outcome, play) => {
    expect(play().outcome).toBe(outcome)
  })

  it.each(stories)('%s: the same after a missed poll, and after a restart', (_, __, play) => {
    const { outcome } = play().run(45)
    expect(play().with({ hidden: true }).run(15).with({ hidden: false }).run(30).outcome).toBe(outcome)
    expect(play().restart(true).run(45).outcome).toBe(outcome)
  })

  it('an hourly job that commits at the end of each run never alerts', () => {
    const story = new Story()
    for (let run = 0; run < 6; run++) {
      expect(story.stop().run(3_000, 600).outcome).toMatch(/silent$/)
      expect(story.with({ group: {} }).run(585).outcome).toMatch(/silent$/)
      expect(story.resume().run(15).outcome).toMatch(/^(keeping_up|periodic), silent$/)
    }
  })

  it('wording', async () => {
    const texts = stories.map(([name, , play]) => {
      const { state, verdict } = play()
      const breach = lagBreaches(state).at(0)
      const { text = '', advice = '' } = (breach ? breachText(breach, state) : verdict && groupWording(verdict)) ?? {}
      const commands = verdict ? commandsFor(verdict.diagnosis, verdict, state) : []
      return [name, [text, advice, ...commands.flatMap((each) => [each.text, each.command])].join(' ').trim()] as const
    })
    await expect(wordingOf(texts.filter(([, text]) => text !== ''))).toMatchFileSnapshot('__snapshots__/verdicts.txt')
  })
})

describe('a pause that is not part of a periodic schedule', () => {
  const hung = (story: Story): Story => story.set({ reads: 0 }).run(1_800)
  const repaired = (): Story => hung(new Story().run(300)).resume().run(30)

  it.each([
    ['began before the exporter', () => hung(new Story())],
    ['spans a restart without a state file', () => hung(new Story().run(300)).restart(false).run(60)],
    ['is that of a group that was only seen empty', () => new Story().stop().run(300)],
    ['follows an earlier hang', () => hung(repaired())],
    ['follows two commits with a quiet hour between them', () => hung(new Story().run(30).runQuietly(hour).run(15))],
  ])('does not hide deleted records if it %s', (_, play) => {
    const story = play()
    story.set({ start: (story.partitions[0]?.committed ?? 0) + 100 }).run(60)
    expect(story.resume().run(30).loss).toMatchObject({ records: 200 })
  })

  it('does not hide a second stuck partition', () => {
    expect(repaired().set({ reads: 0 }, 0).run(90).outcome).toBe('stuck, silent')
  })
})

describe('a share group that reports no lag of its own', () => {
  const group = { type: 'share', maxTrail: 2_000 } as const
  const share = (): Story => new Story({ maxLagMs: 300_000 }).with({ group })
  const trailing = (): Story => share().set({ committed: 9_995, reads: 1 }).run(120).set({ reads: 0 })
  const alerting = (): Story => share().run(120).set({ reads: 0 }).run(1_500)

  it.each([
    ['its lag outgrows any trail', /alerts/, () => trailing().run(2_010)],
    [
      'records arrive without members',
      /consumers_gone, alerts/,
      () =>
        trailing()
          .with({ group: { ...group, members: 0, state: 'Empty' } })
          .run(330),
    ],
    ['it acknowledges one record of a backlog', /alerts/, () => alerting().set({ committed: 10_121 }).run(15)],
    ['it finishes a backlog', /silent/, () => alerting().set({ committed: 11_615 }).runQuietly(600)],
    ['a burst follows a quiet hour', /silent/, () => trailing().runQuietly(hour).set({ end: 20_000 }).run(15)],
  ])('when %s: %s', (_, outcome, play) => {
    expect(play().outcome).toMatch(outcome)
  })
})

describe('skipped records', () => {
  /** A group with a slow consumer, which is at offset 10,120 while the log ends at 10,360. */
  const slow = (topic = 'orders') =>
    new Story()
      .with({ partitions: [partition(topic)] })
      .run(60)
      .set({ reads: 0.2 })
      .run(300)

  it.each([
    ['a reset to the earliest offset', 180, () => slow().set({ start: 10_300, committed: 10_300 })],
    [
      'a reset that follows a poll without a commit',
      177,
      () => slow().set({ reads: 0 }).run(15).set({ start: 10_300, committed: 10_300, reads: 0.2 }),
    ],
    [
      'two resets in a row',
      177,
      () => slow().set({ start: 10_220, committed: 10_220 }).run(15).set({ start: 10_300, committed: 10_300 }),
    ],
    ['a reset to the latest offset', 240, () => slow().set({ start: 10_200, committed: 10_360 })],
    [
      'a deletion that is seen before the reset',
      177,
      () => slow().set({ start: 10_300 }).run(15).set({ committed: 10_300 }),
    ],
    [
      'a deletion that is seen after the reset',
      180,
      () => slow().set({ committed: 10_300 }).run(15).set({ start: 10_300 }),
    ],
    [
      'resets that grow little by little',
      4,
      () => slow().set({ start: 10_122, committed: 10_122 }).run(15).set({ start: 10_129, committed: 10_129 }),
    ],
  ])('are estimated after %s', (_, records, play) => {
    const story = play().run(60)
    expect(story.loss).toMatchObject({ records, isInferred: true })
    expect(story.verdict?.usage.skippedTotal).toBe(records)
    expect(groupDetailOf(story.state, story.id)?.partitions.items[0]?.diagnosis).toBe('records_skipped')
  })

  it('are counted for stopped consumers, and reported for an hour, also after a restart', () => {
    const story = running().stop().run(300).set({ start: 10_200 }).run(15)
    const loss = { records: 280, isInferred: false }
    expect(story.loss).toMatchObject(loss)
    expect(story.resume().run(60).restart(true).run(60).loss).toMatchObject(loss)
    expect(story.run(hour, 600).loss).toBeUndefined()
  })

  it('that were deleted ahead of the committed offsets are reported for a day after their number last grew', () => {
    const story = running().set({ reads: 0 }).run(300).set({ start: 10_200 }).run(15)
    expect(story.run(23 * hour, hour).loss).toMatchObject({ records: 280 })
    expect(story.run(2 * hour, hour).loss).toBeUndefined()
    expect(story.set({ start: 10_300 }).run(15).loss).toMatchObject({ records: 480 })
  })

  it('are not reported for an empty log with assigned members, whose records may have been aborted', () => {
    const story = new Story().with(assigned('orders')).set({ committed: 5, reads: 0 })
    // Each poll adds 15 records.
    for (let poll = 0; poll < 10; poll++) expect(story.set({ start: 10_015, end: 10_000 }).run(15).loss).toBeUndefined()
    expect(story.set({ reads: Infinity }).run(60).loss).toBeUndefined()
  })

  it.each([
    ['only a transaction marker is deleted', () => running().set({ reads: 0, start: 10_061 })],
    ['the consumer then passes that marker', () => running().set({ reads: 0, start: 10_061 }).run(120).resume()],
    ['the topic was dropped', () => droppedEarlier().set({ start: 95 }, 0)],
    ['the log was trimmed during a poll', () => running().set({ reads: 0.8, start: 10_075 }).run(15).resume()],
    ['the consumer reads the deleted records from its buffer', () => slow().set({ start: 10_128 })],
    ['a consumer deletes what it has read', () => running().set({ reads: 0, start: 10_075 }).run(15).resume()],
    ['a batch job purges after its run', () => running().stop().run(hour, 600).resume().run(15).set({ start: 13_675 })],
    ['the consumer speeds up', () => slow().set({ reads: 50 }).run(60).set({ start: 10_300 })],
    [
      'Kafka Streams purges what it has read',
      () => slow('billing-by-key-repartition').set({ start: 10_300, committed: 10_300 }),
    ],
    ['a group without lag has a short retention', () => running().set({ start: 10_070 })],
    ['an abandoned group is overtaken', () => new Story().stop().run(300).set({ start: 10_200 })],
  ])('are not reported if %s', (_, play) => {
    expect(play().run(60).loss).toBeUndefined()
  })
})

it.each([
  ['pay*', 'payments', true],
  ['pay', 'payments', false],
  ['*-eu-*', 'a-eu-1', true],
  ['a.b', 'axb', false],
  ['ab*ba', 'aba', false],
  ['a*b*b', 'ab', false],
])('the pattern %s and the name %s match: %s', (pattern, name, isMatch) => {
  expect(matcherOf([pattern])(name)).toBe(isMatch)
})

describe('a stuck group with an owner', () => {
  const { state } = running({ ...named, labels: { team: 'a&b' } }, { groups: ['typo-*'] })
    .with(twoMembers)
    .set({ reads: 0 }, 1)
    .run(75)
  const page = (query: Record<string, string>): string =>
    groupsView(
      { state: () => state, lagSamples: () => new LagHistory(), groupAlerts: () => new Map() },
      { root: './', hasRunbook: false },
      new URLSearchParams(query),
    ).body.toString()

  it('has its partition and its member in the JSON', () => {
    const partition = { topic: 'orders', partition: 1, offset: 10_060, member: 'app-1 at 10.0.0.7' }
    expect(groupsJsonOf(state, new URLSearchParams({ label: 'team=a&b' })).groups).toMatchObject([
      { id: 'billing', diagnosis: 'stuck', cause: undefined, isOverLimit: true, entries: [1], partition },
    ])
  })

  it('is listed with its entry, and only for its team', () => {
    expect(page({})).toMatch(/label=team%3Da%26b.*\(entry 1\).*typo-\*.*matches nothing/s)
    expect(['team=a&b', 'team=other'].map((label) => page({ label }).includes('group=billing'))).toEqual([true, false])
  })

  it('has a page with the limit in its chart, and the stuck partition first', () => {
    expect(page({ group: 'billing' })).toMatch(
      /class="limit".*Partitions, worst first.*orders-1.*stuck.*app-1.*orders-0/s,
    )
  })
})
