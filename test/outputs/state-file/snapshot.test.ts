import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { failoverSection } from '../../../src/outputs/state-file/failovers-section.ts'
import { outageSection } from '../../../src/outputs/state-file/snapshot.ts'
import { factNames } from '../../../src/model/view.ts'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { sessionStateOf } from '../../../src/engine/questions/brokers/presence.ts'
import { dead, ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { all, answering, allDown, onlyAnswering, rf3, running, statusIn, stepsIn } from '../../support/outages.ts'
import { healthy, leaderless, scenes, totalOutage } from '../../../testbed/scenes/scenes.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

withoutDiskDeadlines()

let directory = ''
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'state-'))))
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const path = (): string => join(directory, 'state.json')

function fileOf(store: TestStore, warnings: string[] = [], at = path()): StateFile {
  const clock = () => store.now
  return new StateFile(at, [outageSection(store.store, clock), failoverSection(store.store)], {
    clock,
    clusterId: () => store.state.view.topology?.value.clusterId,
    warn: (message, { problem }) => warnings.push(`${message}: ${problem}`),
  })
}

/** Saves the state, and loads it into a new store `downtimeMs` later. */
async function restarted(before: TestStore, downtimeMs = 5_000, warnings: string[] = []): Promise<TestStore> {
  await fileOf(before).close()
  const store = new TestStore().pass(before.now.mono - new TestStore().now.mono + downtimeMs)
  await fileOf(store, warnings).load()
  return store
}

const stepsOf = ({ state }: TestStore) => adviceOf(nextSteps(state), state)
const conditionsOf = ({ state }: TestStore) =>
  state.conditions.flatMap(({ condition: trouble, broker, holds, heldSince = 0, isOverdue }) =>
    holds === true ? [{ trouble, broker, isOverdue, forS: Math.round((state.at.mono - heldSince) / 1_000) }] : [],
  )

/** Feeds the last facts of the old process to the new one, starting with liveness. */
function replayFacts(before: TestStore, after: TestStore): TestStore {
  const { view, history } = before.state
  after.receives('liveness', history.liveness)
  for (const name of factNames) if (name !== 'liveness' && view[name]) after.receives(name, view[name].value)
  return after
}

