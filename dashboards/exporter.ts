/** The dashboard for log events and for the health of the exporter itself. */
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard'
import { page } from './frame.ts'
import { duration, graph, list, states, upOrDown, type AnyPanel } from './panels.ts'
import { maxOf, over, scraped, select, sinceThen } from './queries.ts'

const half = { width: 12, height: 8 }

export function exporter(): Dashboard {
  return page({
    uid: 'kafka-ha-exporter',
    title: 'Kafka: logs and exporter',
    description: 'Events in the logs of brokers and ZooKeeper, and the health of the exporter itself.',
    rows: [
      { title: 'What do the logs say?', panels: logs() },
      { title: 'Is the exporter healthy?', panels: [...fresh(), requestErrors()] },
      { title: 'Wrong addresses, missing ACLs and disagreements', isCollapsed: true, panels: rareProblems() },
    ],
  })
}

function logs(): readonly AnyPanel[] {
  // An exporter may follow only the logs of its own host, so their counts are summed.
  const events = select('kafka_ha_log_events_total')
  const eventCounts = (range: string): string => over('sum', ['component', 'event'], `increase(${events}${range})`)
  const newest = over('max', ['component', 'event'], select('kafka_ha_log_last_event_timestamp_seconds'))
  const perFile = (how: 'max' | 'min', family: string): string => over(how, ['instance', 'file'], select(family))
  return [
    list({
      width: 12,
      height: 10,
      title: 'Newest events',
      description: 'The 20 most recent kinds of event. docs/reference/log-events.md explains each.',
      emptyText: 'No log is followed, or it had no events',
      labels: { event: { title: 'Event' }, component: { title: 'Component', width: 105 } },
      values: [[`bottomk(20, ${sinceThen(newest)})`, { title: 'Ago', width: 90, unit: duration }]],
      sort: ['Ago'],
    }),
    graph(
      {
        width: 12,
        height: 10,
        title: 'Log events',
        description:
          'The 10 most frequent kinds of event. Many brokers may log the same failover, and exporters that share sidecars or pods each count it.',
        emptyText: 'No events in this time range, or no log is followed',
        // The top ten are chosen once for the whole range. Choosing them per step would make the legend very long.
        queries: [
          [`${eventCounts('[$__rate_interval]')} > 0 and topk(10, ${eventCounts('[$__range] @ end()')})`, '{{event}}'],
        ],
      },
      { bars: true },
    ),
    list({
      width: 24,
      height: 5,
      title: 'Unreadable or lagging logs',
      description: 'Followed files that cannot be read, or have a backlog of more than 1 MB.',
      emptyText: 'No log is known to be unreadable or lagging',
      labels: { file: { title: 'File' }, instance: { title: 'Exporter', width: 200 } },
      values: [
        [
          `${perFile('min', 'kafka_ha_log_file_up')} == 0`,
          { title: 'Readable', width: 90, texts: { '0': ['NO', 'red'] } },
        ],
        [`${perFile('max', 'kafka_ha_log_file_lag_bytes')} > 1e6`, { title: 'Backlog', width: 110, unit: 'bytes' }],
      ],
    }),
  ]
}

function fresh(): readonly AnyPanel[] {
  const lastSuccess = select('kafka_ha_source_last_success_timestamp_seconds')
  const oldest = select('kafka_ha_source_max_age_seconds')
  return [
    states(
      {
        ...half,
        title: 'Exporters',
        description:
          'Whether Prometheus can scrape each exporter. While an exporter is red, these dashboards have no data from it.',
        emptyText: 'No exporter is known',
        queries: [[over('min', ['instance'], scraped), '{{instance}}']],
      },
      upOrDown,
    ),
    list({
      ...half,
      title: 'Stale sources',
      description:
        'Sources whose data is too old to be exported. docs/reference/metrics.md lists what each source polls.',
      emptyText: 'No source is known to be stale',
      labels: { source: { title: 'Source' }, instance: { title: 'Exporter', width: 160 } },
      values: [
        [
          // The age is taken at scrape time, because a scrape interval can be longer than a source's maximum age.
          over('max', ['instance', 'source'], `timestamp(${lastSuccess}) - ${lastSuccess}\n> ${oldest}`),
          // A source that never succeeded has the timestamp 0, which is decades ago.
          { title: 'Stale for', width: 110, unit: duration, texts: { '>1e9': ['always', 'text'] } },
        ],
      ],
    }),
  ]
}

function requestErrors(): AnyPanel {
  return list({
    width: 24,
    height: 8,
    title: 'Request errors in the selected time range',
    description: 'The 50 most frequent errors, by server. Servers that are down appear here too.',
    emptyText: 'No request error is known',
    labels: {
      target: { title: 'Server' },
      reason: { title: 'Reason', width: 110 },
      source: { title: 'Source', width: 130 },
      instance: { title: 'Exporter', width: 170 },
    },
    values: [
      [
        `topk(50, ${over('max', ['target', 'reason', 'source', 'instance'], `increase(${select('kafka_ha_source_errors_total')}[$__range])`)} >= 1)`,
        { title: 'Errors', width: 80, decimals: 0 },
      ],
    ],
    sort: ['-Errors'],
  })
}

function rareProblems(): readonly AnyPanel[] {
  return [
    list({
      width: 8,
      height: 5,
      title: 'Wrong addresses',
      description: 'Bootstrap and advertised addresses that do not lead to the expected broker.',
      emptyText: 'No address is known to be wrong',
      labels: { address: { title: 'Address' }, problem: { title: 'Problem' } },
      values: [[maxOf('kafka_ha_address_problem', 'address', 'problem'), undefined]],
    }),
    list({
      width: 8,
      height: 5,
      title: 'Missing ACLs',
      description: 'Resources that the exporter may not access. Metrics that depend on them are absent.',
      emptyText: 'No ACL is known to be missing',
      labels: { resource: { title: 'Resource' }, operation: { title: 'Operation' } },
      values: [[`${maxOf('kafka_ha_access_denied', 'resource', 'operation')} > 0`, { title: 'Count', width: 80 }]],
    }),
    list({
      width: 8,
      height: 5,
      title: 'Disagreements',
      description: 'Facts on which two sources or two brokers persistently disagree.',
      emptyText: 'No disagreement is known',
      labels: { kind: { title: 'Subject' } },
      values: [[`${maxOf('kafka_ha_source_disagreements', 'kind')} > 0`, { title: 'Facts', width: 80 }]],
    }),
  ]
}
