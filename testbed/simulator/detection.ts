/** Measures how long an exporter at calm pace takes to show a fault in /metrics. */
import { stepMs, type Cluster } from './kafka/cluster.ts'
import { Operator } from './operator.ts'
import type { Act, Setup } from './story.ts'
import { passUntil } from './wire/clock.ts'
import { World } from './world.ts'

export interface Sign {
  /** The full name and labels. */
  readonly series: string
  readonly value: number
  /** The time counts from the first second in which this holds. By default it counts from the fault. */
  readonly from?: (cluster: Cluster) => boolean
}

export interface Detection {
  /** An earlier fault, after which the exporter returns to its calm pace. */
  readonly before?: readonly Act[]
  readonly fault: readonly Act[]
  readonly shows: readonly Sign[]
}

const readEveryMs = 100
const maxWaitMs = 120_000

/**
 * Returns the ms until each series of `shows` has its value, or Infinity if it never does. `phase` delays the fault by
 * that many seconds, and seeds when in a second each source polls.
 */
export async function detectionTimes(setup: Setup, detection: Detection, phase: number): Promise<readonly number[]> {
  const { before = [], fault, shows } = detection
  const world = new World({ setup: { ...setup, timing: phase }, acts: [] })
  const [{ cluster }, operator] = [world, new Operator(world)]
  const perform = async (acts: readonly Act[]): Promise<void> => {
    await world.endSecond()
    for (const act of acts) operator.perform(act, undefined)
    await world.step()
  }
  try {
    const exporter = await world.start()
    await world.step()
    await perform(before)
    while (exporter.pace !== 'calm' && cluster.now < maxWaitMs) await world.step()
    for (let left = phase; left > 0; left--) await world.step()
    if (exporter.pace !== 'calm') throw new Error('the exporter is not at calm pace before the fault')

    const isShown = ({ series, value }: Sign): boolean => exporter.value(series) === value
    const early = shows.find(isShown)
    if (early !== undefined) throw new Error(`${early.series} is ${early.value} before the fault`)

    await perform(fault)
    const [trueAt, tookMs] = [new Map<Sign, number>(), new Map<Sign, number>()]
    const endsAt = cluster.now + maxWaitMs
    while (tookMs.size < shows.length && cluster.now < endsAt) {
      for (const sign of shows) if (!trueAt.has(sign) && (sign.from?.(cluster) ?? true)) trueAt.set(sign, cluster.now)
      for (let at = cluster.now + readEveryMs; at <= cluster.now + stepMs; at += readEveryMs) {
        await passUntil(at - 1)
        for (const [sign, since] of trueAt) if (!tookMs.has(sign) && isShown(sign)) tookMs.set(sign, at - since)
      }
      await world.step()
    }
    return shows.map((sign) => tookMs.get(sign) ?? Infinity)
  } finally {
    await world.close()
  }
}
