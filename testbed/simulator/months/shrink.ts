/** Shrinks a month that pages. */
import { dayMs } from '../kafka/traffic.ts'
import type { Month } from './month.ts'
import { playMonth, type Alarm } from './play.ts'

/** Keeps only these workloads. */
export function withWorkloads(month: Month, names: readonly string[]): Month {
  return { ...month, workloads: month.workloads.filter(({ name }) => names.includes(name)) }
}

interface Paging {
  readonly month: Month
  readonly page: Alarm
}

const endingWith = (month: Month, page: Alarm): Paging => ({
  month: { ...month, days: Math.floor(page.at / dayMs) + 1 },
  page,
})

/**
 * Ends the month with the day of the page, and drops each workload without which the same alert still pages. The month
 * must have its `volumeBytes`, so that the volumes keep their size.
 */
export async function shrinkMonth(month: Month, page: Alarm): Promise<Paging> {
  let smallest = endingWith(month, page)
  for (const dropped of month.workloads) {
    const simpler = { ...smallest.month, workloads: smallest.month.workloads.filter((each) => each !== dropped) }
    const same = (await playMonth(simpler)).pages.find(({ name }) => name === page.name)
    if (same !== undefined) smallest = endingWith(simpler, same)
  }
  return smallest
}
