/**
 * Scenarios for the exporter's failover records: their causes, phases and impact, and what survives a restart of the
 * exporter.
 */
import { fill } from '../cluster.ts'
import { elected, healthy, leadsNothing, serving, silent, unregistered } from '../conditions.ts'
import type { ExpectedFailover, Hold, LossCause, Moment, Scenario, Shown, Step } from '../scenario.ts'
import { SmallDisk } from '../small-disk.ts'
import {
  ALL_PARTITIONS,
  BACK_TO_HEALTHY,
  createdTopic,
  deletedTopic,
  HEALTHY_WITHOUT_LOGS,
  STARTS_HEALTHY,
} from './claims.ts'

const STARTS_WITHOUT_LOGS: Step = { ...STARTS_HEALTHY, shows: HEALTHY_WITHOUT_LOGS }

/** Waits until the exporter has closed its failover record, so that the next fault opens a new record. */
const RECOVERED: readonly Step[] = [{ until: healthy }, { until: serving(3) }, { recorded: 'closed' }]

const REPAIRS = { stop: 'start', kill: 'start', pause: 'resume' } as const

interface Fault {
  readonly verb: keyof typeof REPAIRS
  readonly id: 1 | 2 | 3
  readonly cause: LossCause
}

/** Causes the faults in order, and repairs each before the next. Each broker still leads partitions when it fails. */
function oneAtATime(faults: readonly Fault[]): Pick<Scenario, 'steps' | 'failovers'> {
  const steps = faults.flatMap(({ verb, id, cause }): readonly Step[] => [
    { act: verb, on: [`kafka${id}`] },
    { until: unregistered(id) },
    { until: elected(leadsNothing(String(id)), 0) },
    { recorded: { cause, brokers: [id] } },
    { act: REPAIRS[verb], on: [`kafka${id}`] },
    ...RECOVERED,
  ])
  const failovers = faults.map(({ verb, id, cause }): ExpectedFailover => {
    return { brokers: { [id]: { cause: [cause], between: [`${verb} kafka${id}`, `${REPAIRS[verb]} kafka${id}`] } } }
  })
  return { steps: [STARTS_WITHOUT_LOGS, ...steps, ...BACK_TO_HEALTHY], failovers }
}

const CAUSES: Scenario = {
  name: 'CAUSES',
  title: 'one broker stopped, one killed, one paused: each failover has the right cause and times, without logs',
  plan: 'loopback',
  withoutLogs: true,
  ...oneAtATime([
    { verb: 'stop', id: 1, cause: 'clean_stop' },
    { verb: 'kill', id: 2, cause: 'crash' },
    { verb: 'pause', id: 3, cause: 'hung' },
  ]),
}

const disk = new SmallDisk(3)

const FULL_DISK: Scenario = {
  name: 'FULL-DISK',
  title: 'the disk of broker 3 fills up and the broker exits: the failover names the disk (needs root)',
  plan: 'loopback',
  steps: [
    { act: 'stop', on: ['kafka3'] },
    { change: 'mount a small disk', run: (cluster) => disk.mount(cluster) },
    { act: 'start', on: ['kafka3'], as: 'start on the small disk' },
    { until: healthy },
    ...createdTopic({ name: 'grows', replicaAssignment: '1:3' }, 1),
    { exporter: 'start' },
    { stage: 'healthy', shows: { kafka_ha_under_replicated_partitions: 0, 'kafka_ha_broker_up{broker="3"}': 1 } },
    {
      change: 'fill the disk',
      run: async (cluster) => {
        disk.fill(cluster)
        await fill(cluster, 'grows', 0, 500_000)
      },
    },
    { until: silent(3) },
    { until: unregistered(3) },
    { stage: 'broker 3 has exited', kafkaTools: 'none', shows: { 'kafka_ha_broker_up{broker="3"}': 0 } },
    { change: 'enlarge the disk', run: (cluster) => disk.enlarge(cluster) },
    { act: 'start', on: ['kafka3'] },
    { until: healthy },
    ...deletedTopic('grows'),
    ...BACK_TO_HEALTHY,
  ],
  failovers: [{ brokers: { 3: { cause: ['crash'], reason: 'disk_full' } } }],
  cleanUp: (cluster) => disk.unmount(cluster),
}

