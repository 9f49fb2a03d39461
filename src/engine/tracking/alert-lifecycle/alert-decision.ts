/** The state of each alert, as decisions.ts decides it. */
import type { AlertName, AlertSubject } from '../faults/alerts.ts'
import type { Agreement } from '../faults/fault.ts'
import type { Alert } from './alerts.ts'

/** In the order of their values in `kafka_ha_alert_state`. */
export const alertStates = ['inactive', 'pending', 'firing'] as const

/** The state of one alert for one subject. A subject whose state is not known has no decision. */
export interface AlertDecision extends AlertSubject {
  readonly agreement: Agreement
  readonly state: (typeof alertStates)[number]
  /** Maintenance explains the condition. */
  readonly isPlanned: boolean
}

export interface Decisions {
  readonly known: readonly AlertDecision[]
  /** The alerts that may hold for a subject without a decision. */
  readonly unchecked: ReadonlySet<AlertName>
  /**
   * The tracked alerts, by `Agreement`. The faults of one alert can differ in their agreement, and are then decided
   * separately.
   */
  readonly alerts: Readonly<Record<Agreement, readonly Alert[]>>
  /**
   * The keys of the pages (critical alerts) that Prometheus keeps firing in an outage's shared incident. Only
   * outage-pages.ts reads them.
   */
  readonly openPages: ReadonlySet<string>
}
