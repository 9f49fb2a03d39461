/**
 * The Go templates of Alertmanager's receivers. They read the alerts of every release's rules, and direct alerts. A Go
 * template cannot return a value, so the shared parts are pasted in, and leave their results in variables.
 */
import { stepsChanged, urgentOutages } from './follow-ups.ts'

const maxListed = 8
/** PagerDuty shows 1,024 characters. The rest is for "More alerts are firing". */
const maxPageLength = 995

const problemOf = (alert: string): string =>
  `(reReplaceAll " (Affected|To do): .*" "" ${alert}.Annotations.description)`

/**
 * `$guide` has the most recent steps. `$lead` gives the first line: an urgent alert, the one about changed steps
 * (which has an urgent alert's text, if one fires), or else the guide. Without steps, both are the first alert.
 * The alert whose text that is leads in its place, because its runbook is about the problem.
 */
const choose = `{{ $guide := index . 0 }}{{ $newest := "" }}{{ range . }}{{ $time := print .Annotations.steps_at " " (.StartsAt.UTC.Format "20060102150405") -}}
{{ if and .Annotations.steps (gt $time $newest) }}{{ $guide = . }}{{ $newest = $time }}{{ end }}{{ end -}}
{{ $lead := $guide }}{{ $urgent := "${[...urgentOutages, stepsChanged.alert].join('|')}" -}}
{{ range . }}{{ if and .Annotations.steps (match $urgent .Labels.alertname) (not (match $urgent $lead.Labels.alertname)) }}{{ $lead = . }}{{ end }}{{ end -}}
{{ range . }}{{ if and (eq $lead.Labels.alertname "${stepsChanged.alert}") (eq ${problemOf('')} ${problemOf('$lead')}) }}{{ $lead = . }}{{ end }}{{ end -}}`

const quoted = (text: string): string => `(reReplaceAll "[[:punct:]]" "\\\\$0" ${text})`

/** Sets `$subject`. Any client can choose a name, so names are quoted. */
const subject = `{{ $subject := "" }}{{ with .Labels.broker }}{{ $subject = printf " (broker %s)" . }}{{ end -}}
{{ with or .Labels.consumergroup .Labels.topic .Labels.log_dir .Labels.address .Labels.kind .Labels.instance }}{{ $subject = printf "%s (%.60q)" $subject . }}{{ end -}}`

/**
 * Sets `$new` to an alert's description, without the cluster's name and without what the guide's steps replace. That of
 * a plain rule has only advice. It names neither cluster nor exporter, and gets the summary and the subject.
 */
const describe = `{{ $new = .Annotations.description | reReplaceAll "[[:cntrl:]]" " " | reReplaceAll (print "^" $cluster ": ") "" -}}
{{ $named := print "^" $cluster ": | (of|for|to) " $cluster "[,. ]" }}{{ with or .Labels.instance .Labels.service }}{{ $named = print $named "|" ${quoted('.')} }}{{ end -}}
{{ if not (or .Annotations.steps .Annotations.cluster_id (match $named .Annotations.description)) -}}
${subject}
{{ $new = print (reReplaceAll "[.]$" "" .Annotations.summary) $subject ". " $new }}{{ end -}}
{{ if .Annotations.steps }}{{ $new = reReplaceAll " (Affected|To do): .*" "" $new -}}
{{ else if $guide.Annotations.steps }}{{ $new = reReplaceAll " Follow the steps on .*" "" $new }}{{ end -}}
{{ with .Annotations.steps_at }}{{ $new = reReplaceAll " To do: " (reReplaceAll "^[^ ]+ (.+)" " To do (as of $1): " .) $new }}{{ end -}}`

/** Sets `$steps`, and `$said` to the first part of the message. Steps without a time are from 1.1.0, and may lack a caution. */
const begin = `{{ $steps := $guide.Annotations.steps }}{{ if and $steps (not $guide.Annotations.steps_at) }}{{ range . -}}
{{ if and .Annotations.steps (not (match ${quoted('.Annotations.caution')} $steps)) }}{{ $steps = print $steps " " .Annotations.caution }}{{ end }}{{ end }}{{ end -}}
{{ $todo := print "To do" (reReplaceAll "^[^ ]+ (.+)" " (as of $1)" $guide.Annotations.steps_at) ": " -}}
{{ $said := print $new " " $steps -}}`

/** Removes the sentences in `$said` from `$new`. */
const dropRepeats = `{{ $known := ${quoted('$said')} | reReplaceAll "To do .[(]as of [^)]*[)].: " "" | reReplaceAll "[.] +" ".|" -}}
{{ $new = $new | reReplaceAll "[.] +" ".\\n" | reReplaceAll (print "(?m)^(To do [(][^)]*[)]: )?(" $known ")$") "" | reReplaceAll "^\\n+|\\n+$" "" | reReplaceAll "\\n+" " " -}}
{{ $said = print $said " " $new -}}`

/**
 * Prometheus sends a resolved alert at once, but new annotations only once a minute. Steps from before a repair may
 * order that very repair. The alert about changed steps resolves when its steps change, so it vouches for them.
 */
