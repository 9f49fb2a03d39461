/** Starts the checks of a fleet a few at a time. All at once, they would use up each other's time. */

const concurrency = 10
/** A check that takes longer while the process has time to spare is only waiting, and must not hold up the others. */
const maxHoldMs = 2_000
const stepMs = 40
/** If timers take this much longer than they should, another check would slow down the running ones. */
const busyFactor = 1.2

/** Ends with the check at the latest, which has a deadline of its own. */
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
