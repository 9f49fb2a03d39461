/** The families that expose the next steps, for dashboards and earlier releases' rules. */
import { aggregation, fitsLabel, gauge, maxLabelBytes, maxSeries, scalarGauge, series } from './family.ts'
import { templateSafe } from '../alerts/chat-safe.ts'
import { cautionsBeside, steadyAdviceOf } from '../../answers/advice/full-advice.ts'
import { nextSteps } from '../../answers/advice/next-steps.ts'
import { sessionWaitBefore } from '../../answers/advice/recovery.ts'
import type { CautionScope } from '../../answers/advice/sentences.ts'
import type { State } from '../../engine/store.ts'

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

export const adviceFamily = gauge(
  'kafka_ha_advice_info',
  `1, with as many of the first steps and their cautions as fit ${maxLabelBytes} bytes. The wording may change. Absent if there is nothing to do. ${aggregation.none}`,
  ['advice'],
  (state) => {
    const steps = steadyAdviceOf(state, {
      maxLength: maxLabelBytes,
      omitsCommands: true,
      // Leave out the alerts' cautions, because the rules that read this family add them.
      cautions: [],
      pointer: 'More: status page.',
    })
    const advice = templateSafe(steps)
    return advice === '' ? [] : [series({ advice: fitsLabel(advice) ? advice : onlyCautions(state) }, 1)]
  },
)

/**
 * The advice for when the steps do not fit into a label. It drops the steps and keeps the cautions, because a step
 * without its cautions may do harm. If not all cautions fit, one general sentence covers the rest.
 */
function onlyCautions(state: State): string {
  const cautions = cautionsBeside(state, []).map(({ text }) => templateSafe(text))
  const all = ['Follow the steps on the status page.', ...cautions].join(' ')
  if (fitsLabel(all)) return all
  return cautions
    .toSorted((a, b) => a.length - b.length)
    .reduce(
      (text, caution) => (fitsLabel(`${text} ${caution}`) ? `${text} ${caution}` : text),
      'Start, stop or change nothing before you have read the steps on the status page.',
    )
}
