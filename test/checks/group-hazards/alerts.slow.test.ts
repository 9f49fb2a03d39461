/** The alerts on a group's hazards, from the facts to the direct alert and to Prometheus' alert. */
import { describe, expect, it } from 'vitest'
import { AlertsForRules } from '../../../src/outputs/alerts/for-rules.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import { isFiring, nextAlerts, withInherited, type Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertFamilies } from '../../../src/outputs/metrics/alerts.ts'
import { heldAlertFamilies } from '../../../src/outputs/metrics/held-alerts.ts'
import { defaultGroupLimits } from '../../../src/model/settings/group-limits.ts'
import { alertRules, type AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { groupsOf, type GroupSpec, type OffsetSpec } from '../../../testbed/scenes/consumer-groups.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { groupsIn, ruleFile } from '../../outputs/rules/rules.ts'
import { find } from '../../outputs/alerts/watched.ts'

const timeText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`
const assignment = new Map([['orders', [0, 1]]])

/** Partition 0 keeps up. Partition 1 retains 10,000 records. */
class Exporter {
  readonly store = new TestStore()
  alerts: readonly Alert[] = []
  readonly #forRules = new AlertsForRules('salt')
  readonly #name: AlertName
  #written = 0

  constructor(name: AlertName) {
    this.#name = name
    const entry = {
      ...defaultGroupLimits.byDefault,
      entry: 1,
      labels: { team: 'a' },
      severity: 'critical' as const,
      waitMs: 0,
    }
    const groupLimits = { ...defaultGroupLimits, entries: [entry] }
    this.store.store.reconfigure({ bootstrapServers: [], brokerRetentionMs: 0, groupLimits })
  }

  /** Without `second`, the polls of the groups fail. */
  pass(minutes: number, second?: OffsetSpec, group: Partial<GroupSpec> = {}): this {
    const { store } = this
    const replicas = { leader: 1, replicas: [1, 2, 3] }
    for (let i = 0; i < 2 * minutes; i++) {
      find(store.tick(30_000), { topics: { orders: [replicas, replicas] } })
      if (second !== undefined) this.#poll({ id: 'pay', assignment, offsets: [{ lag: 0 }, second], ...group })
      this.#forRules.tick(store.state)
      this.alerts = nextAlerts(this.alerts, store.state, store.now)
    }
    return this
  }

  #poll(group: GroupSpec): void {
    const { mono } = this.store.now
    const groups = groupsOf([group], mono)
    const { committed, start, end, layout } = groups.commits
    const latest = 10_000_000 + this.#written++
    if (group.offsets[0]?.lag === 0) committed[0] = end[0] = latest
    start.fill(9_990_000)
    const column = (value: number) => Float64Array.of(value, value)
    const offsets = {
      latest: column(latest),
      earliest: start,
      observedAt: column(mono),
      answeredBy: Int32Array.of(1, 1),
    }
    this.store.receives('offsets', { layout: layout.partitions, ...offsets }).receives('groups', groups)
  }

  /** Gives the rules' decisions the same alerts, as a state file does. */
  restoreForRules(): void {
    this.#forRules.section.read({ ruleAlerts: this.alerts }, 0)
  }

  get firing(): readonly Alert[] {
    return this.alerts.filter((alert) => alert.name === this.#name && isFiring(alert))
  }

  /** What the rules read about this alert, without its text. */
  get decision() {
    const valueOf = (suffix: string) =>
      this.series.find(({ series }) => series.startsWith(`kafka_ha_alert_${suffix}`) && series.includes(this.#name))
        ?.values
    return { state: valueOf('state'), firing: valueOf('firing{') }
  }

  get series() {
    const exporterState = () => ({ forRules: this.#forRules })
    return [...alertFamilies(exporterState), ...heldAlertFamilies(exporterState)]
      .filter(({ name }) => name.startsWith('kafka_ha_alert_'))
      .flatMap((family) =>
        [...family.rows(this.store.state)].map(({ labels, value }) => ({
          series: `${family.name}{job="k",${labels}}`,
          values: String(value),
        })),
      )
  }
}

describe.each<[AlertName, OffsetSpec, minutes: number, string]>([
  [
    'KafkaRecordsAboutToBeLost',
    { lag: 9_000, ageMs: 3 * 3_600_000 },
    5,
    '90% of the retention in partition 1 of orders',
  ],
  ['KafkaCommitsBeyondEnd', { lag: -5 }, 3, 'beyond the log end in partition 1 of orders'],
  ['KafkaPartitionNeverCommitted', { lag: 'none' }, 65, 'never committed in partition 1 of orders'],
])('%s', (name, fault, minutes, words) => {
  const labels = { consumergroup: 'pay', team: 'a', ...(name !== 'KafkaRecordsAboutToBeLost' && { topic: 'orders' }) }

  it("fires after its own wait with the team's labels, and does not resolve while data is missing", () => {
    const exporter = new Exporter(name)
    expect(exporter.pass(minutes, fault).firing).toEqual([])
    expect(exporter.pass(1, fault).firing.map((alert) => alert.labels)).toEqual([labels])
    const gaps = [
      () => exporter.pass(10),
      () => exporter.pass(10, fault, { areOffsetsUnknown: true }),
      () => exporter.pass(10, fault.lag === 'none' ? fault : { lag: Number.NaN }, { assignment: undefined }),
    ]
    for (const gap of gaps) {
      expect(gap().firing).toHaveLength(1)
      expect(exporter.decision).toEqual({ firing: '1' })
      expect(exporter.pass(1, fault).decision.state).toBe('2')
    }
    expect(exporter.pass(2, { lag: 0 }).firing).toEqual([])
    expect(exporter.decision).toEqual({ state: '0', firing: '0' })
  })

  describe('promtool', () => {
    it('the rules give the same labels and text', () => {
      const { firing, series, store } = new Exporter(name).pass(minutes + 1, fault)
      const [{ text, advice } = { text: '', advice: '' }] = firing.map((alert) => alertTextOf(alert, store.state))
      expect(text).toContain(words)
      const alert = {
        exp_labels: { ...labels, job: 'k', severity: 'warning', component: 'kafka' },
        exp_annotations: {
          summary: alertRules[name].summary,
          description: `k: ${text} To do: ${advice} (As of ${timeText(store.now.wall)}.)`,
          group_url: '',
          problem: `${text} ${advice}`,
          ended: '',
          steps_at: timeText(store.now.wall),
          runbook_url: '',
        },
      }
      const inputs = series.map((each) => ({ ...each, values: `${each.values}x7` }))
      const test = {
        interval: '1m',
        input_series: inputs,
        alert_rule_test: [{ eval_time: '7m', alertname: name, exp_alerts: [alert] }],
      }
      const order = groupsIn(ruleFile).map((group) => group.name)
      expect(promtoolTest({ rule_files: [ruleFile], group_eval_order: order, tests: [test] }).text).toContain('SUCCESS')
    })
  })
})

it('an application that never commits raises no KafkaPartitionNeverCommitted', () => {
  const none = { lag: 'none' } as const
  const exporter = new Exporter('KafkaPartitionNeverCommitted').pass(70, none, { offsets: [none, none] })
  expect([exporter.firing, exporter.decision]).toEqual([[], {}])
})

it('a new exporter keeps KafkaPartitionNeverCommitted firing while it cannot confirm it', () => {
  const name = 'KafkaPartitionNeverCommitted'
  const exporter = new Exporter(name)
  const { now } = exporter.store
  exporter.alerts = withInherited(
    [],
    [{ name, labels: { consumergroup: 'pay', topic: 'orders', team: 'a' }, startsAt: now.wall }],
    now,
  )
  exporter.restoreForRules()
  expect(exporter.pass(30, { lag: 'none' }).firing).toHaveLength(1)
  expect(exporter.decision).toEqual({ state: '2', firing: '1' })
})

describe('KafkaRecordsTruncated inhibits KafkaCommitsBeyondEnd only in its topic', () => {
  it.each([
    ['orders', 0],
    ['other', 1],
  ])('directly, for %s', (topic, count) => {
    const exporter = new Exporter('KafkaCommitsBeyondEnd')
    const { now } = exporter.store
    exporter.alerts = withInherited([], [{ name: 'KafkaRecordsTruncated', labels: { topic }, startsAt: now.wall }], now)
    expect(exporter.pass(10, { lag: -5 }).firing).toHaveLength(count)
  })
})
