/** When may-stop allows the stop of a broker that no longer serves clients. */
import { expect, it } from 'vitest'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import { dead, ensemble, notServing } from '../../../testbed/scenes/coordinators.ts'
import { ask } from '../../../testbed/scenes/stops.ts'
import { running, type Restarts } from '../../support/restarts.ts'

function leaves(cluster: Restarts, reason: FailureReason): Restarts {
  const silent = { 1: reason }
  return cluster
    .poll(500, { silent })
    .poll(4_000, { silent })
    .poll(20_000, { silent, unlisted: [1] })
}

const mayStillRun = 'Broker 1 has left the cluster, but may still run.'
const cases = [
  ['refused', 'Broker 1 is already down.'],
  ['timeout', mayStillRun],
  ['hung', mayStillRun],
] as const

it.each(cases)('a broker whose probe fails with %s', (reason, text) => {
  for (const mode of ['zookeeper', 'kraft'] as const)
    expect(ask(leaves(running(mode), reason), 'broker=1'), mode).toBe(`yes: Yes. ${text}`)
})

const noStart = 'No broker can start until ZooKeeper has a majority again.'

it.each([
  ['refused', `yes: Yes. Broker 1 is already down. ${noStart}`],
  ['timeout', `yes: Yes. ${mayStillRun} ${noStart}`],
  ['hung', 'no: Not yet: ZooKeeper has no majority, so no broker can start or fail over. Restore the quorum first.'],
] as const)('without a quorum, a broker whose probe fails with %s', (reason, answer) => {
  const cluster = leaves(running(), reason)
  for (let i = 0; i < 10; i++)
    cluster
      .poll(2_000, { silent: { 1: reason }, unlisted: [1] })
      .receives('zookeeper', ensemble(notServing, dead(), dead()))
  expect(ask(cluster, 'broker=1')).toBe(answer)
})
