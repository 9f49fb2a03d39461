/**
 * What holds for the incidents of any history, including hangs, network faults and stalls.
 * recorder.long.test.ts compares the durations with the model's own account.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { maxItems } from '../../../src/answers/incidents/record.ts'
import { IncidentRecorder, retentionMs } from '../../../src/answers/incidents/recorder.ts'
import { maxIncidentRecords } from '../../../src/model/records/incident-ids.ts'
import type { Incident, Span } from '../../../src/model/records/incident.ts'
import { incidentHtml } from '../../../src/outputs/report/html.ts'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { runs } from '../../support/property-runs.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { WatchedCluster, watchedCluster } from './watched-cluster.ts'

withoutDiskDeadlines()

const acts = {
  kill: (cluster, id) => cluster.isUp(id) && cluster.kill(id),
  hang: (cluster, id) => cluster.isUp(id) && cluster.kill(id, 'hung'),
  stop: (cluster, id) => cluster.isUp(id) && cluster.stop(id),
  start: (cluster, id) => cluster.isUp(id) || cluster.start(id),
  hide: (cluster, id) => (cluster.hidden = [...cluster.hidden, id]),
  stall: (cluster) => (cluster.isStalled = true),
  heal,
  'pause exporter': (cluster, id) => cluster.pause(25 * id),
  'restart exporter': (cluster, id) => cluster.restartExporter(() => cluster.pause(25 * id)),
} satisfies Record<string, (cluster: WatchedCluster, id: number) => unknown>

function heal(cluster: WatchedCluster): WatchedCluster {
  cluster.hidden = []
  cluster.isStalled = false
  return cluster.start(...[1, 2, 3].filter((id) => !cluster.isUp(id)))
}

const step = fc.record({
  act: fc.constantFrom(...(Object.keys(acts) as (keyof typeof acts)[]), 'heal', 'heal'),
  id: fc.integer({ min: 1, max: 3 }),
  seconds: fc.integer({ min: 1, max: 25 }),
})
const histories = fc.record({ isKraft: fc.boolean(), steps: fc.array(step, { minLength: 2, maxLength: 6 }) })

function expectConsistent(incident: Incident, now: number): void {
  const { from, until = now, impact, worst, topics, servers, gaps, lanes } = incident
  const expectWithin = (what: string, span: Span | undefined): void => {
    const times = span === undefined ? [] : [from, span.from, span.until ?? until, until]
    expect(times, what).toEqual(times.toSorted((a, b) => a - b))
  }
  expectWithin('incident', incident)
  expectWithin('impact', impact)
  expectWithin('worst', worst)
  for (const server of servers) expect(server.until ?? Infinity, server.name).toBeGreaterThanOrEqual(server.from)
  for (const { topic, unwritableMs, unreadableMs } of topics) {
    const lengths = [0, unreadableMs, unwritableMs, (impact?.until ?? until) - (impact?.from ?? until)]
    expect(lengths, topic).toEqual(lengths.toSorted((a, b) => a - b))
  }
  for (const spans of [gaps, ...lanes.map(({ segments }) => segments)]) {
    const times = spans.flatMap((span) => [span.from, span.until ?? now])
    expect(times).toEqual(times.toSorted((a, b) => a - b))
  }
  if (gaps.length > 0) expect(incident.isLowerBound).toBe(true)
  // This exporter reads no replica's log, so it has no evidence that nothing was lost.
  expect(incident.dataLoss.state).toBe('unknown')
  expect(incident.advice.length).toBeLessThanOrEqual(maxItems.advice)
  expect(`${incidentMarkdown(incident, now)}${incidentHtml(incident, now).toString()}`).not.toMatch(
    /NaN|undefined|Infinity/,
  )
}

async function expectRestoredByRestart(cluster: WatchedCluster): Promise<void> {
  const { wall } = cluster.store.now
  const shown = () => {
    const { recorder } = cluster.log
    return [recorder.incidents(), recorder.lanes(3_600_000, wall), recorder.recordedSince]
  }
  const before = shown()
  await cluster.restartExporter(() => undefined)
  expect(shown()).toEqual(before)
}

// One property for all of this, because playing a history takes far longer than the checks.
it('incidents are consistent, never overlap, keep their ids, survive a restart, and end with the recovery', async () => {
  const property = fc.property(histories, async ({ isKraft, steps }) => {
    const cluster = new WatchedCluster()
    cluster.isKraft = isKraft
    cluster.pass(8)
    const listed = new Set<string>()
    const check = ({ incidents, store, log }: WatchedCluster): void => {
      incidents.forEach((incident, i) => {
        expectConsistent(incident, store.now.wall)
        if (i > 0) expect(incident.until).toBeLessThanOrEqual(incidents[i - 1]?.from ?? 0)
        listed.add(incident.id)
      })
      expect(new Set(incidents.map(({ id }) => id)).size).toBe(incidents.length)
      expect([...listed].filter((id) => log.recorder.incident(id) === undefined)).toEqual([])
    }
    for (const { act, id, seconds } of steps) {
      await acts[act](cluster, id)
      check(cluster.pass(seconds))
    }
    await expectRestoredByRestart(cluster)
    check(heal(cluster).pass(15))
    expect(cluster.incidents.filter(({ until }) => until === undefined)).toEqual([])
    await expectRestoredByRestart(cluster)
  })
  await fc.assert(property, runs(5))
})

it('the records stay within their number and size, and the list claims to be complete only where it is', async () => {
  const crashed = watchedCluster().kill(1).pass(8).start(1).pass(6)
  // After a few minutes nothing more is added to an incident.
  crashed.store.pass(200_000)
  crashed.pass(2)
  const [outage] = crashed.log.recorder.finished
  if (outage === undefined) throw new Error('an incident expected')
  const { state } = crashed.store.store
  const now = state.at.wall
  const ages = fc.array(fc.integer({ min: 1, max: 1.2 * retentionMs }), { maxLength: maxIncidentRecords, size: 'max' })
  const property = fc.property(ages, fc.nat(40_000), (agesMs, noteBytes) => {
    const notes = ['x'.repeat(noteBytes)]
    const records = agesMs
      .toSorted((a, b) => b - a)
      .map((ageMs, i) => ({ ...outage, id: String(i), from: now - ageMs - 1, until: now - ageMs, notes }))
    const recorder = new IncidentRecorder()
    recorder.restore(records, { recordedSince: 0, sampledAt: now, lanes: [] })
    recorder.observe(state, state)

    const kept = new Set(recorder.finished)
    const bytesOfEach = JSON.stringify({ ...outage, notes }).length
    expect(kept.size * (bytesOfEach - 20)).toBeLessThanOrEqual(4 * 1024 * 1024)
    // A process that has just started cannot trust the clock, so no record expires.
    expect([...kept].map(({ id }) => id)).toEqual(records.slice(records.length - kept.size).map(({ id }) => id))
    expect(kept.size).toBeGreaterThanOrEqual(Math.min(records.length, Math.floor(4_000_000 / bytesOfEach)))
    const claimed = records.filter(({ until }) => until > (recorder.recordedSince ?? 0))
    expect(claimed.every((record) => kept.has(record))).toBe(true)
  })
  await fc.assert(property, runs(15))
})
