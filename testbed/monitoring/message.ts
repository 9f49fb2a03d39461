/** Turns a request to PagerDuty, Slack or a webhook into what a person sees of it. */
import { z } from 'zod'
import type { Received } from './receivers.ts'

const alerts = z.array(z.object({ status: z.enum(['firing', 'resolved']), labels: z.record(z.string(), z.string()) }))
const alertsInText = z.string().transform((text) => alerts.parse(JSON.parse(text)))

const pagerDuty = z.object({
  dedup_key: z.string(),
  payload: z.object({ summary: z.string(), class: alertsInText }),
  links: z.array(z.object({ href: z.string() })).default([]),
})
const slack = z.object({
  icon_emoji: z.string().optional(),
  attachments: z.tuple([
    z.object({
      title: z.string(),
      title_link: z.string().default(''),
      text: z.string(),
      fallback: z.string(),
      callback_id: alertsInText,
    }),
  ]),
})
const webhook = z.object({ text: z.string(), alerts })

export type Labels = Readonly<Record<string, string>>

/** The receiver of the exporter's own webhook. */
export const DIRECT = 'direct'

export interface Message {
  readonly at: number
  readonly receiver: string
  /** What a locked phone shows. */
  readonly firstLine: string
  /** The whole text, with its links. */
  readonly text: string
  readonly firing: readonly Labels[]
  readonly resolved: readonly Labels[]
  /** PagerDuty has one open incident for each key. A message without a firing alert closes it. */
  readonly dedupKey?: string
  /** Alertmanager's notification group, if the message went to Slack. */
  readonly chatGroup?: string | undefined
}

/** PagerDuty's summary is one long line, so the first line also ends where the steps or other alerts begin. */
const firstLineOf = (text: string): string => text.trim().split(/\n| (?:To do|Also|Affected|As of)\b/)[0] ?? ''

export function messageOf({ at, path, body }: Received): Message {
  const [, format, receiver = ''] = path.split('/')
  const common = (all: z.infer<typeof alerts>) => {
    const having = (wanted: string) => all.filter(({ status }) => status === wanted).map(({ labels }) => labels)
    return { at, receiver, firing: having('firing'), resolved: having('resolved') }
  }
  const json: unknown = JSON.parse(body)
  if (format === 'pagerduty') {
    const { dedup_key: dedupKey, payload, links } = pagerDuty.parse(json)
    const text = [payload.summary.trim(), ...links.map(({ href }) => href)].join('\n')
    return { ...common(payload.class), firstLine: firstLineOf(text), text, dedupKey }
  }
  if (format === 'slack') {
    const { attachments, icon_emoji: chatGroup } = slack.parse(json)
    const [{ title, title_link, text, fallback, callback_id }] = attachments
    // By default the title links to Alertmanager's list of alerts, which is no link of ours.
    const link = title_link.includes('#/alerts') ? '' : title_link
    const shown = [`${title} ${link}`.trim(), text.trim()].join('\n')
    return { ...common(callback_id), firstLine: firstLineOf(fallback), text: shown, chatGroup }
  }
  const sent = webhook.parse(json)
  return { ...common(sent.alerts), firstLine: firstLineOf(sent.text), text: sent.text }
}

const LINK = /https?:\/\/[^\s|>]+/g

/** The links in a message. Those to example.com are placeholders, and are left out. */
export const linksOf = ({ text }: Message): readonly URL[] =>
  (text.match(LINK) ?? []).map((link) => new URL(link)).filter(({ hostname }) => !/\bexample\.com$/.test(hostname))

/** The text without its links. */
export const proseOf = ({ text }: Message): string => text.replaceAll(/<http[^>]*>/g, '').replaceAll(LINK, '')

/** Whether a person sees the message. PagerDuty shows nothing of the event that closes an incident. */
export const isShown = ({ dedupKey, firing }: Message): boolean => dedupKey === undefined || firing.length > 0

/** The messages that open an incident at PagerDuty, and so wake a person. */
export function openingsOf(messages: readonly Message[]): readonly Message[] {
  return messages.filter(({ dedupKey, firing }, index) => {
    const previous = messages.slice(0, index).findLast((other) => other.dedupKey === dedupKey)
    return dedupKey !== undefined && firing.length > 0 && (previous?.firing.length ?? 0) === 0
  })
}
