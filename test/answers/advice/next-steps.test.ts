import { describe, expect, it } from 'vitest'
import type { State } from '../../../src/engine/store.ts'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import type { DiskProblem } from '../../../src/engine/subjects/brokers/disk-problem.ts'
import { down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import {
  beforeAnything,
  healthy,
  kraft,
  leaderless,
  quorumLost,
  rightAfterTheKill,
  totalOutage,
} from '../../../testbed/scenes/scenes.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { withExitCauses, withJudgement } from '../../support/judgement.ts'

/** The next steps in short form. `start broker 2|3 (awaited)` means either broker, and `2&3` means both. */
function stepsOf(state: State): readonly string[] {
  return nextSteps(state).map(({ action, kind, targets, needed, reason, notBefore }) => {
    const names = targets.map(({ id }) => id).join(needed < targets.length ? '|' : '&')
    return `${action} ${kind} ${names} (${reason}${notBefore === undefined ? '' : `, ${notBefore} s`})`
  })
}

const withDisk = (state: State, disk: Pick<DiskProblem, 'broker' | 'state'>): State => ({
  ...state,
  judgement: {
    ...state.judgement,
    disks: [{ path: '/data', usableBytes: 0, totalBytes: 1, ...disk }],
  },
})
const rf3 = (leader: number, isr = [1, 2, 3]): PartitionSpec => ({ leader, replicas: [1, 2, 3], isr })
/** Broker 1 has died and its session has expired. `t` holds the partitions that have no leader yet. */
const electing = (t: readonly PartitionSpec[], store = healthy()): TestStore =>
  store
    .receives('topology', topology({ brokers: [2, 3], topics: { t } }))
    .receives('liveness', liveness({ 1: down(), 2: up(), 3: up() }))
    .tick(100)
const offlinePartition = (isr: readonly number[], offline = [1]): PartitionSpec => ({
  leader: -1,
  replicas: [1, 2, 3],
  isr,
  offline,
})
/** Brokers 2 and 3 are down, and partition t-0 is leaderless with the given last ISR. */
const waiting = (...isr: readonly number[]): State =>
  healthy()
    .receives('topology', topology({ brokers: [1], topics: { t: [rf3(-1, [...isr]), rf3(1, [1])] } }))
    .receives('liveness', liveness({ 1: up(), 2: down(), 3: down() }))
    .tick(100).state

const cases: readonly (readonly [string, () => State, readonly string[]])[] = [
  ['nothing is known', () => beforeAnything().state, []],
  ['the cluster is healthy', () => healthy().state, []],
  [
    'a leader was killed that has the only copy of a partition',
    () => rightAfterTheKill().state,
    ['start broker 3 (only_copy, 24 s)'],
  ],
  ['the last in-sync replica is down', () => leaderless().state, ['start broker 3 (awaited)']],
  [
    'each partition has another running in-sync replica, which Kafka is about to elect',
    () => electing([offlinePartition([1, 2]), offlinePartition([1, 3])]).state,
    ['wait broker 2&3 (election)'],
  ],
  [
    'one partition has no running in-sync replica',
    () => electing([offlinePartition([1, 2, 3]), offlinePartition([1])]).state,
    ['start broker 1 (awaited)'],
  ],
  [
    'the other replica is on a disk that failed',
    () => electing([offlinePartition([1, 2], [1, 2])]).state,
    ['start broker 1 (awaited)'],
  ],
  [
    'Kafka has not elected the other replica for a minute',
    () => electing([offlinePartition([1, 2])], electing([offlinePartition([1, 2])]).pass(61_000)).state,
    ['start broker 1 (awaited)'],
  ],
  ['either of two brokers brings the partition back', () => waiting(2, 3), ['start broker 2|3 (awaited)']],
  [
    'one of the two brokers has a full disk, so the other is quicker to start',
    () => withExitCauses(waiting(2, 3), { 2: 'disk_full' }),
    ['start broker 3 (awaited)'],
  ],
  [
    'the only awaited broker exited with a full disk, and would exit again',
    () => withExitCauses(waiting(2), { 2: 'disk_full' }),
    ['make_room broker 2 (disk_full)', 'start broker 2 (awaited)'],
  ],
  [
    'the only broker with the records lost its log directory, and no log says why',
    () => withExitCauses(waiting(2), { 2: 'disk_failed' }),
    ['check_broker broker 2 (disk_failed)', 'start broker 2 (awaited)'],
  ],
  [
    'authentication fails, which is no reason to start a broker',
    () =>
      healthy()
        .receives('liveness', liveness({ 1: down('auth'), 2: down('auth'), 3: down('auth') }))
        .tick(100).state,
    ['check_settings broker 1&2&3 (refused)'],
  ],
  [
    "the awaited broker's port is in use",
    () => withExitCauses(waiting(2), { 2: 'port_taken' }),
    ['repair broker 2 (port_taken)', 'start broker 2 (awaited)'],
  ],
  [
    'the quorum comes first, as no broker can start without it',
    () =>
      quorumLost()
        .receives('topology', topology({ brokers: [1], topics: { t: [rf3(-1, [2])] } }))
        .receives('liveness', liveness({ 1: up(), 2: down(), 3: down() }))
        .tick(100).state,
    ['start zookeeper zk1:2181|zk2:2181 (quorum)', 'start broker 2 (awaited, 25 s)'],
  ],
  ['only the quorum is lost', () => quorumLost().state, ['start zookeeper zk1:2181|zk2:2181 (quorum)']],
  ['everything is down', () => totalOutage().state, ['resume broker 1 (newest_records)']],
  [
    'a disk that fills up: no restart',
    () => withDisk(kraft().state, { broker: 2, state: 'filling' }),
    ['make_room broker 2 (disk_filling)'],
  ],
  [
    'a full log directory, which Kafka retries only after a restart',
    () => withDisk(healthy().state, { broker: 2, state: 'full' }),
    ['make_room broker 2 (disk_full)', 'restart broker 2 (disk_full)'],
  ],
  [
    'a broker that is running but no longer registered',
    () => {
      const { state } = healthy()
      return withJudgement(state, { registrations: { ...state.judgement.registrations, lost: [2] } })
    },
    ['check_network broker 2 (not_registered)', 'restart broker 2 (not_registered)'],
  ],
]

describe('the next steps', () => {
  it.each(cases)('%s', (_, state, expected) => expect(stepsOf(state())).toEqual(expected))

  it('explain why a start alone would not help', () => {
    const state = withExitCauses(waiting(2), { 2: 'disk_full' })
    expect(adviceOf(nextSteps(state), state)).toMatchInlineSnapshot(
      `"Make room on broker 2, whose disk is full (/data), then start it. Keep broker 2's disk: an empty one can lose acknowledged records."`,
    )
    const taken = withExitCauses(waiting(2), { 2: 'port_taken' })
    expect(adviceOf(nextSteps(taken), taken)).toMatchInlineSnapshot(
      `"Free the port of broker 2, which another process is using, then start it. The last start of broker 2 failed. Keep broker 2's disk: an empty one can lose acknowledged records."`,
    )
  })
})
