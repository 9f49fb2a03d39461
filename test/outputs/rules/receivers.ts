/** Has amtool fill in the templates of an Alertmanager file's receivers. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'

type Texts = Readonly<Record<string, string>>

export interface Notified {
  readonly status: string
  readonly labels: Texts
  readonly annotations: Texts
}

interface Receiver {
  readonly name: string
  readonly pagerduty_configs: readonly [{ description: string; links: readonly { href: string }[] }]
  readonly slack_configs: readonly [Record<'title' | 'text' | 'fallback' | 'color', string>]
}

export const alertmanagerFile = fileURLToPath(new URL('../../../alerts/alertmanager.yaml', import.meta.url))

function receiverIn(file: string, wanted: string): Receiver {
  const { receivers } = parse(readFileSync(file, 'utf8')) as { receivers: readonly Receiver[] }
  return receivers.find(({ name }) => name === wanted) ?? assert.fail(`${file} has no receiver ${wanted}`)
}

function commonTo([first = {}, ...others]: readonly Texts[]): Texts {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((other) => other[name] === value)),
  )
}

function filled(templates: readonly string[], alerts: readonly Notified[], groupLabels: Texts): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), 'amtool-'))
  try {
    // amtool requires a template file, even if none is used.
    const [data, none] = [join(directory, 'data.json'), join(directory, 'none.tmpl')]
    const commonLabels = commonTo(alerts.map(({ labels }) => labels))
    const commonAnnotations = commonTo(alerts.map(({ annotations }) => annotations))
    const status = alerts.some((alert) => alert.status === 'firing') ? 'firing' : 'resolved'
    const externalURL = 'http://alertmanager'
    writeFileSync(none, '')
    writeFileSync(data, JSON.stringify({ status, alerts, groupLabels, commonLabels, commonAnnotations, externalURL }))
    const flags = [`--template.glob=${none}`, `--template.data=${data}`]
    return templates.map((template) =>
      execFileSync('amtool', ['template', 'render', ...flags, `--template.text=${template}`], {
        encoding: 'utf8',
      }).trim(),
    )
  } finally {
    rmSync(directory, { recursive: true })
  }
}

export function pageOf(alerts: readonly Notified[], groupLabels: Texts, file = alertmanagerFile) {
  const [pager] = receiverIn(file, 'page').pagerduty_configs
  const [summary = '', ...links] = filled(
    [pager.description, ...pager.links.map(({ href }) => href)],
    alerts,
    groupLabels,
  )
  return { summary, links }
}

export function chatOf(alerts: readonly Notified[], groupLabels: Texts, file = alertmanagerFile) {
  const [chat] = receiverIn(file, 'chat').slack_configs
  const templates = [chat.title, chat.text, chat.fallback, chat.color]
  const [title = '', text = '', fallback = '', color = ''] = filled(templates, alerts, groupLabels)
  return { title, text, fallback, color }
}
