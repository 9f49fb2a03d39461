/** The messages of a recording: the exporter's own, and those that the shipped rules and templates make of its scrapes. */
import { checkMessage } from '../../../testbed/monitoring/message-checks.ts'
import { messageOf, type Labels, type Message } from '../../../testbed/monitoring/message.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { chatOf, pageOf } from './receivers.ts'
import { rulesIn } from './rules.ts'
import { intervalSeconds, seriesOf, type Scrapes } from './side-by-side.ts'

interface Alert {
  readonly status: 'firing' | 'resolved'
  readonly labels: Labels
  readonly annotations: Labels
  readonly startsAt: string
  readonly endsAt?: string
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

type Evaluations = readonly (readonly Pick<Alert, 'labels' | 'annotations'>[])[]

/** The alerts that fire at each scrape at which any does. */
export function evaluate(scrapes: Scrapes, job: string, ruleFile: string): Evaluations {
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
  const byTime = Map.groupBy(text.split('alertname: ').slice(1), (failure) => /time: (\w+)/.exec(failure)?.[1])
  return [...byTime.values()].map((failures) =>
    [...failures.join('').matchAll(/Labels:(.*)\s+Annotations:(.*)/g)].map(([, labels = '', annotations = '']) => ({
      labels: pairsIn(labels),
      annotations: pairsIn(annotations),
    })),
  )
}

/** Like Alertmanager, notifies when an alert of a group fires or resolves. */
function* notificationsOf(evaluations: Evaluations): Iterable<readonly Alert[]> {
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
      .map(([, alert]): Alert => ({
        ...alert,
        status: 'resolved',
        endsAt: new Date(index * intervalSeconds * 1_000).toISOString(),
      }))
    if (resolved.length > 0 || now.size > before.size) yield [...now.values(), ...resolved]
    before = now
  }
}

/** Roughly the shipped routes. The test of the routes themselves needs a real Alertmanager. */
function groupOf({ alertname = '', severity }: Labels): string | undefined {
  return /ClusterUnreachable|QuorumLost|Leaderless|Records|Unclean/.test(alertname) ? alertname : severity
}

/** The critical notifications as PagerDuty gets them, and the others as Slack does. The job names the cluster. */
export function ruleMessagesOf(evaluations: Evaluations, job: string): readonly Message[] {
  const groups = new Set(evaluations.flat().flatMap(({ labels }) => groupOf(labels) ?? []))
  return [...groups].flatMap((group) => {
    const ofGroup = evaluations.map((alerts) => alerts.filter(({ labels }) => groupOf(labels) === group))
    return [...notificationsOf(ofGroup)].map((alerts) => {
      const listed = JSON.stringify(alerts)
      if (alerts[0]?.labels['severity'] !== 'critical') {
        const attachment = chatOf(alerts, { job })
        return received('/slack/chat', { attachments: [{ ...attachment, callback_id: listed }] })
      }
      const { summary, links } = pageOf(alerts, { job })
      return received('/pagerduty/page', {
        dedup_key: group,
        payload: { summary, class: listed },
        links: links.map((href) => ({ href })),
      })
    })
  })
}
