/**
 * The keys of the state file are promised to users. Some objects reach the file as they are, so renaming a field
 * elsewhere in the code can rename a key. The snapshot may gain lines, but must never lose or change one.
 */
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { turnSection } from '../../../src/outputs/state-file/turns-section.ts'
import { down, liveness, textOf } from '../../../testbed/scenes/facts.ts'
import { divergedLogs } from '../../support/replicated-log.ts'
import { Restarts } from '../../support/restarts.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { stateFileOf } from '../../support/state-file.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

withoutDiskDeadlines()

const directory = mkdtempSync(join(tmpdir(), 'state-keys-'))
afterAll(() => rmSync(directory, { recursive: true }))
const path = join(directory, 'state.json')

function keyPaths(value: unknown, prefix = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => keyPaths(item, `${prefix}[]`))
  if (typeof value !== 'object' || value === null) return [prefix]
  return Object.entries(value).flatMap(([key, member]) => keyPaths(member, `${prefix}.${key}`))
}

const keysInFile = (): readonly string[] => [...new Set(keyPaths(JSON.parse(readFileSync(path, 'utf8'))))].sort()

it('writes the keys that earlier releases wrote', async () => {
  const names = ['b-leaderless', 'total-outage', 'quorum-lost', 'kraft-quorum-lost', 'kraft-total-outage'] as const
  const withDataLoss = divergedLogs().start(1).poll().elect(1).poll().store
  const keys = new Set<string>()
  for (const store of [...names.map((name) => scenes[name]()), withDataLoss]) {
    await stateFileOf(store, path).close()
    for (const key of keysInFile()) keys.add(key)
  }
  await expect(`${[...keys].sort().join('\n')}\n`).toMatchFileSnapshot('__snapshots__/file-keys.txt')
})

const recorded = new URL('../../fixtures/state-1/', import.meta.url)

/** These keys are written again only after a poll of the real liveness or ZooKeeper source. */
const writtenAfterPoll = /^\.outage\.(brokers\[\]\.home|zookeeper\.)/

it.each(readdirSync(recorded))('loses no key of %s when it loads the file and writes it again', async (name) => {
  const text = readFileSync(new URL(name, recorded), 'utf8')
  const saved = JSON.parse(text) as { writtenAt: number; outage: { brokers: { address: string }[] } }
  writeFileSync(path, text)
  const keysBefore = keysInFile()
  const store = new TestStore()
  store.setClock(saved.writtenAt + 1_000 - store.now.wall)
  const file = stateFileOf(store, path)
  await file.load()
  store.receives('liveness', liveness(Object.fromEntries(saved.outage.brokers.map(({ address }) => [address, down()]))))
  await file.close()
  const keysAfter = keysInFile()
  expect(keysBefore.filter((key) => !keysAfter.includes(key) && !writtenAfterPoll.test(key))).toEqual([])
})

const savedFile = (): unknown => JSON.parse(readFileSync(path, 'utf8'))

it("reads and writes a broker's last address, exit cause and log directories under their keys", async () => {
  const store = new TestStore()
  const writtenAt = store.now.wall
  const broker = {
    id: 1,
    address: textOf(1),
    home: 'bootstrap.test:9092',
    isListed: true,
    isDown: true,
    ending: { cause: 'port_taken', at: writtenAt, detail: '9092' },
    logDirs: [{ path: '/data', isOnline: true, totalBytes: 2 ** 27, usableBytes: 2 ** 22 }],
  }
  const outage = { troubles: [], brokers: [broker] }
  writeFileSync(path, JSON.stringify({ version: 1, writtenAt, outage, topics: [] }))
  const file = stateFileOf(store, path)
  await file.load()
  expect(store.state.view.knownBrokers.get(1)?.lastAddress).toBe(broker.home)
  store.receives('liveness', { ...liveness({ 1: down() }), lastAddresses: new Map([[1, broker.home]]) })
  rmSync(path)
  await file.close()
  expect(savedFile()).toMatchObject({ outage: { brokers: [broker] } })
})

it('reads and writes a turn under its keys', async () => {
  const cluster = new Restarts()
  const clock = () => cluster.now
  const writtenAt = cluster.now.wall
  const led = [{ topic: 'orders', partition: 0, leaderEpoch: 3 }]
  const turn = {
    servers: [{ kind: 'broker', id: '1', phase: 'down', exit: 'clean', hasStopped: true, led }],
    holder: 'ops@admin-1',
    reason: 'kernel',
    takenAt: writtenAt - 1_000,
    until: writtenAt + 60_000,
    isForced: false,
  }
  writeFileSync(path, JSON.stringify({ version: 1, writtenAt, turns: [turn] }))
  const deps = { clock, clusterId: () => undefined, warn: () => undefined }
  const file = new StateFile(path, [turnSection(cluster.store, clock)], deps)
  await file.load()
  rmSync(path)
  await file.close()
  expect(savedFile()).toEqual({ version: 1, writtenAt, turns: [turn] })
})
