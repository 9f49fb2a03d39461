import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../../src/collect/kafka/api.ts'
import { Gates } from '../../../../src/collect/kafka/gate/gates.ts'
import { GroupsSource } from '../../../../src/collect/sources/groups/groups.ts'
import type { Groups } from '../../../../src/model/facts/groups.ts'
import { announces } from '../../../../testbed/fake-kafka/behaviours.ts'
import {
  describeGroupsBody,
  listGroupsBody,
  offsetFetchBody,
} from '../../../../testbed/fake-kafka/protocol/group-replies.ts'
import { useFakeBrokers } from '../../../support/brokers.ts'
import { allUp, knownBrokersOf } from '../../../support/clusters.ts'
import { longTimeoutMs, plain } from '../../../support/connections.ts'
import { paceOf, pollOf, TestCounters } from '../../../support/counters.ts'
import { seen, topologyOf, viewOf } from '../../../support/views.ts'

const startBroker = useFakeBrokers()
const topology = topologyOf({ __consumer_offsets: [{ leader: 1 }], t: [{ leader: 1 }] })

/** One coordinator with five batches of empty groups, and then the group `live`. `members` has each group's count. */
async function coordinator() {
  const members = new Map(Array.from({ length: 1_000 }, (_, i) => [`dead-${1_000 + i}`, 0])).set('live', 2)
  const stateOf = (id: string) => (members.get(id) === 0 ? 'Empty' : 'Stable')
  const broker = await startBroker({
    versions: {
      [apiKeys.ListOffsets]: [0, 6],
      [apiKeys.ListGroups]: [0, 4],
      [apiKeys.OffsetFetch]: [0, 9],
      [apiKeys.DescribeGroups]: [0, 5],
    },
  })
  broker.offsetOf = () => ({ offset: 100n })
  const topics = [{ topic: 't', partitions: [{ partition: 0, offset: 100n }] }]
  broker.bodyOf = ({ api, version, body }) => {
    const ids = [...members.keys()].filter((id) => api === 'ListGroups' || body.includes(id))
    const groups = ids.map((id) => ({ id, group: id, state: stateOf(id), members: members.get(id) ?? 0, topics }))
    if (api === 'ListGroups') return listGroupsBody(version, groups)
    if (api === 'DescribeGroups') return describeGroupsBody('classic', version, groups)
    return offsetFetchBody(version, groups)
  }
  const gates = new Gates()
  let now = 1_000
  const pass = (ms: number) => void (now += ms)
  const newSource = () =>
    new GroupsSource({
      connection: plain,
      clock: () => ({ mono: now, wall: now }),
      counters: new TestCounters(),
      pace: paceOf({ deadlineMs: longTimeoutMs }),
      wantsGroup: () => true,
      gates,
    })
  let source = newSource()
  onTestFinished(() => {
    source.close()
    gates.close()
  })
  let last: Groups | undefined
  /** Polls, and returns the state and the member count of one group. */
  const poll = async (id = 'live') => {
    const facts = { topology: seen(topology), liveness: seen(allUp([broker])), groups: last && seen(last) }
    last = await source.observe(pollOf(viewOf({ knownBrokers: knownBrokersOf([broker]), ...facts })))
    const group = last?.groups.find((each) => each.id === id)
    return group && [group.state, group.members]
  }
  const flood = () => void (broker.behaviours = { ListGroups: announces(300 * 2 ** 20) })
  const reload = () => {
    source.close()
    source = newSource()
  }
  return { members, poll, flood, reload, pass }
}

describe('while ListGroups is paused', () => {
  it('a group that was last listed as Empty does not get its earlier members back', async () => {
    const { members, poll, flood } = await coordinator()
    expect(await poll()).toEqual(['Stable', 2])
    members.set('live', 0)
    expect(await poll()).toEqual(['Empty', 0])
    flood()
    const shown = []
    for (let i = 0; i < 6; i++) shown.push(await poll())
    expect(shown).not.toContainEqual(['Stable', 2])
    expect(shown.at(-1)).toEqual(['Empty', 0])
  })

  it.each([false, true])('empty groups do not delay the description of an active one (reload: %s)', async (reloads) => {
    const { members, poll, flood, reload } = await coordinator()
    await poll()
    flood()
    await poll()
    if (reloads) reload()
    for (const count of [3, 0, 0, 4, 5, 6, 7]) {
      members.set('live', count)
      expect(await poll()).toEqual([count === 0 ? 'Empty' : 'Stable', count])
    }
  })

  it('an empty group that gets members is noticed, and then described like an active one', async () => {
    const { members, poll, flood } = await coordinator()
    await poll()
    flood()
    members.set('dead-1700', 1)
    for (let i = 0; i < 4; i++) await poll()
    expect(await poll('dead-1700')).toEqual(['Stable', 1])
    members.set('dead-1700', 2)
    expect(await poll('dead-1700')).toEqual(['Stable', 2])
  })

  it('a group is no longer shown as Empty once its description is as old as a stale fact', async () => {
    const { members, poll, flood, pass } = await coordinator()
    await poll()
    flood()
    expect(await poll('dead-1200')).toEqual(['Empty', 0])
    members.set('dead-1200', 1)
    const shown = []
    for (let i = 0; i < 5; i++) {
      pass(15_000)
      shown.push((await poll('dead-1200'))?.[0])
    }
    expect(shown).toEqual(['Empty', 'Empty', undefined, undefined, 'Stable'])
  })

  it('a group whose consumers have left stays Empty, however long the pause lasts', async () => {
    const { members, poll, flood, pass } = await coordinator()
    await poll()
    flood()
    await poll()
    members.set('live', 0)
    for (let i = 0; i < 6; i++) {
      pass(60_000)
      expect(await poll()).toEqual(['Empty', 0])
    }
  })
})
