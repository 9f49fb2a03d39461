/**
 * The series of an alert that has fired within 6 hours. A rule that looks for series that are gone would resolve once
 * their last samples are too old, so it reads its own alert to keep firing. That needs a ruler that stores ALERTS.
 */
export const fired = (alert: string): string =>
  `present_over_time(ALERTS{alertname="${alert}",alertstate="firing"}[6h])`
