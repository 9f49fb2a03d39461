{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.monitor") }}

{{- define "exporter.monitor" }}
{{- $sidecar := eq .Values.mode "sidecar" }}
{{- if .Values.monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: {{ ternary "PodMonitor" "ServiceMonitor" $sidecar }}
metadata:
  name: {{ include "exporter.fullname" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
    {{- with .Values.monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- if $sidecar }}
      {{- if not .Values.monitor.kafkaPods }}{{ fail "monitor.kafkaPods is required with mode sidecar: the labels of your Kafka pods" }}{{ end }}
      {{- toYaml .Values.monitor.kafkaPods | nindent 6 }}
      {{- else }}
      {{- include "exporter.selector" . | nindent 6 }}
      {{- end }}
  {{ ternary "podMetricsEndpoints" "endpoints" $sidecar }}:
    {{- $path := include "exporter.telemetryPath" . }}
    {{- $endpoint := mergeOverwrite (dict "port" "metrics" "path" $path "interval" .Values.monitor.interval) (deepCopy .Values.monitor.endpoint) }}
    {{- $relabelings := $endpoint.relabelings | default list }}
    {{- /* Replicas must have the same job, or the rules would take them for exporters of different clusters. */}}
    {{- if ne .job (include "exporter.fullname" .) }}
    {{- $relabelings = prepend $relabelings (dict "action" "replace" "targetLabel" "job" "replacement" .job) }}
    {{- $_ := set $endpoint "relabelings" $relabelings }}
    {{- end }}
    {{- list $endpoint | toYaml | nindent 4 }}
    {{- /* The same targets as /sd lists, but known to Prometheus even if the exporter never starts. */}}
    {{- range $name, $_ := .Values.config.clusters }}
    {{- $ofCluster := deepCopy $endpoint }}
    {{- $_ := set $ofCluster "path" (printf "/clusters/%s%s" $name $path) }}
    {{- $_ := set $ofCluster "params" (merge (dict "omit" (list "kafka_cluster")) ($endpoint.params | default dict)) }}
    {{- $_ := set $ofCluster "relabelings" (prepend $relabelings (dict "action" "replace" "targetLabel" "kafka_cluster" "replacement" $name)) }}
    {{- list $ofCluster | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
