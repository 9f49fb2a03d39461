/** Time limits that several rules of the timeline share. */

/** How far the clocks of two machines may differ. */
export const clockSkewMs = 500

/** For this long after a process has returned, its peers still log that its old connections were closed. */
export const settleMs = 3000

/** Lines from different machines are treated as simultaneous if they are at most this far apart. */
export const simultaneousMs = 1000

/** Lines that one process logs about one event are at most this far apart. */
export const sameEventMs = 100

/** The brokers act on a decision of the controller within this time. */
export const followMs = 5000

/** ZooKeeper expires a session up to two ticks after its timeout. */
export const expiryDelayMs = 6000

/** For this long after its start, a process may fail to reach peers merely because they have not started yet. */
export const bootMs = 5000

/**
 * Used as the end time of a period if no log shows its end. The period is then treated as continuing after the logs
 * end.
 */
export const openEnd = Infinity
