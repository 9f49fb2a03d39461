import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { dataLossSection, saveLossesAtOnce } from '../../../src/outputs/state-file/data-loss.ts'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { outageSection } from '../../../src/outputs/state-file/snapshot.ts'
import { topology } from '../../../testbed/scenes/facts.ts'
import { rf3 } from '../../support/outages.ts'
import { divergedLogs, ReplicatedLog, twoReplicas } from '../../support/replicated-log.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

withoutDiskDeadlines()

function fileOf(store: TestStore, path: string): StateFile {
  const clock = () => store.now
  const sections = [outageSection(store.store, clock), dataLossSection(store.store, clock)]
  return new StateFile(path, sections, { clock, clusterId: () => undefined, warn: () => undefined })
}

/** Replaces the store with that of a restarted exporter. */
async function restart(log: ReplicatedLog, downtimeMs = 20_000, edit = (text: string) => text): Promise<StateFile> {
  const directory = await mkdtemp(join(tmpdir(), 'data-loss-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const path = join(directory, 'state.json')
  await fileOf(log.store, path).tick()
  await writeFile(path, edit(await readFile(path, 'utf8')))
  const next = new TestStore()
  log.store = next.pass(log.store.now.wall - next.now.wall + downtimeMs)
  const file = fileOf(next, path)
  await file.load()
  return file
}

describe('after a restart of the exporter', () => {
  it('predicts the data loss of an election, and detects it', async () => {
    const log = divergedLogs()
    await restart(log)
    expect(log.start(1).poll().electionLosses).toEqual({ 1: 500 })
    expect(log.elect(1).poll().truncated).toBe(500)
  })

  it('detects a loss that happened while the exporter was down', async () => {
    const log = twoReplicas()
    await restart(log, 3_600_000)
    expect(log.kill(2).kill(1).cut(1, 0).start(1).elect(1).write(900).poll().truncated).toBe(100)
  })

  it('repeats a check that had no response', async () => {
    const log = divergedLogs().start(1).elect(1).pollTopology().pollOffsets()
    await restart(log)
    expect(log.poll().truncated).toBe(500)
  })

  it('still reports a loss, and does not count it again', async () => {
    const log = divergedLogs().start(1).poll().elect(1).poll()
    const { truncations, uncleanElections } = log.store.state.history.dataLoss
    await restart(log)
    expect(log.poll().truncated).toBe(0)
    expect(log.store.state.history.dataLoss).toMatchObject({ truncations, uncleanElections })
    expect([truncations.length, uncleanElections.length]).toEqual([1, 1])
  })

  it('does not count a loss again if it was killed before its next regular write', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'data-loss-'))
    onTestFinished(() => rm(directory, { recursive: true }))
    const [log, path] = [divergedLogs(), join(directory, 'state.json')]
    const file = fileOf(log.store, path)
    saveLossesAtOnce(log.store.store, file)
    await file.tick()
    const flush = vi.spyOn(file, 'flush')
    log.start(1).poll()
    expect(flush).not.toHaveBeenCalled()
    expect(log.elect(1).poll().truncated).toBe(500)
    await flush.mock.results[0]?.value
    const next = new TestStore()
    log.store = next.pass(log.store.now.wall - next.now.wall + 20_000)
    await fileOf(next, path).load()
    expect([log.poll().truncated, next.state.history.dataLoss.truncations.length]).toEqual([0, 1])
  })

  it('predicts nothing for a replica that may have caught up meanwhile', async () => {
    const log = twoReplicas().kill(1).poll().write(500).poll()
    await restart(log)
    expect(log.start(1).fetch(1, 400).kill(2).poll().electionLosses).toEqual({})
  })

  it('forgets a topic without an id after a long downtime, because it may have been recreated', async () => {
    const log = Object.assign(new ReplicatedLog(), { topicId: undefined }).write(100).poll()
    await restart(log, 3_600_000)
    expect(log.recreate(undefined).kill(3).poll().truncated).toBe(0)
  })

  it('does not mistake an epoch that compaction has removed for data loss', async () => {
    const log = new ReplicatedLog().write(10).poll().kill(3).poll().elect(2).poll().write(90).poll()
    await restart(log, 7 * 86_400_000)
    log.elect(1).pollTopology()
    const { layout, queries: [query] = [] } = log.store.state.view.epochQueries ?? {}
    if (layout === undefined || query === undefined) throw new Error('no epoch query is pending')
    // The new leader has copied a log without any record of epoch 2.
    log.store.receives('epochs', { layout, ends: [{ kind: 'epoch_end', query, epoch: 0, endOffset: 100 }] })
    expect([query.epoch, log.truncated]).toEqual([2, 0])
  })

  it("does not compare with another cluster's watermarks", async () => {
    const log = twoReplicas()
    await restart(log, 0, (text) => text.replace('"watermarksOf": "the-cluster"', '"watermarksOf": "another"'))
    expect(log.kill(2).cut(1, 0).poll().truncated).toBe(0)
  })

  it('leaves a file with damaged watermarks alone', async () => {
    const file = await restart(twoReplicas(), 0, (text) => text.replace('"highWatermark":[100]', '"highWatermark":[]'))
    expect(file.problem?.cause).toContain('differ in length')
  })
})

it('writes the watermarks of as many topics as a restart can read', () => {
  const store = new TestStore().receives('topology', topology({ topics: { a: [rf3(1)], b: [rf3(1)], c: [rf3(1)] } }))
  const rows = dataLossSection(store.store, () => store.now, 2_000).write()?.parts['watermarks']
  expect([...(rows as Iterable<unknown>)]).toMatchObject([{ name: 'a' }, { name: 'b' }])
})
