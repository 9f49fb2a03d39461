{{- if .Values.rules.enabled }}
{{- $files := list "kafka-ha" }}
{{- if .Values.rules.lagExporters }}{{ $files = append $files "lag-exporters" }}{{ end }}
{{- if .Values.rules.canarySlo }}
{{- $topics := list }}
{{- range include "exporter.workloads" . | fromJsonArray }}
{{- $topics = append $topics (include "exporter.option" (dict "root" . "name" "canary.topic")) }}
{{- range .Values.config.clusters }}{{ $topics = append $topics (dig "canary" "topic" "" .) }}{{ end }}
{{- end }}
{{- if not (compact $topics) }}{{ fail "rules.canarySlo requires config.canary.topic: without the canary these rules never fire" }}{{ end }}
{{- $files = append $files "canary-slo" }}
{{- end }}
{{- range $files }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: "{{ include "exporter.fullname" $ }}{{ if ne . "kafka-ha" }}-{{ . }}{{ end }}"
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
    {{- with $.Values.rules.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- if eq . "lag-exporters" }}
  {{- $text := $.Files.Get "files/alerts/lag-exporters.rules.yaml" }}
  {{- if not $text }}{{ include "exporter.missing" $ }}{{ end }}
  {{- $text | trim | nindent 2 }}
  {{- else }}
  groups:
    {{- include "exporter.ruleGroups" (dict "root" $ "name" .) | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
{{- if .Values.dashboards.enabled }}
{{- if not (.Files.Glob "files/dashboards/*.json") }}{{ include "exporter.missing" . }}{{ end }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ printf "%s-%s" (include "exporter.fullname" $) (base $path | trimSuffix ".json" | trimPrefix "kafka-ha-") | trunc 63 | trimSuffix "-" | quote }}
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
    {{- with $.Values.dashboards.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.Values.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $path }}: |
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}

{{/*
The expression of KafkaHaReplicaMissing: the replicas for which Prometheus has no target. It selects each target by the labels
namespace and service, so it is empty if the user's relabelings may change or drop them.
*/}}
{{- define "exporter.missingReplicas" }}
{{- $isComparable := and .Values.monitor.enabled (eq .Values.mode "deployment") }}
{{- range .Values.monitor.endpoint.relabelings }}
  {{- $action := .action | default "replace" | lower }}
  {{- $pattern := printf "^(%s)$" (.regex | default ".*") }}
  {{- $dropsLabel := and (eq $action "labeldrop") (or (regexMatch $pattern "namespace") (regexMatch $pattern "service")) }}
  {{- if or $dropsLabel (has .targetLabel (list "namespace" "service")) (has $action (list "keep" "drop" "labelkeep")) }}{{ $isComparable = false }}{{ end }}
{{- end }}
{{- if $isComparable }}
  {{- $parts := list }}
  {{- range include "exporter.workloads" . | fromJsonArray }}
    {{- $service := print (include "exporter.releaseName" $) .suffix }}
    {{- $parts = append $parts (printf `label_replace(absent(up{namespace=%q,service=%q}), "job", %q, "", "")` $.Release.Namespace $service .job) }}
  {{- end }}
  {{- join "\nor " $parts }}
{{- end }}
{{- end }}
