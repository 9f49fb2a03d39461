import { expect, it } from 'vitest'
import { nextWarnings, warningsBefore } from '../../../src/answers/incidents/warnings.ts'
import type { Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { Warning } from '../../../src/model/records/incident.ts'

function alert(name: Alert['name'], changes: Partial<Alert> = {}): Alert {
  return { name, labels: {}, holds: true, since: 0, startsAt: undefined, ...changes }
}

const forecast = alert('KafkaCertificateExpiresSoon')
const pending = alert('KafkaHaCanaryNotWorking')
const group = alert('KafkaConsumerGroupBehind', { labels: { consumergroup: 'billing' } })

type Step = readonly [seconds: number, alerts: readonly Alert[], isIncidentOpen?: boolean]

function after(steps: readonly Step[]): readonly Warning[] {
  return steps.reduce<readonly Warning[]>(
    (warnings, [seconds, alerts, isOpen = false]) =>
      nextWarnings(warnings, { now: seconds * 1_000, alerts, textOf: () => `as of ${seconds} s` }, isOpen),
    [],
  )
}

const held = (each: Alert, ...seconds: readonly number[]): Step[] => seconds.map((at) => [at, [each]])

// The incident begins at 4,000 s.
it.each<[why: string, steps: readonly Step[], isListed: boolean]>([
  ['a forecast, however short', held(forecast, 3_990), true],
  ['a condition that has held for a minute', held(pending, 3_930, 3_995), true],
  ['a condition of a few seconds', held(pending, 3_990, 3_995), false],
  ['two such conditions, far apart', [...held(pending, 3_000), [3_005, []], ...held(pending, 3_995)], false],
  ['an alert that has just fired', held({ ...pending, startsAt: 3_990_000 }, 3_995), true],
  ['a warning that vanished within the hour', [...held(forecast, 500), [3_995, []]], true],
  ['a warning that vanished before that', held(forecast, 300), false],
  ['an effect of maintenance', held({ ...pending, isPlanned: true }, 3_000, 3_995), false],
  ['a condition that is not known', held({ ...forecast, holds: undefined }, 3_995), false],
  ['a group that lags without an alert', held(group, 3_000, 3_995), false],
  ['a group with an alert', held({ ...group, startsAt: 3_000_000 }, 3_995), true],
  ["an earlier incident's alert", [[3_000, [{ ...pending, startsAt: 3_000_000 }], true]], false],
  ['a forecast from the time of an earlier incident', [[3_000, [forecast], true]], true],
  ['a forecast from after the start', held(forecast, 4_001), false],
])('%s', (_, steps, isListed) => {
  expect(warningsBefore(after(steps), 4_000_000)).toHaveLength(Number(isListed))
})

it('keeps the first text, and a firing only if it came before the incident', () => {
  const warnings = after([...held(forecast, 10, 20), ...held({ ...forecast, startsAt: 28_000 }, 30)])
  const first = { name: forecast.name, subject: '', at: 10_000, text: 'as of 10 s' }
  expect(warningsBefore(warnings, 40_000)).toEqual([{ ...first, seenAt: 30_000, firedAt: 28_000 }])
  expect(warningsBefore(warnings, 25_000)).toEqual([{ ...first, seenAt: 25_000 }])
})

it('has room for a forecast beside thousands of alerts', () => {
  const groups = Array.from({ length: 5_000 }, (_, i) => ({ ...group, startsAt: 0, labels: { consumergroup: `${i}` } }))
  const warnings = after([
    [10, groups],
    [20, [...groups, forecast]],
  ])
  expect(warnings.map(({ name }) => name)).toEqual([forecast.name, group.name, group.name, group.name])
})
