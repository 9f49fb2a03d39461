/** Alertmanager's receivers. Their templates only print annotations, and must work on Alertmanager 0.22. */

/** Keeps a message about hundreds of consumer groups readable. */
const maxListed = 10

/** Any client can choose a name, so names are quoted, and cannot become a mention. */
const subject = `{{ with .Labels }}{{ with .broker }} (broker {{ . }}){{ end }}{{ with or .consumergroup .topic .address .instance }} ({{ printf "%.60q" . | reReplaceAll "<" "&lt;" }}){{ end }}{{ end }}`

/** Prometheus sends a resolution at once, but new annotations once a minute. Steps from before a repair may order that repair. */
const newestSteps = `{{- $steps := "" }}{{ $at := "" }}{{ $shown := false }}
          {{- range .Alerts.Firing }}{{ with .Annotations }}{{ if and .first_steps (gt .steps_at $at) }}{{ $steps = .first_steps }}{{ $at = .steps_at }}{{ end }}{{ end }}{{ end }}
          {{- range .Alerts.Resolved }}{{ if and $steps (lt $at (.EndsAt.UTC.Format "2006-01-02 15:04:05")) }}{{ $steps = "Read the current steps before you act." }}{{ end }}{{ end }}`

const timeOfProblem = '{{- if not $steps }}{{ with .Annotations.steps_at }} (As of {{ . }}.){{ end }}{{ end }}'

/** It must not be an all-clear: if the fault returns while its alert still fires, Alertmanager sends nothing. */
const allHaveEnded = 'An alert still fires. Check the current state.'

/** PagerDuty rejects a link without a URL, so each link ends with Alertmanager's own. */
const firstAlert = '{{ $a := (index (or .Alerts.Firing .Alerts) 0).Annotations }}'

/** `name` is a template for the cluster's name. */
export function receiversYaml(name: string): string {
  return `# Each alert that has not "ended" prints its "problem", or else its description.
# The newest "first_steps" are printed once, unless an alert has resolved since.
receivers:
  - name: chat
    slack_configs:
      - api_url: https://hooks.slack.com/services/FILL-IN
        send_resolved: true
        # Never green: other alerts may fire.
        color: '{{ $c := "#808080" }}{{ range .Alerts.Firing }}{{ if not .Annotations.ended }}{{ $c = or (and (eq .Labels.severity "critical") "danger") "warning" }}{{ end }}{{ end }}{{ $c }}'
        # Keeps underscores in names.
        mrkdwn_in: [pretext]
        title: '{{ ${name} }}: {{ $t := "recovering" }}{{ range .Alerts.Firing }}{{ if not .Annotations.ended }}{{ $t = .Labels.severity }}{{ end }}{{ else }}{{ $t = "resolved, others may still be firing" }}{{ end }}{{ $t }}'
        # Also the page. The steps come early, as PagerDuty cuts the text.
        fallback: &one-line |-
          ${newestSteps}
          {{- ${name} }}:
          {{- range $i, $_ := .Alerts.Firing }}{{ if not .Annotations.ended }}{{ if or (not $shown) (lt $i ${maxListed}) }}{{ if $shown }} Also:{{ end }}
            {{- with .Annotations.problem }} {{ . }}{{ else }} {{ .Annotations.summary }}${subject} {{ reReplaceAll "<" "&lt;" .Annotations.description }}{{ end }}
            ${timeOfProblem}
            {{- if and $steps (not $shown) }} {{ $steps }} (As of {{ $at }}.){{ end }}{{ $shown = true }}
          {{- end }}{{ end }}{{ end }}
          {{- if not .Alerts.Firing }} resolved {{ .CommonLabels.alertname }}{{ else if not $shown }} ${allHaveEnded}{{ end }}
        text: |-
          {{ define "safe" }}{{ reReplaceAll "[[:cntrl:]]" " " . | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" }}{{ end }}
          {{- define "subject" }}${subject}{{ end }}
          {{- define "links" }}{{ with or .group_url .status_url }} <{{ . }}|Current state>{{ end }}{{ with .incident_url }} <{{ . }}|Report>{{ end }}{{ with .runbook_url }} <{{ . }}|Runbook>{{ end }}{{ end }}
          ${newestSteps}
          {{- range $i, $_ := .Alerts.Firing }}{{ if not .Annotations.ended }}{{ if or (not $shown) (lt $i ${maxListed}) }}{{ $shown = true }}
            {{- with .Annotations.problem }}{{ template "safe" . }}{{ else }}{{ .Annotations.summary }}{{ template "subject" . }} {{ template "safe" .Annotations.description }}{{ end }}
            ${timeOfProblem}{{ template "links" .Annotations }}
          {{ end }}{{ end }}{{ end }}
          {{- if not .Alerts.Firing }}{{ range $i, $_ := .Alerts }}{{ if lt $i ${maxListed} }}Resolved: {{ .Labels.alertname }}{{ template "subject" . }}{{ template "links" .Annotations }}
          {{ end }}{{ end }}{{ else if not $shown }}${allHaveEnded}{{ template "links" (index .Alerts 0).Annotations }}{{ end }}
          {{- if gt (len (or .Alerts.Firing .Alerts)) ${maxListed} }}Alertmanager lists more.
          {{ end }}{{ with $steps }}{{ template "safe" . }} (As of {{ $at }}.){{ end }}
  - name: page
    pagerduty_configs:
      - routing_key: FILL-IN
        severity: critical
        description: *one-line
        details: { resolved: '' }
        links:
          - text: Current state
            href: '${firstAlert}{{ or $a.group_url $a.status_url .ExternalURL }}'
          - text: Runbook
            href: '${firstAlert}{{ or $a.runbook_url .ExternalURL }}'
`
}
