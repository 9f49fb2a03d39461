/** The families that the plain rules read. */
import { lookbackMinutes } from '../alert-lifecycle/held.ts'
import { routingIdOf, routingIn } from '../model/routing.ts'
import type { State } from '../state/store.ts'
import { subjectLabels } from '../verdicts/faults/alerts.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, gauge, scalarGauge, series, type Family } from './family.ts'

const labelNames = ['alertname', ...subjectLabels, 'routing_id', 'severity']
const emptyLabels = Object.fromEntries(labelNames.map((label) => [label, '']))

export function heldAlertFamilies(exporterState: () => ExporterState = () => ({})): readonly Family[] {
  const reported = (state: State) => {
    const { forRules } = exporterState()
    forRules?.decisions(state)
    return forRules?.held.reported
  }
  return [
    gauge(
      'kafka_ha_alert_firing',
      `1 from when an alert fires until it is known to be over, then 0 for ${lookbackMinutes} minutes. It has the labels and the severity that group.limits gives the alert. ${aggregation.max}`,
      labelNames,
      (state) =>
        (reported(state) ?? []).map(({ name, labels, isFiring }) =>
          series(
            { ...emptyLabels, ...labels, alertname: name, routing_id: routingIdOf(routingIn(labels)) },
            Number(isFiring),
          ),
        ),
    ),
    scalarGauge(
      'kafka_ha_alert_firing_series',
      `The number of series of kafka_ha_alert_firing that are 1. Its presence shows that the exporter supports the plain rules. ${aggregation.max}`,
      (state) => reported(state)?.filter(({ isFiring }) => isFiring).length,
    ),
  ]
}
