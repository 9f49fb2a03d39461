{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.rbac") }}

{{/* The permissions of a group. SECURITY.md lists them. */}}
{{- define "exporter.rbac" }}
{{- if and .isFirst .hasToken (not .Values.serviceAccountName) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .job }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
{{- if and .isFirst .Values.rbac.create }}
{{- $pods := dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list" "watch") }}
{{- $logs := dict "apiGroups" (list "") "resources" (list "pods/log") "verbs" (list "get") }}
{{- range .logNamespaces }}
{{- include "exporter.grant" (dict "workload" $ "name" (printf "%s.%s.logs" $.job $.Release.Namespace) "namespace" . "rules" (list $pods $logs)) }}
{{- end }}
{{- end }}
{{- if and .isFirst .createsRoles }}
{{- $leases := list }}
{{- range $name, $_ := .Values.config.clusters }}{{ $leases = append $leases (printf "%s-%s" $.job (sha256sum $name | trunc 10)) }}{{ end }}
{{- /* The exporter creates a Lease with PUT, so resourceNames can restrict create too. */}}
{{- $rule := dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "resourceNames" ($leases | default (list .job)) "verbs" (list "get" "list" "watch" "create" "update") }}
{{- include "exporter.grant" (dict "workload" . "name" (printf "%s-turns" .job) "namespace" .Release.Namespace "rules" (list $rule)) }}
{{- $rule = dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "get" "list" "watch") }}
{{- range include "exporter.watchedNamespaces" . | fromJsonArray }}
{{- /* Releases of one name in two namespaces may watch the same pods. */}}
{{- include "exporter.grant" (dict "workload" $ "name" (printf "%s.%s" $.job $.Release.Namespace) "namespace" . "rules" (list $rule)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "exporter.grant" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ quote .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "exporter.labels" .workload | nindent 4 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ quote .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "exporter.labels" .workload | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote .name }} }
subjects:
  - kind: ServiceAccount
    name: {{ include "exporter.serviceAccountName" .workload | quote }}
    namespace: {{ quote .workload.Release.Namespace }}
{{- end }}
