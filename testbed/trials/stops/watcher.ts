/** Samples an exporter's status and series ten times a second, and keeps each sample that claims an outage. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import type { Exporter } from '../../exporter/exporter.ts'

const EVERY_MS = 100

/** Times are in Unix ms. */
export interface Claim {
  readonly from: number
  readonly until: number
  readonly text: string
}

const OUTAGE_SERIES = [
  /^kafka_ha_(?:unavailable_partitions|unreachable_isr_partitions|stalled_consumergroups) [1-9].*/m,
  /^kafka_ha_broker_failure_margin\{.*\} -.*/m,
  /^kafka_ha_consumergroup_diagnosis\{.*"(?:stalled|waiting_for_kafka)".*/m,
]

export class Watcher {
  readonly exporter: Exporter
  readonly claims: Claim[] = []
  samples = 0
  #isRunning = true
  readonly #loop: Promise<void>

  constructor(exporter: Exporter) {
    this.exporter = exporter
    this.#loop = this.#watch()
  }

  /** The periods in which the reports state an impact on clients. */
  async impacts(): Promise<readonly Claim[]> {
    const { incidents } = (await this.exporter.json('/api/v1/incidents')) as IncidentListJson
    return incidents.flatMap(({ impactPeriods, summary }) =>
      impactPeriods.map(({ from, until }) => ({
        from: Date.parse(from),
        until: until === null ? Date.now() : Date.parse(until),
        text: `report: ${summary.impact}`,
      })),
    )
  }

  stop(): Promise<void> {
    this.#isRunning = false
    return this.#loop
  }

  async #watch(): Promise<void> {
    while (this.#isRunning) {
      const from = Date.now()
      const [status, metrics] = await Promise.all([
        this.exporter.json('/api/v1/status'),
        this.exporter.text('/metrics'),
      ])
      const { level, summary } = status as Status
      const text = level === 'critical' ? summary : OUTAGE_SERIES.flatMap((series) => series.exec(metrics) ?? [])[0]
      if (text !== undefined) this.claims.push({ from, until: Date.now(), text })
      this.samples++
      await sleep(Math.max(0, from + EVERY_MS - Date.now()))
    }
  }
}
