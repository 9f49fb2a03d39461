import { describe, expect, it } from 'vitest'
import { nodesOf } from '../../../src/answers/status/servers.ts'
import { statusText } from '../../../src/answers/status/text.ts'
import { described, kraftQuorum, notLeader, replica } from '../../../testbed/scenes/coordinators.ts'
import { configs } from '../../../testbed/scenes/facts.ts'
import { statusIn } from '../../support/outages.ts'
import { threeBrokers } from '../../support/three-brokers.ts'

/** The controllers are queried at c1 to c3, which are not the hosts that the brokers advertise. */
function withVoters(ids: readonly number[]) {
  const voters = ids.map((id, i) => `${id}@c${i + 1}:9093`).join()
  return threeBrokers('kraft')
    .receives('quorum', kraftQuorum([described(ids.map((id) => replica(id, 5_000, 0))), notLeader, notLeader]))
    .receives('configs', configs({ t: 2 }, {}, { 1: { 'controller.quorum.voters': voters } }))
}

describe('nodes', () => {
  it('show a combined node once, with both roles', () => {
    const store = withVoters([1, 2, 3])
    const roles = nodesOf(store.state).nodes.map(({ servers }) => servers.map(({ kind, id }) => `${kind} ${id}`).join())
    expect(roles).toEqual(['broker 1,controller 1', 'broker 2,controller 2', 'broker 3,controller 3'])
    expect(statusText(statusIn(store))).not.toMatch(/^ *Controller /m)
  })

  it('show separate controllers on their own', () => {
    expect(nodesOf(withVoters([101, 102, 103]).state).nodes).toHaveLength(6)
  })
})
