/**
 * Sends direct alerts, without Prometheus: evaluates them every few seconds and passes them to the receivers. Firing
 * alerts are saved in the state file, so that a restarted exporter can resolve them, or keep them firing without
 * waiting again.
 */
import type { Config } from '../../config/config.ts'
import { undeliveredReasons } from '../../model/records/incident.ts'
import { labelsKey, type Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import {
  isBelow,
  isFiring,
  nextAlerts,
  withInherited,
  type Alert,
  type InheritedAlert,
} from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { shiftAlerts } from '../../engine/tracking/alert-lifecycle/time-shift.ts'
import { isSameRouting, routingIn, routingOf } from '../../model/settings/routing.ts'
import { ClockFollower, time } from '../../model/time/time-shift.ts'
import { mergeStops } from '../../model/records/turns.ts'
import { alertSection } from '../state-file/alerts-section.ts'
import type { Section } from '../state-file/file.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { IncidentLog } from '../../answers/incidents/incident-log.ts'
import type { State } from '../../engine/store.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import { withMaintenance } from '../../engine/tracking/faults/maintenance.ts'
import type { ConditionState } from '../../engine/records/faults.ts'
import type { Orphan } from './active-alerts.ts'
import { Endpoint } from './endpoint.ts'
import { incidentOfAlert } from './links.ts'
import { Peer } from './peer.ts'
import type { Log, Receiver } from './receiver.ts'
import { alertContextOf, receiversOf, type Alertmanager, type AlertsConfig } from './receivers.ts'
import {
  statusSummaryOf,
  outgoingAlerts,
  type AlertContext,
  type OutgoingAlert,
  type StatusSummary,
} from './outgoing-alerts.ts'
import { withWebhooks } from './webhook-section.ts'

/**
 * How often alerts are evaluated: the same interval as in the shipped Prometheus rules for outages. They are also
 * evaluated as soon as a condition becomes overdue.
 */
const evaluationIntervalMs = 5_000
/** How often the Alertmanagers are checked for orphaned alerts. */
const orphanCheckIntervalMs = 120_000
/**
 * The maximum number of orphans to keep until this cluster's id is known. An orphan is an alert that an earlier
 * exporter process left behind.
 */
const maxUndecided = 1_000

export interface SenderOptions {
  /** The exporter's version, for the User-Agent. */
  readonly version?: string
  /** Is notified of each alert that fires or resolves, and names the incident to which a message links. */
  readonly incidents?: IncidentLog
}

export class AlertSender {
  /** The state file's section with the firing alerts, and what the webhooks have received. */
  readonly section: Section
  receivers: readonly Receiver[] = []
  #alertmanagers: readonly Alertmanager[] = []
  #peers: readonly Peer[] = []
  #waits: ReadonlyMap<string, number> = new Map()
  #minSeverity: AlertsConfig['severity'] = 'warning'
  #routings: readonly Labels[] = []
  /**
   * The labels and links for all alerts. A reload updates this object in place, because the webhooks keep a reference
   * to it.
   */
  readonly #context: AlertContext
  /**
   * For each alert that fired before a reload changed the common labels, the labels with which it fired. The alert
   * keeps them. With new labels, every receiver would see a new alert, and the old one would never resolve.
   */
  #earlierLabels: ReadonlyMap<string, Labels> = new Map()
  /** The incident to which each fired alert last linked, by `firingKeyOf`. */
  #lastLinked: ReadonlyMap<string, string | undefined> = new Map()
  readonly #log: Log
  readonly #version: string
  readonly #incidents: IncidentLog | undefined
  readonly #clock = new ClockFollower()
  #alerts: readonly Alert[] = []
  #restored: readonly InheritedAlert[] = []
  #orphans: readonly Orphan[] = []
  /**
   * The current conditions. Those caused by maintenance are marked as planned, even if a peer exporter granted the turn
   * (the restart lock).
   */
  #conditions: readonly ConditionState[] = []
  #overdue = 0
  #judgedAt: number | undefined
  #orphansReadAt: number | undefined

  constructor(config: Config, alerts: AlertsConfig, log: Log, { version = '', incidents }: SenderOptions = {}) {
    this.#incidents = incidents
    this.#log = log
    this.#version = version
    this.#context = {
      ...alertContextOf(config, alerts),
      incidentOf: (alert) => incidents && incidentOfAlert(incidents, alert, this.#lastLinked.get(firingKeyOf(alert))),
      earlierLabelsOf: (alert) => this.#earlierLabels.get(keyOf(alert)),
    }
    this.reconfigure(config, alerts)
    const firing = alertSection(
      'alerts',
      () => (this.#judgedAt === undefined ? undefined : this.#alerts),
      (restored) => {
        this.#restored = restored
        this.#alerts = this.#alerts.filter(({ isInherited }) => isInherited !== true)
      },
    )
    this.section = withWebhooks(firing, () => this.receivers)
  }

  get openAlerts(): readonly Alert[] {
    return this.#alerts.filter(isFiring)
  }

  /** Applies reloaded settings or renewed credentials. No alert resolves or fires again because of it. */
  reconfigure(config: Config, alerts: AlertsConfig): void {
    const [log, version, context] = [this.#log, this.#version, this.#context]
    if (labelsKey(alerts.labels) !== labelsKey(context.labels)) {
      const fired = this.#alerts.filter(({ startsAt }) => startsAt !== undefined).map(keyOf)
      this.#earlierLabels = new Map(fired.map((key) => [key, this.#earlierLabels.get(key) ?? context.labels]))
    }
    Object.assign(context, alertContextOf(config, alerts))
    const before = { receivers: this.receivers, alertmanagers: this.#alertmanagers }
    const { receivers, alertmanagers } = receiversOf(alerts, context, { version, log, readsAlerts: true }, before)
    this.receivers = receivers
    this.#alertmanagers = alertmanagers
    this.#peers = alerts.peers.map(
      (url) =>
        this.#peers.find(({ endpoint }) => endpoint.isAt(url)) ??
        new Peer(new URL(url.reveal()).host, new Endpoint(url, version), log),
    )
    this.#waits = alerts.waits
    this.#minSeverity = alerts.severity
    this.#routings = [
      {},
      ...config.groups.limits.entries.flatMap((entry) => [routingOf(entry), entry.labels]),
      ...config.topicLimits.map(routingOf),
    ]
    this.#updateLabels()
  }

  /** Forgets the earlier labels of alerts that are over. */
  #updateLabels(): void {
    const current = new Set(this.#alerts.map(keyOf))
    this.#earlierLabels = new Map([...this.#earlierLabels].filter(([key]) => current.has(key)))
    for (const { active } of this.#alertmanagers)
      active?.relabel(this.#context.labels, [...this.#earlierLabels.values()])
  }

  /** Whether the next evaluation is due. The state that is then passed to `tick` must be up to date. */
  isDue(now: Instant): boolean {
    return this.#judgedAt !== undefined && now.mono - this.#judgedAt >= evaluationIntervalMs
  }

  /**
   * Evaluates and sends the alerts when that is due. Called once a second. The promise resolves when the requests are
   * complete, even if a receiver has failed.
   */
  async tick(state: State): Promise<void> {
    const { at } = state
    const overdue = state.conditions.filter(({ isOverdue }) => isOverdue === true).length
    const isDue = this.#judgedAt === undefined || this.isDue(at) || overdue !== this.#overdue
    // Do nothing before the first probe: there is nothing to judge yet, and the state file must not be written.
    if (!isDue || state.judgement.reachable === undefined) return
    this.#judgedAt = at.mono
    this.#overdue = overdue

    const clusterId = state.judgement.clusterId
    const ofPeers = this.#peers.map((peer) => peer.maintenance(at))
    const maintenance = mergeStops([serversInMaintenance(state), ...ofPeers])
    this.#conditions = withMaintenance(this.#conditions, state.conditions, state, maintenance)
    this.#followClock(state)
    const before = withInherited(this.#alerts, this.#takeInherited(clusterId), at)
    this.#alerts = nextAlerts(
      before,
      { ...state, conditions: this.#conditions },
      at,
      this.#waits,
      maintenance,
      this.#minSeverity,
    )
    if (this.#earlierLabels.size > 0) this.#updateLabels()

    const alerts = this.#alerts
    const outgoing = outgoingAlerts(alerts, state, this.#context)
    this.#record(alerts, outgoing, [])
    this.#rememberLinks()
    let page: StatusSummary | undefined
    const isAnyPending = outgoing.some(({ status, holds }) => status === 'pending' && holds === true)
    await Promise.all([
      ...this.receivers.map((receiver) =>
        receiver.notify(outgoing, at, () => (page ??= statusSummaryOf(state, maintenance))),
      ),
      ...this.#alertmanagers.flatMap(({ silences }) => silences?.reconcile(outgoing, at, clusterId) ?? []),
      ...(isAnyPending ? this.#peers.map((peer) => peer.read(at, clusterId)) : []),
      this.#readOrphans(state),
    ])
    this.#record(alerts, outgoing, this.receivers)
  }

  /**
   * Shifts the alerts' times after a step of the system clock. An incident recognizes its alerts by their start time,
   * so both must move together.
   */
  #followClock(state: State): void {
    for (const step of this.#clock.newSteps(state)) {
      this.#alerts = shiftAlerts(this.#alerts, step)
      this.#restored = this.#restored.map((alert) => ({ ...alert, startsAt: time(alert.startsAt, step) }))
    }
  }

  #rememberLinks(): void {
    const fired = this.#alerts.filter(({ startsAt }) => startsAt !== undefined)
    this.#lastLinked = new Map(
      fired.map((alert) => {
        const key = firingKeyOf(alert)
        return [key, this.#context.incidentOf?.(alert) ?? this.#lastLinked.get(key)]
      }),
    )
  }

  /**
   * Records in the incidents whether each alert was delivered. `outgoing` is parallel to `alerts`. Only the receivers
   * in `notified` have seen these alerts, so only they can say why one was not sent.
   */
  #record(alerts: readonly Alert[], outgoing: readonly OutgoingAlert[], notified: readonly Receiver[]): void {
    alerts.forEach((alert, i) => {
      const sent = outgoing[i]
      if (sent === undefined || sent.status === 'pending') return
      const isDelivered = this.receivers.some((receiver) => receiver.hasAccepted(sent))
      const reasons = isDelivered ? [] : notified.map((receiver) => receiver.whyUndelivered(sent))
      const reason = undeliveredReasons.find((each) => reasons.includes(each))
      this.#incidents?.noteAlert(alert, isDelivered, reason)
    })
  }

  /**
   * Returns the alerts of earlier exporter processes that this process should take over. Skips alerts that are disabled
   * on this exporter, because another exporter must have sent them.
   */
  #takeInherited(clusterId: string | undefined): readonly InheritedAlert[] {
    const found = [...this.#orphans, ...this.#alertmanagers.flatMap(({ active }) => active?.takeOrphans() ?? [])]
    const isUndecided = (orphan: Orphan): boolean => orphan.clusterId !== undefined && clusterId === undefined
    const isOfThisCluster = (orphan: Orphan): boolean =>
      orphan.clusterId === undefined || orphan.clusterId === clusterId
    // If there are too many orphans, drop the oldest. This is safe for abandoned alerts, because the next read of the
    // Alertmanager finds them again.
    this.#orphans = found.filter(isUndecided).slice(-maxUndecided)
    const inherited = [
      ...this.#restored,
      ...found.filter((orphan) => isOfThisCluster(orphan) && this.#mayBeOwn(orphan)),
    ]
    this.#restored = []
    return inherited.filter((alert) => this.#waits.get(alert.name) !== Infinity && !isBelow(alert, this.#minSeverity))
  }

  /**
   * Whether an orphan may be this exporter's own alert. Routing labels that no entry of `group.limits` has are assumed
   * to come from an earlier configuration, unless another exporter still sends the alert.
   */
  #mayBeOwn({ labels, isAbandoned, clusterId }: Orphan): boolean {
    const routing = routingIn(labels)
    return (isAbandoned && clusterId !== undefined) || this.#routings.some((own) => isSameRouting(own, routing))
  }

  async #readOrphans({ at }: State): Promise<void> {
    if (this.#orphansReadAt !== undefined && at.mono - this.#orphansReadAt < orphanCheckIntervalMs) return
    this.#orphansReadAt = at.mono
    await Promise.all(this.#alertmanagers.flatMap(({ active }) => active?.read(at) ?? []))
  }
}

function keyOf({ name, labels }: Alert): string {
  return labelsKey({ ...labels, alertname: name })
}

function firingKeyOf(alert: Alert): string {
  return `${alert.startsAt ?? ''} ${keyOf(alert)}`
}
