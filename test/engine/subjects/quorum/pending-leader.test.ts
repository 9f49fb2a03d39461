import { expect, it } from 'vitest'
import { quorumServers } from '../../../../src/engine/questions/servers/quorum-servers.ts'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../../testbed/scenes/coordinators.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

it('a controller that returns as the leader is not removed, and the quorum is unknown until a broker confirms it', () => {
  const store = new TestStore()
  const poll = (quorum: ReturnType<typeof kraftQuorum>, times: number) => {
    for (let i = 0; i < times; i++) {
      store.pass(1_000).receives('liveness', liveness({ 1: up({ kraft: true, brokerIds: [1] }) }))
      store.receives('topology', topology({ brokers: [1] })).receives('quorum', quorum)
    }
    return store.state.judgement.quorums.get('kraft')?.available
  }
  const leads = described([101, 102, 103].map((id) => replica(id, 500, 0)))
  const healthy = kraftQuorum([notLeader, notLeader, leads])
  expect(poll(healthy, 3)).toBe(true)
  expect(poll(kraftQuorum([notLeader, silent(store.now.mono), silent(store.now.mono)], notLeader), 40)).toBe(false)

  expect(poll(kraftQuorum([notLeader, notLeader, { kind: 'unknown_role' }], notLeader), 1)).toBeUndefined()
  const [, , returned] = quorumServers(store.state, 'kraft')
  expect([returned?.state, returned?.role]).toEqual(['up', undefined])
  expect(store.state.judgement.lostQuorums.has('kraft')).toBe(true)
  expect(poll(healthy, 1)).toBe(true)
  const members = store.state.failovers.records.flatMap((record) => record.members)
  const controllers = members.filter(({ kind }) => kind === 'controller')
  expect(controllers.map(({ isRemoved = false }) => isRemoved)).toEqual([false, false])
})
