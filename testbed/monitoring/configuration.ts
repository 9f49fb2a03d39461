/** Generates prometheus.yml and alertmanager.yml for a testbed. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parse, stringify } from 'yaml'

/** The default scrape and evaluation interval. It is short, so that only the rules' own waits delay an alert. */
const EVERY = '1s'
/** Scrape limits. If a label value exceeds this length, Prometheus drops the whole scrape. */
const LIMITS = { label_value_length_limit: 200 }
const ALERTMANAGER = fileURLToPath(new URL('../../alerts/alertmanager.yaml', import.meta.url))

export interface Scraped {
  /** `host:port` of each exporter. */
  readonly exporters: readonly string[]
  /** Further scrape jobs, as in prometheus.yml. */
  readonly jobs?: readonly object[] | undefined
  readonly ruleFile: string
  /** `host:port` of each replica. Without any, alerts are evaluated and sent nowhere. */
  readonly alertmanagers: readonly string[]
  /** The scrape and evaluation interval. */
  readonly every?: `${number}s`
}

export function prometheusConfig({ exporters, jobs = [], ruleFile, alertmanagers, every = EVERY }: Scraped): string {
  const timeout = `${Math.min(10, Number.parseInt(every))}s`
  const ofExporters =
    exporters.length === 0 ? [] : [{ job_name: 'kafka-ha', ...LIMITS, static_configs: [{ targets: exporters }] }]
  return stringify({
    global: { scrape_interval: every, scrape_timeout: timeout, evaluation_interval: every },
    rule_files: [ruleFile],
    scrape_configs: [...ofExporters, ...jobs],
    ...(alertmanagers.length === 0
      ? {}
      : { alerting: { alertmanagers: [{ api_version: 'v2', static_configs: [{ targets: alertmanagers }] }] } }),
  })
}

/**
 * The shipped alertmanager.yaml with its receivers replaced. Each receiver that has an integration posts to the webhook
 * under its own name as the path, including resolved alerts. Without a webhook nothing is sent.
 */
export function alertmanagerConfig(webhook: string | undefined): string {
  const shipped = parse(readFileSync(ALERTMANAGER, 'utf8')) as { readonly receivers: readonly { name: string }[] }
  const receivers = shipped.receivers.map(({ name, ...integrations }) =>
    webhook === undefined || Object.keys(integrations).length === 0
      ? { name }
      : { name, webhook_configs: [{ url: new URL(name, webhook).href, send_resolved: true }] },
  )
  return stringify({ ...shipped, receivers })
}
