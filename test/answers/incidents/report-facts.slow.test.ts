/** What a report keeps besides its figures: earlier warnings, a throttle, and which partitions were offline. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { IncidentRecorder } from '../../../src/answers/incidents/recorder.ts'
import type { State } from '../../../src/engine/store.ts'
import type { Incident } from '../../../src/model/records/incident.ts'
import { incidentJson } from '../../../src/outputs/report/json.ts'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { incidentSection } from '../../../src/outputs/state-file/incidents-section.ts'
import { configOf, SteppedExporter } from '../../../testbed/exporter/stepped-exporter.ts'
import { played } from '../../../testbed/scenes/page-scenes.ts'
import { startedAt, TestStore } from '../../../testbed/scenes/state.ts'
import { find } from '../../outputs/alerts/watched.ts'
import { crash, fault, noWrites, told } from './records.ts'
import { watchedCluster } from './watched-cluster.ts'

function onlyOne(incidents: readonly Incident[]): Incident {
  const [incident, ...others] = incidents
  if (incident === undefined || others.length > 0) throw new Error(`${incidents.length} incidents`)
  return incident
}

const markdownOf = (incident: Incident): string => incidentMarkdown(incident, incident.until ?? incident.from)

it("keeps a disk's warning through restarts before, during and after the incident", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'warnings-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const config = configOf([`--state.file=${join(directory, 'state.json')}`])
  let wall = startedAt.wall
  /** Runs one exporter process. Each step has a duration in seconds, and the state of broker 1's disk. */
  async function run(...steps: readonly (readonly [seconds: number, found: Parameters<typeof find>[1]])[]) {
    const feed = new TestStore({ sources: [] }).setClock(wall - startedAt.wall)
    const exporter = new SteppedExporter(config, { clock: () => feed.now })
    Object.assign(feed, { store: exporter.store })
    await exporter.restore()
    for (const [seconds, found] of steps) {
      for (let passed = 0; passed < seconds; passed += 2) {
        find(feed.tick(2_000), found)
        await exporter.tick()
      }
    }
    const incidents = exporter.cluster.view.incidents()
    await exporter.stop()
    wall = feed.now.wall
    return incidents
  }
  const ofLeader = (leader: number, isr: readonly number[]) => ({ orders: [{ leader, replicas: [1, 2, 3], isr }] })
  const healthy = { topics: ofLeader(1, [1, 2, 3]), disk: {} }
  const filling = { ...healthy, disk: { usableBytes: 90 * 2 ** 20 } }
  const crashed = { dead: [1], topics: ofLeader(2, [2, 3]) }

  expect(await run([20, healthy], [100, filling])).toEqual([])
  const { warnings = [], from } = onlyOne(await run([20, filling], [20, crashed]))
  const warning = warnings.find(({ name }) => name === 'KafkaDiskFullSoon')
  expect(warning).toMatchObject({ subject: 'broker 1, /data', text: expect.stringContaining('/data') as unknown })
  expect(from - (warning?.at ?? from)).toBeGreaterThan(100_000)
  await run([10, crashed], [160, healthy])
  const incident = onlyOne(await run([2, healthy]))
  expect(incident.warnings).toEqual(warnings)
  expect(markdownOf(incident)).toMatch(/## Warnings before the incident\n\n- \*\*KafkaDisk.*At 12:00:2\d, .* before: /)
  expect(incidentJson(incident, wall).warnings).toContainEqual(expect.objectContaining({ text: warning?.text }))
})

