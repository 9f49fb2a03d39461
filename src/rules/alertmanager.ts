/** Alertmanager's configuration for the rules: routes and inhibitions from the table, and the receivers' templates. */
import { stringify } from 'yaml'
import { groupBy } from '../model/group-by.ts'
import { alertNames, alertRules, subjectLabels } from '../verdicts/faults/alerts.ts'
import { causesInTableOfFaults } from './decided.ts'
import { allAlerts } from './groups.ts'
import { cluster, filled, namingLabels } from './placeholders.ts'
import { printOptions } from './rule-file.ts'
import type { Settings } from './settings.ts'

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

const urgent = named(alertNames.filter((name) => alertRules[name].isUrgent === true))
/** The newest alert with steps has the most recent ones. Without any, the first alert leads. */
const chooseLead = `{{ $lead := index . 0 }}{{ $at := 0 }}{{ range $i, $_ := . -}}
          {{ if and .Annotations.steps (or (not $lead.Annotations.steps) (.StartsAt.After $lead.StartsAt)) }}{{ $lead = . }}{{ $at = $i }}{{ end -}}
          {{ end -}}`
/** Defines the alert in one line. Any client can choose a name, so names are quoted. */
const defineLine = `{{ define "kafka.line" }}{{ .Annotations.summary }}{{ with .Labels.broker }} (broker {{ . }}){{ end -}}
          {{ with or .Labels.consumergroup .Labels.topic .Labels.log_dir .Labels.address .Labels.kind .Labels.instance }} ({{ printf "%.60q" . ESCAPE}}){{ end }}{{ end -}}`
const otherCaution =
  '{{ if and .Annotations.caution (ne .Annotations.caution $lead.Annotations.caution) }} {{ .Annotations.caution }}{{ end }}'
const forSlack = '| reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;" '

export function alertmanagerFileOf(settings: Settings, header: string): string {
  const labels = filled(cluster, settings)
  const names = namingLabels(settings).map((label) => `.GroupLabels.${label}`)
  const name = `{{ or ${names.join(' ')} "Kafka" }}`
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
    - matchers: ['severity="critical"']
      receiver: page
      # The nested route inherits this interval.
      repeat_interval: 4h
      routes:
        # Urgent alerts get their own group, so they do not wait for the 80 s of other alerts. A group of one alert causes no duplicates.
        - matchers: ['${urgent}']
          group_by: [${labels}, alertname]
          group_interval: 15s
        # A consumer group's page must not absorb an outage of Kafka, or the page of another team.
        - matchers: ['consumergroup!=""']
          group_by: [${labels}, consumergroup]

# A cause inhibits its consequences. Alerts about the impact on clients are never inhibited.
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
          ${defineLine.replace('ESCAPE', '')}
          ${name}: {{ with .Alerts.Firing }}${chooseLead}
          {{ with $lead.Annotations.steps }}{{ template "kafka.line" $lead }} To do: {{ . }}{{ with $lead.Annotations.caution }} {{ . }}{{ end -}}
          {{ with $lead.Annotations.affected }} Affected: {{ . }}{{ end -}}
          {{ else }}{{ $lead.Annotations.description }}{{ end -}}
          {{ range $i, $alert := . }}{{ if and (lt $i 8) (ne $i $at) }} Also: {{ template "kafka.line" . }}${otherCaution}{{ end }}{{ end -}}
          {{ if gt (len .) 8 }} More alerts are firing.{{ end -}}
          {{ else }}These alerts have resolved. Others may still be firing.{{ end }}
        links:
          # PagerDuty rejects a link without a URL.
          - text: '{{ if .CommonAnnotations.incident_url }}This incident{{ else }}Runbook{{ end }}'
            href: '{{ or .CommonAnnotations.incident_url (index (or .Alerts.Firing .Alerts) 0).Annotations.runbook_url .ExternalURL }}'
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
          ${name}:
          {{ with .Alerts.Firing }}{{ len . }} firing{{ else }}{{ len .Alerts }} resolved, others may still be firing{{ end }}
        # The text of the push notification. The default is a list of label values.
        fallback: >-
          ${name}:
          {{ with .Alerts.Firing }}{{ (index . 0).Annotations.summary }}{{ else }}{{ len .Alerts }} resolved, others may still be firing{{ end }}
        text: |-
          ${defineLine.replace('ESCAPE', forSlack)}
          {{ define "kafka.text" }}{{ reReplaceAll "[[:cntrl:]]" " " . ${forSlack}}}{{ end -}}
          {{ with .Alerts.Firing }}${chooseLead}
          {{ with $lead.Annotations.steps }}{{ template "kafka.line" $lead }}
          {{ with $lead.Annotations.affected }}Affected: {{ template "kafka.text" . }}
          {{ end }}To do: {{ template "kafka.text" . }}{{ with $lead.Annotations.caution }} {{ . }}{{ end -}}
          {{ else }}{{ template "kafka.text" $lead.Annotations.description }}{{ end }}
          {{ with $lead.Annotations.incident_url }}<{{ . }}|This incident> | {{ end }}<{{ $lead.Annotations.runbook_url }}|Runbook>
          {{ range $i, $alert := . }}{{ if and (lt $i 8) (ne $i $at) -}}
          Also: {{ if .Annotations.steps }}{{ template "kafka.line" . }}${otherCaution}
          {{- else }}{{ template "kafka.text" .Annotations.description }}{{ end }}
          {{- if ne .Labels.alertname $lead.Labels.alertname }} <{{ .Annotations.runbook_url }}|Its runbook>{{ end }}
          {{ end }}{{ end }}{{ if gt (len .) 8 }}More alerts are firing.
          {{ end }}{{ end -}}
          {{ range $i, $alert := .Alerts.Resolved }}{{ if lt $i 8 }}Resolved in the last 15 minutes: {{ .Labels.alertname }}
          {{- with .Labels.broker }} (broker {{ . }}){{ end -}}
          {{ with or .Labels.consumergroup .Labels.topic .Labels.log_dir .Labels.address .Labels.instance }} ({{ printf "%.60q" . ${forSlack}}}){{ end }}
          {{ end }}{{ end }}{{ if gt (len .Alerts.Resolved) 8 }}More alerts have resolved.{{ end }}
`
}
