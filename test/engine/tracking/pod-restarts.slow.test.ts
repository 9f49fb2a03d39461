import { describe, expect, it } from 'vitest'
import type { Pod } from '../../../src/model/facts/pods.ts'
import { restartingPodsOf } from '../../../src/answers/status/restarting-pods.ts'
import { pod } from '../../support/pods.ts'
import { killed, running, stopped, type Restarts } from '../../support/restarts.ts'

const terminating = pod('kafka1', { isTerminating: true })
const successor = pod('kafka1', { uid: 'new' })

/** Sets the pods that match the address of broker 1. */
function place(cluster: Restarts, ...pods: readonly Pod[]): Restarts {
  const placements = [{ server: { kind: 'broker', id: '1' } as const, pods, home: pods[0], deleted: undefined }]
  cluster.store.setPods({ placements, isWatched: true, readAt: Infinity })
  return cluster
}

function stay(cluster: Restarts, seconds: number, look: Parameters<Restarts['poll']>[1]): Restarts {
  for (let passed = 0; passed < seconds; passed += 5) cluster.poll(1_000, look).pass(4_000)
  return cluster.poll(1, look)
}

const overdue = ({ state }: Restarts) =>
  state.conditions.flatMap(({ isOverdue, condition }) => (isOverdue === true ? condition : []))

describe.each(['zookeeper', 'kraft'] as const)('a pod that is deleted without a turn (%s)', (mode) => {
  const deleted = () => place(running(mode), terminating)

  it('is maintenance from the clean stop until the broker is in sync, and takes no turn', () => {
    const cluster = deleted()
    expect(cluster.maintenance).toEqual([])
    stay(place(cluster.poll(500, stopped), successor), 60, stopped)
    expect([cluster.maintenance, overdue(cluster), cluster.state.turns]).toEqual([[1], [], []])
    expect(restartingPodsOf(cluster.state)).toEqual([{ pod: 'kafka/kafka1', servers: [{ kind: 'broker', id: '1' }] }])
    expect(stay(cluster, 5, { outOfSync: [1] }).maintenance).toEqual([1])
    expect(stay(cluster, 5, {}).state.podRestarts).toEqual([])
  })

  it('ends after five minutes, even if the successor is deleted too', () => {
    const cluster = stay(deleted(), 290, stopped)
    expect(place(cluster, { ...successor, isTerminating: true }).maintenance).toEqual([1])
    expect(overdue(stay(cluster, 15, stopped))).toContain('broker_down')
  })

  it.each<[string, () => Restarts]>([
    ['the broker is killed', () => stay(deleted(), 20, killed)],
    ['the broker was down before', () => place(running(mode).poll(500, stopped), terminating)],
    [
      'the restarted broker crashes',
      () => stay(stay(stay(deleted(), 5, stopped), 5, { outOfSync: [1] }), 20, { ...killed, outOfSync: [1] }),
    ],
    ['the broker was out of sync before', () => place(stay(running(mode), 5, { outOfSync: [1] }), terminating)],
    [
      'each successor is deleted before it has caught up',
      () => place(stay(stay(deleted(), 270, stopped), 10, { outOfSync: [1] }), { ...successor, isTerminating: true }),
    ],
    ['the pod has been terminating for five minutes', () => stay(deleted(), 305, {})],
    ['the address matches another pod too', () => place(running(mode), terminating, successor)],
    ['a forced turn covers the stop', () => deleted().turn([1], { isForced: true })],
  ])('is no maintenance if %s', (_, begin) => {
    const cluster = stay(begin(), 45, stopped)
    expect(cluster.maintenance).toEqual([])
    expect(overdue(cluster)).toContain('broker_down')
  })

  it.each([
    ['a partition with one replica is offline', { ...stopped, replicas: [[1, 2, 3], [1]] }],
    ['a partition needs all its replicas', { ...stopped, replicas: [[1, 2]] }],
    ['a second broker crashes', { ...stopped, silent: { 1: 'refused', 2: 'refused' } }],
    ['no broker responds', { ...stopped, silent: { 1: 'refused', 2: 'refused', 3: 'refused' } }],
  ] as const)('exempts nothing from alerts if %s', (_, look) => {
    const play = (cluster: Restarts) => stay(cluster.poll(500, stopped), 45, look)
    const cluster = play(deleted())
    expect(cluster.maintenance).toEqual([])
    expect(cluster.state.conditions).toEqual(play(running(mode)).state.conditions)
  })

  it.each([{}, stopped, { outOfSync: [1] }])('does not allow a second broker to stop in the state %j', async (look) => {
    const cluster = deleted()
    if (Object.keys(look).length > 0) place(cluster.poll(500, stopped), successor)
    const requests = stay(cluster, 5, look).requests({ refresh: () => Promise.resolve(cluster.poll(1, look)) })
    expect(await requests.take('broker=2')).toMatchObject({ answer: 'no' })
  })
})
