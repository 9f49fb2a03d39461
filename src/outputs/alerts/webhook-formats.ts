/** The two webhook bodies: Slack's format, and Alertmanager's webhook format (version 4) with an additional `text`. */
import type { Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import type { AlertContext, OutgoingAlert } from './outgoing-alerts.ts'

interface WebhookAlert {
  readonly status: 'firing' | 'resolved'
  readonly labels: Labels
  readonly annotations: Labels
  readonly startsAt: string
  readonly endsAt: string
  readonly generatorURL: string
  readonly fingerprint: string
}

export interface WebhookMessage {
  readonly version: '4'
  readonly receiver: string
  readonly status: 'firing' | 'resolved'
  readonly text: string
  readonly alerts: readonly WebhookAlert[]
  readonly groupKey: string
  readonly groupLabels: Labels
  readonly commonLabels: Labels
  readonly commonAnnotations: Labels
  readonly externalURL: string
  readonly truncatedAlerts: number
}

/** Go's zero time, which Alertmanager sends as `endsAt` of a firing alert. */
const noEnd = '0001-01-01T00:00:00Z'

/** Discord accepts Slack's format at URLs that end in `/slack`. */
export function isSlack(url: string): boolean {
  const { hostname, pathname } = new URL(url)
  return /^hooks\.slack(-gov)?\.com$/.test(hostname) || pathname.endsWith('/slack')
}

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

/** Escapes a text for the service at `url`. */
export function slackText(text: string, url: string): string {
  const escaped = text.replace(/[&<>]/g, (character) => entities[character] ?? '')
  if (!/(^|\.)discord(app)?\.com$/.test(new URL(url).hostname)) return escaped
  // Escape Markdown for Discord, which always renders it and would swallow the underscores in the names of two internal
  // topics. Commands and links need no escaping, because Discord leaves them as they are.
  return escaped.replace(/`[^`\n]*`|https?:\/\/\S+|[\\_*~|]/g, (found) => (found.length === 1 ? `\\${found}` : found))
}

/** `mrkdwn: false` keeps Slack from reading underscores in topic names as formatting. */
export function slackMessage(escapedText: string): object {
  return { text: escapedText, mrkdwn: false }
}

/** All alerts of the cluster form one group. */
export function jsonMessage(
  outgoing: readonly OutgoingAlert[],
  text: string,
  { labels: groupLabels, externalUrl = '' }: Pick<AlertContext, 'labels' | 'externalUrl'>,
): WebhookMessage {
  const alerts = outgoing.map(({ labels, words, startsAt, endsAt }): WebhookAlert => ({
    status: endsAt === undefined ? 'firing' : 'resolved',
    labels,
    annotations: { ...words().annotations },
    startsAt: new Date(startsAt).toISOString(),
    endsAt: endsAt === undefined ? noEnd : new Date(endsAt).toISOString(),
    generatorURL: externalUrl,
    fingerprint: fingerprintOf(labels),
  }))
  const pairs = sorted(groupLabels).map(([name, value]) => `${name}=${JSON.stringify(value)}`)
  return {
    version: '4',
    receiver: 'kafka-ha-exporter',
    status: alerts.every(({ status }) => status === 'resolved') ? 'resolved' : 'firing',
    text,
    alerts,
    groupKey: `{}:{${pairs.join(', ')}}`,
    groupLabels,
    commonLabels: commonTo(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonTo(alerts.map(({ annotations }) => annotations)),
    externalURL: externalUrl,
    truncatedAlerts: 0,
  }
}

function sorted(labels: Labels): readonly (readonly [string, string])[] {
  return Object.entries(labels)
    .filter(([, value]) => value !== '')
    .sort(([a], [b]) => (a < b ? -1 : 1))
}

function commonTo([first = {}, ...others]: readonly Labels[]): Labels {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((other) => other[name] === value)),
  )
}

const fnvOffset = 0xcbf29ce484222325n
const fnvPrime = 0x100000001b3n
const separator = 0xff

/**
 * Computes the same fingerprint as Alertmanager (FNV-1a of the sorted label names and values). A receiver can then
 * recognize an alert that it gets both from the exporter and from Alertmanager.
 */
export function fingerprintOf(labels: Labels): string {
  let hash = fnvOffset
  for (const text of sorted(labels).flat())
    for (const byte of [...Buffer.from(text), separator]) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * fnvPrime)
  return hash.toString(16).padStart(16, '0')
}
