/** The example configuration for Alertmanager. Its templates only print, and must work on Alertmanager 0.22. */
import { alertNames, alertRules, isAboutGroup, isRouted } from '../../engine/tracking/faults/alerts.ts'
import { namingLabels, singleBraces } from './placeholders.ts'
import type { RuleSettings } from './settings.ts'

/**
 * The alerts that open an incident of their own at the pager. An urgent alert must page even if an incident is already
 * open. A data loss alert fires for an hour, and a topic can be silent for longer. Neither must keep another incident open.
 * The route leaves out the alerts about groups by their label.
 */
const withOwnIncident = alertNames.filter(
  (name) =>
    (alertRules[name].isUrgent ?? alertRules[name].isAboutDataLoss) === true || (isRouted(name) && !isAboutGroup(name)),
)

const escaped = 'reReplaceAll "[[:cntrl:]]" " " | reReplaceAll "<" "&lt;"'
const subject = `{{ or .Labels.consumergroup .Labels.topic .Labels.broker .Labels.address .Labels.instance | ${escaped} }}`
const summary = '{{ or .Annotations.summary .Labels.alertname }}'
/** The template for a text on one line. All summaries come before the descriptions, because PagerDuty cuts the text. */
const oneLine = `{{ range .Alerts.Firing }} ${summary}{{ end }}{{ range .Alerts.Firing }} {{ .Annotations.description | reReplaceAll "<" "&lt;" }}{{ end }}`
const pairsOf = (field: string): string =>
  `{{ range .${field}.SortedPairs }}{{ println .Name "=" .Value | ${singleBraces} }}{{ end }}`
const firstAlert = '(index (or .Alerts.Firing .Alerts) 0)'

/**
 * A duration that is longer than the time between two resends of an alert. Prometheus resends an alert at the first
 * evaluation after a minute, and `marginSeconds` allows for a late evaluation.
 */
const outlastingResends = (evaluationSeconds: number, marginSeconds: number): string =>
  `${(Math.floor(60 / evaluationSeconds) + 1) * evaluationSeconds + marginSeconds}s`

export function alertmanagerFileOf(settings: RuleSettings, header: string): string {
  const labels = settings.clusterLabels.join(', ')
  const evaluationSeconds = Number.parseInt(settings.interval)
  const names = namingLabels(settings).map((label) => `.CommonLabels.${label}`)
  const cluster = `{{ or ${names.join(' ')} "Kafka" }}`
  return `${header.replaceAll(/^/gm, '# ')}
route:
  receiver: chat
  group_by: [${labels}, alertname]
  routes:
    # The exporter's alerts. Your teams' routes go before it.
    - matchers: ['alertname=~"Kafka.+"', 'component=~"kafka|quorum|exporter"']
      receiver: chat
      group_by: [${labels}, alertname]
      # Ends between two evaluations of the rules, so that all replicas of an Alertmanager see the same alerts.
      group_wait: 7s
      # Outlasts Prometheus' resends of resolved alerts, which would notify again.
      group_interval: ${outlastingResends(evaluationSeconds, 10)}
      repeat_interval: 12h
      routes:
        # A critical alert opens its own incident.
        - matchers: ['severity="critical"']
          receiver: page
          group_by: [${labels}, alertname, consumergroup]
          # The third replica of an Alertmanager waits 30 s. With a shorter interval, it sends an alert again after its end.
          group_interval: 45s
          repeat_interval: 4h
          routes:
            # The less urgent ones about Kafka share one.
            - matchers: ['component!="exporter"', 'consumergroup=""', 'alertname!~"${withOwnIncident.join('|')}"']
              group_by: [${labels}]
              group_interval: ${outlastingResends(evaluationSeconds, 15)}
    # The critical alerts of your other rules.
    - matchers: ['severity="critical"']
      receiver: page

# The summary needs no query, so it comes first. Any client can name a consumer group, so names are escaped for Slack.
receivers:
  - name: chat
    slack_configs:
      - api_url: https://hooks.slack.com/services/FILL-IN
        send_resolved: true
        color: '#808080' # Never green, because other alerts may still fire.
        mrkdwn_in: [pretext] # Keeps underscores in names.
        title: '${cluster}: {{ ${firstAlert}.Labels.alertname }} {{ .Status }}'
        fallback: '[${cluster}]${oneLine}{{ range .Alerts.Resolved }} Resolved: {{ .Labels.alertname }}.{{ end }}'
        text: |-
          {{ range .Alerts.Firing -}}
          ${summary} {{ .Annotations.description | ${escaped} }}
          {{ .Labels.alertname }} ${subject} {{ or .Annotations.group_url .Annotations.status_url }} {{ .Annotations.runbook_url }}
          {{ end }}{{ range .Alerts.Resolved -}}
          Resolved: {{ .Labels.alertname }} ${subject} at {{ .EndsAt.UTC.Format "15:04:05" }} UTC {{ or .Annotations.group_url .Annotations.incident_url .Annotations.status_url }}
          {{ end }}
  - name: page
    pagerduty_configs:
      - routing_key: FILL-IN
        severity: critical
        description: '[${cluster}]${oneLine}'
        details: # Without the steps of resolved alerts, and without double braces, on which 0.30 to 0.33 drop the page.
          resolved: ''
          firing: '{{ range .Alerts.Firing }}${pairsOf('Labels')}${pairsOf('Annotations')}{{ println }}{{ end }}'
        links: # PagerDuty rejects an empty URL.
          - text: Current state
            href: '{{ or .CommonAnnotations.group_url ${firstAlert}.Annotations.status_url .ExternalURL }}'
          - text: Runbook
            href: '{{ or ${firstAlert}.Annotations.runbook_url .ExternalURL }}'
`
}
