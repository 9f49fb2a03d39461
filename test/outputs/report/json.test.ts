import { expect, it } from 'vitest'
import { incidentJson, incidentListJson } from '../../../src/outputs/report/json.ts'
import * as sample from '../../support/sample-incidents.ts'

const now = sample.after(180)

it('gives ISO times, and seconds by topic', () => {
  const [incident] = incidentListJson([sample.totalOutage()], now).incidents
  expect(incident).toMatchObject({ from: '2026-12-26T03:12:04.000Z', until: '2026-12-26T03:16:54.000Z', seconds: 290 })
  expect(incident?.topics[0]).toEqual({
    topic: 'orders',
    isInternal: false,
    unwritableSeconds: 197,
    unreadableSeconds: 168,
    partitions: 12,
  })
})

it('keeps the key of what is open or not known, with null', () => {
  const json = incidentJson(sample.ongoingOutage(), now)
  expect(json).toMatchObject({ until: null, seconds: 180, worst: null, groups: null, alerts: [{ isDelivered: null }] })
  expect(JSON.parse(JSON.stringify(json))).toStrictEqual(json)
})

it('gives no duration for a server that was not seen to return before the incident ended', () => {
  const servers = [sample.brokerEpisode(2, 0, 60, { until: undefined })]
  expect(incidentJson(sample.sampleIncident({ servers }), now).servers).toMatchObject([{ until: null, seconds: null }])
})

it('has the evidence of an incident from logs', () => {
  const { servers } = incidentJson(sample.incidentFromLogs(), now)
  expect(servers[0]?.evidence).toMatchObject([{ file: 'kafka-2/server.log', line: 4_211 }])
})
