/** The families that expose the next steps, for dashboards. */
import { aggregation, gauge, maxSeries, scalarGauge, series } from './family.ts'
import { cautionsBeside } from '../../answers/advice/full-advice.ts'
import { nextSteps } from '../../answers/advice/next-steps.ts'
import { sessionWaitBefore } from '../../answers/advice/recovery.ts'
import type { CautionScope } from '../../wording/sentences.ts'

export const nextStepFamily = gauge(
  'kafka_ha_next_step',
  `1 for each recommended step. Steps with the same order are done together or are alternatives; the status page says which. ${aggregation.none} Follow the exporter that reaches the most brokers.`,
  ['order', 'action', 'kind', 'target', 'reason'],
  (state) =>
    nextSteps(state)
      .flatMap((step) => [sessionWaitBefore(step) ?? [], step].flat())
      .flatMap(({ action, kind, targets, reason }, i) =>
        targets.map(({ id: target }) => series({ order: i + 1, action, kind, target, reason }, 1)),
      )
      .slice(0, maxSeries),
)

/** The scopes of the cautions (sentences on what not to do) that forbid the restart of any running broker. */
const againstRestarts = new Set<CautionScope | undefined>([
  'all_servers',
  'brokers_without_metadata',
  'running_brokers',
])

export const restartCautionFamily = scalarGauge(
  'kafka_ha_restart_caution',
  `1 while the next steps say not to restart running brokers, as without a quorum. Otherwise absent, which does not make a restart safe. ${aggregation.max}`,
  (state) => (cautionsBeside(state, []).some(({ scope }) => againstRestarts.has(scope)) ? 1 : undefined),
)
