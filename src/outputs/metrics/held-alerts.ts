/** The families of the firing alerts, which the rules pass on. */
import { alertKeyOf } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { lookbackMinutes } from '../../engine/tracking/alert-lifecycle/held.ts'
import { routingIdOf, routingIn } from '../../model/settings/routing.ts'
import type { State } from '../../engine/store.ts'
import { subjectLabels, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, gauge, scalarGauge, series, type Family } from './family.ts'

const labelNames = ['alertname', ...subjectLabels, 'routing_id', 'severity']
const emptyLabels = Object.fromEntries(labelNames.map((label) => [label, '']))

function labelsOf({ name, labels }: AlertSubject): Readonly<Record<string, string>> {
  return { ...emptyLabels, ...labels, alertname: name, routing_id: routingIdOf(routingIn(labels)) }
}

export function heldAlertFamilies(exporterState: () => ExporterState = () => ({})): readonly Family[] {
  const reported = (state: State) => {
    const { forRules } = exporterState()
    forRules?.decisions(state)
    return forRules?.held.reported
  }
  return [
    gauge(
      'kafka_ha_alert_firing',
      `1 from when an alert fires until it is known to be over, then 0 for ${lookbackMinutes} minutes. It has the labels and the severity that group.limits or topic.limits gives the alert. ${aggregation.max}`,
      labelNames,
      (state) => (reported(state) ?? []).map((alert) => series(labelsOf(alert), Number(alert.isFiring))),
    ),
    gauge(
      'kafka_ha_alert_firing_text_id',
      `For each series of kafka_ha_alert_firing, the text_id of the alert's annotations, 1 if it has no text, or 0 once it is over. ${aggregation.none}`,
      labelNames,
      (state) => {
        const texts = exporterState().forRules?.texts(state, exporterState())
        // The value of a firing alert is the id of its text. Fall back to 1 if the text is missing, because the rules
        // fire only on a value above 0.
        const idOf = (alert: AlertSubject): number => texts?.get(alertKeyOf(alert))?.text.id ?? 1
        return (reported(state) ?? []).map((alert) => series(labelsOf(alert), alert.isFiring ? idOf(alert) : 0))
      },
    ),
    scalarGauge(
      'kafka_ha_alert_firing_series',
      `The number of series of kafka_ha_alert_firing that are 1. Its presence shows that the exporter decides alerts. ${aggregation.max}`,
      (state) => reported(state)?.filter(({ isFiring }) => isFiring).length,
    ),
  ]
}
