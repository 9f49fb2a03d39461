/** Families for open transactions that block read_committed consumers. */
import type { BlockedPartition } from '../../model/facts/transactions.ts'
import { hangingTransactions } from '../../engine/questions/groups/transactions.ts'
import { aggregation, bounded, gauge, maxSeries, series, type Bounded, type Family, type Row } from './family.ts'

const labels = ['topic', 'partition', 'producer_id', 'transactional_id'] as const

function row({ topic, partition, producerId, transactionalId = '' }: BlockedPartition, value: number): Row {
  return series({ topic, partition, producer_id: producerId ?? '', transactional_id: transactionalId }, value)
}

export const heldBack: Bounded = {
  ...bounded(
    'kafka_ha_held_back_records',
    `Records that an open transaction has blocked for read_committed consumers for over a minute (largest ${maxSeries}). Unknown ids are empty. ${aggregation.max}`,
    labels,
    ({ view }) => ({
      rows: (view.transactions?.value.blocked ?? []).map((held) => row(held, held.records)),
      omitted: view.transactions?.value.omitted ?? 0,
    }),
  ),
  omitted: ({ view }) => view.transactions?.value.omitted,
}

export const transactionFamilies: readonly Family[] = [
  heldBack.family,
  gauge(
    'kafka_ha_hanging_transaction_start_offset',
    `Start offset of a hanging transaction, which blocks consumers until an operator aborts it. ${aggregation.max}`,
    labels,
    (state) => hangingTransactions(state).map((held) => row(held, held.start)),
  ),
]
