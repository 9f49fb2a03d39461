/**
 * The series of an alert about the monitoring that has fired within 6 hours. Such an alert begins because of series that
 * are gone, and its own series keeps it firing once those have left the rule's range. A ruler that does not store ALERTS
 * resolves it at the end of that range.
 */
export const fired = (alert: string): string =>
  `present_over_time(ALERTS{alertname="${alert}",alertstate="firing"}[6h])`
