{{/*
The rule groups of files/rules.yaml with the user's settings, as `kafka-ha-exporter rules` prints them.
Each setting has a default here too, because a null in the values removes its key.
*/}}
{{- define "exporter.ruleGroups" }}
{{- $table := .root.Files.Get "files/rules.yaml" | fromYaml }}
{{- $settings := .root.Values.rules }}
{{- $clusterLabels := append ($settings.clusterLabels | default $table.defaults.clusterLabels) "kafka_cluster" | uniq }}
{{- $alertLabels := $settings.alertLabels | default dict }}
{{- $severities := $settings.severities | default dict }}

{{- if contains "{{" ($settings.runbooks | default "") }}{{ fail "rules.runbooks: must not be a template" }}{{ end }}
{{- range concat $clusterLabels (keys $alertLabels) }}
  {{- if has . $table.reservedLabels }}{{ fail (printf "rules: the rules use the label %s themselves" .) }}{{ end }}
{{- end }}
{{- range $name, $value := $alertLabels }}
  {{- if has $name $clusterLabels }}{{ fail (printf "rules.alertLabels: %s distinguishes clusters, so a fixed value would merge their alerts" $name) }}{{ end }}
  {{- if contains "{{" $value }}{{ fail (printf "rules.alertLabels: the value of %s must not be a template" $name) }}{{ end }}
{{- end }}
{{- range keys $severities }}
  {{- if not (has . $table.alerts) }}{{ fail (printf "rules.severities: there is no alert %s" .) }}{{ end }}
{{- end }}

{{- $placeholders := include "exporter.rulePlaceholders" (dict "settings" $settings "table" $table "clusterLabels" $clusterLabels) | fromJson }}
{{- $missingReplicas := include "exporter.missingReplicas" .root }}
{{- $_ := set $placeholders "@missingReplicas@" $missingReplicas }}
{{- $groups := list }}
{{- range $group := get $table.groups .name }}
  {{- $rules := list }}
  {{- range $rule := $group.rules }}
    {{- if $rule.alert }}
      {{- if hasKey $severities $rule.alert }}
        {{- /* YAML reads an unquoted off as false. */}}
        {{- $_ := set $rule.labels "severity" (get $severities $rule.alert | default "off") }}
      {{- end }}
      {{- $_ := merge $rule.labels $alertLabels }}
      {{- with $settings.runbooks }}{{ $_ := set $rule.annotations "runbook_url" (printf "%s#%s" . (lower $rule.alert)) }}{{ end }}
      {{- if and $settings.plain $rule.plainExpr }}{{ $_ := set $rule "expr" $rule.plainExpr }}{{ end }}
      {{- $_ := unset $rule "plainExpr" }}
      {{- if eq (toString $settings.extraAnnotations) "false" }}
        {{- range $table.extraAnnotations }}{{ $_ := unset $rule.annotations . }}{{ end }}
      {{- end }}
    {{- end }}
    {{- if ne (dig "labels" "severity" "" $rule) "off" }}{{ $rules = append $rules $rule }}{{ end }}
    {{- if contains "@defaults@" $rule.expr }}
      {{- /* The labels and the severity from group.limits have precedence. */}}
      {{- $names := append (keys $alertLabels) "severity" }}
      {{- $ends := "" }}
      {{- range sortAlpha $names }}
        {{- $ends = printf `%s, %q, %s, %q, "")` $ends . (get $rule.labels . | replace "$" "$$" | toRawJson) . }}
        {{- $_ := set $rule.labels . (printf "{{ $labels.%s }}" .) }}
      {{- end }}
      {{- $_ := set $rule "expr" ($rule.expr | replace "@defaults@" (repeat (len $names) "label_replace(") | replace "@endDefaults@" $ends) }}
    {{- end }}
  {{- end }}
  {{- $isLeftOut := and (eq $group.name "kafka-ha-replicas") (not $missingReplicas) }}
  {{- if and $rules (not $isLeftOut) }}{{ $groups = append $groups (set $group "rules" $rules) }}{{ end }}
{{- end }}

{{- /* The values are inserted into JSON, where their escaping does not depend on the place. */}}
{{- $json := toRawJson $groups }}
{{- range $placeholder, $value := $placeholders }}
  {{- $json = replace $placeholder (toRawJson $value | trimPrefix "\"" | trimSuffix "\"") $json }}
{{- end }}
{{- $json | fromJsonArray | toYaml }}
{{- end }}

{{/* The values of src/outputs/rules/placeholders.ts, as JSON. */}}
{{- define "exporter.rulePlaceholders" }}
{{- $labels := .clusterLabels }}
{{- $own := without $labels "job" "namespace" "cluster" "kafka_cluster" }}
{{- $names := list }}
{{- range concat (list "kafka_cluster" "cluster") $own (list "job") }}
  {{- if has . $labels }}{{ $names = append $names (print "$labels." .) }}{{ end }}
{{- end }}

{{- $replica := .table.replicaLabels }}
{{- range $labels }}{{ $replica = without $replica . }}{{ end }}
{{- $interval := .settings.interval | default .table.defaults.interval }}

{{- $result := dict
  "@cluster@" (join ", " $labels)
  "@target@" (without $labels "cluster" | join ", ")
  "@replica@" (join ", " $replica)
  "@exporter@" (concat (list "job" "namespace") $own | join ", ")
  "@names@" (join " " $names)
  "@interval@" (eq $interval "1m" | ternary "60s" $interval)
  "@canaryObjective@" (.settings.canaryObjective | default .table.defaults.canaryObjective | toString)
}}

{{- $matcher := `([a-zA-Z_]\w*)\s*(=~|!~|!=|=)\s*("(?:[^"\\\n]|\\[\\"])*")` }}
{{- $selector := .settings.selector | default "" | trim | trimPrefix "{" | trimSuffix "}" }}
{{- if not (regexMatch (printf `^(\s*%s\s*(,|$))*$` $matcher) $selector) }}
  {{- fail `rules.selector: must be PromQL label matchers with double quotes, such as env="prod",job=~"kafka.*"` }}
{{- end }}
{{- $all := list }}
{{- $ofCluster := list }}
{{- range regexFindAll $matcher $selector -1 }}
  {{- $label := regexFind `^\w+` . }}
  {{- if and (ne $label "instance") (has $label $.table.reservedLabels) }}{{ fail (printf "rules.selector: the rules use the label %s themselves" $label) }}{{ end }}
  {{- if eq $label "kafka_cluster" }}{{ fail "rules.selector: a fleet's process and up lack the label kafka_cluster. Route by it in Alertmanager instead." }}{{ end }}
  {{- $text := regexReplaceAll $matcher . "${1}${2}${3}" }}
  {{- $all = append $all $text }}
  {{- if has $label $labels }}{{ $ofCluster = append $ofCluster $text }}{{ end }}
{{- end }}
{{- range $name, $list := dict "selector" $all "clusterSelector" $ofCluster }}
  {{- $text := join "," $list }}
  {{- $_ := set $result (printf "@{%s}@" $name) (empty $text | ternary "" (printf "{%s}" $text)) }}
  {{- $_ := set $result (printf "@%s,@" $name) (empty $text | ternary "" (printf "%s," $text)) }}
{{- end }}
{{- toJson $result }}
{{- end }}
