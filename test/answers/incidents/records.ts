/** Builds incident records. All times are in seconds, and an incident lasts from 0 to 300. */
import { describeIncident } from '../../../src/answers/incidents/describe.ts'
import {
  noDataLossRecord,
  noImpactRecord,
  type DegradedPeriod,
  type FaultPeriod,
  type IncidentRecord,
  type ServerFailure,
  type ImpactRun,
} from '../../../src/answers/incidents/record.ts'
import { unionOf } from '../../../src/answers/incidents/story.ts'
import type { Incident } from '../../../src/model/records/incident.ts'

export const span = (from: number, until: number) => ({ from: from * 1_000, until: until * 1_000 })

export function crash(id: number, at: number, backAt: number, changes: Partial<ServerFailure> = {}): ServerFailure {
  const { from, until } = span(at, backAt)
  const times = { lostAt: from, givenUpAt: from + 9_000, backAt: until, overAt: until + 2_000 }
  const how = { cause: 'crash', losses: 1, isFoundLost: false, hasEnded: true, lastReason: 'refused' } as const
  return { kind: 'broker', id: String(id), host: '', ...how, ...times, ...changes }
}

export const stop = (id: number, at: number, backAt: number, changes: Partial<ServerFailure> = {}): ServerFailure =>
  crash(id, at, backAt, { cause: 'clean_stop', givenUpAt: at * 1_000, ...changes })
export const fault = (kind: FaultPeriod['kind'], brokers: number[], from: number, until: number): FaultPeriod => ({
  kind,
  brokers,
  subject: '',
  ...span(from, until),
})
export const notWriting = (id: number, from: number, until: number): DegradedPeriod => ({
  id: String(id),
  reason: 'not_writing',
  ...span(from, until),
})
export const noWrites = (from: number, until: number, count = 6): ImpactRun => ({
  severity: 'unwritable',
  ...span(from, until),
  min: count,
  max: count,
})

export function recordOf(runs: readonly ImpactRun[], changes: Partial<IncidentRecord> = {}): IncidentRecord {
  const stretches = runs.filter(({ severity }) => severity === 'unwritable')
  const impact = { ...noImpactRecord, runs, stretches, periods: unionOf(runs) }
  const lists = {
    aliases: [],
    losses: [],
    degraded: [],
    advice: [],
    alerts: [],
    gaps: [],
    unconfirmed: [],
    lanes: [],
    notes: [],
  }
  const flags = { isStartSeen: true, isDisruptive: runs.length > 0 }
  return { id: '1', ...span(0, 300), ...lists, ...flags, impact, dataLoss: noDataLossRecord, ...changes }
}

export const told = (runs: readonly ImpactRun[], changes: Partial<IncidentRecord> = {}): Incident =>
  describeIncident(recordOf(runs, changes), 300_000)
