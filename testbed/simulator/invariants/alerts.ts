/** Invariant 8: planned work that harms no client raises no alert, and an alert comes when writes keep failing. */
import { bounds } from '../bounds.ts'
import { noticeableFailures } from './client.ts'
import type { Moment, Objection } from './invariant.ts'
import { outageAlerts } from './one-verdict.ts'

export function* plannedWorkRaisesNoAlert({ truth, outputs }: Moment): Iterable<Objection> {
  if (!truth.isAllPlanned || truth.failedUntil > 0) return
  for (const { name } of outputs.exporter.alerts()) yield [`${name} fires in planned work`, outputs.status.summary]
}

export function* alertComesWhenWritesFail(moment: Moment): Iterable<Objection> {
  for (const { partition, noticedMs, text } of noticeableFailures(moment)) {
    const { write } = partition
    if (write === 'ok' || noticedMs < bounds.alertWaitMs[write]) continue
    if (!moment.outputs.exporter.firingAlerts().some(({ name }) => outageAlerts.includes(name)))
      yield [`no alert while writes fail (${write})`, text]
  }
}
