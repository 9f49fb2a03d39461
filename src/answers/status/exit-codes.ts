/** The exit codes of `status` and `check` by level, as in Nagios. */
export const exitCodes = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const
