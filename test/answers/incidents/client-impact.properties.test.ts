/** The arithmetic of an incident's impact, against sums that are taken sample by sample. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ClientImpact, type ImpactTiming, type SavedImpact } from '../../../src/answers/incidents/client-impact.ts'
import { nothingAffected, type AffectedByName } from '../../../src/engine/tracking/ledger/account.ts'
import {
  keepEnds,
  lengthOf,
  maxItems,
  noDataLossRecord,
  type ImpactRecord,
  type IncidentRecord,
} from '../../../src/answers/incidents/record.ts'
import { joined } from '../../../src/answers/incidents/rolling-restart.ts'
import type { ImpactSample } from '../../../src/answers/incidents/sample.ts'
import { shiftImpact } from '../../../src/answers/incidents/time-shift.ts'
import { runs } from '../../support/property-runs.ts'

/** A state that holds for `ms`, from one sample to the next. */
interface Phase {
  readonly ms: number
  readonly unwritable: readonly string[]
  /** How many of the first unwritable topics cannot be read either. */
  readonly unreadable: number
  readonly groups: readonly string[]
  readonly partitions: number
}

const start = Date.UTC(2026, 0)
const topics = ['__internal', 'a', 'b', 'c']
const groups = ['g', 'h']
const calm: Phase = { ms: 0, unwritable: [], unreadable: 0, groups: [], partitions: 0 }
const phase = fc.record<Phase>({
  ms: fc.integer({ min: 1, max: 5_000 }),
  unwritable: fc.shuffledSubarray(topics),
  unreadable: fc.nat(2),
  groups: fc.subarray(groups),
  partitions: fc.integer({ min: 1, max: 50 }),
})
const phases = fc.array(phase, { minLength: 1, maxLength: 20, size: 'max' })

const unreadableIn = ({ unwritable, unreadable }: Phase): readonly string[] => unwritable.slice(0, unreadable)
const sumOf = (some: readonly Phase[]): number => some.reduce((sum, { ms }) => sum + ms, 0)

function sampleOf(of: Phase, at: number): ImpactSample {
  const { partitions } = of
  const affected = (names: readonly string[]): AffectedByName =>
    names.length === 0
      ? nothingAffected
      : new Map(names.map((name) => [name, { since: at, partitions, isInternal: name.startsWith('__') }]))
  const counts = {
    all_brokers_down: 0,
    unreadable: unreadableIn(of).length * partitions,
    unwritable: of.unwritable.length * partitions,
    quorum_lost: 0,
    stalled_groups: of.groups.length,
    servers_down: 0,
    degraded: 0,
    under_replicated: 0,
  }
  const names = {
    unwritable: affected(of.unwritable),
    unreadable: affected(unreadableIn(of)),
    groups: affected(of.groups),
  }
  return { at, isKnown: true, ...names, servers: [], quorums: [], counts, hasSymptom: true, isRecovered: false }
}

const dating: ImpactTiming = {
  from: start,
  lastGap: undefined,
  hasClusterChanged: false,
}

/** Samples the beginning of each phase, and the calm after the last. */
function impactOf(all: readonly Phase[], from = start, impact = new ClientImpact(), dated = dating): ClientImpact {
  let at = from
  for (const each of [...all, calm]) {
    impact.observe(sampleOf(each, at), dated)
    at += each.ms
  }
  return impact
}

/** By name: the time without writes and without reads and the peak of partitions, or the time of a group's stall. */
function figuresOf(record: ImpactRecord): Record<string, readonly number[]> {
  return Object.fromEntries<readonly number[]>([
    ...record.topics.map((each) => [each.topic, [each.unwritableMs, each.unreadableMs, each.partitions]] as const),
    ...(record.groups ?? []).map(({ group, stalledMs }) => [group, [stalledMs]] as const),
  ])
}

function expectedFigures(all: readonly Phase[]): Record<string, readonly number[]> {
  const figures: Record<string, readonly number[]> = {}
  for (const topic of new Set(all.flatMap(({ unwritable }) => unwritable))) {
    const unwritable = all.filter((each) => each.unwritable.includes(topic))
    const unreadable = all.filter((each) => unreadableIn(each).includes(topic))
    figures[topic] = [sumOf(unwritable), sumOf(unreadable), Math.max(...unwritable.map(({ partitions }) => partitions))]
  }
  for (const group of new Set(all.flatMap((each) => each.groups)))
    figures[group] = [sumOf(all.filter((each) => each.groups.includes(group)))]
  return figures
}

