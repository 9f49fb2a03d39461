/** Warns of an open transaction that no coordinator will end, and that blocks consumers. */
import type { Check, CheckFault } from '../check.ts'
import { checkedBy } from '../../engine/tracking/faults/fault.ts'
import { hangingTransactions } from './hanging.ts'
import { hangingTransactionText } from './text.ts'
import { transactionHanging, isNoTransactionHanging } from './verdict.ts'
import { toolsDuringFault } from '../../wording/commands.ts'
import { type BlockedPartition, blockedLabelNames, blockedLabelsOf } from '../../model/facts/transactions.ts'

const hanging = {
  detect: transactionHanging,
  severity: 'warning',
  forStop: { harmless: 'every replica has the same open transaction' },
  withoutBrokers: true,
  before: { fault: 'log_dir_offline', finding: 'probe_late' },
  shows: 'text',
  text: (all, situation) => all.flatMap((blocked) => hangingTransactionText(blocked, toolsDuringFault(situation))),
  byTopic: (blocked) => Map.groupBy(blocked, ({ topic }) => topic),
  alert: {
    name: 'KafkaTransactionHanging',
    summary: 'A hanging transaction blocks consumers.',
    severity: 'warning',
    component: 'kafka',
    agreement: 'any',
    forMs: 120_000,
    isOver: isNoTransactionHanging,
    ifUnknown: checkedBy('transactions'),
    when: 'a partition has an open transaction that its coordinator will not end',
    title: () => 'hanging transaction',
    otherwise: 'An abort discards its records, so first confirm it with kafka-transactions.sh find-hanging.',
  },
} as const satisfies CheckFault<readonly BlockedPartition[]>

export const transactions = {
  faults: { transaction_hanging: hanging },
  series: [
    {
      name: 'kafka_ha_hanging_transaction_start_offset',
      help: 'Start offset of a hanging transaction, which blocks consumers until an operator aborts it.',
      aggregate: 'max',
      labels: blockedLabelNames,
      samples: (situation) =>
        hangingTransactions(situation).map((held) => ({ labels: blockedLabelsOf(held), value: held.start })),
    },
  ],
} satisfies Check
