/**
 * Starts the checks of a fleet a few at a time. If all started at once, they would slow each other down and run out of
 * time.
 */

const concurrency = 10
/**
 * How long a running check may delay the start of the next one while the event loop is idle. A check that takes longer
 * is only waiting, and must not hold up the others.
 */
const maxHoldMs = 2_000
const stepMs = 40
/**
 * The event loop counts as busy if timers take this many times as long as they should. Another check would then slow
 * down the running ones.
 */
const busyFactor = 1.2

/**
 * Resolves when the check has ended, or has run for `maxHoldMs` with an idle event loop. This wait needs no deadline,
 * because the check has its own.
 */
async function untilDoneOrIdle(check: Promise<unknown>): Promise<void> {
  const done = Promise.allSettled([check])
  for (;;) {
    const startedAt = performance.now()
    for (let ms = 0; ms < maxHoldMs; ms += stepMs) {
      const step = new Promise<undefined>((resolve) => setTimeout(() => resolve(undefined), stepMs))
      if ((await Promise.race([done, step])) !== undefined) return
    }
    if (performance.now() - startedAt < maxHoldMs * busyFactor) return
  }
}

/** The results are in the order of `items`. */
export async function mapStaggered<Item, Result>(
  items: readonly Item[],
  run: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const waiting = items.values()
  const results: Promise<Result>[] = []
  const work = async (): Promise<void> => {
    for (const item of waiting) {
      const result = run(item)
      results.push(result)
      await untilDoneOrIdle(result)
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return Promise.all(results)
}
