/** For each numbered rule, a group for which it holds, and a similar one for which it must not. */
import { describe, expect, it } from 'vitest'
import { commandsFor } from '../../../../src/wording/group-diagnosis.ts'
import { membersJsonOf, type Group } from '../../../../src/model/facts/groups.ts'
import { partition, Story } from './story.ts'

const minute = { maxLagMs: 60_000 }
const running = (...entries: ConstructorParameters<typeof Story>) => new Story(...entries).run(60)
const hung = (group: Partial<Group> = {}) => running().with({ group }).set({ reads: 0 })
const blocked = (story = running()) => story.set({ reads: 0 }, 1)
const uncommitted = (group: Partial<Group>) => new Story().with({ group }).set({ committed: Number.NaN })
const member = (n: number) => ({ clientId: `app-${n}`, host: '/10.0.0.7', assignment: new Map([['orders', [n]]]) })
const twoMembers = { group: { members: 2, membersJson: membersJsonOf([member(0), member(1)]) } }
const only = (...numbers: number[]) => ({ assignment: new Map([['orders', numbers]]) })
const pause = (story: Story, seconds: number) => story.set({ reads: 0 }).run(seconds).set({ reads: Infinity }).run(15)
const sink = () => pause(pause(pause(new Story(), 165), 165), 165)

type Row = readonly [rule: number, reason: string, diagnosis: string, play: () => Story]

/** Rules 1 and 7 need the cluster's partitions and transactions. test/answers/status/groups.test.ts has them. */
const ofPartition: readonly Row[] = [
  [2, 'the log ends before the commit', 'beyond_log_end', () => hung().set({ end: 500 }).runQuietly(15)],
  [3, 'the lag is under a minute old', 'keeping_up', () => hung().run(45)],
  [4, 'only timestamps show the lag', 'unknown', () => new Story().set({ committed: 9_000, reads: 0 }).run(30)],
  [4, 'the polls confirm them', 'behind', () => new Story().set({ committed: 9_000, reads: 0 }).run(60)],
  [5, 'the members have left', 'consumers_gone', () => running().stop().run(75)],
  [5, 'there never were members', 'not_committing', () => new Story().stop().set({ reads: 1 }).run(60).stop().run(75)],
  [6, 'a rebalance lasts', 'rebalancing', () => hung({ state: 'PreparingRebalance' }).run(75)],
  [
    8,
    'no member has the partition',
    'unread_partitions',
    () =>
      blocked()
        .with({ group: only(0) })
        .run(75),
  ],
  [9, 'the pause is like the earlier ones', 'periodic', () => sink().set({ reads: 0 }).run(165)],
  [9, 'it is over twice as long', 'behind', () => sink().set({ reads: 0 }).run(420)],
  [10, 'the other partition advances', 'stuck', () => blocked().run(75)],
  [10, 'the partition was never seen to advance', 'behind', () => blocked(new Story()).run(600)],
  [10, 'it has outlasted the limit, too', 'stuck', () => blocked(new Story(minute)).run(120)],
  [10, 'its member has a backlog elsewhere', 'too_slow', () => blocked().set({ reads: 0.2 }, 0).run(600)],
  [10, 'another member has that backlog', 'stuck', () => blocked().with(twoMembers).set({ reads: 0.2 }, 0).run(600)],
  [
    10,
    'no batch explains the pause of the only partition',
    'stuck',
    () =>
      new Story()
        .with({ partitions: [partition()] })
        .run(60)
        .set({ reads: 0 })
        .run(300),
  ],
  [11, 'all partitions have stopped', 'not_committing', () => hung().run(75)],
  [11, 'a sink has missed two commits', 'not_committing', () => sink().set({ reads: 0 }).run(480)],
  [12, 'the lag grows', 'too_slow', () => running().set({ reads: 0.2 }).run(180)],
  [12, 'it grows by a few records', 'behind', () => running().set({ committed: 9_900, reads: 0.9 }).run(180)],
  [13, 'the lag falls', 'catching_up', () => running().set({ committed: 7_000, reads: 6 }).run(120)],
  [13, 'it has fallen for half a minute', 'behind', () => running().set({ committed: 7_000, reads: 6 }).run(45)],
  [14, 'the lag is steady', 'behind', () => running().set({ committed: 7_000, reads: 1 }).run(900)],
]

const ofGroup: readonly Row[] = [
  [1, 'a streams group gets no tasks', 'not_ready', () => hung({ type: 'streams', state: 'NotReady' }).run(75)],
  [2, 'a new group keeps rebalancing', 'rebalancing', () => uncommitted({ state: 'PreparingRebalance' }).run(75)],
  [2, 'it has just begun to', 'unknown', () => uncommitted({ state: 'PreparingRebalance' }).run(30)],
  [3, 'the group has neither offsets nor members', 'no_consumers', () => uncommitted({ members: 0 }).run(30)],
  [
    4,
    'one partition has no commit',
    'unknown',
    () =>
      running()
        .with({ group: only(0, 1) })
        .set({ committed: Number.NaN }, 1)
        .run(15),
  ],
  [5, 'a rebalance has just begun', 'unknown', () => hung({ state: 'PreparingRebalance' }).run(15)],
  [6, 'a sink has just committed', 'periodic', sink],
  [6, 'it has begun to commit promptly', 'keeping_up', () => sink().run(15)],
  [6, 'a hang has just ended', 'keeping_up', () => pause(running(), 165)],
  [7, 'the members have just left', 'no_consumers', () => running().stop().run(15)],
]

describe.each([
  ['a partition', ofPartition],
  ['a group', ofGroup],
])('the rules for %s', (_, rows) => {
  it.each(rows)('%i: if %s, it is %s', (_rule, _reason, diagnosis, play) => {
    expect(play().verdict?.diagnosis.kind).toBe(diagnosis)
  })
})

describe('a stuck partition gets no command, because a state restore looks like a blocking record', () => {
  it.each([
    ['the pause is short and within the limit', () => blocked().run(240)],
    ['it is longer than any batch', () => blocked().run(300)],
    ['it breaks the limit, and the same member commits elsewhere', () => blocked(running(minute)).run(75)],
    ['it breaks the limit, but may be one slow batch', () => blocked(running(minute)).with(twoMembers).run(240)],
  ])('if %s', (_, play) => {
    const { verdict, state } = play()
    expect(verdict?.diagnosis.kind).toBe('stuck')
    expect(verdict && commandsFor(verdict.diagnosis, verdict, state)).toEqual([])
  })
})
