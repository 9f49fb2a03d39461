/** The alerts that an exporter has decided to fire, as `/metrics` lists them for the rules. */
import { subjectLabels, type AlertSubject } from '../../src/engine/tracking/faults/alerts.ts'
import { parseExposition } from '../drills/exposition.ts'

const FIRING = 2

export function firingAlertsIn(exposition: string): readonly AlertSubject[] {
  return [...parseExposition(exposition).series.values()]
    .filter(({ name, value }) => name === 'kafka_ha_alert_state' && value === FIRING)
    .map(({ labels }) => ({
      name: labels['alertname'] as AlertSubject['name'],
      labels: Object.fromEntries(
        Object.entries(labels).filter(([key, value]) => subjectLabels.includes(key) && value !== ''),
      ),
    }))
}
