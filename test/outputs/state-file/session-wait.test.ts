/** The wait for a killed broker's ZooKeeper session, after a restart of the exporter in a total outage. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import { ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { all, answering, rf3, running, statusIn } from '../../support/outages.ts'
import { stateFileOf } from '../../support/state-file.ts'

const killed = answering([])
const paused = liveness({ 1: down('hung'), 2: down('hung'), 3: down('hung') })

function watch(store: TestStore, probes: Liveness, seconds: number): TestStore {
  for (let second = 0; second < seconds; second++) store.pass(1_000).receives('liveness', probes)
  return store
}

/** The exporter sees `probes` for `seconds`, is away for `awayMs`, and then finds all brokers killed for 12 s. */
async function restartedAfter(probes: Liveness, seconds: number, awayMs = 5_000): Promise<TestStore> {
  const folder = mkdtempSync(join(tmpdir(), 'session-wait-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const first = watch(running([rf3(1)]), probes, seconds)
  const file = stateFileOf(first, join(folder, 'state.json'))
  await file.load()
  await file.close()
  const second = new TestStore()
  second.setClock(first.now.wall + awayMs - second.now.wall)
  await stateFileOf(second, join(folder, 'state.json')).load()
  return watch(second, killed, 12)
}

function waitIn(store: TestStore): number | undefined {
  const [first] = statusIn(store).nextSteps
  expect(first?.action).toBe('start')
  return first?.notBeforeSeconds
}

// The session ends at most 25 s after the last response: the timeout of 18 s, and ZooKeeper's delay.
it.each([
  ['killed 53 s ago, so their sessions have expired', killed, 36, undefined],
  ['killed 19 s ago, so the countdown goes on', killed, 2, 6],
  ['running until the exporter stopped, and may have died just before its start', answering(all), 36, 13],
  ['paused until the exporter stopped, and may have resumed since', paused, 36, 13],
])('the brokers were %s', async (_, probes, seconds, wait) => {
  expect(waitIn(await restartedAfter(probes, seconds))).toBe(wait)
})

it.each([11_000, 600_000])('waits after an absence of %i ms, in which a server may have run again', async (awayMs) => {
  expect(waitIn(await restartedAfter(killed, 36, awayMs))).toBe(13)
})

it('waits if a watched ZooKeeper hides its sessions, because an election may have renewed them', async () => {
  const store = await restartedAfter(killed, 36)
  expect(waitIn(store.receives('zookeeper', ensemble(follows(6), follows(6), leads(undefined, 6))))).toBe(25)
})

it('calls the wait unusually long once the new process has watched elections renew it for minutes', async () => {
  const store = await restartedAfter(killed, 36, 600_000)
  for (let epoch = 6; epoch < 20; epoch++)
    watch(store, killed, 10).receives('zookeeper', ensemble(follows(epoch), follows(epoch), leads(undefined, epoch)))
  expect(statusIn(store).nextSteps[0]?.reason).toBe('wait_overdue')
})
