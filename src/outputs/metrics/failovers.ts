/** Families for failovers: which servers failed, why, and how long each phase took. */
import type { State } from '../../engine/store.ts'
import { phasesOf } from '../../engine/tracking/failovers/failovers.ts'
import { aggregation, counter, gauge, histogram, series, type Family, type Row } from './family.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import type { FailedServer, Failover } from '../../engine/records/failovers.ts'
import { labelText } from './label-text.ts'

const labels = ['kind', 'member', 'cause']

const rowOf = ({ kind, id: member, cause }: FailedServer, value: number): Row => series({ kind, member, cause }, value)

const newest = ({ failovers }: State): Failover['members'] => failovers.records.at(-1)?.members ?? []

export const failoverFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_failover_in_progress',
    `1 for each failed server that is not yet back in sync. The cause is unknown until there is evidence. ${aggregation.none}`,
    labels,
    ({ failovers }) =>
      failovers.records
        .flatMap(({ members }) => members.filter(({ overAt }) => overAt === undefined))
        .map((member) => rowOf(member, 1)),
  ),
  gauge(
    'kafka_ha_broker_crash_loop_failures',
    `Crashes, hangs and network losses in the broker's current crash loop, or 0 if it is up and has none. A loop begins at the third failure in a row, and ends when the broker has been up for 10 minutes. ${aggregation.max}`,
    ['broker'],
    (state) =>
      faultsOf(state, ['broker_crash_loop']).map(({ subject, detail }) => series(subject, detail?.failures ?? 0)),
  ),
  counter(
    'kafka_ha_failovers_total',
    `Server failures, counted once the cause is known (clean_stop, crash, unreachable, hung) or the server is back. Includes those that turn out to be a fault in the exporter's own connection. ${aggregation.none}`,
    ['kind', 'cause'],
    ({ failovers }) => failovers.tallies.losses.map(({ kind, cause, count }) => series({ kind, cause }, count)),
  ),
  histogram(
    'kafka_ha_failover_phase_seconds',
    `Phases of completed failovers. detect: until Kafka noticed the failure; elect: until its partitions had responding leaders, or could not get one; recover: until the server was back in sync. ${aggregation.none}`,
    ['kind', 'phase', 'cause'],
    ({ failovers }) =>
      failovers.tallies.phases.map(({ kind, phase, cause, seconds }) => [labelText({ kind, phase, cause }), seconds]),
  ),
  gauge(
    'kafka_ha_last_failover_timestamp_seconds',
    `Unix time of the first sign of failure, for each server of the last failover. ${aggregation.none}`,
    labels,
    (state) => newest(state).map((member) => rowOf(member, member.lostAt / 1_000)),
  ),
  gauge(
    'kafka_ha_last_failover_phase_seconds',
    `The phases of the last failover, including one in progress. See kafka_ha_failover_phase_seconds. ${aggregation.none}`,
    [...labels, 'phase'],
    (state) =>
      newest(state).flatMap((member) =>
        Object.entries(phasesOf(member)).flatMap(([phase, seconds]) =>
          seconds === undefined
            ? []
            : [series({ kind: member.kind, member: member.id, cause: member.cause, phase }, seconds)],
        ),
      ),
  ),
]
