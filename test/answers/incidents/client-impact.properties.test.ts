/** The record of downtime and an incident's queries on it, against sums that are taken state by state. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { impactOf, sumOfImpacts, topicImpactOf } from '../../../src/answers/incidents/client-impact.ts'
import { keepEnds, lengthOf, maxItems, type ImpactRecord } from '../../../src/answers/incidents/record.ts'
import type { Downtime, DowntimeKind, DowntimePeriod } from '../../../src/engine/records/downtime.ts'
import { noDowntime, shiftDowntime } from '../../../src/engine/tracking/downtime/downtime.ts'
import { regroup, Subjects } from '../../../src/engine/tracking/downtime/grouping.ts'
import type { Layout } from '../../../src/model/facts/topology.ts'
import { downtimeOf, downtimeRows } from '../../../src/outputs/state-file/downtime-part.ts'
import { runs } from '../../support/property-runs.ts'

/** A state that holds for `ms`. A partition is written as `topic/number`. */
interface Phase {
  readonly ms: number
  readonly unwritable: readonly string[]
  /** How many of the first unwritable partitions cannot be read either, and how many only seem to be affected. */
  readonly unreadable: number
  readonly feigned: number
  readonly groups: readonly string[]
}

const start = Date.UTC(2026, 0)
const always = { from: 0, until: Infinity }
const calm: Phase = { ms: 0, unwritable: [], unreadable: 0, feigned: 0, groups: [] }
const phase = fc.record<Phase>({
  ms: fc.integer({ min: 1, max: 5_000 }),
  unwritable: fc.shuffledSubarray(['__internal/0', 'a/0', 'a/1', 'a/2', 'b/0', 'b/1', 'c/0']),
  unreadable: fc.nat(3),
  feigned: fc.nat(2),
  groups: fc.subarray(['g/0', 'h/0']),
})
const phases = fc.array(phase, { minLength: 1, maxLength: 20, size: 'max' })

const nameOf = (partition: string): string => partition.split('/')[0] ?? ''
const sumOf = (some: readonly Phase[]): number => some.reduce((sum, { ms }) => sum + ms, 0)
const seenIn = ({ unwritable, unreadable, groups }: Phase, kind: DowntimeKind): readonly string[] =>
  ({ unwritable, unreadable: unwritable.slice(0, unreadable), blocked: groups })[kind]
const isFeigned = ({ unwritable, feigned }: Phase, partition: string): boolean =>
  unwritable.slice(0, feigned).includes(partition)

/** A layout of only these partitions, so that the rows differ from one state to the next. */
function layoutOf(sorted: readonly string[]): Layout {
  const topics = [...Map.groupBy(sorted.entries(), ([, partition]) => nameOf(partition))].map(([name, rows]) => {
    return { name, internal: name.startsWith('__'), first: rows[0]?.[0] ?? 0, count: rows.length }
  })
  return { topics, topicOf: new Int32Array(), partition: Int32Array.from(sorted, (each) => Number(each.split('/')[1])) }
}

/** Records the beginning of each phase, and the calm after the last. */
function recorded(all: readonly Phase[]): Downtime {
  const subjects = new Subjects([])
  const [certain, onRefuted] = [[], [1]]
  let periods: readonly DowntimePeriod[] = []
  let at = start
  for (const each of [...all, calm]) {
    for (const kind of ['unwritable', 'unreadable', 'blocked'] as const) {
      const rows = seenIn(each, kind).toSorted()
      const now = (): number => at
      const restsOn = (row: number) => (isFeigned(each, rows[row] ?? '') ? onRefuted : certain)
      const affected = { kind, layout: layoutOf(rows), since: now, endedAt: now, changedAt: now, restsOn }
      const open = periods.filter((period) => period.kind === kind && period.until === undefined)
      const next = regroup(open, { affected, subjects, beforeGap: [], startAcrossGap: now })
      periods = [...periods.filter((period) => !open.includes(period)), ...next]
    }
    at += each.ms
  }
  const failures = [{ id: 1, broker: 1, from: start, lostAt: start, confirmation: 'refuted' } as const]
  return { ...noDowntime, knownAt: at, subjects: subjects.all, closed: periods, failures }
}

/** By name: the time without writes and without reads and the peak of partitions, or the time of a group's stall. */
function figuresOf(record: ImpactRecord): Record<string, readonly number[]> {
  return Object.fromEntries<readonly number[]>([
    ...record.topics.map((each) => [each.topic, [each.unwritableMs, each.unreadableMs, each.partitions]] as const),
    ...(record.groups ?? []).map(({ group, stalledMs }) => [group, [stalledMs]] as const),
  ])
}

const realIn = (each: Phase, kind: DowntimeKind): readonly string[] =>
  seenIn(each, kind)
    .filter((partition) => !isFeigned(each, partition))
    .map(nameOf)

function expectedFigures(all: readonly Phase[]): Record<string, readonly number[]> {
  const msOf = (kind: DowntimeKind, name: string): number =>
    sumOf(all.filter((each) => realIn(each, kind).includes(name)))
  const peakOf = (topic: string): number =>
    Math.max(...all.map((each) => realIn(each, 'unwritable').filter((name) => name === topic).length))
  return Object.fromEntries<readonly number[]>([
    ...all
      .flatMap((each) => realIn(each, 'unwritable'))
      .map((topic) => [topic, [msOf('unwritable', topic), msOf('unreadable', topic), peakOf(topic)]] as const),
    ...all.flatMap((each) => realIn(each, 'blocked')).map((group) => [group, [msOf('blocked', group)]] as const),
  ])
}

