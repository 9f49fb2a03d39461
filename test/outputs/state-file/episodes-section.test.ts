import { expect, it } from 'vitest'
import { crashLoopOf, episodesOf } from '../../../src/engine/questions/servers/unstable.ts'
import { episodeSection } from '../../../src/outputs/state-file/episodes-section.ts'
import { failoverSection } from '../../../src/outputs/state-file/failovers-section.ts'
import { KeptParts } from '../../../src/outputs/state-file/kept-parts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const broker = { kind: 'broker', id: '2' } as const

it('opens a crash loop that 1.8.0 saved, and writes it again unchanged', () => {
  const { store, now } = new TestStore()
  const at = (secondsAgo: number): number => now.wall - secondsAgo * 1_000
  const run = { broker: 2, failures: 7, disprovable: 2, firstAt: at(900), lastAt: at(90), upSince: at(60) }
  const section = failoverSection(store)
  section.read({ failovers: { records: [], served: [], runs: [run] } }, at(5))
  expect(crashLoopOf(store.state, 2)).toEqual(run)
  expect(section.write()?.parts['failovers']).toEqual({ records: [], served: [], runs: [run] })
  section.read({}, 0)
  expect(crashLoopOf(store.state, 2)).toBeUndefined()
})

it('restores no episode into the future after the clock was set back', () => {
  const { store, now } = new TestStore()
  const writtenAt = now.wall + 3_600_000
  const episode = { from: writtenAt - 9_000, until: writtenAt - 3_000, symptom: 'slow', isConfirmed: false }
  episodeSection(store).read({ episodes: [{ server: 'broker 2', episodes: [episode] }] }, writtenAt)
  expect(episodesOf(store.state, broker).episodes).toEqual([
    { ...episode, from: now.mono - 9_000, until: now.mono - 3_000 },
  ])
})

it.each([7, [{ server: 'broker 2', episodes: [{ from: 'now' }] }]])('ignores damaged episodes: %j', (episodes) => {
  const { store, now } = new TestStore()
  episodeSection(store).read({ episodes }, now.wall)
  expect(store.state.history.episodes.size).toBe(0)
})

it('does not take episodes that have expired for the data of a later release', () => {
  const kept = new KeptParts()
  kept.take({ episodes: [{ server: 'broker 2', episodes: [] }] }, {}, 0)
  expect(kept.names).toEqual([])
})
