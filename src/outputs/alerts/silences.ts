/**
 * Creates Alertmanager silences for the alerts that maintenance causes. Only the exporter that granted a turn (a
 * restart lock) knows about the maintenance, so other exporters still send those alerts. A silence works with any
 * routing, and expires by itself if this exporter dies.
 */
import * as z from 'zod'
import { labelsKey, type Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import { resolveAfterMs } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { clusterLabels } from '../../model/settings/alerts.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { ActiveAlerts } from './active-alerts.ts'
import type { Endpoint } from './endpoint.ts'
import type { Log } from './receiver.ts'
import type { OutgoingAlert } from './outgoing-alerts.ts'

const leaseMs = 90_000
const renewMs = 30_000
/** A silence outlasts the maintenance by this long, because other exporters need that time to resolve their alerts. */
const lingerMs = resolveAfterMs + 20_000
const timeoutMs = 3_000

const created = z.object({ silenceID: z.string().regex(/^[\w-]{1,100}$/) })
const stored = z.object({ startsAt: z.string(), status: z.object({ state: z.literal('active') }) })

interface Silence {
  readonly labels: Labels
  /** When the alert was last attributed to maintenance, and when the silence was last posted (both monotonic ms). */
  plannedAt: number
  postedAt?: number
  /** Undefined while the Alertmanager does not have the silence. */
  id?: string
}

export class Silences {
  readonly #name: string
  readonly #endpoint: Endpoint
  readonly #active: ActiveAlerts | undefined
  readonly #log: Log
  readonly #silences = new Map<string, Silence>()
  #aheadMs = 0
  #isBusy = false
  #hasFailed = false

  constructor(name: string, endpoint: Endpoint, active: ActiveAlerts | undefined, log: Log) {
    this.#name = name
    this.#endpoint = endpoint
    this.#active = active
    this.#log = log
  }

  /**
   * Creates, renews and expires silences. A silence is expired early in two cases:
   * - This exporter fires the alert itself, because the turn has expired or the impact has grown.
   * - The silence also matches an alert of another cluster that has the same labels.
   */
  async reconcile(alerts: readonly OutgoingAlert[], now: Instant, clusterId: string | undefined): Promise<void> {
    if (this.#isBusy) return
    const firing = new Set(alerts.filter(({ status }) => status === 'firing').map(({ labels }) => labelsKey(labels)))
    for (const { labels, isPlanned } of alerts) {
      const key = labelsKey(labels)
      if (!isPlanned || firing.has(key)) continue
      this.#silences.set(key, { labels, ...this.#silences.get(key), plannedAt: now.mono })
    }
    if (this.#silences.size === 0) return
    this.#isBusy = true
    try {
      await this.#active?.read(now)
      const foreign = this.#active?.ofOtherClusters(clusterId) ?? []
      const steps = [...this.#silences].map(async ([key, silence]) => {
        const isOver = firing.has(key) || now.mono - silence.plannedAt >= lingerMs
        if (isOver || foreign.some((labels) => covers(silence, labels))) await this.#expire(key, silence, now)
        else if (silence.postedAt === undefined || now.mono - silence.postedAt >= renewMs)
          await this.#post(silence, now)
      })
      await Promise.all(steps)
    } finally {
      this.#isBusy = false
    }
  }

  async #expire(key: string, { id, postedAt }: Silence, now: Instant): Promise<void> {
    if (id !== undefined && postedAt !== undefined && now.mono - postedAt < leaseMs) {
      const reply = await this.#endpoint.send({ method: 'DELETE', path: `/silence/${id}`, timeoutMs })
      // If the deletion failed for a transient reason, remember the silence. The deletion is then retried until the
      // silence expires by itself.
      if (!reply.ok && (reply.status === undefined || reply.status >= 500)) return
    }
    this.#silences.delete(key)
  }

  async #post(silence: Silence, now: Instant): Promise<void> {
    silence.postedAt = now.mono
    const current = await this.#current(silence)
    const serverTime = (ms: number): string => new Date(ms + this.#aheadMs).toISOString()
    const body = {
      // A start time in the past makes the silence start at once: the Alertmanager replaces it with its own current
      // time.
      startsAt: serverTime(now.wall - leaseMs),
      ...current,
      endsAt: serverTime(now.wall + leaseMs),
      matchers: matchersOf(silence).map(([name, value]) => ({ name, value, isRegex: false })),
      createdBy: 'kafka-ha-exporter',
      comment: 'Maintenance: a server was stopped cleanly within its may-stop turn, or with its pod.',
    }
    const reply = await this.#endpoint.send({ method: 'POST', path: '/silences', body, timeoutMs })
    if (!reply.ok && !this.#hasFailed) {
      const todo = 'allow POST /api/v2/silences, or set --no-alertmanager.silences'
      this.#log('cannot create or renew a maintenance silence', { receiver: this.#name, problem: reply.problem, todo })
    }
    this.#hasFailed = !reply.ok
    const id = reply.ok ? created.safeParse(reply.json).data?.silenceID : undefined
    if (id !== undefined) silence.id = id
    // A 404 means that the Alertmanager has lost the silence, so forget its id. If a proxy blocks GET, there is no
    // other way to notice that.
    if (!reply.ok && reply.status === 404) delete silence.id
  }

  /**
   * Reads a silence's id and start time from the Alertmanager. A renewal must send both unchanged to update that
   * silence. Also measures the Alertmanager's clock offset.
   */
  async #current({ id }: Silence): Promise<{ readonly id: string; readonly startsAt?: string } | undefined> {
    const path = id === undefined ? '/receivers' : `/silence/${id}`
    const reply = await this.#endpoint.send({ method: 'GET', path, timeoutMs })
    // If the read fails, keep using the old id. Posting without an id would create a second silence, and the exporter
    // could no longer expire the first.
    if (!reply.ok) return id === undefined || reply.status === 404 ? undefined : { id }
    this.#aheadMs = reply.aheadMs
    const startsAt = stored.safeParse(reply.json).data?.startsAt
    return id === undefined || startsAt === undefined ? undefined : { id, startsAt }
  }
}

/**
 * If the alert lacks a cluster label, make the silence require that label to be empty. Otherwise the silence would also
 * cover other clusters.
 */
function matchersOf({ labels }: Silence): readonly (readonly [name: string, value: string])[] {
  return Object.entries({ ...Object.fromEntries(clusterLabels.map((name) => [name, ''])), ...labels })
}

function covers(silence: Silence, labels: Labels): boolean {
  return matchersOf(silence).every(([name, value]) => (labels[name] ?? '') === value)
}
