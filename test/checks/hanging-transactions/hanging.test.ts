import { expect, it } from 'vitest'
import type { BlockedPartition } from '../../../src/model/facts/transactions.ts'
import { hangingTransactions } from '../../../src/checks/hanging-transactions/hanging.ts'
import { configs, down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const minute = 60_000
const held: BlockedPartition = {
  topic: 'orders',
  partition: 0,
  records: 60,
  since: 0,
  start: 40,
  producerId: 7,
  transactionalId: 'billing',
  isCompleted: false,
  isUnknownToCoordinators: false,
}
const open = { 'authorizer.class.name': '', 'transaction.max.timeout.ms': '900000' }
const guarded = { ...open, 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
const flink = { ...open, 'transaction.max.timeout.ms': '3600000' }

interface Case {
  readonly minutes: number
  readonly reported?: Partial<BlockedPartition>
  readonly settings?: Readonly<Record<string, string>> | 'refused'
  /** The only transaction coordinator is down. */
  readonly isCoordinatorDown?: boolean
}

it.each<[hangs: boolean, why: string, Case]>([
  [false, 'it may be a long transaction', { minutes: 15 }],
  [true, 'its coordinator would have aborted it at its timeout', { minutes: 17 }],
  [false, 'the brokers allow an hour', { minutes: 17, settings: flink }],
  [false, 'the maximum timeout is unknown', { minutes: 1_000, settings: 'refused' }],
  [false, 'its coordinator is down, and cannot abort it', { minutes: 17, isCoordinatorDown: true }],
  [
    true,
    'its coordinator has already completed it',
    { minutes: 2, reported: { isCompleted: true }, settings: 'refused' },
  ],
  [true, 'no coordinator knows it', { minutes: 2, reported: { isUnknownToCoordinators: true } }],
  [
    false,
    'an ACL may hide its transactional id',
    { minutes: 2, reported: { isUnknownToCoordinators: true }, settings: guarded },
  ],
  [
    true,
    'hidden or not, it is too old',
    { minutes: 17, reported: { isUnknownToCoordinators: true }, settings: guarded },
  ],
])('hangs: %s, as %s', (hangs, _, { minutes, reported, settings = open, isCoordinatorDown = false }) => {
  const store = new TestStore({ seeds: [] })
    .receives(
      'topology',
      topology({
        topics: { __transaction_state: [{ leader: 2, replicas: [2] }], orders: [{ leader: 1, replicas: [1] }] },
      }),
    )
    .receives('liveness', liveness({ 1: up(), 2: isCoordinatorDown ? down('refused') : up() }))
    .receives('configs', configs({}, {}, settings === 'refused' ? {} : { 1: settings }))
  const since = store.now.mono
  store.receives('transactions', { blocked: [{ ...held, since, ...reported }], omitted: 0 }).tick(1)
  const at = { mono: since + minutes * minute, wall: store.now.wall + minutes * minute }
  expect(hangingTransactions({ ...store.state, at })).toHaveLength(Number(hangs))
})
