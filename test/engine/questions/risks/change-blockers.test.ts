import { describe, expect, it } from 'vitest'
import { changeBlocker } from '../../../../src/engine/questions/risks/change-blockers.ts'
import { described, kraftQuorum, replica } from '../../../../testbed/scenes/coordinators.ts'
import { kraft } from '../../../../testbed/scenes/scenes.ts'

describe('a change of replicas or configs', () => {
  it('waits for a broker that the controller has fenced, and that the metadata still lists', () => {
    const voters = [3_000, 3_001, 3_002].map((id) => replica(id, 5_000, 0))
    const store = kraft()
    expect(changeBlocker(store.state)).toBeUndefined()
    store.receives('quorum', { ...kraftQuorum([], described(voters)), fenced: new Set([2]) })
    expect(changeBlocker(store.state)).toEqual({ kind: 'brokers_unregistered', brokers: [2] })
  })
})
