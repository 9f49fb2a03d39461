/** The exit codes of the default command. */
export const exitCodes = { ok: 0, failed: 1, badConfiguration: 2 } as const
