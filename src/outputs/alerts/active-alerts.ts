/**
 * Reads this cluster's active alerts from an Alertmanager. The exporter uses them to see which alerts Prometheus
 * already sends, and to adopt orphans: alerts that an earlier exporter process left behind, and that would otherwise
 * stay active for a day.
 */
import * as z from 'zod'
import { labelsKey, type Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import type { InheritedAlert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames, alertRules, isRouted } from '../../engine/tracking/faults/alerts.ts'
import { clusterLabels } from '../../model/settings/alerts.ts'
import type { Instant } from '../../model/time/instant.ts'
import { fromTemplateSafe } from './chat-safe.ts'
import type { Endpoint } from './endpoint.ts'
import { labelsOf } from './outgoing-alerts.ts'

/** Kept short, because the delivery of a new alert waits for this request. */
const timeoutMs = 2_000
const maxBytes = 4 * 1024 * 1024
/**
 * An alert is considered abandoned if it has not been updated for this long. A live sender would have updated it,
 * because Prometheus and running exporters resend their alerts every minute or two.
 */
const abandonedAfterMs = 180_000
/**
 * If an alert's `endsAt` is further ahead than this, an exporter set it, because Prometheus sets `endsAt` only minutes
 * ahead. Such an alert stays active until an exporter resolves it.
 */
const maxRuleLeaseMs = 3_600_000

const texts = z.record(z.string(), z.string())
const time = z
  .string()
  .transform((text) => Date.parse(text))
  .pipe(z.number())
const listed = z.array(
  z.object({
    labels: texts,
    annotations: texts.optional(),
    startsAt: time,
    updatedAt: time,
    endsAt: time,
    generatorURL: z.string().optional(),
    status: z.object({ silencedBy: z.array(z.string()).nullish() }).optional(),
  }),
)

interface ActiveAlert {
  readonly labels: Labels
  readonly clusterId: string | undefined
  /** Unix ms, by this exporter's clock. */
  readonly startsAt: number
  /** The kind of sender that last updated the alert, or `abandoned` if no sender resends it. */
  readonly sender: 'rules' | 'exporter' | 'abandoned'
  readonly isSilenced: boolean
}

/** An alert that an exporter left behind. It may belong to a different cluster with the same labels. */
export interface Orphan extends InheritedAlert {
  readonly clusterId: string | undefined
  readonly isAbandoned: boolean
}

export class ActiveAlerts {
  readonly #endpoint: Endpoint
  #common: Labels
  /** The labels that all of this cluster's alerts have, including those that fired before a reload. */
  #filter: Labels
  /** Undefined before the first request, and after a failed request. */
  #alerts: ReadonlyMap<string, ActiveAlert> | undefined
  #hasBeenRead = false
  #orphans: readonly Orphan[] = []

  constructor(endpoint: Endpoint, common: Labels) {
    this.#endpoint = endpoint
    this.#common = common
    this.#filter = common
  }

  /**
   * Sets the labels that all alerts of this cluster have. `earlier` has the common labels of the alerts that fired
   * before a reload.
   */
  relabel(common: Labels, earlier: readonly Labels[]): void {
    this.#common = common
    const shared = Object.entries(common).filter(([name, value]) => earlier.every((labels) => labels[name] === value))
    this.#filter = Object.fromEntries(shared)
  }

  /**
   * Whether this Alertmanager's alerts have ever been read successfully. If so, a restarted exporter can read them too.
   * Reading can fail because a proxy allows only POST.
   */
  get isReadable(): boolean {
    return this.#hasBeenRead
  }

  /** Returns undefined if the last request failed, or if there was none yet. */
  has(labels: Labels): boolean | undefined {
    return this.#alerts?.has(labelsKey(labels))
  }

  isSentByRules(labels: Labels): boolean {
    return this.#alerts?.get(labelsKey(labels))?.sender === 'rules'
  }

  /**
   * The labels of the alerts that exporters of other clusters have sent, according to the Alertmanager's latest
   * response.
   */
  ofOtherClusters(ownId: string | undefined): readonly Labels[] {
    const alerts = ownId === undefined ? [] : [...(this.#alerts?.values() ?? [])]
    return alerts.filter(({ clusterId }) => clusterId !== undefined && clusterId !== ownId).map(({ labels }) => labels)
  }

  /** Returns the orphans found since the last call, and forgets them. */
  takeOrphans(): readonly Orphan[] {
    const orphans = this.#orphans
    this.#orphans = []
    return orphans
  }

  async read(now: Instant): Promise<void> {
    const filters = [
      `alertname=~"${alertNames.join('|')}"`,
      ...Object.entries(this.#filter).map(([name, value]) => `${name}=${JSON.stringify(value)}`),
    ]
    const query = filters.map((filter) => ['filter', filter] as const)
    const reply = await this.#endpoint.send({ method: 'GET', path: '/alerts', query, timeoutMs, maxBytes })
    const found = reply.ok ? listed.safeParse(reply.json).data : undefined
    this.#alerts = undefined
    if (!reply.ok || found === undefined) return
    const alerts = found.map((alert): ActiveAlert => ({
      labels: alert.labels,
      clusterId: alert.annotations?.['cluster_id'] && fromTemplateSafe(alert.annotations['cluster_id']),
      startsAt: Math.min(now.wall, alert.startsAt - reply.aheadMs),
      sender: senderOf(alert, now.wall + reply.aheadMs),
      isSilenced: (alert.status?.silencedBy ?? []).length > 0,
    }))
    // Abandoned alerts are always adopted. On the first read after startup, also adopt alerts that an exporter updated
    // recently, because this exporter's previous process may have sent them. Skip those if they are silenced: they may
    // be another exporter's alerts about maintenance, and adopting them would make them fire here.
    const isOrphan = ({ sender, isSilenced }: ActiveAlert): boolean =>
      sender === 'abandoned' || (sender === 'exporter' && !this.#hasBeenRead && !isSilenced)
    this.#orphans = [...this.#orphans, ...alerts.filter(isOrphan).flatMap((alert) => this.#asOrphan(alert) ?? [])]
    this.#alerts = new Map(alerts.map((alert) => [labelsKey(alert.labels), alert]))
    this.#hasBeenRead = true
  }

  /** Returns undefined unless this exporter could send an alert with exactly these labels. */
  #asOrphan({ labels, startsAt, clusterId, sender }: ActiveAlert): Orphan | undefined {
    const name = alertNames.find((known) => known === labels['alertname'])
    if (name === undefined) return undefined
    const { by = [] } = alertRules[name]
    const subjectLabels = {
      ...Object.fromEntries(by.map((label) => [label, labels[label] ?? ''])),
      ...(isRouted(name) && this.#ownLabels(labels)),
    }
    const hasOurLabels = labelsKey(labelsOf({ name, labels: subjectLabels }, this.#common)) === labelsKey(labels)
    return hasOurLabels
      ? { name, labels: subjectLabels, startsAt, clusterId, isAbandoned: sender === 'abandoned' }
      : undefined
  }

  /** The alert's labels that may have come from its group or topic, and from their entry of the limits. */
  #ownLabels(labels: Labels): Labels {
    const others = ['alertname', 'component', ...clusterLabels, ...Object.keys(this.#common)]
    return Object.fromEntries(
      Object.entries(labels).filter(([name, value]) =>
        name === 'severity' ? value === 'critical' : !others.includes(name),
      ),
    )
  }
}

/** Works out which kind of sender posted an alert. Prometheus sets `generatorURL`, and the exporter never does. */
function senderOf(alert: z.infer<typeof listed>[number], serverNow: number): ActiveAlert['sender'] {
  const isRepeated = serverNow - alert.updatedAt < abandonedAfterMs
  if ((alert.generatorURL ?? '') === '') return isRepeated ? 'exporter' : 'abandoned'
  return isRepeated || alert.endsAt - serverNow < maxRuleLeaseMs ? 'rules' : 'abandoned'
}
