/** Measures how long an exporter at calm pace takes to show a fault in /metrics. */
import { Prng } from '../helpers/prng.ts'
import { createCluster, stepMs, type Cluster } from './kafka/cluster.ts'
import { step } from './kafka/step.ts'
import { Operator } from './operator.ts'
import { coarseStepMs } from './play.ts'
import type { Act, Setup } from './story.ts'
import { Truth } from './truth.ts'
import { Watch } from './watch.ts'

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
  const cluster = createCluster({ setup, acts: [] })
  const truth = new Truth(cluster)
  const watch = new Watch(truth, new Prng(phase), false)
  try {
    watch.start(false)
    const [{ pollers }, [exporter]] = [watch, watch.exporters]
    if (exporter === undefined) throw new Error('the exporter has not started')
    pollers.keepsSchedule = true
    const operator = new Operator(truth, [exporter])
    /** Finishes the current second, and lets the cluster go on for `ms`. */
    const pass = async (ms: number): Promise<void> => {
      pollers.pollUntil(cluster.now + stepMs - 1)
      await exporter.tick()
      for (let left = ms; left > 0; left -= stepMs) step(cluster)
      pollers.beginSecond()
    }

    for (const act of before) operator.perform(act, undefined)
    // The first minute is at alert pace. Skipping most of its polls saves CPU time.
    while (exporter.pace !== 'calm' && cluster.now < maxWaitMs) await pass(coarseStepMs)
    for (let left = phase; left > 0; left--) await pass(stepMs)
    if (exporter.pace !== 'calm') throw new Error('the exporter is not at calm pace before the fault')

    const isShown = ({ series, value }: Sign): boolean => exporter.value(series) === value
    const early = shows.find(isShown)
    if (early !== undefined) throw new Error(`${early.series} is ${early.value} before the fault`)

    for (const act of fault) operator.perform(act, undefined)
    if (fault.some((act) => act.do === 'kill-voter')) pollers.closeVoterSocket()
    const [trueAt, tookMs] = [new Map<Sign, number>(), new Map<Sign, number>()]
    const endsAt = cluster.now + maxWaitMs
    while (tookMs.size < shows.length && cluster.now < endsAt) {
      for (const sign of shows) if (!trueAt.has(sign) && (sign.from?.(cluster) ?? true)) trueAt.set(sign, cluster.now)
      for (let at = cluster.now + readEveryMs; at <= cluster.now + stepMs; at += readEveryMs) {
        pollers.pollUntil(at - 1)
        for (const [sign, since] of trueAt) if (!tookMs.has(sign) && isShown(sign)) tookMs.set(sign, at - since)
      }
      if (tookMs.size < shows.length) await pass(stepMs)
    }
    return shows.map((sign) => tookMs.get(sign) ?? Infinity)
  } finally {
    watch.close()
  }
}
