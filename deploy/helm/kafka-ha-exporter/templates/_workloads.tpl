{{/*
A workload is one exporter process with its own Deployment, Service, configuration and state. There is one for each replica of each
group. Replicas share no Service but the webhook's, because status pages and /sd belong to one process.
*/}}

{{/*
A JSON list of { suffix, job, isFirst, Values }, with the results of _protection.tpl. The first replica of a group has the
resources that its replicas share. Without groups and replicas the list has one entry, whose suffix is empty.
*/}}
{{- define "exporter.workloads" -}}
{{- if and .Values.groups .Values.config.clusters }}{{ fail "config.clusters and groups exclude each other: move the clusters to groups.NAME.config.clusters" }}{{ end -}}
{{- if and (eq .Values.mode "sidecar") (or .Values.groups (gt (int .Values.replicas) 1) .Values.persistence.enabled) }}{{ fail "groups, replicas and persistence require mode deployment" }}{{ end -}}
{{- $release := include "exporter.releaseName" . -}}
{{- $workloads := list -}}
{{- $owners := dict -}}
{{- range $group, $own := .Values.groups | default (dict "" dict) }}
  {{- $values := mergeOverwrite (deepCopy (omit $.Values "groups")) (deepCopy $own) }}
  {{- /* A null section is empty. A null setting in a section stays, because the exporter must refuse it. */}}
  {{- range $key, $value := $values.config }}{{ if kindIs "invalid" $value }}{{ $_ := unset $values.config $key }}{{ end }}{{ end }}
  {{- /* A volume has exactly one source, so it is replaced and not merged. */}}
  {{- with $own.positionsVolume }}{{ $_ := set $values "positionsVolume" . }}{{ end }}
  {{- if and $group (not $values.config.clusters) }}{{ fail (printf "groups.%s.config.clusters is required: list the clusters of this group" $group) }}{{ end }}
  {{- if and $values.persistence.enabled $values.positionsVolume }}{{ fail "persistence and positionsVolume exclude each other" }}{{ end }}
  {{- $ofGroup := ternary (printf "-%s" $group) "" (ne $group "") }}
  {{- $job := print $release $ofGroup }}
  {{- $common := include "exporter.protection" (dict "Values" $values "job" $job) | fromJson }}
  {{- $_ := set $common "servers" (include "exporter.serverLocations" $values | fromJson) }}
  {{- $_ := set $common "inheritsNamespaces" (not (dig "evictions" "namespaces" "" $own)) }}
  {{- with $common.webhookService }}{{ $_ := set $owners . . }}{{ end }}
  {{- range $index := until (int $values.replicas) }}
    {{- $suffix := ternary $ofGroup (printf "%s-%d" $ofGroup (add1 $index)) (eq $index 0) }}
    {{- $name := print $release $suffix }}
    {{- if or (gt (len $name) 63) (gt (len (print $.Release.Name $suffix)) 63) }}{{ fail (printf "the name %s is too long: shorten the name of the release or the group" $name) }}{{ end }}
    {{- if hasKey $owners $name }}{{ fail (printf "two workloads would be named %s: rename a group" $name) }}{{ end }}
    {{- $_ := set $owners $name $name }}
    {{- $volume := omit $values.positionsVolume "emptyDir" "ephemeral" }}
    {{- if $volume }}
      {{- with get $owners (toJson $volume) }}{{ fail (printf "%s and %s would share positionsVolume: set persistence.enabled instead, which gives each a claim" . $name) }}{{ end }}
      {{- $_ := set $owners (toJson $volume) $name }}
    {{- end }}
    {{- $workloads = append $workloads (merge (dict "suffix" $suffix "job" $job "isFirst" (eq $index 0) "Values" $values) $common) }}
  {{- end }}
{{- end -}}
{{- range $workloads }}{{ $_ := set . "judged" (include "exporter.judgedPods" (merge (dict "workloads" $workloads "Capabilities" $.Capabilities) .) | fromJson) }}{{ end -}}
{{ toJson $workloads }}
{{- end }}

{{/* Renders the named template for each workload. In it, .Values has the group's values, and .workloads lists all workloads. */}}
{{- define "exporter.eachWorkload" -}}
{{- $workloads := include "exporter.workloads" .root | fromJsonArray }}
{{- range $workloads }}
{{- $context := merge (dict "workloads" $workloads "Release" $.root.Release "Chart" $.root.Chart "Capabilities" $.root.Capabilities) . }}
{{- with include $.template $context | trim | trimPrefix "---\n" }}
---
{{ . }}
{{- end }}
{{- end }}
{{- end }}

{{/* A JSON list of the instance labels of all replicas in this workload's group. */}}
{{- define "exporter.instancesOfGroup" -}}
{{- $instances := list -}}
{{- range .workloads }}{{ if eq .job $.job }}{{ $instances = append $instances (print $.Release.Name .suffix) }}{{ end }}{{ end -}}
{{ toJson $instances }}
{{- end }}

{{/*
The configuration for a Prometheus without the operator: one job for each group, because groups may have clusters of the same name.
The static targets keep a process known to Prometheus while its /sd does not respond.
With the default refresh_interval, a Prometheus that starts before the exporter would scrape no cluster for a minute.
*/}}
{{- define "exporter.scrapeConfigs" -}}
{{- $jobs := dict }}
{{- range include "exporter.workloads" . | fromJsonArray }}
  {{- $address := printf "%s%s.%s.svc:10308" (include "exporter.releaseName" $) .suffix $.Release.Namespace }}
  {{- $job := get $jobs .job | default (dict "job_name" .job "metrics_path" (include "exporter.telemetryPath" .)) }}
  {{- $_ := set $job "static_configs" (append ($job.static_configs | default list) (dict "targets" (list $address))) }}
  {{- if .Values.config.clusters }}
    {{- $_ := set $job "http_sd_configs" (append ($job.http_sd_configs | default list) (dict "url" (printf "http://%s/sd" $address) "refresh_interval" "15s")) }}
  {{- end }}
  {{- $_ := set $jobs .job $job }}
{{- end -}}
scrape_configs:
{{- range $jobs }}
  {{- list . | toYaml | nindent 2 }}
{{- end }}
{{- end }}