describe('after a restart', () => {
  it('an ongoing failover keeps its record, and is not counted again', async () => {
    const before = healthy()
      .receives('liveness', liveness({ 1: up(), 2: up(), 3: down('refused') }))
      .tick(1_000)
    const [record] = before.state.failovers.records
    expect(record?.members).toMatchObject([{ id: '3', isFoundLost: false }])
    const after = replayFacts(before, await restarted(before))
    expect(after.state.failovers.records).toMatchObject([{ from: record?.from, members: [{ id: '3', losses: 1 }] }])
  })

  it.each(['b-leaderless', 'total-outage', 'quorum-lost', 'kraft-quorum-lost', 'kraft-total-outage'] as const)(
    'in the scene %s the advice is the same, and every condition keeps its duration',
    async (scene) => {
      const before = scenes[scene]()
      const after = replayFacts(before, await restarted(before))
      expect(stepsOf(after)).toBe(stepsOf(before))
      expect(conditionsOf(after)).toEqual(
        conditionsOf(before).map(
          (condition) =>
            expect.objectContaining({
              trouble: condition.trouble,
              broker: condition.broker,
              forS: condition.forS + 5,
            }) as unknown,
        ),
      )
    },
  )

  it('advice and durations also survive a second restart during the same outage', async () => {
    const before = scenes['kraft-total-outage']()
    const after = replayFacts(before, await restarted(replayFacts(before, await restarted(before))))
    expect(stepsOf(after)).toBe(stepsOf(before))
    expect(conditionsOf(after).map(({ forS }) => forS)).toEqual(conditionsOf(before).map(({ forS }) => forS + 10))
  })

  it('partitions under min ISR are critical before any config is read again', async () => {
    const t = [rf3(1, [1])]
    const after = onlyAnswering(await restarted(onlyAnswering(running(t, { minIsr: 2 }), [1], t)), [1], t)
    expect(statusIn(after)).toMatchObject({
      level: 'critical',
      summary: expect.stringMatching(/t-0.*under min ISR/) as string,
    })
  })

  it('partitions under min ISR are critical with the file of a release that did not save min ISR', async () => {
    const t = [rf3(1, [1])]
    const before = onlyAnswering(running(t, { minIsr: 2 }), [1], t)
    await fileOf(before).close()
    writeFileSync(path(), readFileSync(path(), 'utf8').replace('"minIsr":2,', ''))
    const after = new TestStore().pass(10_000)
    await fileOf(after).load()
    expect(statusIn(onlyAnswering(after, [1], t))).toMatchObject({
      level: 'critical',
      summary: expect.stringContaining('min ISR was not met at the last check') as string,
    })
  })

  it('a healthy cluster is OK, and its margin does not rely on the saved min ISR', async () => {
    const after = onlyAnswering(await restarted(running([rf3(1)])), all, [rf3(1)])
    after.receives('reassignments', { access: 'granted', partitions: [] })
    expect(statusIn(after)).toMatchObject({
      level: 'ok',
      summary: expect.stringContaining('if min.insync.replicas allows it') as string,
    })
    expect(statusIn(after.receives('configs', configs({ t: 1 }))).summary).toBe('Serving. Tolerates 2 broker failures.')
  })

  it('an under-replicated cluster is not reported as serving based on the saved min ISR', async () => {
    const t = [rf3(1, [1, 2])]
    const after = onlyAnswering(await restarted(running(t)), all, t)
    after.receives('reassignments', { access: 'granted', partitions: [] })
    expect(statusIn(after).level).toBe('unknown')
    expect(statusIn(after.receives('configs', configs({ t: 1 }))).level).toBe('warning')
  })

  it('a min ISR that was raised above the replication factor stays critical', async () => {
    const settings = (minInsyncReplicas: number) => {
      const topic = { minInsyncReplicas, minReplicationFactor: 3, uncleanElection: false, observedAt: Infinity }
      const broker = { values: new Map<string, string>(), isStrict: true, observedAt: Infinity }
      return configs({}, { topics: new Map([['t', topic]]), brokers: new Map(all.map((id) => [id, broker])) })
    }
    const before = running([rf3(1)])
      .receives('configs', settings(2))
      .receives('configs', settings(4))
    const after = onlyAnswering(await restarted(before), all, [rf3(1)])
    const { level, summary } = statusIn(after)
    expect(level).toBe('critical')
    expect(summary).toContain('min.insync.replicas went from 2 to 4')
    expect(statusIn(after.receives('configs', settings(4))).summary).toBe(summary)
    expect(after.receives('configs', settings(2)).state.judgement.minIsrRaised.size).toBe(0)
  })

  it('an outage stays critical until the brokers have reported their partitions', async () => {
    const after = await restarted(allDown(running([rf3(1)])))
    const levels = [statusIn(after).level, statusIn(after.receives('liveness', answering([]))).level]
    levels.push(statusIn(after.pass(60_000).receives('liveness', answering([1]))).level)
    expect(levels).toEqual(['critical', 'critical', 'critical'])
  })

  it('the start order knows which topics allow unclean elections, and how old its ISRs are', async () => {
    const after = allDown(await restarted(running([rf3(1, [1, 2])], { unclean: true }), 30_000))
    expect(stepsIn(after)).toEqual(['start 1|2 (newest_records)', 'wait 3 (unclean_election)'])
    expect(stepsOf(after)).toContain('ISRs as of 12:00:00 UTC')
  })

  it('a nearly full disk of a broker that is down stays in the advice', async () => {
    const dir = { path: '/data', isOnline: true, sizeBytes: 0, totalBytes: 2 ** 27, usableBytes: 2 ** 22 }
    const t = [rf3(1, [1, 2])]
    const before = onlyAnswering(running(t).receives('disks', { brokers: new Map([[3, [dir]]]) }), [1, 2], t)
    expect(stepsOf(onlyAnswering(await restarted(before), [1, 2], t))).toContain('whose disk had 4 MiB left')
  })

  it('the known brokers are restored, but there is no verdict before the first probe', async () => {
    const after = await restarted(totalOutage())
    expect(stepsOf(after)).toBe('')
    expect([...after.state.view.knownBrokers.keys()]).toEqual([1, 2, 3])
    expect(after.state.judgement).toMatchObject({ reachable: undefined, health: undefined })
  })

  it('the restored topology is available to the topology source, but is not a current fact', async () => {
    const after = (await restarted(totalOutage())).receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
    const { topology: shown, lastTopology } = after.state.view
    expect(shown).toBeUndefined()
    expect(lastTopology?.partitions.layout.topics.map(({ name }) => name)).toEqual([
      '__consumer_offsets',
      'orders',
      'pay.ments',
    ])
  })

  it.each([
    ['before any broker has responded', false],
    ['after another broker has reported a topology', true],
  ])(
    'a broker that registers again %s is starting, and a broker with only its old session is not',
    async (_, isServed) => {
      const after = await restarted(totalOutage())
      const pollSessions = (sessions: Readonly<Record<string, number>>): void => {
        const { now } = after
        const listed = Object.entries(sessions).map(([id, broker]) => {
          return [id, { expiresAt: now.wall + 17_000, broker }] as const
        })
        const dump = { at: now, server: 'zk1:2181', epoch: 5, errorMs: 300, sessions: new Map(listed) }
        const timeouts = new Map(listed.map(([id]) => [id, 18_000]))
        after.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
        after.receives('zookeeper', ensemble(leads(2), follows(), follows()))
        after.receives('sessions', { servers: new Map(), timeouts, dump })
      }
      pollSessions({ '0x1': 1 })
      after.pass(3_000)
      pollSessions({ '0x1': 1, '0x2': 2 })
      if (isServed) {
        after.receives('liveness', liveness({ 1: down(), 2: down(), 3: up({}, after.now.mono) }))
        after.receives('topology', topology({ topics: { t: [{ leader: 3, replicas: [3, 2, 1] }] } }))
      }
      expect([1, 2].map((id) => sessionStateOf(after.state, id).hasNewProcess)).toEqual([undefined, true])
    },
  )

  it('the restored topology does not make partitions look healthy when their brokers respond', async () => {
    const after = (await restarted(healthy())).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    expect(after.state.judgement).toMatchObject({ health: undefined, leaderless: undefined, margins: undefined })
    expect(after.state.view.topology).toBeUndefined()
  })

  it.each([
    ['back', -7_200_000, 5],
    ['forward', 1_200_000, 1_205],
  ])('a clock that was set %s by %i ms makes no duration negative, or longer than the jump', async (_, byMs, forS) => {
    const before = totalOutage()
    await fileOf(before).close()
    const after = new TestStore().pass(before.now.mono - new TestStore().now.mono + 5_000).setClock(byMs)
    await fileOf(after).load()
    const [unreachable] = conditionsOf(replayFacts(before, after)).filter(
      ({ trouble }) => trouble === 'cluster_unreachable',
    )
    const [earlier] = conditionsOf(before).filter(({ trouble }) => trouble === 'cluster_unreachable')
    expect((unreachable?.forS ?? 0) - (earlier?.forS ?? 0)).toBe(byMs < 0 ? 0 : forS)
  })

  it('a failover does not end just because the brokers are not known yet', async () => {
    const silent = liveness({ 1: up(), 2: up(), 3: down('refused') })
    const before = healthy().receives('liveness', silent).tick(1_000)
    const after = (await restarted(before, 7_200_000)).receives('liveness', silent).tick(1_000)
    expect(after.state.failovers.records).toMatchObject([{ until: undefined, members: [{ id: '3' }] }])
  })

  it('a failover is dropped if its server is no longer watched', async () => {
    const before = healthy()
    for (const last of [follows(), dead()]) before.receives('zookeeper', ensemble(leads(), follows(), last)).tick(1_000)
    expect(before.state.failovers.records).toHaveLength(1)
    expect((await restarted(before)).state.failovers.records).toEqual([])
  })

  it('after 15 minutes the saved ISRs are discarded if brokers were still running', async () => {
    const silence = liveness({ 1: down(), 2: down(), 3: down() })
    const adviceAfter = async (scene: TestStore, ms: number) =>
      stepsOf((await restarted(scene, ms)).receives('liveness', silence))
    expect(await adviceAfter(leaderless(), 5_000)).toMatch(/^Wait 20 s .* then start broker 1 or 2 first\./)
    expect(await adviceAfter(leaderless(), 900_000)).toBe('')
    expect(await adviceAfter(totalOutage(), 900_000)).toMatch(/^Start broker 1 or 2 first\./)
  })

  it('after more than an hour the whole snapshot is discarded, without a warning', async () => {
    const warnings: string[] = []
    const before = totalOutage()
    const after = replayFacts(before, await restarted(before, 3_600_001, warnings))
    expect([...after.state.judgement.brokers]).toEqual([])
    expect(warnings).toEqual([])
  })

  // These files were recorded in total outages of real clusters. Every later release must be able to read them.
  const recorded = new URL('../../fixtures/state-1/', import.meta.url)
  const outages: Readonly<Record<string, readonly [advice: string, partitions: number, failovers: number]>> = {
    'kraft-4.4.0.json': ['Start brokers 1, 2 and 3 at the same time', 12, 0],
    'zookeeper-2.6.0.json': ['then start broker 3 first', 6, 3],
  }
  it.each(readdirSync(recorded))('loads %s, which an earlier release wrote', async (name) => {
    const text = readFileSync(new URL(name, recorded), 'utf8')
    const { writtenAt } = JSON.parse(text) as { writtenAt: number }
    writeFileSync(path(), text)
    const after = new TestStore()
    after.setClock(writtenAt + 1_000 - after.now.wall)
    const warnings: string[] = []
    await fileOf(after, warnings).load()
    const lastAddresses = [...after.state.view.knownBrokers.values()].flatMap(({ lastAddress: home }) => home ?? [])
    after.receives('liveness', liveness(Object.fromEntries(lastAddresses.map((home) => [home, down()]))))
    expect(warnings).toEqual([])
    const [advice, partitions, failovers] = outages[name] ?? []
    expect(stepsOf(after)).toContain(advice)
    expect(after.state.judgement.health).toMatchObject({ unreachableLeader: partitions })
    expect(after.state.failovers.records.filter(({ members }) => members[0]?.isFoundLost === false)).toHaveLength(
      failovers ?? -1,
    )
    expect(conditionsOf(after).find(({ broker }) => broker === '1')?.forS).toBeGreaterThan(50)
  })
})

