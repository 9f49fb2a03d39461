/** The messages of a recording: the exporter's own, and those that the shipped rules and templates make of its scrapes. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { groupBy } from '../../src/model/group-by.ts'
import { checkMessage } from '../../testbed/monitoring/transcripts/message-checks.ts'
import { messageOf, type Labels, type Message } from '../../testbed/monitoring/transcripts/message.ts'
import { promtoolTest } from '../support/promtool.ts'
import { ruleFile, rulesIn } from './rules.ts'
import { intervalSeconds, seriesOf, type Scrapes } from './side-by-side.ts'

interface Alert {
  readonly status: 'firing' | 'resolved'
  readonly labels: Labels
  readonly annotations: Labels
  readonly startsAt: string
}

export function faultsOf(messages: readonly Message[], cluster: string): readonly string[] {
  return messages.flatMap((message) =>
    checkMessage(message, cluster).map(({ check, text }) => `${check}: ${text}\n${message.text}`),
  )
}

const received = (path: string, body: object): Message => messageOf({ at: 0, path, body: JSON.stringify(body) })

/** `timeline` is the result of a replay. */
export function directMessagesIn(timeline: string): readonly Message[] {
  return [...timeline.matchAll(/^webhook: (.*)((?:\nwebhook alert: .*)*)/gm)].map(([, text = '', lines = '']) => {
    const alerts = lines
      .split('\nwebhook alert: ')
      .slice(1)
      .map((line): unknown => JSON.parse(line))
    return received('/webhook/direct', { text: text.replaceAll('\\n', '\n'), alerts })
  })
}

function pairsIn(text: string): Labels {
  const pairs = [...text.matchAll(/(\w+)=("(?:[^"\\]|\\.)*")/g)]
  return Object.fromEntries(pairs.map(([, name = '', value = '']) => [name, JSON.parse(value) as string]))
}

/** The alerts that fire at each scrape at which any does. */
function evaluate(scrapes: Scrapes, job: string): readonly (readonly Pick<Alert, 'labels' | 'annotations'>[])[] {
  const rules = rulesIn(ruleFile)
  const read = new Set(JSON.stringify(rules).replaceAll('\\n', ' ').match(/\w+/g))
  const names = [...new Set(rules.flatMap((rule) => ('alert' in rule ? [rule.alert] : [])))]
  const test = {
    interval: `${intervalSeconds}s`,
    input_series: seriesOf(scrapes, `job="${job}",instance="a"`).filter(({ series }) =>
      read.has(series.slice(0, series.indexOf('{'))),
    ),
    // No alert is expected, so promtool prints those that fire.
    alert_rule_test: [...scrapes.keys()].flatMap((at) =>
      names.map((alertname) => ({ alertname, eval_time: `${at * intervalSeconds}s` })),
    ),
  }
  const { text } = promtoolTest({ evaluation_interval: `${intervalSeconds}s`, tests: [test] }, rules)
  const byTime = groupBy(text.split('alertname: ').slice(1), (failure) => /time: (\w+)/.exec(failure)?.[1])
  return [...byTime.values()].map((failures) =>
    [...failures.join('').matchAll(/Labels:(.*)\s+Annotations:(.*)/g)].map(([, labels = '', annotations = '']) => ({
      labels: pairsIn(labels),
      annotations: pairsIn(annotations),
    })),
  )
}

/** Like Alertmanager, notifies when an alert fires or resolves. All alerts form one group, in which repetitions are likeliest. */
function* notificationsOf(evaluations: ReturnType<typeof evaluate>): Iterable<readonly Alert[]> {
  let before = new Map<string, Alert>()
  for (const [index, alerts] of [...evaluations, []].entries()) {
    const now = new Map<string, Alert>()
    for (const alert of alerts) {
      const key = JSON.stringify(alert.labels)
      now.set(key, {
        ...alert,
        status: 'firing',
        startsAt: before.get(key)?.startsAt ?? new Date(index * intervalSeconds * 1_000).toISOString(),
      })
    }
    const resolved = [...before]
      .filter(([key]) => !now.has(key))
      .map(([, alert]): Alert => ({ ...alert, status: 'resolved' }))
    if (resolved.length > 0 || now.size > before.size) yield [...now.values(), ...resolved]
    before = now
  }
}

interface Shipped {
  readonly receivers: readonly [
    { readonly pagerduty_configs: readonly [{ description: string; links: readonly { href: string }[] }] },
    { readonly slack_configs: readonly [Record<'title' | 'text' | 'fallback', string>] },
  ]
}

function commonTo([first = {}, ...others]: readonly Labels[]): Labels {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((other) => other[name] === value)),
  )
}

function render(alerts: readonly Alert[], job: string, directory: string): readonly Message[] {
  const shipped = parse(readFileSync(new URL('../../alerts/alertmanager.yaml', import.meta.url), 'utf8')) as Shipped
  const [[pager], [chat]] = [shipped.receivers[0].pagerduty_configs, shipped.receivers[1].slack_configs]
  // amtool requires a template file, even if none is used.
  const [data, none] = [join(directory, 'data.json'), join(directory, 'none.tmpl')]
  const commonLabels = commonTo(alerts.map(({ labels }) => labels))
  const commonAnnotations = commonTo(alerts.map(({ annotations }) => annotations))
  writeFileSync(none, '')
  writeFileSync(data, JSON.stringify({ alerts, groupLabels: { job }, commonLabels, commonAnnotations }))
  const flags = [`--template.glob=${none}`, `--template.data=${data}`]
  const filled = (template: string): string =>
    execFileSync('amtool', ['template', 'render', ...flags, `--template.text=${template}`], { encoding: 'utf8' })
  const listed = JSON.stringify(alerts)
  return [
    received('/pagerduty/page', {
      dedup_key: job,
      payload: { summary: filled(pager.description), class: listed },
      links: pager.links.map(({ href }) => ({ href: filled(href) })),
    }),
    received('/slack/chat', {
      attachments: [
        { title: filled(chat.title), text: filled(chat.text), fallback: filled(chat.fallback), callback_id: listed },
      ],
    }),
  ]
}

/** Each notification as PagerDuty and as Slack get it. The job names the cluster. */
export function ruleMessagesOf(scrapes: Scrapes, job: string): readonly Message[] {
  const directory = mkdtempSync(join(tmpdir(), 'amtool-'))
  try {
    return [...notificationsOf(evaluate(scrapes, job))].flatMap((alerts) => render(alerts, job, directory))
  } finally {
    rmSync(directory, { recursive: true })
  }
}
