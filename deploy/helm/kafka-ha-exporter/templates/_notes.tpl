{{/* The release notes of one group: what it protects, and what is missing for safe drains. */}}
{{- define "exporter.protectionNotes" -}}
{{- $evictions := .Values.evictions }}
{{- $isReplicated := gt (int .Values.replicas) 1 }}
{{- if $evictions.enabled }}

Kubernetes now checks with {{ .job }} before it evicts a pod in {{ join ", " .judged.namespaces }}
{{- with .judged.foreignStatefulSets }}, except in the StatefulSets of other groups ({{ join ", " . }}){{ end }}.
{{- if not $isReplicated }}
- No exporter responds while the only replica is down. Set replicas=2.
{{- else if not .hasBudget }}
- One drain can evict all replicas, unless your own PodDisruptionBudget covers them. Set evictions.disruptionBudget=true.
{{- else }}{{ with include "exporter.foreignBudget" . }}
- Your PodDisruptionBudget {{ . }} covers the exporter, so the chart adds none. Your budget must keep one replica available.
{{- end }}
{{- end }}
{{- if ne $evictions.failurePolicy "Fail" }}
- Evictions are allowed unchecked while {{ if .webhookService }}the replica that is called does not respond{{ else }}no replica responds{{ end }}. Set evictions.failurePolicy=Fail.
{{- else if and $isReplicated (not .webhookService) }}
- Each replica has its own webhook, so evictions fail while any replica is down.
  {{- if .usesApi }} Set evictions.sharedWebhook=true.
  {{- with $evictions.secretName }}
  First add {{ include "exporter.webhookServiceName" $ }}.{{ $.Release.Namespace }}.svc to the certificate in the Secret {{ . }}.
  {{- end }}
  {{- end }}
{{- end }}
{{- if lt (int $evictions.timeoutSeconds) 8 }}
- On a busy node, the exporter can miss the timeout of {{ $evictions.timeoutSeconds }} s. Set evictions.timeoutSeconds=8.
{{- else if and (gt (int $evictions.timeoutSeconds) 10) .usesApi $isReplicated (ne $evictions.failurePolicy "Fail") }}
- A replica that hangs can delay an eviction until its turn has ended. Set evictions.timeoutSeconds=8.
{{- end }}
{{- $watched := include "exporter.watchedNamespaces" . | fromJsonArray }}
{{- range $namespace := .judged.namespaces }}
  {{- if not (has $namespace $watched) }}
- The namespace {{ $namespace }} does not exist, so the exporter has no Role to watch its pods. After you create it, upgrade this release again.
  {{- end }}
  {{- range $.workloads }}
    {{- $isSkipped := false }}
    {{- range .servers.statefulSets }}{{ if and (eq (dir .) $namespace) (has . $.judged.foreignStatefulSets) }}{{ $isSkipped = true }}{{ end }}{{ end }}
    {{- $mayHavePods := and (has $namespace .judged.namespaces) (or (has $namespace .servers.namespaces) (not .servers.isComplete)) }}
    {{- if and .isFirst (ne .job $.job) $mayHavePods (not $isSkipped) (not $evictions.matchConditions) }}
- This webhook is also called for the pods of {{ .job }} in {{ $namespace }}. Give each group its own evictions.namespaces or evictions.matchConditions.
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- if and (not .usesApi) (or $evictions.enabled $isReplicated) }}

{{ .job }} has no access to the Kubernetes API (rbac.create, kubernetes.enabled):
{{- if $isReplicated }}
- The replicas do not share turns. Pass one --url for each replica to may-stop.{{ if $evictions.enabled }} A drain of several servers can hang.{{ end }}
{{- end }}
{{- if $evictions.enabled }}
- A terminating pod counts as up, and servers that advertise IP addresses are not protected.
- A turn stays held after an eviction that did not happen, as when a PodDisruptionBudget refuses it.
{{- end }}
{{- else if and .usesApi (not .createsRoles) }}

Grant the service account {{ include "exporter.serviceAccountName" . }} the permissions in SECURITY.md. Until then, turns are not shared and pods are not watched.
{{- end }}
{{- if .usesApi }}

{{ .job }} uses the Kubernetes API with the service account {{ include "exporter.serviceAccountName" . }}.
If an egress policy blocks the API server, every stop is refused: allow that traffic, or set kubernetes.enabled=false.
{{- end }}
{{- end }}
