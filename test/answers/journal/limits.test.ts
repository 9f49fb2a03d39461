import { expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { LimitsJournal } from '../../../src/answers/journal/limits.ts'
import type { Groups } from '../../../src/model/facts/groups.ts'
import { withGroups } from '../../../testbed/scenes/consumer-groups.ts'
import { healthy } from '../../../testbed/scenes/scenes.ts'

function watch(entries: string) {
  const [store, journal] = [healthy(), new LimitsJournal()]
  const reload = (): void => {
    const loaded = loadConfig([`--group.limits=[${entries}]`], {})
    if (!loaded.ok) throw new Error(loaded.message)
    const { bootstrapServers } = store.state
    store.store.reconfigure({ bootstrapServers, brokerRetentionMs: 60_000, groupLimits: loaded.config.groups.limits })
  }
  const poll = (more: Partial<Groups> = {}): readonly string[] => {
    const before = store.state
    withGroups(store.tick(100), [{ id: 'shipping', offsets: [{ topic: 'orders', lag: 0 }] }], more)
    return journal.entries(before, store.state).map(({ fields }) => Object.values(fields).join(': '))
  }
  reload()
  return { reload, poll }
}

it.each([
  ['{group: ship.*}', /^1: group: no match for "ship\.\*".*not a regex/],
  ['{group: [shipping, Billing]}', /^1: group: no match for "Billing" among/],
  ['{group: ship*, topic: [orders, odrers]}', /^1: topic: no match for "odrers" among/],
  ['{topic: orders}, {group: ship*}, {wait: 0s}', /^2: earlier entries apply/],
])('logs %s once after the start, and once after a reload', (entries, text) => {
  const { poll, reload } = watch(entries)
  expect([poll(), poll(), poll()]).toEqual([[], [expect.stringMatching(text)], []])
  reload()
  expect([poll().length, poll().length]).toEqual([0, 1])
})

it('waits until all groups are known', () => {
  const { poll } = watch('{group: bill*}')
  expect(poll({ unlistedPartitions: [3] })).toEqual([])
  expect(poll({ knownIds: ['billing', 'shipping'] })).toEqual([])
  expect([poll().length, poll().length]).toEqual([0, 1])
})
