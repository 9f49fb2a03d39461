/**
 * Families about the exporter itself: the health of its sources, its requests, its state file and its alert receivers.
 */
import type { OtherTurns } from '../../answers/may-stop/shared-turns.ts'
import type { AvailabilityRecorder } from '../../answers/incidents/availability.ts'
import type { AlertsForRules } from '../alerts/for-rules.ts'
import type { RuleLinks } from '../alerts/links.ts'
import type { LeaseStatus } from '../../model/records/lease.ts'
import type { SourceStatus } from '../../model/source-status.ts'
import type { StateFileProblem } from '../../model/records/state-file.ts'
import { aggregation, counter, fitsLabel, gauge, series, perKey, type Family, type Row } from './family.ts'

export interface BuildInfo {
  readonly version: string
  readonly revision: string
  readonly node: string
}

export interface ExporterState extends RuleLinks {
  /** Whether the state file is being saved. Undefined if no state file is configured. */
  readonly isStateKept?: boolean | undefined
  readonly stateFileProblem?: StateFileProblem | undefined
  /** Undefined if no Lease is configured. */
  readonly lease?: LeaseStatus | undefined
  /** The turns of the fleet's other clusters. */
  readonly otherTurns?: OtherTurns | undefined
  /** Undefined where no alerts are decided, as in a single check. */
  readonly forRules?: AlertsForRules | undefined
  /** Undefined where no history is recorded, as in a single check. */
  readonly availability?: Pick<AvailabilityRecorder, 'counters'> | undefined
  /** The Alertmanagers and webhooks that get direct alerts. */
  readonly receivers?: readonly { readonly name: string; readonly isUp: boolean | undefined }[] | undefined
}

export function exporterFamilies(build: BuildInfo, exporterState: () => ExporterState = () => ({})): readonly Family[] {
  return [
    perSource('kafka_ha_source_up', "1 if the source's last poll returned usable data, otherwise 0.", ({ up }) =>
      Number(up ?? false),
    ),
    perSource(
      'kafka_ha_source_last_success_timestamp_seconds',
      'Unix time at which the source last returned usable data; 0 if it never did.',
      ({ lastSuccess }) => (lastSuccess?.wall ?? 0) / 1000,
    ),
    perSource('kafka_ha_source_duration_seconds', "Duration of the source's last poll.", ({ durationMs }) =>
      durationMs === undefined ? undefined : durationMs / 1000,
    ),
    perSource(
      'kafka_ha_source_max_age_seconds',
      "Age at which the source's data becomes stale and its series disappear.",
      ({ maxAgeMs }) => maxAgeMs / 1000,
    ),
    counter(
      'kafka_ha_source_errors_total',
      `Errors of a source, by target. An empty target means that a whole poll failed. ${aggregation.none}`,
      ['source', 'target', 'reason'],
      function* ({ sources }) {
        for (const [source, { errors }] of sources) {
          for (const { target, reason, count } of errors) {
            yield series({ source, target, reason }, count)
          }
        }
      },
    ),
    counter(
      'kafka_ha_requests_total',
      `Requests sent, by Kafka API or ZooKeeper four-letter word. ${aggregation.sum}`,
      ['source', 'api'],
      function* ({ sources }) {
        for (const [source, { sent }] of sources) {
          for (const [api, count] of sent) yield series({ source, api }, count)
        }
      },
    ),
    gauge(
      'kafka_ha_source_disagreements',
      `Facts on which two sources or two brokers persistently disagree. ${aggregation.max}`,
      ['kind'],
      ({ judgement }) => perKey('kind', judgement.disagreements, (facts) => facts),
    ),
    gauge(
      'kafka_ha_state_file_up',
      `0 if --state.file cannot be used, so that a restart would forget an outage; otherwise 1. ${aggregation.none}`,
      [],
      () => {
        const { isStateKept } = exporterState()
        return isStateKept === undefined ? [] : [series({}, Number(isStateKept))]
      },
    ),
    gauge(
      'kafka_ha_open_incident_info',
      `1 while an incident is open, with the URL of its report. Absent without --web.external-url. ${aggregation.none}`,
      ['incident_url'],
      () => {
        const { incidentUrl } = exporterState()
        return incidentUrl === undefined || !fitsLabel(incidentUrl) ? [] : [series({ incident_url: incidentUrl }, 1)]
      },
    ),
    gauge(
      'kafka_ha_alert_receiver_up',
      `1 if the Alertmanager or webhook accepted this exporter's last message, otherwise 0. ${aggregation.none}`,
      ['target'],
      () =>
        perKey('target', new Map(exporterState().receivers?.map(({ name, isUp }) => [name, isUp])), (isUp) =>
          isUp === undefined ? undefined : Number(isUp),
        ),
    ),
    buildFamily(build),
  ]
}

/** A family that does not depend on a cluster's state. */
export interface ProcessFamily extends Family {
  rows(): Iterable<Row>
}

function processGauge(name: string, help: string, labels: readonly string[], rows: () => Iterable<Row>): ProcessFamily {
  return { ...gauge(name, `${help} ${aggregation.none}`, labels, rows), rows }
}

export function buildFamily(build: BuildInfo): ProcessFamily {
  return processGauge(
    'kafka_ha_exporter_build_info',
    "Always 1. The exporter's version.",
    ['version', 'revision', 'node'],
    () => [series({ ...build }, 1)],
  )
}

export interface ReloadState {
  readonly isSuccessful: boolean
  /** Unix ms. */
  readonly succeededAt: number
}

export function reloadFamilies(reload: ReloadState): readonly ProcessFamily[] {
  return [
    processGauge(
      'kafka_ha_config_last_reload_successful',
      '0 if the last reload failed, so that the old configuration is in use; otherwise 1.',
      [],
      () => [series({}, Number(reload.isSuccessful))],
    ),
    processGauge(
      'kafka_ha_config_last_reload_success_timestamp_seconds',
      'Unix time of the last successful reload, or else of the start.',
      [],
      () => [series({}, reload.succeededAt / 1000)],
    ),
  ]
}

/** Only with `clusters:`. */
export function fleetFamilies(names: () => readonly string[]): readonly ProcessFamily[] {
  return [
    processGauge('kafka_ha_clusters', 'Clusters that this process watches; only in a fleet.', [], () => [
      series({}, names().length),
    ]),
    processGauge(
      'kafka_ha_cluster_configured',
      "Always 1. A cluster in the fleet's current configuration.",
      ['kafka_cluster'],
      () => names().map((name) => series({ kafka_cluster: name }, 1)),
    ),
  ]
}

function perSource(name: string, help: string, value: (status: SourceStatus) => number | undefined): Family {
  return gauge(name, `${help} ${aggregation.none}`, ['source'], ({ sources }) => perKey('source', sources, value))
}