describe('a throttle', () => {
  /** Records an incident in which `orders` stalls, while broker 3's replica of a topic is throttled. */
  function recorded(throttledTopic: string, isDegraded = (_second: number) => false) {
    const cluster = watchedCluster()
    const recorder = new IncidentRecorder()
    const throttled = (state: State): State => {
      const { health } = state.judgement
      const row = health?.layout.topics.find(({ name }) => name === throttledTopic)?.first ?? -1
      const rows = { replicas: new Map([[3, 1]]), inSyncRows: new Map([[3, new Set([row])]]) }
      const throttle = { brokers: new Map([[3, 1_024]]), topics: [throttledTopic], isLeftOver: false, ...rows }
      const degraded = { reason: 'not_replicating', since: state.at.wall, partitions: 1 } as const
      const brokers = new Map(isDegraded((state.at.wall - startedAt.wall) / 1_000) ? [[3, degraded]] : [])
      const degradation = { brokers, links: [], replicas: [], catchUp: new Map(), throttle }
      return { ...state, judgement: { ...state.judgement, degradation } }
    }
    cluster.store.store.subscribe((after, before) => recorder.observe(throttled(after), before))
    cluster.pass(10).isStalled = true
    cluster.pass(25).isStalled = false
    cluster.pass(160)
    return { cluster, recorder }
  }

  /** That incident after a restart. */
  function stalled(throttledTopic: string): Incident {
    const { cluster, recorder } = recorded(throttledTopic)
    const restored = new IncidentRecorder()
    const saved = JSON.stringify(recorder.finished)
    incidentSection(restored, cluster.store.store).read({ incidents: JSON.parse(saved) as unknown }, 0)
    return onlyOne(restored.incidents())
  }

  it('that the status blames for a stall is the cause, also after a restart', () => {
    expect(stalled('orders')).toMatchObject({
      title: 'A replication throttle (orders at 1 KiB/s) held back in-sync replicas',
      causes: [{ kind: 'throttle_stall' }],
    })
  })

  it.each([45, 70])('is over with the stall, if its follower is degraded from 35 s to %i s', (until) => {
    const { recorder } = recorded('orders', (second) => second >= 35 && second < until)
    const periods = recorder.finished
      .flatMap(({ faults = [] }) => faults)
      .filter(({ kind }) => kind === 'throttle_stall')
    expect(periods).toMatchObject([{ until: startedAt.wall + 50_000 }])
  })

  it('on another topic is not the cause', () => {
    expect(stalled('logs').causes.map(({ kind }) => kind)).not.toContain('throttle_stall')
  })

  it('that stalls writes three times is one cause', () => {
    const times = [100, 160, 220]
    const faults = [fault('throttled', [], 0, 300), ...times.map((at) => fault('throttle_stall', [], at, at + 8))]
    const runs = times.map((at) => noWrites(at, at + 8))
    expect(told(runs, { faults }).summary.cause).toBe(
      'It began when a replication throttle held back in-sync replicas.',
    )
  })
})

describe('the figures of an unstable server', () => {
  const notes = [3, 5].map((times) => `At the last count, broker 2 has stopped ${times} times in 2 min without a turn.`)

  it.each([
    ['are those of its failures, if the report lists them', [crash(2, 0, 20), crash(2, 60, 80)], []],
    ['are those of the last count otherwise', [crash(1, 0, 20), crash(1, 60, 80)], notes.slice(1)],
  ])('%s', (_, losses, expected) => {
    expect(told([], { losses, notes }).notes).toEqual(expected)
  })
})

describe('offline partitions', () => {
  it('are named, and the time in which no topic took writes is stated, also after a restart', async () => {
    const cluster = watchedCluster().kill(1).pass(30).kill(2).pass(10)
    await cluster.restartExporter(() => undefined)
    const incident = onlyOne(cluster.pass(30).start(1, 2).pass(20).incidents)
    expect(incident.topics.map(({ topic, offline }) => [topic, offline?.ids])).toEqual([
      ['orders', [0]],
      ['logs', [0]],
      ['__consumer_offsets', undefined],
    ])
    // Both topics waited for broker 1, and later for broker 2. Each time, `logs` recovered after the session timeout.
    expect(incident.allUnwritableMs).toBeGreaterThanOrEqual(33_000)
    expect(incident.allUnwritableMs).toBeLessThanOrEqual((cluster.truth.get('logs') ?? 0) * 1_000)
    expect(markdownOf(incident)).toMatch(/For at least 3\d s, no user topic took any writes with acks=all/)
    expect(markdownOf(incident)).toContain('orders (offline: partition 0)')
  })

  it('of a large topic are cut off, and a topic that still takes some writes is not called stopped', () => {
    const deps = played((cluster) => cluster.kill(2).run(20), { brokers: 6, topics: { big: 600, small: 12 } }, 10)
    const incident = onlyOne(deps.incidents())
    const offlineOf = (name: string) => incident.topics.find(({ topic }) => topic === name)?.offline
    expect(offlineOf('big')).toMatchObject({ ids: { length: 32 }, hasMore: true })
    expect(offlineOf('small')).toMatchObject({ ids: { length: 2 }, hasMore: false })
    expect(incident.allUnwritableMs).toBeUndefined()
    expect(markdownOf(incident)).toMatch(/big \(offline for all or part of that time: partitions \d+, .* and more\)/)
  })

  it.each([
    [
      'that stay offline are distinguished from those that failed over',
      [2, 3, 4],
      ['In orders, only partition 1 stayed offline.'],
    ],
    ['that all fail over add no event', [2, 3], []],
  ])('%s', (_, killed, expected) => {
    const deps = played((cluster) => cluster.kill(...killed).run(60), { brokers: 6, topics: { orders: 6 } }, 10)
    const incident = onlyOne(deps.incidents())
    const { events, topics } = incident
    const row = 'orders (offline: partition 1 for 58 s, and 2-3 for less time)'
    expect(markdownOf(incident).includes(row)).toBe(expected.length > 0)
    expect(topics[0]?.offline?.ids).toHaveLength(killed.length)
    expect(events.flatMap(({ text }) => /In orders.*?\./.exec(text)?.[0] ?? [])).toEqual(expected)
  })
})
