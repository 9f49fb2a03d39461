/** Plays a healthy month, and reports what the exporter did that an operator would notice. */
import { severityOf } from '../../../src/engine/tracking/faults/alerts.ts'
import { day, dayMs, hour, minuteMs } from '../kafka/traffic.ts'
import { floodMinutes, noticeOf } from './floods.ts'
import type { Month } from './month.ts'
import { pollsFor, survey } from './survey.ts'
import { Watch } from './watch.ts'
import { World } from './world.ts'

export interface Alarm {
  readonly name: string
  /** In ms since the exporter started. */
  readonly at: number
  /** The summary of the status at that time. */
  readonly summary: string
}

/** Only `firstDayPages` counts the first day, in which the exporter does not know yet what is usual. */
export interface Outcome {
  readonly volumeBytes: number
  readonly pages: readonly Alarm[]
  readonly warnings: readonly Alarm[]
  readonly firstDayPages: number
  /** How often may-stop was asked for a broker: at each day's worst moments (survey.ts), unless work was going on. */
  readonly questions: number
  /** The reason of each answer that was not yes. */
  readonly refusals: readonly string[]
  readonly longestWaitForTurnMs: number
  /** For each of `floodMinutes`, the least notice in minutes. Infinity if no such flood was measured. */
  readonly notices: readonly number[]
}

export interface PlayOptions {
  /** Floods a fork of the cluster every 101 hours, and so at another time of day each time. */
  readonly measuresFloods?: boolean
  /** Polls the disks every minute, as a real exporter does. */
  readonly isExact?: boolean
  /** Gets a line for each change of the status. */
  readonly trace?: ((line: string) => void) | undefined
}

/** An alert that fires for a second subject within this time, or returns, is the same alarm. */
const sameAlarmMs = 600_000
const floodEvery = 101 * hour

export function timeText(ms: number): string {
  return `day ${1 + Math.floor(ms / dayMs)}, ${new Date(ms).toISOString().slice(11, 19)}`
}

export async function playMonth(month: Month, options: PlayOptions = {}): Promise<Outcome> {
  const { measuresFloods = false, isExact = false, trace } = options
  const { volumeBytes, worst, peaks } = survey(month)
  const floods = Array.from({ length: measuresFloods ? month.days / 4 : 0 }, (_, i) => day + i * floodEvery)
  const rolls = month.workloads.flatMap(({ events = [] }) => events.filter((event) => event.do === 'roll'))
  const polls = pollsFor(peaks, [...worst, ...floods, ...rolls.map(({ at }) => Math.floor(at / minuteMs))])
  const world = new World(month, volumeBytes)
  const watch = new Watch(world, { pollsDisks: (minute) => isExact || polls.has(minute) })
  const { view } = watch.exporter.cluster
  const [pages, warnings, refusals] = [[] as Alarm[], [] as Alarm[], [] as string[]]
  const firedAt = new Map<string, number>()
  let [questions, notices, traced] = [0, floodMinutes.map(() => Infinity), '']
  while (world.now < month.days * dayMs) {
    const hasRead = await watch.step()
    const [at, { alerts }] = [world.now, watch]
    for (const alert of alerts) {
      const [{ name }, list] = [alert, severityOf(alert) === 'critical' ? pages : warnings]
      if (at - (firedAt.get(name) ?? -Infinity) > sameAlarmMs) list.push({ name, at, summary: view.status().summary })
      firedAt.set(name, at)
    }
    if (trace !== undefined && (hasRead || alerts.length > 0 || watch.state.judgement.disks.length > 0)) {
      const line = `${view.status().level}: ${view.status().summary} ${[...new Set(alerts.map(({ name }) => name))].join()}`
      if (line !== traced) trace(`${timeText(at)} ${line}`)
      traced = line
    }
    if (at < dayMs || watch.roll.isRunning || !world.cluster.isSettled) continue
    if (worst.has(at / minuteMs)) {
      watch.readAll()
      const answer = view.mayStop(new URLSearchParams(`broker=${1 + (questions++ % month.brokers)}`))
      if (answer?.answer !== 'yes') refusals.push(answer?.reasons[0]?.reason ?? 'none')
    }
    if (floods.includes(at / minuteMs))
      notices = floodMinutes.map((minutes, i) =>
        Math.min(notices[i] ?? Infinity, noticeOf(world.cluster, watch.state, minutes) ?? Infinity),
      )
  }
  const isLater = ({ at }: Alarm): boolean => at >= dayMs
  return {
    volumeBytes,
    pages: pages.filter(isLater),
    warnings: warnings.filter(isLater),
    firstDayPages: pages.filter((page) => !isLater(page)).length,
    questions,
    refusals,
    longestWaitForTurnMs: watch.roll.longestWaitMs,
    notices,
  }
}
