/** Alertmanager's configuration for the rules: routes and inhibitions from the table, and the receivers' templates. */
import { stringify } from 'yaml'
import { groupBy } from '../model/group-by.ts'
import { subjectLabels } from '../verdicts/faults/alerts.ts'
import { causesInTableOfFaults } from './decided.ts'
import { dataLossAlerts, outageWorsened, urgentOutages } from './follow-ups.ts'
import { allAlerts } from './groups.ts'
import { cluster, filled, namingLabels } from './placeholders.ts'
import { printOptions } from './rule-file.ts'
import type { Settings } from './settings.ts'
import { pagerDescription, slackCount, slackFallback, slackText } from './templates.ts'

export interface Inhibition {
  readonly source_matchers: readonly string[]
  readonly target_matchers: readonly string[]
  readonly equal: readonly string[]
}

const named = (names: readonly string[]): string => `alertname=${names.length > 1 ? '~' : ''}"${names.join('|')}"`

/** After a user's change of severities, an alert that goes to chat must not inhibit one that pages. */
function mayInhibit(cause: string, consequence: string, { severities }: Settings): boolean {
  if (!severities.has(cause) && !severities.has(consequence)) return true
  const severityOf = (name: string) => severities.get(name) ?? allAlerts.find(({ alert }) => alert === name)?.severity
  const [ofCause, ofConsequence] = [severityOf(cause), severityOf(consequence)]
  return ofCause === 'critical' || ofCause === ofConsequence || ofConsequence === 'warning'
}

export function inhibitionsOf(settings: Settings): readonly Inhibition[] {
  const pairs = allAlerts.flatMap(({ alert: consequence, inhibitedBy = causesInTableOfFaults(consequence) }) =>
    inhibitedBy
      .filter(({ alert }) => mayInhibit(alert, consequence, settings))
      .map((cause) => ({ consequence, cause })),
  )
  return [...groupBy(pairs, ({ cause }) => JSON.stringify(cause)).values()].flatMap((ofCause) =>
    ofCause.slice(0, 1).map(({ cause: { alert, equal, onlyIf = [] } }) => ({
      source_matchers: [named([alert])],
      target_matchers: [named(ofCause.map(({ consequence }) => consequence)), ...onlyIf],
      // A cause has no target label that the settings leave out.
      equal: filled(equal, settings)
        .split(', ')
        .filter((label) => subjectLabels.includes(label) || settings.clusterLabels.includes(label)),
    })),
  )
}

function inhibitionText(inhibition: Inhibition): string {
  const lines = Object.entries(inhibition).map(
    ([key, values]) => `${key}: ${stringify(values, { ...printOptions, collectionStyle: 'flow' })}`,
  )
  return `  - ${lines.join('    ')}`
}

const indented = (template: string): string => template.replaceAll('\n', `\n${' '.repeat(10)}`)

export function alertmanagerFileOf(settings: Settings, header: string, isPlain = false): string {
  const unescalated = [named(urgentOutages), ...(isPlain ? [] : ['job=""'])].map((matcher) => `'${matcher}'`)
  const labels = filled(cluster, settings)
  const names = namingLabels(settings).map((label) => `.GroupLabels.${label}`)
  const name = `or ${names.join(' ')} "Kafka"`
  return `${header.replaceAll(/^/gm, '# ')}
route:
  # Warnings, for working hours.
  receiver: chat
  # A cluster's alerts form one notification and one incident.
  group_by: [${labels}, component]
  # Long enough to collect all alerts that result from one scrape.
  group_wait: 5s
  # Must exceed the 75 s after which Prometheus resends a resolved alert. With a shorter interval, each resend changes the group and
  # causes a duplicate notification.
  group_interval: 80s
  repeat_interval: 12h
  routes:
    # Put the routes for the labels of group.limits here: the first route that matches takes the alert.

    # A second incident, for an urgent alert that would otherwise hide in an old one.
    - matchers: ['${named([outageWorsened.alert])}']
      receiver: page
      group_interval: 15s
      repeat_interval: 4h
    - matchers: ['severity="critical"']
      receiver: page
      # The nested route inherits this interval.
      repeat_interval: 4h
      routes:
        # A data loss alerts for an hour, and must not keep the incident of an outage open.
        - matchers: ['${named(dataLossAlerts)}']
          group_by: [${labels}, alertname]
          group_interval: 15s
        # A consumer group's page must not absorb an outage of Kafka, or the page of another team.
        - matchers: ['consumergroup!=""']
          group_by: [${labels}, consumergroup]
        # Only the full rules have ${outageWorsened.alert}. Without it, an urgent alert must not join an acknowledged incident.
        # That concerns the plain rules, and the exporter's direct alerts, which have no job by default.
        # If you give them a job and do not use the full rules, this route must have no matcher for the job.
        - matchers: [${unescalated.join(', ')}]
          group_by: [${labels}, alertname]
          group_interval: 15s
        # One outage opens one incident, however many alerts it causes. An urgent alert cannot wait for 80 s, so this group can
        # repeat a notification while some of its alerts have resolved. The pager merges those by the group's key.
        - matchers: ['component=~"kafka|quorum"']
          group_by: [${labels}]
          group_interval: 15s

# A cause inhibits its consequences. Alerts about the impact on clients are never inhibited.
# If you keep kube-prometheus-stack's inhibit_rules, add kafka_cluster and consumergroup to each "equal: [namespace, alertname]".
# Otherwise one consumer group's critical alert mutes the warnings of all other groups.
inhibit_rules:
${inhibitionsOf(settings).map(inhibitionText).join('')}
# The alerts of a group have the same next steps, so each template shows them once. An alert without steps shows its description.
receivers:
  # Pages the on-call engineer. Alternatives to PagerDuty: https://prometheus.io/docs/alerting/latest/configuration/#receiver-integration-settings
  - name: page
    pagerduty_configs:
      - routing_key: FILL-IN
        severity: critical
        # PagerDuty shows 1,024 characters, so the steps and their cautions come early.
        description: |-
          ${indented(pagerDescription(name))}
        links:
          # PagerDuty rejects a link without a URL.
          - text: '{{ if .CommonAnnotations.incident_url }}This incident{{ else }}Runbook{{ end }}'
            href: '{{ or .CommonAnnotations.incident_url (index (or .Alerts.Firing .Alerts) 0).Annotations.runbook_url .ExternalURL }}'
          - text: '{{ $text := "Alertmanager" }}{{ range .Alerts }}{{ if .Annotations.group_url }}{{ $text = "This group" }}{{ else if .Annotations.status_url }}{{ $text = "Current steps" }}{{ end }}{{ end }}{{ $text }}'
            href: '{{ $url := .ExternalURL }}{{ range .Alerts }}{{ $url = or .Annotations.group_url .Annotations.status_url $url }}{{ end }}{{ $url }}'
  - name: chat
    slack_configs:
      - api_url: https://hooks.slack.com/services/FILL-IN
        channel: FILL-IN
        send_resolved: true
        # Never green: a group that resolves says nothing about the cluster's other groups.
        color: '{{ if not .Alerts.Firing }}#808080{{ else if eq .CommonLabels.severity "critical" }}danger{{ else }}warning{{ end }}'
        # Keeps the underscores in topic names from being read as formatting.
        mrkdwn_in: [pretext]
        title: >-
          {{ ${name} }}:
          ${slackCount.replace('\n', '')}
        # The text of the push notification. The default is a list of label values.
        fallback: |-
          ${indented(slackFallback(name))}
        text: |-
          ${indented(slackText(name))}
`
}
