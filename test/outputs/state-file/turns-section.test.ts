import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { heldServers } from '../../../src/model/records/turns.ts'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { turnSection } from '../../../src/outputs/state-file/turns-section.ts'
import { turnsOf } from '../../../src/answers/status/turns.ts'
import { Restarts, running, stopped } from '../../support/restarts.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'

withoutDiskDeadlines()

const directory = mkdtempSync(join(tmpdir(), 'turns-'))
afterAll(() => rmSync(directory, { recursive: true }))
const newPath = (): string => join(mkdtempSync(join(directory, 'test-')), 'state.json')
const longMs = 60_000

function fileOf(cluster: Restarts, path: string, clusterId = 'the-cluster'): StateFile {
  const clock = () => cluster.now
  return new StateFile(path, [turnSection(cluster.store, clock)], {
    clock,
    clusterId: () => clusterId,
    warn: () => undefined,
  })
}

/** Saves the turns, and loads them into a new exporter `downtimeMs` later. */
async function restarted(first: Restarts, downtimeMs = 30_000): Promise<Restarts> {
  const path = newPath()
  await fileOf(first, path).flush(longMs)
  const next = new Restarts()
  next.setClock(first.now.wall - next.now.wall + downtimeMs)
  await fileOf(next, path).load()
  return next
}

const held = (cluster: Restarts): readonly number[] => [...heldServers(cluster.state.turns).brokers]

describe('a turn after a restart of the exporter', () => {
  it('is held immediately, with its holder, reason and expiry', async () => {
    const first = running()
    await first.requests().take('broker=1&reason=kernel&turn=10m&force=true')
    const next = await restarted(first)
    const [{ holder, reason, until, takenAt, isForced } = {}] = turnsOf(first.state)
    expect(turnsOf(next.state)).toMatchObject([{ holder, reason, until, takenAt, isForced, isHeld: true }])
    expect(held(next.poll().poll())).toEqual([1])
  })

  it('is gone if it expired during the downtime', async () => {
    expect((await restarted(running().turn([1]), 300_000)).state.turns).toEqual([])
  })

  it('is not prolonged by a clock that was set back', async () => {
    expect(held((await restarted(running().turn([1]), -86_400_000)).poll(300_000))).toEqual([])
  })

  it('is still maintenance, and ends when the broker is back', async () => {
    const next = await restarted(running().turn([1]).poll(500, stopped))
    expect(next.poll(500, stopped).maintenance).toEqual([1])
    expect(held(next.poll(5_000))).toEqual([])
  })

  it('is not maintenance if the exporter did not see the stop', async () => {
    const next = (await restarted(running().turn([1]))).poll(500, stopped)
    expect([next.phases, next.maintenance]).toEqual([['down'], []])
  })

  it.each([
    ['was restarted, and has not regained its leadership', { following: [1], epoch: 1 }, []],
    ['was restarted, and leads again', { epoch: 2 }, []],
    ['has led all the time, while another broker left an ISR', { epoch: 1 }, [1]],
    [
      'was only demoted, before its stop',
      {
        replicas: [
          [2, 3, 1],
          [2, 3, 1],
          [3, 2, 1],
        ],
        epoch: 1,
      },
      [1],
    ],
  ])('of a broker that %s', async (_, look, expected) => {
    expect(held((await restarted(running().turn([1]))).poll(500, look).poll(500, look))).toEqual(expected)
  })
})

describe('the state file', () => {
  it('contains each of several concurrent turns when its flush resolves', async () => {
    const [cluster, path] = [running(), newPath()]
    const file = fileOf(cluster, path)
    const take = async (holder: string): Promise<boolean> => {
      cluster.turn([1], { holder })
      await file.flush(longMs)
      return readFileSync(path, 'utf8').includes(`"${holder}"`)
    }
    expect(await Promise.all(['a', 'b', 'c'].map(take))).toEqual([true, true, true])
  })

  it.each([
    ['without turns', '', true],
    ['with a damaged turn', ',"turns":[{"servers":[],"holder":"a","takenAt":1e99,"until":1,"isForced":false}]', false],
  ])('%s restores no turn', async (_, part, isKept) => {
    const [cluster, path] = [new Restarts(), newPath()]
    writeFileSync(path, `{"version":1,"writtenAt":${cluster.now.wall}${part}}`)
    const file = fileOf(cluster, path)
    await file.load()
    expect([file.isKept, cluster.state.turns]).toEqual([isKept, []])
  })

  it('of another cluster is discarded, and only the turns taken in this process remain', async () => {
    const path = newPath()
    await fileOf(running().turn([1]), path, 'another').flush(longMs)
    const cluster = running()
    const file = fileOf(cluster, path)
    await file.load()
    expect(held(cluster.turn([2]))).toEqual([1, 2])
    await file.tick()
    expect(held(cluster)).toEqual([2])
  })
})
