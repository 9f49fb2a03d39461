/** A diagnosis may name a cause or give a step only if an observed fact supports it. */
import { describe, expect, it } from 'vitest'
import { wordingOf } from '../../../../src/answers/status/groups.ts'
import { partition, Story } from './story.ts'

const [day, year] = [86_400, 365 * 86_400]
const wording = (story: Story) => wordingOf(story.verdict ?? expect.fail('no verdict'))
const single = (...entries: ConstructorParameters<typeof Story>) =>
  new Story(...entries).with({ partitions: [partition()] })

describe('a longer retention', () => {
  /** The consumers stop at offset 10,060, and 10 min later Kafka deletes the first 50 unread records. */
  const overtaken = (retentionSeconds: number | undefined) =>
    single().with({ retentionSeconds }).run(60).stop().run(600).set({ start: 10_110 }).run(15)
  const firstSeenWithAge = (seconds: number) =>
    single({ groups: ['billing'], maxLagMs: 60_000 })
      .with({ retentionSeconds: 600, ageOf: () => seconds })
      .stop()
      .set({ start: 9_500, committed: 9_000 })
      .run(60)
      .resume()
      .run(30)

  it.for<readonly [string, boolean, () => Story]>([
    ['the records were as old as the retention', true, () => overtaken(600)],
    ['the group has since skipped them', true, () => overtaken(600).resume().run(30)],
    ['the exporter has since restarted', true, () => overtaken(600).resume().run(30).restart(true).run(15)],
    ['they were deleted before the first poll', true, () => firstSeenWithAge(600)],
    ['they were far younger', false, () => overtaken(7 * day)],
    [
      'they were far younger, and are skipped',
      false,
      () =>
        overtaken(7 * day)
          .resume()
          .run(30),
    ],
    ['they would have reached the retention only later', false, () => overtaken(3_600).run(7_200, 600)],
    ['their timestamps are a month old', false, () => firstSeenWithAge(30 * day)],
    ['the retention is not known', false, () => overtaken(undefined)],
  ])('if %s, is advised: %s', ([, isAdvised, play]) => {
    const { label, advice } = wording(play())
    expect(label).toBe('records skipped')
    expect([advice.includes('raise it'), advice.includes('Check what deleted them')]).toEqual([isAdvised, !isAdvised])
  })
})

describe('an age from timestamps alone', () => {
  const stamped = (seconds: number) =>
    single({ maxLagMs: 60_000, waitMs: 0 })
      .with({ ageOf: () => seconds })
      .set({ committed: 9_990, reads: 0 })

  it.for<readonly [string, number, readonly (number | undefined)[]]>([
    ['3 days is shown at once', 3 * day, [3 * day, 3 * day, 3 * day]],
    ['2 years is shown once the group could have passed it', 2 * year, [undefined, undefined, 2 * year]],
    ['57 years counts from the first poll', 57 * year, [undefined, 15, 30]],
  ])('of %s', ([, seconds, ages]) => {
    const story = stamped(seconds)
    expect(ages.map(() => story.run(15).verdict?.lag.seconds)).toEqual(ages)
  })

  it('of 57 years does not hide a stuck consumer', () => {
    expect(stamped(57 * year).run(90).outcome).toContain('alerts')
  })
})

it.for<readonly [string, number, boolean]>([
  ['5 s before the first unread record', 5, true],
  ['a minute before it', 60, false],
  ['1 s after it', -1, false],
  ['16 s after it', -16, false],
])('decides whether to mention a coordinator change %s', ([, leadSeconds, isMentioned]) => {
  const story = single({ maxLagMs: 60_000 }).run(60).runQuietly(30)
  const writtenAt = story.nowMs + 1_000 * (15 + leadSeconds)
  const stick = () => story.set({ end: 10_070 }).with({ ageOf: () => (story.nowMs - writtenAt) / 1_000 })
  if (leadSeconds < 0) stick()
  story.with({ group: { coordinator: 2 } }).runQuietly(15)
  story.runQuietly(Math.max(0, leadSeconds), 5)
  const { text } = wording(stick().runQuietly(120))
  expect(text).toContain('offset 10060')
  expect(text.includes('had changed just before')).toBe(isMentioned)
})

it.for<readonly [string, number, string]>([
  ['use assign()', 0, 'speed up the consumers.'],
  ['are fewer than the partitions, one of which has no offset', 2, 'speed up the consumers, or add more.'],
  ['are as many as the partitions', 3, 'More of them would stay idle'],
])('advises slow consumers that %s', ([, members, step]) => {
  const partitions = [partition(), partition(), partition('orders', NaN)]
  const story = new Story().with({ partitions, group: { members } }).set({ reads: 0.2 }).run(180)
  expect(wording(story).advice).toContain(step)
})
