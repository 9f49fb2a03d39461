import { expect, it } from 'vitest'
import { apiKeys, errorCodes, notOffered } from '../../../../src/collect/kafka/api.ts'
import type { Pool } from '../../../../src/collect/kafka/pool.ts'
import { RecordTimes } from '../../../../src/collect/sources/groups/record-times.ts'
import { TimeIndex } from '../../../../src/collect/sources/groups/time-index.ts'
import { TimeLookups } from '../../../../src/collect/sources/groups/time-lookups.ts'
import { TimeBudget } from '../../../../src/collect/sources/time-budget.ts'
import { paceOf, TestCounters } from '../../../support/counters.ts'
import { failed } from '../../../../src/model/helpers/result.ts'
import { searchLog, type FakeLog } from '../../../../testbed/fake-kafka/protocol/log-search.ts'
import { listOffsetsBody } from '../../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedOffsets } from '../../../../testbed/fake-kafka/protocol/requests.ts'
import { topology } from '../../../../testbed/scenes/facts.ts'

const minute = 60_000
const startedAt = 1e12
const maxLagMs = 120 * minute
const broker = { id: 1, address: { host: 'kafka1', port: 1 }, text: 'kafka1:1', returnedAt: undefined }

/** Its records are that many minutes old when the exporter starts. */
const segment = (first: number, ...minutes: number[]) => ({
  records: minutes.map((age, i) => ({ offset: first + i, timestamp: startedAt - age * minute })),
})
const logOf = (start: number, ...segments: FakeLog['segments']): FakeLog => ({ start, segments })
const idle = logOf(0, segment(0, 400, 300, 300, 300))

/** A leader of `count` partitions, each with this log and a group at `offset`. Searches of the row `hung` time out. */
function leaderOf(
  log: FakeLog,
  { offset = 1, count = 1, version = 9, isCompacted = false, mayBeRemote = false, hung = -1, firstError = 0 },
) {
  const rows = Array.from({ length: count }, (_, row) => row)
  const { partitions } = topology({ topics: { t: rows.map(() => ({ leader: 1, replicas: [1] })) } })
  const watched = new RecordTimes()
  watched.observe((log.segments.at(-1)?.records.at(-1)?.offset ?? 0) + 1, 0)
  const positions = rows.map((row) => ({
    row,
    leader: 1,
    index: new TimeIndex(watched, isCompacted),
    offset,
    maxLagMs,
    mayBeRemote,
  }))
  /** The partitions in each search. */
  const sizes: number[] = []
  const request: Pool['request'] = (_, callOf) => {
    const call = callOf(new Map([[apiKeys.ListOffsets, { min: 1, max: version }]]))
    if (call === undefined) return Promise.resolve(notOffered)
    const asked = requestedOffsets(call)
    const searched = asked.filter(({ timestamp }) => timestamp >= 0)
    if (searched.length > 0) sizes.push(searched.length)
    if (searched.some(({ partition }) => partition === hung)) return Promise.resolve(failed('hung', 'no response'))
    const error = searched.length > 0 && sizes.length === 1 ? firstError : 0
    const found = asked.map(({ partition, timestamp }) => ({ partition, error, ...searchLog(log, timestamp) }))
    return Promise.resolve(call.decode(listOffsetsBody(call.version, [{ topic: 't', partitions: found }])))
  }
  let now = 0
  const clock = () => ({ mono: now, wall: startedAt + now })
  const lookups = new TimeLookups({ request }, clock)
  /** Resolves with each group's lag in minutes, as of the exporter's start. */
  const poll = async (times: number, everyMs = 15_000): Promise<readonly number[]> => {
    for (let i = 0; i < times; i++) {
      now += everyMs
      const budget = new TimeBudget({ clock, counters: new TestCounters(), pace: paceOf({ deadlineMs: 2_000 }) }, 1)
      await lookups.search(positions, partitions, [broker], { now, budget })
    }
    return positions.map(({ index }) => -index.date(offset, maxLagMs, now).writtenAt / minute)
  }
  return { poll, sizes, hasFailed: () => positions.some((position) => lookups.hasFailed(position, now)) }
}

