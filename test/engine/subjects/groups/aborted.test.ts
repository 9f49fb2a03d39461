import { expect, it } from 'vitest'
import { uncertainRows } from '../../../../src/engine/subjects/groups/aborted.ts'
import type { BlockedPartition } from '../../../../src/model/facts/transactions.ts'
import { partition, Story } from './story.ts'

/** The group has kept up. Then five more offsets appear, and it commits none of them. */
function waiting(limit: ConstructorParameters<typeof Story>[0] = { maxLagMs: 30_000 }, topics: string[] = []): Story {
  const partitions = [...topics.map((topic) => partition(topic, NaN)), partition()]
  const story = new Story(limit).with({ partitions }).run(60)
  const { wall } = story.state.at
  return story
    .set({ reads: 0, end: 10_065 })
    .with({ awaitsFetch: true, ageOf: () => 15 + (story.state.at.wall - wall) / 1_000 })
}
const inDoubt = () => waiting().runQuietly(120)
const fetched = { awaitsFetch: false }
const withheld = { awaitsFetch: true }
const onlyAborted = { ...fetched, ageOf: () => -Infinity }
const dayOld = { ...withheld, ageOf: () => 86_400 }
const firing = () => inDoubt().with(fetched).runQuietly(15)
const unknown = 'unknown, not known'

it.for<readonly [string, string, () => Story]>([
  ['nothing else is known', unknown, () => waiting().runQuietly(570)],
  ['the limit is in records', unknown, () => waiting({ maxRecords: 2 }).runQuietly(120)],
  [
    'the lag was unknown for a while',
    unknown,
    () => inDoubt().set({ end: NaN }).runQuietly(30).set({ end: 10_065 }).runQuietly(30),
  ],
  ['the exporter restarts', unknown, () => inDoubt().restart(true).with(dayOld).runQuietly(60)],
  ['a new exporter finds old records', unknown, () => inDoubt().restart(false).with(dayOld).runQuietly(120)],
  [
    'only the last exporter knew them as aborted',
    unknown,
    () => inDoubt().with(onlyAborted).runQuietly(900).restart(true).with(dayOld).runQuietly(120),
  ],
  [
    'the cluster uses transactions',
    unknown,
    () => waiting(undefined, ['__consumer_offsets', '__transaction_state']).runQuietly(60),
  ],
  ['the cluster uses none', 'alerts', () => waiting(undefined, ['__consumer_offsets']).runQuietly(45)],
  ['the lag is too large', 'alerts', () => waiting().set({ end: 30_000 }).runQuietly(45)],
  ['ten minutes pass', 'alerts', () => waiting().runQuietly(600)],
  ['records keep arriving', 'alerts', () => waiting().run(45)],
  ['more records have arrived once', 'alerts', () => inDoubt().run(15).runQuietly(60)],
  ['a commit leaves a backlog', 'alerts', () => inDoubt().set({ committed: 10_061 }).runQuietly(30)],
  ['a later Fetch finds a record', 'alerts', firing],
  ['the group already alerts', 'alerts', () => firing().with(withheld).runQuietly(60)],
  ['it alerted before a restart', 'alerts', () => firing().restart(true).with(dayOld).runQuietly(60)],
  ['a later Fetch finds only aborted records', 'keeping_up, silent', () => inDoubt().with(onlyAborted).runQuietly(15)],
])('without a Fetch, if %s: %s', ([, outcome, story]) => {
  expect(story().outcome).toContain(outcome)
})

it('does not treat the lag as uncertain while the transaction is still open', () => {
  const commits = inDoubt().state.view.groups?.value.commits ?? expect.fail('no groups')
  const openIn = (number: number) => [{ topic: 'orders', partition: number } as BlockedPartition]
  expect([0, 1].map((number) => uncertainRows(commits, openIn(number)).size)).toEqual([0, 1])
})
