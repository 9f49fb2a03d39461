{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.budget") }}

{{- define "exporter.budget" }}
{{- if and .isFirst .hasBudget (not (include "exporter.foreignBudget" .)) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .job }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
spec:
  minAvailable: 1
  {{- if semverCompare ">=1.27-0" .Capabilities.KubeVersion.Version }}
  # A replica that is not ready protects nothing, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels: { app.kubernetes.io/name: {{ include "exporter.name" . | quote }} }
    matchExpressions: [{ key: app.kubernetes.io/instance, operator: In, values: {{ include "exporter.instancesOfGroup" . }} }]
{{- end }}
{{- end }}

{{/* The name of a user's budget that already covers this workload. Kubernetes cannot evict a pod that has two. */}}
{{- define "exporter.foreignBudget" -}}
{{- $labels := merge (include "exporter.selector" . | fromYaml) (.Values.podLabels | default dict) -}}
{{- $found := "" -}}
{{- range (lookup "policy/v1" "PodDisruptionBudget" .Release.Namespace "").items }}
  {{- $isOwn := and (eq .metadata.name $.job) (eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name) }}
  {{- $covers := hasKey .spec "selector" }}
  {{- range $key, $value := dig "selector" "matchLabels" dict .spec }}{{ $covers = and $covers (hasKey $labels $key) (eq (get $labels $key) $value) }}{{ end }}
  {{- range dig "selector" "matchExpressions" list .spec }}
    {{- $matches := and (hasKey $labels .key) (or (not .values) (has (get $labels .key) (.values | default list))) }}
    {{- $covers = and $covers (eq $matches (has .operator (list "In" "Exists"))) }}
  {{- end }}
  {{- if and $covers (not $isOwn) }}{{ $found = .metadata.name }}{{ end }}
{{- end -}}
{{ $found }}
{{- end }}
