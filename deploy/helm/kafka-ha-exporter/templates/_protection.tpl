{{/* How a group's replicas protect drains. */}}

{{/*
For the .Values and .job of a group, a JSON object:
  logNamespaces   where it reads the logs of pods
  hasToken        its pods get a token, for logNamespaces or usesApi
  usesApi         its pods keep their turns in a Lease and watch the servers' pods
  createsRoles    the chart grants the permissions for that
  hasBudget       its pods have a PodDisruptionBudget
  webhookService  the Service of the one webhook for all replicas; empty if each replica has its own webhook
*/}}
{{- define "exporter.protection" -}}
{{- $values := .Values -}}
{{- $evictions := $values.evictions -}}
{{- $isReplicated := gt (int $values.replicas) 1 -}}
{{- $createsRoles := $values.rbac.create -}}
{{- $usesApi := $values.kubernetes.enabled -}}
{{- $isShared := $evictions.sharedWebhook -}}
{{- if kindIs "string" $usesApi }}
  {{- $usesApi = and $createsRoles (or $evictions.enabled $isReplicated) }}
{{- else if and $usesApi (eq $values.mode "sidecar") }}{{ fail "kubernetes.enabled requires mode deployment" }}{{ end -}}
{{- if kindIs "string" $isShared }}
  {{- /* Kubernetes does not retry a call. With Ignore, a killed replica behind a shared Service would allow evictions. */}}
  {{- $isShared = and $usesApi $isReplicated (eq $evictions.failurePolicy "Fail") (not $evictions.secretName) }}
{{- else if and $isShared $evictions.enabled (not $usesApi) }}{{ fail "evictions.sharedWebhook requires turns in a Lease: set kubernetes.enabled=true" }}{{ end -}}
{{- $service := "" -}}
{{- if and $isShared $evictions.enabled }}{{ $service = include "exporter.webhookServiceName" . }}{{ end -}}
{{- $hasBudget := and $evictions.enabled $isReplicated (not (empty $evictions.disruptionBudget)) -}}
{{- $logNamespaces := $values.podLogs.namespaces | default list | uniq -}}
{{- if and $logNamespaces (eq $values.mode "sidecar") }}{{ fail "podLogs.namespaces requires mode deployment" }}{{ end -}}
{{ toJson (dict "logNamespaces" $logNamespaces "hasToken" (or $usesApi (not (empty $logNamespaces))) "usesApi" $usesApi "createsRoles" (and $usesApi $createsRoles) "hasBudget" $hasBudget "webhookService" $service) }}
{{- end }}

{{- define "exporter.webhookServiceName" -}}
{{ if le (len .job) 55 }}{{ .job }}{{ else }}{{ trunc 46 .job }}-{{ sha256sum .job | trunc 8 }}{{ end }}-webhook
{{- end }}

{{/*
Where the servers of a group's values run, as far as addresses of the form [POD.]SERVICE.NAMESPACE.svc show it. A JSON
object: namespaces, statefulSets (each as NAMESPACE/NAME), and isComplete if every address is in evictions.namespaces.
*/}}
{{- define "exporter.serverLocations" -}}
{{- $namespaces := list -}}
{{- $statefulSets := list -}}
{{- $isComplete := true -}}
{{- range .config.clusters }}
  {{- range list (dig "kafka" "server" "" .) (dig "kafka" "controller" "" .) (get (.zookeeper | default dict) "server") }}
    {{- range regexSplit "[, ]+" (join "," . | lower) -1 | compact }}
      {{- $parts := regexFind "^([a-z0-9-]+\\.){2,3}svc([.:/]|$)" . | splitList "." | compact | initial }}
      {{- if and $parts (has (last $parts) $.evictions.namespaces) }}
        {{- $namespaces = append $namespaces (last $parts) }}
        {{- if and (eq (len $parts) 3) (regexMatch "-[0-9]+$" (first $parts)) }}
          {{- $statefulSets = append $statefulSets (printf "%s/%s" (last $parts) (regexReplaceAll "-[0-9]+$" (first $parts) "")) }}
        {{- end }}
      {{- else }}{{ $isComplete = false }}{{ end }}
    {{- end }}
  {{- end }}
{{- end -}}
{{ toJson (dict "namespaces" (uniq $namespaces) "statefulSets" (uniq $statefulSets) "isComplete" $isComplete) }}
{{- end }}

{{/*
The pods that a workload judges. A JSON object: namespaces, and the foreignStatefulSets to skip in them. A group skips
only what another group's addresses name and its own do not. Its own evictions.namespaces are never narrowed.
*/}}
{{- define "exporter.judgedPods" -}}
{{- $own := .servers -}}
{{- $hasMatchConditions := semverCompare ">=1.28-0" .Capabilities.KubeVersion.Version -}}
{{- $namespaces := list -}}
{{- $foreign := list -}}
{{- if .Values.evictions.enabled }}
  {{- $namespaces = uniq .Values.evictions.namespaces }}
  {{- range .workloads }}{{ if .Values.evictions.enabled }}
    {{- range .servers.namespaces }}
      {{- if and $own.isComplete $.inheritsNamespaces (not (has . $own.namespaces)) }}{{ $namespaces = without $namespaces . }}{{ end }}
    {{- end }}
    {{- range .servers.statefulSets }}
      {{- if and $hasMatchConditions (has (dir .) $namespaces) (not (has . $own.statefulSets)) }}{{ $foreign = append $foreign . }}{{ end }}
    {{- end }}
  {{- end }}{{ end }}
{{- end -}}
{{ toJson (dict "namespaces" $namespaces "foreignStatefulSets" (uniq $foreign)) }}
{{- end }}

{{/*
A JSON list of the namespaces whose pods a workload watches. A webhook may name a namespace that does not exist yet, but a
Role there would fail the release. A tool that only renders the chart finds no namespace, not even kube-system.
*/}}
{{- define "exporter.watchedNamespaces" -}}
{{- $namespaces := .judged.namespaces -}}
{{- if and $namespaces .createsRoles (lookup "v1" "Namespace" "" "kube-system") }}
  {{- range without $namespaces .Release.Namespace }}
    {{- if not (lookup "v1" "Namespace" "" .) }}{{ $namespaces = without $namespaces . }}{{ end }}
  {{- end }}
{{- end -}}
{{ toJson $namespaces }}
{{- end }}

{{- define "exporter.serviceAccountName" -}}
{{ .Values.serviceAccountName | default (ternary .job "" (not (empty .hasToken))) }}
{{- end }}

{{/* Not empty if an evicted exporter keeps judging until its successor responds. */}}
{{- define "exporter.handsOver" -}}
{{ if and .usesApi .Values.evictions.enabled (eq (int .Values.replicas) 1) (not (include "exporter.runsAlone" .)) }}true{{ end }}
{{- end }}
