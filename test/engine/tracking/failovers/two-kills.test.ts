import { expect, it } from 'vitest'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../../testbed/scenes/coordinators.ts'
import { running } from '../../../support/restarts.ts'

it.each([
  [0, 'crash'],
  [10, 'unknown'],
])('a second combined node that exits %d s after the quorum was lost has the cause %s', (seconds, cause) => {
  const voters = [1, 2, 3].map((id) => replica(id, 50, 0))
  const cluster = running('kraft').receives('quorum', kraftQuorum([described(voters), notLeader, notLeader]))
  const refused = silent(cluster.now.mono, 'refused')
  const polls = (times: number, down: Record<number, 'refused'>): void => {
    for (let i = 0; i < times; i++)
      cluster.poll(500, { silent: down }).receives('quorum', kraftQuorum([notLeader, refused, refused]))
  }
  polls(1 + 2 * seconds, { 2: 'refused' })
  expect(cluster.state.judgement.quorums.get('kraft')?.available).toBe(false)
  polls(10, { 2: 'refused', 3: 'refused' })
  const brokers = cluster.state.failovers.records.flatMap(({ members }) =>
    members.filter(({ kind }) => kind === 'broker'),
  )
  expect(brokers).toMatchObject([
    { id: '2', cause: 'crash' },
    { id: '3', cause },
  ])
})