/**
 * Broker 1 stopped first, so it is not needed. Only broker 2 has all of test-topic/2, and only broker 3 all of
 * test-topic/1.
 */
const TOTAL_OUTAGE: Shown = {
  kafka_ha_state_file_up: 1,
  kafka_ha_cluster_reachable: 0,
  kafka_ha_unavailable_partitions: ALL_PARTITIONS,
  'kafka_ha_broker_up{broker="1"}': 0,
  'kafka_ha_broker_up{broker="2"}': 0,
  'kafka_ha_broker_up{broker="3"}': 0,
  'kafka_ha_next_step{action="start",kind="broker",target="2"}': 1,
  'kafka_ha_next_step{action="start",kind="broker",target="3"}': 1,
}

/** Alerts fire by `kafka_ha_trouble_seconds`, so that duration must survive a restart of the exporter. */
function outageDurationKept(restart: string): Step {
  const figures = ({ at, acts, metrics }: Moment) => {
    const { startedAt = NaN, endedAt = NaN, metrics: before } = acts.get(restart) ?? {}
    return {
      min: outageSeconds(before) + (endedAt - startedAt) / 1000,
      shown: outageSeconds(metrics),
      max: (at - (acts.get('kill the others')?.startedAt ?? NaN)) / 1000 + 2,
    }
  }
  return {
    claim: {
      name: `${restart}: the outage is counted from the kill, including the exporter's absence`,
      holds: (moment) => {
        const { min, shown, max } = figures(moment)
        return shown >= min && shown <= max
      },
      detail: (moment) => {
        const { min, shown, max } = figures(moment)
        return `${shown} s, expected ${min.toFixed(1)} to ${max.toFixed(1)} s`
      },
    },
  }
}

function outageSeconds(metrics: Moment['metrics']): number {
  return metrics?.value('kafka_ha_trouble_seconds', { trouble: 'cluster_unreachable' }) ?? NaN
}

function restoredAfter(restart: string, until: string): Hold {
  return {
    name: `${restart}: the outage and its next steps are shown as before`,
    since: { act: restart, edge: 'end' },
    onceShown: true,
    until,
    shows: TOTAL_OUTAGE,
    keeps: /^kafka_ha_next_step$/,
  }
}

const STATE_FILE: Scenario = {
  name: 'STATE-FILE',
  title: 'the exporter is restarted, then killed, while no broker runs: its state file keeps the outage and the advice',
  plan: 'loopback',
  hasStateFile: true,
  withoutLogs: true,
  steps: [
    STARTS_WITHOUT_LOGS,
    { act: 'stop', on: ['kafka1'] },
    { until: unregistered(1) },
    { stage: 'broker 1 stopped', kafkaTools: 'none', shows: { kafka_ha_under_replicated_partitions: 9 } },
    { act: 'kill', on: ['kafka2', 'kafka3'], as: 'kill the others' },
    { seconds: 12, why: 'their sessions expire, after which the advice no longer changes' },
    { stage: 'no broker runs', shows: TOTAL_OUTAGE },
    { restartExporter: 'SIGTERM', as: 'restart the exporter' },
    { seconds: 4, why: 'the hold is checked, and the state file is written again' },
    outageDurationKept('restart the exporter'),
    { restartExporter: 'SIGKILL', as: 'kill the exporter' },
    { seconds: 3, why: 'the hold is checked' },
    outageDurationKept('kill the exporter'),
    { act: 'start', on: ['kafka1', 'kafka2', 'kafka3'], as: 'start all' },
    ...BACK_TO_HEALTHY,
  ],
  holds: [restoredAfter('restart the exporter', 'kill the exporter'), restoredAfter('kill the exporter', 'start all')],
  // With KRaft the quorum dies with the last brokers, so no evidence of a crash remains.
  failovers: [
    {
      brokers: { 1: { cause: ['clean_stop'] }, 2: { cause: ['crash', 'unknown'] }, 3: { cause: ['crash', 'unknown'] } },
      faults: ['stop kafka1', 'kill the others'],
    },
  ],
}

export const FAILOVERS: readonly Scenario[] = [CAUSES, FULL_DISK, STATE_FILE]