const checkSteps = `{{ $outdated := false }}{{ with $at := $guide.Annotations.steps_at }}{{ range $.Alerts.Resolved -}}
{{ if and (not .Labels.consumergroup) (gt (.EndsAt.UTC.Format "2006-01-02 15:04:05") $at) }}{{ $outdated = true }}{{ end }}{{ end }}{{ end -}}
{{ range . }}{{ if eq .Labels.alertname "${stepsChanged.alert}" }}{{ $outdated = false }}{{ end }}{{ end -}}`

/** The fixed caution holds beside any step. */
const insteadOfSteps = `(print "This may be out of date, because an alert has resolved since. Read the status page before you act." (reReplaceAll "^." " $0" $lead.Annotations.caution))`

const opening = (name: string): string => `{{ $name := ${name} }}{{ with .Alerts.Firing -}}
${choose}
{{ $cluster := ${quoted('$name')} }}{{ $new := "" }}{{ with $lead -}}
${describe}
{{ end -}}`

export const pagerDescription = (name: string): string => `${opening(name)}
${begin}
${checkSteps}
{{ if $outdated }}{{ $todo = "" }}{{ $steps = and $steps ${insteadOfSteps} }}{{ end -}}
{{ if and $steps (gt (len $said) 920) }}{{ $new = reReplaceAll "^(.{40,300}[.]) .*" "$1" $new | printf "%.300s" }}{{ end -}}
{{ $text := print $name ": " $new }}{{ with $steps }}{{ $text = print $text " " $todo . }}{{ end -}}
{{ with and (not $outdated) $guide.Annotations.affected }}{{ $longer := print $text " Affected: " . }}{{ if le (len $longer) ${maxPageLength} }}{{ $text = $longer }}{{ end }}{{ end -}}
{{ $more := gt (len .) ${maxListed} }}{{ range $i, $_ := . }}{{ if lt $i ${maxListed} -}}
${describe}
${dropRepeats}
{{ with $new }}{{ $longer := print $text " Also: " . }}{{ if le (len $longer) ${maxPageLength} }}{{ $text = $longer }}{{ else }}{{ $more = true }}{{ end }}{{ end -}}
{{ end }}{{ end }}{{ $text }}{{ if $more }} More alerts are firing.{{ end -}}
{{ else }}{{ $name }}: These alerts have resolved. Others may still be firing.{{ end }}`

const escaped = '| reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"'

/** The alerts about changed steps are not listed, so they are not counted. The length of `$listed` counts. */
export const slackCount = `{{ $listed := "" }}{{ range or .Alerts.Firing .Alerts }}{{ if ne .Labels.alertname "${stepsChanged.alert}" }}{{ $listed = print $listed "x" }}{{ end }}{{ end -}}
{{ if not $listed }}the steps have changed{{ else if .Alerts.Firing }}{{ len $listed }} firing{{ else }}{{ len $listed }} resolved, others may still be firing{{ end }}`

export const slackFallback = (name: string): string => `${opening(name)}
{{ $name }}: {{ reReplaceAll " To do(:| [(]as of).*" "" $new ${escaped} -}}
{{ else }}{{ $name }}: ${slackCount}{{ end }}`

/** A template cannot add, so the length of `$count` counts. */
const resolvedLines = `{{ $count := "" }}{{ range .Alerts.Resolved }}{{ if ne .Labels.alertname "${stepsChanged.alert}" -}}
{{ $count = print $count "x" }}{{ if le (len $count) ${maxListed} -}}
${subject}
Resolved at {{ .EndsAt.UTC.Format "15:04:05" }} UTC: {{ .Labels.alertname }}{{ $subject ${escaped} -}}
{{ with .Annotations.group_url }} <{{ . }}|This group>{{ end }}
{{ end }}{{ end }}{{ end }}{{ if gt (len $count) ${maxListed} }}More alerts have resolved. {{ end -}}
{{ if and (not .Alerts.Firing) (eq .CommonLabels.alertname "${stepsChanged.alert}") }}The status page has the current steps, if any are left.{{ end }}`

export const slackText = (
  name: string,
): string => `{{ define "kafka.text" }}{{ reReplaceAll "[[:cntrl:]]" " " . ${escaped} }}{{ end -}}
${opening(name)}
${begin}
${checkSteps}
{{ template "kafka.text" $new }}
{{ if and $steps $outdated }}{{ template "kafka.text" ${insteadOfSteps} }}
{{ else if $steps }}{{ with $guide.Annotations.affected }}Affected: {{ template "kafka.text" . }}
{{ end }}{{ $todo }}{{ template "kafka.text" $steps }}
{{ end }}{{ with $guide.Annotations.status_url }}<{{ . }}|Current steps> | {{ end }}{{ with $lead.Annotations.group_url }}<{{ . }}|This group> | {{ end -}}
{{ with $guide.Annotations.incident_url }}<{{ . }}|This incident> | {{ end }}<{{ $lead.Annotations.runbook_url }}|Runbook>
{{ range $i, $_ := . }}{{ if lt $i ${maxListed} -}}
${describe}
${dropRepeats}
{{ if $new }}Also: {{ template "kafka.text" $new }}{{ with .Annotations.group_url }} <{{ . }}|This group>{{ end -}}
{{ if ne .Labels.alertname $lead.Labels.alertname }} <{{ .Annotations.runbook_url }}|Its runbook>{{ end }}
{{ end }}{{ end }}{{ end }}{{ if gt (len .) ${maxListed} }}More alerts are firing.
{{ end }}{{ end -}}
${resolvedLines}`