describe('the impact', () => {
  it('of each topic and group is the sum of its real periods, and the longest time without writes is kept', async () => {
    const property = fc.property(phases, (all) => {
      const record = impactOf(recorded(all), always, [])
      expect(figuresOf(record)).toEqual(expectedFigures(all))

      let [stretchMs, longestMs] = [0, 0]
      for (const each of all) {
        stretchMs = realIn(each, 'unwritable').length === 0 ? 0 : stretchMs + each.ms
        longestMs = Math.max(longestMs, stretchMs)
      }
      const run = record.runs.find(({ severity }) => severity === 'unwritable')
      expect(run === undefined ? 0 : lengthOf(run)).toBe(longestMs)

      const isAffected = (each: Phase): boolean => realIn(each, 'unwritable').length + each.groups.length > 0
      const [first, last] = [all.findIndex(isAffected), all.findLastIndex(isAffected)]
      const span = { from: start + sumOf(all.slice(0, first)), until: start + sumOf(all.slice(0, last + 1)) }
      expect(record.span).toEqual(first < 0 ? undefined : span)
    })
    await fc.assert(property, runs(200))
  })

  it('of two adjacent intervals adds up to that of both', async () => {
    const property = fc.property(phases, fc.nat(50_000), (all, ms) => {
      const [downtime, at] = [recorded(all), start + ms]
      const sum = sumOfImpacts(
        impactOf(downtime, { from: 0, until: at }, []),
        impactOf(downtime, { from: at, until: Infinity }, []),
      )
      expect(figuresOf(sum)).toEqual(expectedFigures(all))
      expect(sum.periods).toEqual(impactOf(downtime, always, []).periods)
    })
    await fc.assert(property, runs(100))
  })

  it('adds to each topic and group that the earlier part lists, although others are worse in the later part', () => {
    const named = (prefix: string): string[] => Array.from({ length: 120 }, (_, i) => `${prefix}${i}/0`)
    const lasting = (ms: number, all: readonly string[]): Phase => ({ ...calm, ms, unwritable: all, groups: all })
    const downtime = recorded([
      lasting(10_000, named('early')),
      lasting(2_000, [...named('early'), ...named('late')]),
      lasting(1_000, named('late')),
    ])
    const earlier = impactOf(downtime, { from: 0, until: start + 10_000 }, [])
    const sum = impactOf(downtime, { from: start + 10_000, until: Infinity }, [], earlier)
    const { topics, moreTopics, groups, moreGroups } = impactOf(downtime, always, [])
    expect(topics[0]).toMatchObject({ topic: 'early0', unwritableMs: 12_000 })
    expect(sum).toMatchObject({ topics, moreTopics, groups, moreGroups })
  })

  it('lists the worst topics, user topics first, counts the rest, and can look up each', async () => {
    const ends = fc.array(fc.record({ last: fc.nat(9), isInternal: fc.boolean() }), { maxLength: 450, size: 'max' })
    const property = fc.property(ends, (all) => {
      const named = all.map(({ last, isInternal }, i) => ({ name: `${isInternal ? '__' : ''}t${i}`, last, isInternal }))
      const downtime = recorded(
        Array.from({ length: 10 }, (_, second) => ({
          ...calm,
          ms: 1_000,
          unwritable: named.filter(({ last }) => last >= second).map(({ name }) => `${name}/0`),
        })),
      )
      const { topics: listed, moreTopics } = impactOf(downtime, always, [])
      const worst = named.sort((a, b) => Number(a.isInternal) - Number(b.isInternal) || b.last - a.last)
      expect(listed.map(({ isInternal, unwritableMs }) => [isInternal, unwritableMs])).toEqual(
        worst.slice(0, maxItems.topics).map(({ isInternal, last }) => [isInternal, (last + 1) * 1_000]),
      )
      expect(listed.length + moreTopics).toBe(all.length)
      expect(named.map(({ name }) => topicImpactOf(downtime, always, name)?.unwritableMs)).toEqual(
        named.map(({ last }) => (last + 1) * 1_000),
      )
    })
    await fc.assert(property, runs(25))
  })

  it('is the same after the state file, and after the system clock is set', async () => {
    const property = fc.property(phases, fc.integer({ min: -86_400_000, max: 86_400_000 }), (all, byMs) => {
      const saved: unknown = JSON.parse(JSON.stringify([...downtimeRows(shiftDowntime(recorded(all), { byMs }))]))
      expect(figuresOf(impactOf(downtimeOf(saved, Infinity) ?? noDowntime, always, []))).toEqual(expectedFigures(all))
    })
    await fc.assert(property, runs(60))
  })
})

it('50,000 topics that fare alike are one period, which takes little more than their names in the state file', () => {
  const names = Array.from({ length: 50_000 }, (_, i) => `topic-${i}`)
  const downtime = recorded([{ ...calm, ms: 9_000, unwritable: names.flatMap((name) => [`${name}/0`, `${name}/1`]) }])
  expect(downtime.closed).toHaveLength(1)
  expect(topicImpactOf(downtime, always, 'topic-49999')).toMatchObject({ unwritableMs: 9_000, partitions: 2 })
  expect(topicImpactOf(downtime, always, 'topic-50000')).toBeUndefined()
  expect(JSON.stringify([...downtimeRows(downtime)]).length).toBeLessThan(1.1 * JSON.stringify(names).length)
})

it('a list that grows item by item keeps its first and its newest items, up to the limit', async () => {
  const property = fc.property(fc.nat(400), fc.constantFrom(...Object.values(maxItems)), (length, max) => {
    const all = Array.from({ length }, (_, i) => i)
    const kept = all.reduce<readonly number[]>((list, item) => keepEnds([...list, item], max), [])
    expect(kept).toEqual(length <= max ? all : all.filter((i) => i < max / 2 || i >= length - max / 2))
  })
  await fc.assert(property, runs(40))
})
