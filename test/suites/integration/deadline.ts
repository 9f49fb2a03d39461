/** These deadlines only end a hang: a test waits for a value, however slow the machine is. */
export const DEADLINE_MS = 180_000

/** For `expect.poll` and `vi.waitFor`. */
export const patiently = { timeout: DEADLINE_MS, interval: 500 }
