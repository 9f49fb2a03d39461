/** The demo's consumer groups: how each one breaks, and its entry in the exporter's configuration. */

export const ORDERS_TOPIC = 'orders'

/** `defect` names a constant in Applications.java. */
export const GROUPS = {
  checkout: { team: 'payments', maxLag: '30s', severity: 'critical', defect: 'stuck' },
  shipping: { team: 'logistics', maxLag: '1m', severity: 'warning', defect: 'gone' },
  reports: { team: 'analytics', maxLag: '2m', severity: 'warning', defect: 'slow' },
} as const
export type Group = keyof typeof GROUPS

export const GROUP_NAMES = Object.keys(GROUPS) as readonly Group[]

/** The limits are short and have no wait, so that an alert fires while the user is watching. */
export const EXPORTER_SETTINGS = {
  group: {
    limits: Object.entries(GROUPS).map(([group, { team, maxLag, severity }]) => ({
      group,
      'max-lag': maxLag,
      wait: '0s',
      severity,
      labels: { team },
    })),
  },
}
