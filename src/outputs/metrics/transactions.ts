/** The family for open transactions that block read_committed consumers. */
import { blockedLabelNames, blockedLabelsOf } from '../../model/facts/transactions.ts'
import { aggregation, bounded, maxSeries, series, type Bounded } from './family.ts'

export const heldBack: Bounded = {
  ...bounded(
    'kafka_ha_held_back_records',
    `Records that an open transaction has blocked for read_committed consumers for over a minute (largest ${maxSeries}). Unknown ids are empty. ${aggregation.max}`,
    blockedLabelNames,
    ({ view }) => ({
      rows: (view.transactions?.value.blocked ?? []).map((held) => series(blockedLabelsOf(held), held.records)),
      omitted: view.transactions?.value.omitted ?? 0,
    }),
  ),
  omitted: ({ view }) => view.transactions?.value.omitted,
}
