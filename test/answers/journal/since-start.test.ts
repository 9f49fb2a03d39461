import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Journal } from '../../../src/answers/journal/journal.ts'
import { ChangeLog, lastChanges, type RecentChange } from '../../../src/answers/status/changes.ts'
import { killed, Restarts, stopped } from '../../support/restarts.ts'
import { stateFileOf } from '../../support/state-file.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'

withoutDiskDeadlines()

function watch(store: Restarts): (pattern: RegExp) => readonly RecentChange[] {
  const [journal, log] = [new Journal(), new ChangeLog()]
  store.store.subscribe((after, before) => log.take(journal.entries(before, after), after.at.wall))
  return (pattern) => lastChanges(log.changes, []).filter(({ text }) => pattern.test(text))
}

const brokerDown = /^Broker 1 does not answer/

describe('the last changes', () => {
  it('do not list a healthy cluster as news', () => {
    const store = new Restarts()
    const changes = watch(store)
    store.poll().poll()
    expect(changes(/./).map(({ text }) => text)).toEqual(['The exporter started'])
  })

  it('say that a fault found at the start is older', () => {
    const store = new Restarts()
    const changes = watch(store)
    store.poll(500, killed).poll(500, killed)
    expect(
      changes(/does not answer|unreachable leader/).map(({ text }) => text.includes('before the exporter started')),
    ).toEqual([true, true])
  })

  it('date a crash right after the start', () => {
    const store = new Restarts()
    const changes = watch(store)
    store.poll().poll().poll(500, killed)
    expect(changes(brokerDown).map(({ text }) => text)).toEqual(['Broker 1 does not answer (refused)'])
  })

  it('take the time of an earlier crash from the state file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'since-start-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const path = join(folder, 'state.json')
    const first = new Restarts()
    const file = stateFileOf(first, path)
    await file.load()
    const crashedAt = first.poll().poll().poll(500, killed).now.wall
    first.poll(10_000, stopped)
    await file.close()

    const second = new Restarts().setClock(300_000)
    const changes = watch(second)
    await stateFileOf(second, path).load()
    second.poll(500, stopped).poll(500, stopped)
    expect(changes(brokerDown).map(({ at = '' }) => Math.abs(Date.parse(at) - crashedAt) < 1_000)).toEqual([true])
  })

  it('list a planned stop and a later crash separately', () => {
    const store = new Restarts()
    const changes = watch(store)
    store.poll().poll().turn([1]).poll(500, stopped).poll(10_000, stopped).poll().poll(10_000).poll(10_000)
    store.poll(500, killed)
    expect(changes(brokerDown).map(({ count }) => count)).toEqual([1, 1])
  })
})