const emptied = { records: [], modifiedAt: startedAt - 30 * minute }
const timeless = { records: [0, 1, 2].map((offset) => ({ offset, timestamp: -1 })), modifiedAt: startedAt }
const steady = logOf(0, segment(0, ...Array.from({ length: 600 }, (_, i) => 600 - i)))

it.each([
  ['an idle topic', idle, {}, 300],
  ['an idle compacted topic', idle, { isCompacted: true, offset: 2 }, 300],
  ['a busy compacted topic', steady, { isCompacted: true, offset: 540 }, 60],
  ['a purged segment', logOf(1, segment(0, 30), segment(1, 20, 10)), {}, 20],
  ['a purged segment, before Kafka 3.0', logOf(1, segment(0, 30), segment(1, 20, 10, 0)), { version: 6 }, 20],
  ['a purged segment of the same age, over the limit', logOf(1, segment(0, 300), segment(1, 300, 299, 298)), {}, 300],
  ['a segment that compaction has emptied', logOf(0, emptied, segment(1, 20, 10)), { isCompacted: true }, 20],
])('estimates the age of a lag in %s', async (_, log, options, minutes) => {
  const [found] = await leaderOf(log, options).poll(4)
  expect(found).toBeLessThanOrEqual(minutes)
  expect(found).toBeGreaterThan(0.8 * minutes)
})

it.each([
  ['records have no timestamps', logOf(0, timeless), {}],
  ['a purged segment has newer timestamps', logOf(1, segment(0, 5), segment(1, 20, 10)), {}],
  ['the leader is too old to confirm its -1', idle, { version: 6 }],
  ['the offset was purged after it was read', logOf(3, segment(0, 23, 22, 21, 20, 10)), {}],
  ['the offset was compacted away', logOf(0, segment(0, 9_000), segment(50, 20, 10)), { isCompacted: true }],
])('knows no age if %s, and stops asking, until it has watched for the limit', async (_, log, options) => {
  const { poll, sizes } = leaderOf(log, options)
  expect(await poll(4)).toEqual([Number.NaN])
  sizes.length = 0
  await poll(4)
  expect(sizes).toEqual([])
  expect((await poll(1, maxLagMs))[0]).toBeLessThanOrEqual(20)
})

it.each([
  ['responds', -1, 8],
  ['fails', 0, 1],
])('sends few searches to a leader that %s, however often it polls', async (_, hung, expected) => {
  const { poll, sizes, hasFailed } = leaderOf(idle, { count: 600, hung })
  await poll(hung < 0 ? 7 : 1, 2_000)
  expect(sizes).toEqual(Array(expected).fill(250))
  expect(hasFailed(), 'after one failure, a rough age would refute the true one').toBe(false)
})

it('does not repeat a failed search in the next polls', async () => {
  const { poll, sizes } = leaderOf(idle, { count: 2, hung: 0 })
  await poll(7, 2_000)
  expect(sizes).toEqual([2])
})

it("estimates the ages of a leader's other partitions although one partition makes each request time out", async () => {
  const ages = await leaderOf(idle, { count: 40, hung: 0 }).poll(40)
  expect(ages.flatMap((age, row) => (Number.isNaN(age) ? row : []))).toEqual([0])
})

it('searches five tiered partitions at a time, until each has an age', async () => {
  const { poll, sizes } = leaderOf(idle, { count: 40, mayBeRemote: true })
  expect(await poll(12)).not.toContain(Number.NaN)
  expect(Math.max(...sizes)).toBe(5)
})

it('searches no tiered partition for ten minutes after a timeout', async () => {
  const { poll, sizes, hasFailed } = leaderOf(idle, { count: 40, mayBeRemote: true, hung: 0 })
  await poll(40)
  expect([sizes, hasFailed()]).toEqual([[5], true])
  await poll(1)
  expect(sizes.length).toBeGreaterThan(1)
})

it.each([
  ['goes on after a leader change', errorCodes.notLeaderOrFollower, false],
  ['pauses after a timeout in the broker', errorCodes.requestTimedOut, true],
])('the search of tiered partitions %s', async (_, firstError, isPaused) => {
  const ages = await leaderOf(idle, { mayBeRemote: true, firstError }).poll(8)
  expect(ages.includes(Number.NaN)).toBe(isPaused)
})
