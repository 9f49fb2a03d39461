/** Samples the exporter in the overload drill, and collects what no sample may say while every write is acknowledged. */
import { appendFileSync } from 'node:fs'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { Exporter } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { parseExposition, seriesKey } from '../../drills/exposition.ts'
import { IDLE_GROUP, PARTITIONS, READING_GROUP, TOPIC, type Clients } from './clients.ts'
import type { Action } from '../../../src/wording/step.ts'

/** A generous deadline that only ends a hang. */
export const DEADLINE_MS = 150_000
const SAMPLE_EVERY_MS = 250
/** The steps for a server that is down or hangs. */
const ACTIONS_FOR_FAILURE = new Set<Action>(['start', 'resume', 'bring_back', 'restart', 'stop', 'kill'])

/** The series that must follow the clients' writes or commits. */
const READINGS = [
  { name: 'end offsets', follows: 'write', family: 'kafka_topic_partition_current_offset', labels: {} },
  { name: 'lag', follows: 'write', family: 'kafka_consumergroup_lag', labels: { consumergroup: IDLE_GROUP } },
  {
    name: 'committed offsets',
    follows: 'commit',
    family: 'kafka_consumergroup_current_offset',
    labels: { consumergroup: READING_GROUP },
  },
] as const

export interface Sample {
  readonly status: Status
  /** The firing alerts, such as `KafkaBrokerDegraded 2`. */
  readonly alerts: readonly string[]
  readonly value: (family: string, labels: Readonly<Record<string, string>>) => number | undefined
}

export const degradedAlert = (broker: number): string => `KafkaBrokerDegraded ${broker}`

export class Watcher {
  readonly findings = new Set<string>()
  readonly fired = new Set<string>()
  /** For each reading, the longest time for which a sample lacked an acknowledged write or commit. */
  readonly worstAgeMs = new Map<string, number>()
  readonly #exporter: Exporter
  readonly #clients: Clients
  readonly #timelineFile: string
  readonly #startedAt = performance.now()
  #lastLine = ''
  /** The overloaded brokers. Set only while the samples are judged. */
  #slowBrokers: readonly number[] | undefined

  constructor(exporter: Exporter, clients: Clients, timelineFile: string) {
    this.#exporter = exporter
    this.#clients = clients
    this.#timelineFile = timelineFile
  }

  /** Judges every sample while `work` runs. Only the slow brokers may be reported, and only as degraded. */
  async judging(slowBrokers: readonly number[], work: () => Promise<void>): Promise<void> {
    this.#slowBrokers = slowBrokers
    await work().finally(() => (this.#slowBrokers = undefined))
  }

  /** Samples until the condition holds. If it does not by the deadline, that is a finding, and the drill goes on. */
  async until(what: string, holds: (sample: Sample) => boolean | Promise<boolean>): Promise<void> {
    try {
      await waitUntil(what, async () => holds(await this.sample()), DEADLINE_MS, SAMPLE_EVERY_MS)
      this.note(`-- ${what}`)
    } catch (error) {
      this.findings.add((error as Error).message)
    }
  }

  /** Waits until each reading shows a write or commit that is acknowledged after this call. */
  untilAdvanced(): Promise<void> {
    const from = Date.now()
    return this.until('offsets and lag advance', (sample) => {
      for (const { name, partition, shown, progress } of this.#readings(sample)) {
        const due = progress.find(({ at }) => at > from)?.offset
        if (due === undefined) throw new Error(`the clients make no progress in partition ${partition}`)
        if (shown < due) throw new Error(`${name} of partition ${partition}: ${shown}, and not yet ${due}`)
      }
      return true
    })
  }

  async sample(): Promise<Sample> {
    const exposition = await this.#exporter.text('/metrics')
    const { series } = parseExposition(exposition)
    const sample: Sample = {
      status: (await this.#exporter.json('/api/v1/status')) as Status,
      alerts: firingAlertsIn(exposition).map(({ name, labels }) => [name, ...Object.values(labels)].join(' ')),
      value: (family, labels) => series.get(seriesKey(family, labels))?.value,
    }
    this.#noteChange(sample)
    if (this.#slowBrokers !== undefined) this.#judge(sample, this.#slowBrokers)
    return sample
  }

  /** Adds a line to the timeline. */
  note(text: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1_000).toFixed(1)
    appendFileSync(this.#timelineFile, `${seconds.padStart(6)} s  ${text}\n`)
  }

  #noteChange({ status, alerts }: Sample): void {
    const line = `${status.level}: ${status.summary} ${status.advice} [${alerts.join(', ')}]`
    // A duration that has only grown is no change.
    const withoutDurations = line.replaceAll(/[\d.]+ (s|min)\b/g, '')
    if (withoutDurations !== this.#lastLine) this.note(line)
    this.#lastLine = withoutDurations
  }

  #judge(sample: Sample, slowBrokers: readonly number[]): void {
    for (const alert of sample.alerts) {
      this.fired.add(alert)
      if (!slowBrokers.map(degradedAlert).includes(alert)) this.findings.add(`${alert} fired`)
    }
    for (const { action, kind, targets } of sample.status.nextSteps)
      if (ACTIONS_FOR_FAILURE.has(action)) this.findings.add(`a step says: ${action} ${kind} ${targets.join(', ')}`)
    for (const { name, shown, progress } of this.#readings(sample)) {
      const firstMissing = progress.find(({ offset }) => offset > shown)
      if (shown < 0) this.findings.add(`a scrape lacks the ${name}`)
      else if (firstMissing !== undefined)
        this.worstAgeMs.set(name, Math.max(this.worstAgeMs.get(name) ?? 0, Date.now() - firstMissing.at))
    }
  }

  /** `shown` is -1 for an absent series. */
  #readings(sample: Sample) {
    return READINGS.flatMap(({ name, follows, family, labels }) =>
      PARTITIONS.map((partition) => ({
        name,
        partition,
        shown: sample.value(family, { ...labels, topic: TOPIC, partition: `${partition}` }) ?? -1,
        progress: this.#clients.progress(follows, partition),
      })),
    )
  }
}