describe('the impact', () => {
  it('of each topic and group is the sum of its periods, and the longest stretch without writes is kept', async () => {
    const property = fc.property(phases, (all) => {
      const record = impactOf(all).record()
      expect(figuresOf(record)).toEqual(expectedFigures(all))

      let [stretchMs, longestMs] = [0, 0]
      for (const { ms, unwritable } of all) {
        stretchMs = unwritable.length === 0 ? 0 : stretchMs + ms
        longestMs = Math.max(longestMs, stretchMs)
      }
      const run = record.runs.find(({ severity }) => severity === 'unwritable')
      expect(run === undefined ? 0 : lengthOf(run)).toBe(longestMs)

      const isAffected = (each: Phase): boolean => each.unwritable.length + each.groups.length > 0
      const [first, last] = [all.findIndex(isAffected), all.findLastIndex(isAffected)]
      const span = { from: start + sumOf(all.slice(0, first)), until: start + sumOf(all.slice(0, last + 1)) }
      expect(record.span).toEqual(first < 0 ? undefined : span)
    })
    await fc.assert(property, runs(200))
  })

  it('includes a short restart of the exporter if the fault shows on both sides, and never a long one', async () => {
    const gaps = fc.oneof(fc.integer({ min: 1, max: 60_000 }), fc.integer({ min: 60_001, max: 600_000 }))
    const property = fc.property(phases, phase, gaps, phases, (before, around, gapMs, after) => {
      const first = new ClientImpact()
      let at = start
      for (const each of [...before, around, { ...around, ms: 0 }]) {
        first.observe(sampleOf(each, at), dating)
        at += each.ms
      }
      const saved = JSON.parse(JSON.stringify(first.save())) as SavedImpact
      const lastGap = { from: at, until: at + gapMs }
      const second = impactOf([around, ...after], lastGap.until, new ClientImpact(saved), { ...dating, lastGap })
      const bridged = gapMs <= 60_000 ? [{ ...around, ms: gapMs }] : []
      expect(figuresOf(second.record())).toEqual(expectedFigures([...before, around, ...bridged, around, ...after]))
    })
    await fc.assert(property, runs(150))
  })

  it('lists the worst topics, user topics first, and counts the rest', async () => {
    const ends = fc.array(fc.record({ last: fc.nat(9), isInternal: fc.boolean() }), { maxLength: 450, size: 'max' })
    const property = fc.property(ends, (all) => {
      const named = all.map(({ last, isInternal }, i) => ({ name: `${isInternal ? '__' : ''}t${i}`, last, isInternal }))
      const seconds = Array.from({ length: 10 }, (_, second) => ({
        ...calm,
        ms: 1_000,
        partitions: 1,
        unwritable: named.filter(({ last }) => last >= second).map(({ name }) => name),
      }))
      const { topics: listed, moreTopics } = impactOf(seconds).record()
      const worst = named.sort((a, b) => Number(a.isInternal) - Number(b.isInternal) || b.last - a.last)
      expect(listed.map(({ isInternal, unwritableMs }) => [isInternal, unwritableMs])).toEqual(
        worst.slice(0, maxItems.topics).map(({ isInternal, last }) => [isInternal, (last + 1) * 1_000]),
      )
      expect(listed.length + moreTopics).toBe(all.length)
    })
    await fc.assert(property, runs(25))
  })

  it('of a rolling restart is the sum of its restarts', async () => {
    const recordOf = (all: readonly Phase[], i: number): Omit<IncidentRecord, 'lanes'> => {
      const from = start + i * 200_000
      const lists = { aliases: [], losses: [], degraded: [], advice: [], alerts: [], gaps: [], unconfirmed: [] }
      const facts = { dataLoss: noDataLossRecord, isStartSeen: true, isDisruptive: false, notes: [] }
      return { id: String(i), from, until: from + sumOf(all), impact: impactOf(all, from).record(), ...lists, ...facts }
    }
    const property = fc.property(fc.array(phases, { minLength: 2, maxLength: 4 }), (restarts) => {
      const { impact, id, aliases } = restarts.map(recordOf).reduce(joined)
      expect(figuresOf(impact)).toEqual(expectedFigures(restarts.flat()))
      expect([id, ...aliases]).toEqual(restarts.map((_, i) => String(i)))
    })
    await fc.assert(property, runs(60))
  })

  it('keeps its durations, and moves all its times, if the system clock is set back', async () => {
    const property = fc.property(phases, fc.integer({ min: 1, max: 86_400_000 }), (all, backMs) => {
      const earlier = impactOf(all, start - backMs, new ClientImpact(), { ...dating, from: start - backMs })
      expect(shiftImpact(impactOf(all).save(), { byMs: -backMs })).toEqual(earlier.save())
    })
    await fc.assert(property, runs(60))
  })
})

it('a list that grows item by item keeps its first and its newest items, up to the limit', async () => {
  const property = fc.property(fc.nat(400), fc.constantFrom(...Object.values(maxItems)), (length, max) => {
    const all = Array.from({ length }, (_, i) => i)
    const kept = all.reduce<readonly number[]>((list, item) => keepEnds([...list, item], max), [])
    expect(kept).toEqual(length <= max ? all : all.filter((i) => i < max / 2 || i >= length - max / 2))
  })
  await fc.assert(property, runs(40))
})
