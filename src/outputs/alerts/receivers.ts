/** Creates the configured Alertmanager and webhook receivers. */
import type { Config } from '../../config/config.ts'
import type { Secret } from '../../config/values/secret.ts'
import { ActiveAlerts } from './active-alerts.ts'
import { alertmanagerNotifier, apiUrl } from './alertmanager.ts'
import { Endpoint } from './endpoint.ts'
import { clusterUrlOf, rootUrlOf } from './links.ts'
import { Receiver, type Log } from './receiver.ts'
import { Silences } from './silences.ts'
import { webhookNotifier } from './webhook.ts'
import type { AlertContext } from './outgoing-alerts.ts'

export type AlertsConfig = NonNullable<Config['alerts']>

export interface Alertmanager {
  readonly receiver: Receiver
  readonly active: ActiveAlerts | undefined
  readonly silences: Silences | undefined
}

interface ReceiverOptions {
  /** The exporter's version, for the User-Agent. */
  readonly version: string
  readonly log: Log
  /** Whether to read the active alerts from the Alertmanagers. */
  readonly readsAlerts: boolean
}

export function alertContextOf(site: Pick<Config, 'web' | 'name'>, { labels, runbookUrl }: AlertsConfig): AlertContext {
  return { labels, externalUrl: clusterUrlOf(site), runbookUrl: runbookUrl ?? `${rootUrlOf(site)}/runbook` }
}

export interface Receivers {
  /** Includes the Alertmanagers. */
  readonly receivers: readonly Receiver[]
  readonly alertmanagers: readonly Alertmanager[]
}

/**
 * Each receiver is named after its host; a second receiver on the same host is `HOST#2`. Receivers of `before` are kept
 * if their URL is still configured, because they remember what they have been sent.
 */
export function receiversOf(
  config: AlertsConfig,
  context: AlertContext,
  { version, log, readsAlerts }: ReceiverOptions,
  before: Receivers = { receivers: [], alertmanagers: [] },
): Receivers {
  const counts = new Map<string, number>()
  const nameOf = (url: Secret): string => {
    const { host } = new URL(url.reveal())
    const number = (counts.get(host) ?? 0) + 1
    counts.set(host, number)
    return number === 1 ? host : `${host}#${number}`
  }
  const unused = new Set(before.receivers)
  const keep = (url: Secret, name: string): Receiver | undefined => {
    const receiver = [...unused].find(({ endpoint }) => endpoint.isAt(url))
    if (receiver === undefined) return undefined
    unused.delete(receiver)
    receiver.name = name
    return receiver
  }
  const alertmanagers = config.alertmanagers.map((url): Alertmanager => {
    const name = nameOf(url)
    const keptReceiver = keep(apiUrl(url), name)
    const kept = before.alertmanagers.find(({ receiver }) => receiver === keptReceiver)
    const endpoint = kept?.receiver.endpoint ?? new Endpoint(apiUrl(url), version)
    endpoint.access = config.access
    const active = kept?.active ?? (readsAlerts ? new ActiveAlerts(endpoint, context.labels) : undefined)
    const silences = config.silences ? (kept?.silences ?? new Silences(name, endpoint, active, log)) : undefined
    const receiver = kept?.receiver ?? new Receiver(name, endpoint, alertmanagerNotifier(active), log)
    return { receiver, active, silences }
  })
  const webhooks = config.webhooks.map((url) => {
    const name = nameOf(url)
    return (
      keep(url, name) ?? new Receiver(name, new Endpoint(url, version), webhookNotifier(url.reveal(), context), log)
    )
  })
  return { receivers: [...alertmanagers.map(({ receiver }) => receiver), ...webhooks], alertmanagers }
}