describe('the file', () => {
  const leftAlone = 'the state file cannot be used: it is left unchanged, and no state is saved'

  it.each([
    ['cut', (text: string) => text.slice(0, text.length / 2), 'it is cut or damaged'],
    ['empty', () => ' ', 'it is cut or damaged'],
    [
      'of a newer release',
      (text: string) => text.replace('"version": 1', '"version": 2'),
      'it has version 2, and this exporter reads version 1',
    ],
    ["another program's", () => '{"name": "x"}', 'it is not a state file'],
    ['damaged', (text: string) => text.replace('"brokers":[', '"brokers":[7,'), 'it is damaged: brokers 0 '],
  ])('that is %s is reported, left unchanged, and not used', async (_, change, problem) => {
    const before = totalOutage()
    await fileOf(before).close()
    const text = change(readFileSync(path(), 'utf8'))
    writeFileSync(path(), text)
    const warnings: string[] = []
    const after = new TestStore()
    const file = fileOf(after, warnings)
    await file.load()
    replayFacts(before, after).tick(10_000)
    await file.tick()
    await file.close()
    expect(warnings).toEqual([expect.stringContaining(`${leftAlone}: ${problem}`)])
    expect(file.isKept).toBe(false)
    expect(readFileSync(path(), 'utf8')).toBe(text)
    expect(after.state.view.knownBrokers.size).toBe(0)
  })

  it('of another cluster is left alone as soon as a broker reports the cluster id', async () => {
    await fileOf(leaderless()).close()
    const text = readFileSync(path(), 'utf8')
    const warnings: string[] = []
    const after = new TestStore()
    const file = fileOf(after, warnings)
    await file.load()
    expect(after.state.failovers.records).not.toEqual([])
    const view = { clusterId: 'made-anew' }
    after.receives('liveness', liveness({ 1: up(view), 2: up(view), 3: up(view) }))
    after.receives('topology', topology({ clusterId: 'made-anew', topics: { t: [{ leader: 1, replicas: [1] }] } }))
    await file.tick()
    await file.close()
    expect(warnings).toEqual([expect.stringContaining('but this is cluster made-anew')])
    expect(readFileSync(path(), 'utf8')).toBe(text)
    expect(after.state.failovers.records).toEqual([])
    expect(after.state.judgement).toMatchObject({ health: { leaderless: 0, unreachableLeader: 0 } })
    expect(conditionsOf(after)).toEqual([])
  })

  it('that cannot be written is logged once, and written as soon as possible', async () => {
    const warnings: string[] = []
    const store = leaderless()
    const nested = join(directory, 'volume', 'state.json')
    const file = fileOf(store, warnings, nested)
    await file.load()
    await file.close()
    await file.close()
    expect(warnings).toEqual([expect.stringContaining('ENOENT')])
    expect(file.isKept).toBe(false)
    mkdirSync(join(directory, 'volume'))
    await file.close()
    expect(file.isKept).toBe(true)
    expect(readdirSync(join(directory, 'volume'))).toEqual(['state.json'])
  })

  it('is written after a change, but at most every two seconds', async () => {
    const store = leaderless()
    const file = fileOf(store)
    const written = async (): Promise<number> => {
      await file.tick()
      return (JSON.parse(readFileSync(path(), 'utf8')) as { writtenAt: number }).writtenAt
    }
    const first = await written()
    store.tick(10_000)
    expect(await written()).toBe(first)
    store.receives('liveness', liveness({ 1: down(), 2: up(), 3: down() }))
    const second = await written()
    expect(second).toBe(first + 10_000)
    store.pass(1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: down() }))
    expect(await written()).toBe(second)
    store.tick(1_000)
    expect(await written()).toBe(second + 2_000)
  })
})
