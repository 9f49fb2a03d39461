import { expect, it } from 'vitest'
import { forecastFamilies } from '../../../../src/outputs/metrics/forecasts.ts'
import { riskListOf } from '../../../../src/outputs/web/api/risks.ts'
import { forecastCards } from '../../../../src/outputs/web/pages/forecast-cards.ts'
import { riskReportOf } from '../../../../src/answers/risks/report.ts'
import { markup } from '../../../../src/model/text/html.ts'
import { FillingDisks, flood, gib, steady } from '../../../support/filling-disks.ts'
import { checkFamilies } from '../../../../src/outputs/metrics/checks.ts'
import { TopicLabels } from '../../../../src/outputs/metrics/labels.ts'

const nearlyFull = { topics: { audit: 99 * gib, 'debug-logs': gib / 2 } }
const { state } = new FillingDisks().play(11, (broker, minute) =>
  broker === 1 ? nearlyFull : (broker === 2 ? steady : flood(20))(broker, minute),
)

it('lists a disk with a date before one without', () => {
  expect(riskListOf(state).forecasts).toMatchObject([
    {
      resource: 'disk_space',
      subject: { broker: '3', log_dir: '/data' },
      severity: 'critical',
      runbook: 'KafkaDiskAlmostFull',
    },
    { subject: { broker: '1' }, severity: 'warning', secondsLeft: undefined, perSecond: undefined },
  ])
})

it('exports the same list', () => {
  const ofChecks = checkFamilies(new TopicLabels(() => true), () => true)
  const families = [...forecastFamilies, ...ofChecks.filter(({ name }) => name === 'kafka_ha_log_dir_full_in_seconds')]
  const lines = families.flatMap((family) =>
    [...family.rows(state)].map((row) => `${family.name}{${row.labels}} ${row.value}`),
  )
  expect(lines).toMatchInlineSnapshot(`
    [
      "kafka_ha_forecast_critical{resource="disk_space",subject="broker=3 log_dir=/data"} 1",
      "kafka_ha_forecast_critical{resource="disk_space",subject="broker=1 log_dir=/data"} 0",
      "kafka_ha_forecast_seconds_left{resource="disk_space",subject="broker=3 log_dir=/data"} 603",
      "kafka_ha_log_dir_full_in_seconds{broker="3",log_dir="/data"} 603",
    ]
  `)
})

it('draws the free space, and its forecast down to zero', () => {
  const html = markup`${forecastCards(riskReportOf(state), { root: './', hasRunbook: true })}`.toString()
  expect(html.match(/<svg/g)).toHaveLength(2)
  expect(html.match(/class="ahead" d="[^"]*"/g)).toEqual(['class="ahead" d="M100 100L200 200"'])
})

it('says what it has checked, and what it has not watched for long enough', () => {
  const { checked, unchecked } = riskListOf(state)
  expect(checked).toContain('The free space of 3 log directories.')
  expect(unchecked).toContain('Whether a disk fills within a day: the exporter has watched for only 10 min.')
  expect(riskListOf(new FillingDisks().play(2, steady, [2]).state).unchecked.filter((text) => text.includes('disk')))
    .toMatchInlineSnapshot(`
      [
        "The disks of broker 2: there is no current report.",
        "Whether a disk fills within an hour: a trend needs the last 6 minutes.",
        "Whether a disk fills within a day: the exporter has watched for only 60 s.",
      ]
    `)
})

it('names the brokers that do not report their free space', () => {
  const directory = { path: '/data', isOnline: true, sizeBytes: 1, totalBytes: undefined, usableBytes: undefined }
  const scene = new FillingDisks().play(1, () => ({ topics: {} }))
  const { unchecked } = riskListOf(
    scene.receives('disks', {
      brokers: new Map([
        [1, [directory]],
        [2, []],
      ]),
    }).state,
  )
  expect(unchecked.filter((text) => text.startsWith('The disks'))).toMatchInlineSnapshot(`
    [
      "The disks of broker 1: Kafka reports free space only from 3.3 on.",
      "The disks of broker 2: DescribeLogDirs is not offered, or the exporter lacks the ACL Describe on the cluster.",
      "The disks of broker 3: there is no current report.",
    ]
  `)
})
