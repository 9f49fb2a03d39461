import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { heldServers } from '../../../src/model/records/turns.ts'
import { availabilitySection } from '../../../src/outputs/state-file/availability-section.ts'
import { dataLossSection } from '../../../src/outputs/state-file/data-loss.ts'
import { failoverSection } from '../../../src/outputs/state-file/failovers-section.ts'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import { incidentSection } from '../../../src/outputs/state-file/incidents-section.ts'
import { outageSection } from '../../../src/outputs/state-file/snapshot.ts'
import { turnSection } from '../../../src/outputs/state-file/turns-section.ts'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import { down, liveness } from '../../../testbed/scenes/facts.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { kafkaSources, TestStore } from '../../../testbed/scenes/state.ts'

withoutDiskDeadlines()

const directory = mkdtempSync(join(tmpdir(), 'kept-'))
afterAll(() => rmSync(directory, { recursive: true }))

interface Saved extends Record<string, unknown> {
  readonly writtenAt: number
  readonly topics: readonly object[]
  readonly failovers: { readonly records: readonly object[] }
  readonly incidents?: readonly { readonly id: string; readonly from: number; readonly losses: readonly object[] }[]
  readonly turns?: readonly { readonly servers: readonly object[] }[]
}

/**
 * Each release wrote its file after broker 1 had crashed and returned, and while broker 2 was down. 1.8.0 watched the
 * fake Kafka, and the others Kafka 4.4.0.
 */
const released = new URL('../../fixtures/state-of-releases/', import.meta.url)
const read = (path: string | URL): Saved => JSON.parse(readFileSync(path, 'utf8')) as Saved
const base = read(new URL('1.0.0-first.json', released))

async function opened(saved: Saved, { maxKeptBytes, clusterId }: { maxKeptBytes?: number; clusterId?: string } = {}) {
  const path = join(mkdtempSync(join(directory, 'test-')), 'state.json')
  writeFileSync(path, JSON.stringify(saved))
  const test = new TestStore({ sources: [...kafkaSources, 'quorum'] })
  const { store } = test.setClock(saved.writtenAt + 1_000 - test.now.wall)
  const { recorder } = new IncidentLog(store)
  const clock = () => test.now
  const warnings: string[] = []
  const sections = [
    outageSection(store, clock),
    failoverSection(store),
    incidentSection(recorder, store),
    availabilitySection(recorder.availability),
    dataLossSection(store, clock),
    turnSection(store, clock),
  ]
  const warn = (message: string): void => void warnings.push(message)
  const file = new StateFile(path, sections, { clock, clusterId: () => clusterId, warn, maxKeptBytes })
  onTestFinished(() => file.close())
  await file.load()
  const rewrite = async (): Promise<Saved> => {
    test.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
    await file.close()
    return read(path)
  }
  return { file, store, recorder, warnings, rewrite }
}

const rewritten = async (saved: Saved): Promise<Saved> => (await opened(saved)).rewrite()

it.each(readdirSync(released))('opens the file %s whole', async (name) => {
  const saved = read(new URL(name, released))
  const { store, recorder, warnings, rewrite } = await opened(saved)
  expect(warnings).toEqual([])
  const resumed = saved.failovers.records.map((record) => ('until' in record ? record : { ...record, hasGap: true }))
  expect(store.state.failovers.records).toEqual(
    resumed.map((record) => ({ ...record, unrecordedCost: Reflect.get(record, 'cost') as unknown })),
  )
  expect(store.state.turns).toHaveLength(saved.turns?.length ?? 0)
  expect(recorder.finished.map(({ losses }) => losses[0])).toMatchObject([{ id: '1', cause: 'crash' }])
  expect(recorder.isOpen).toBe('incidentProgress' in saved)
  expect(await rewrite()).toMatchObject({ topics: { length: saved.topics.length }, incidents: saved.incidents ?? [{}] })
})

it('logs no warning for a file that it wrote itself', async () => {
  expect((await opened(await rewritten(base))).warnings).toEqual([])
})

describe('after a rollback, the file keeps', () => {
  it('unknown parts and their date, over several restarts', async () => {
    const later = { list: [{ a: 1 }, null], table: { b: ['ü'] }, text: 'c', nothing: null }
    expect(await rewritten(await rewritten({ ...base, ...later }))).toMatchObject({
      ...later,
      writtenAt: base.writtenAt + 2_000,
      keptSince: { list: base.writtenAt },
    })
  })

  it('unknown fields of an incident, and an incident with an unknown cause', async () => {
    const incidents = (base.incidents ?? []).flatMap((known) => [
      { ...known, ticket: 7, losses: known.losses.map((loss) => ({ ...loss, rack: 'a' })) },
      { ...known, id: '1', from: known.from + 1, losses: known.losses.map((loss) => ({ ...loss, cause: 'evicted' })) },
    ])
    const { recorder, rewrite } = await opened(await rewritten({ ...base, incidents }))
    expect(recorder.finished).toHaveLength(1)
    expect(await rewrite()).toMatchObject({ incidents })
  })

  it('a finished failover with an unknown exit cause, which no output gets to see', async () => {
    const text = JSON.stringify(base)
      .replaceAll('"cause":"crash"', '$&,"reason":"overheated"')
      .replace('"isDown":true', '$&,"ending":{"cause":"overheated","at":1,"detail":""}')
    const saved = JSON.parse(text) as Saved
    const { store, rewrite } = await opened(saved)
    expect((await rewrite()).failovers.records).toContainEqual(saved.failovers.records[0])
    expect(() => failoversOf(store.state.failovers.records, store.state)).not.toThrow()
    expect(store.state.history.exitCauses.size).toBe(0)
  })

  it('a turn in an unknown phase, which still blocks', async () => {
    const turns = (base.turns ?? []).map((turn) => {
      return { ...turn, ticket: 7, servers: turn.servers.map((server) => ({ ...server, phase: 'draining' })) }
    })
    const { store, rewrite } = await opened({ ...base, turns })
    expect([...heldServers(store.state.turns).brokers]).toEqual([2])
    expect(await rewrite()).toMatchObject({ turns: [{ ticket: 7 }] })
  })

  it('a part in another format, under another name', async () => {
    const availability = { format: 2 }
    expect(await rewritten(await rewritten({ ...base, availability }))).toMatchObject({
      'unread:availability': availability,
    })
  })

  it('everything, if it belongs to another cluster', async () => {
    const saved = { ...base, later: 1 }
    expect(await (await opened(saved, { clusterId: 'another' })).rewrite()).toEqual(saved)
  })

  it("everything, if the fleet's unknown parts exceed their shared limit", async () => {
    // The limit applies to the whole process, so these sizes must be far larger than what other test files still hold.
    const saved = { ...base, later: 'x'.repeat(1_000_000) }
    const limit = { maxKeptBytes: 3_000_000 }
    const [first, second] = [await opened(saved, limit), await opened(saved, limit)]
    expect([first.file.isKept, second.file.isKept, second.store.state.turns.length]).toEqual([true, false, 1])
    expect(await second.rewrite()).toEqual(saved)
    await first.file.close()
    expect((await opened(saved, limit)).file.isKept).toBe(true)
  })
})
