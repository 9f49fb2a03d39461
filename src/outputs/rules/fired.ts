/**
 * The series of an alert that has fired within `range`. A rule that looks for series that are gone would resolve once
 * their last samples are too old, so it reads its own alert to keep firing. That needs a ruler that stores ALERTS.
 */
export const fired = (alert: string, range = '6h'): string =>
  `present_over_time(ALERTS{alertname="${alert}",alertstate="firing"}[${range}])`
