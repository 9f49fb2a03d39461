/** Groups that leave records unread without having a lag, because they have no offset there. */
import { describe, expect, it } from 'vitest'
import { diagnosisText } from '../../../../src/wording/group-diagnosis.ts'
import type { Group } from '../../../../src/model/facts/groups.ts'
import type { GroupLimit } from '../../../../src/model/settings/group-limits.ts'
import { partition, Story } from './story.ts'

const minute = { maxLagMs: 60_000 }
const named = { ...minute, groups: ['billing'] }
const withTopic = { ...named, topics: ['orders'] }
const assigned = (...numbers: number[]) => ({ assignment: new Map([['orders', numbers]]) })
const nothing = { assignment: new Map() }

describe('a group with a member and no offsets', () => {
  const play = (limit: Partial<GroupLimit>, group: Partial<Group>) =>
    new Story(limit).with({ group }).set({ committed: Number.NaN }).run(30)

  it.each<[string, Partial<GroupLimit>, Partial<Group>, string]>([
    ['has no assignment', named, nothing, 'missing, alerts'],
    ['is named with its topic', withTopic, nothing, 'missing, alerts'],
    ['is assigned a topic without partitions', named, assigned(), 'missing, alerts'],
    ['uses the consumer protocol', named, { ...nothing, type: 'consumer' }, 'missing, alerts'],
    ['is a share group', named, { ...nothing, type: 'share' }, 'missing, alerts'],
    ['is not expected', minute, nothing, 'unknown, silent'],
    ['has an unknown assignment', named, {}, 'unknown, silent'],
    ['has just been assigned its partitions', named, assigned(0, 1), 'unknown, silent'],
  ])('%s', (_, limit, group, outcome) => {
    expect(play(limit, group).outcome).toBe(outcome)
  })

  it('is not described as an application that does not run', () => {
    const { verdict } = play(named, nothing)
    expect(verdict && diagnosisText(verdict.diagnosis, verdict).evidence).toContain('no member is assigned a partition')
  })
})

describe('of 40 partitions without a commit, only the last gets records', () => {
  const all = assigned(...Array.from({ length: 41 }, (_, i) => i))
  const widen = (story: Story) =>
    story.with({ partitions: [partition(), ...Array.from({ length: 40 }, () => partition('orders', Number.NaN))] })
  const subscribed = () => widen(new Story(minute)).with({ group: all })
  const fill = (story: Story, polls = 10) => {
    for (let i = 0; i < polls; i++) {
      const end = (story.partitions[0]?.end ?? 0) + 15
      story.set({ end }, 0, 40).set({ committed: end }, 0).runQuietly(15)
    }
    return story
  }

  it.each<[string, () => Story]>([
    ['it is assigned', () => fill(subscribed())],
    ['a limit names the topic', () => fill(widen(new Story(withTopic)))],
    ['the topic has grown', () => fill(widen(new Story(minute).with({ partitions: [partition()] }).runQuietly(30)))],
    ['a rebalance hides the assignment', () => fill(fill(subscribed()).with({ group: { state: 'Reconciling' } }), 1)],
    ['the exporter restarts', () => fill(fill(subscribed()).restart(true), 1)],
  ])('%s', (_, play) => {
    const { outcome, verdict } = play()
    expect(outcome).toBe('unread_partitions, alerts')
    expect(verdict?.diagnosis).toMatchObject({ numbers: [40] })
  })

  it('a group that reads one partition by design takes bounded memory', () => {
    expect(fill(widen(new Story(minute))).verdict?.usage.topics[0]?.uncommitted).toHaveLength(16)
  })
})
