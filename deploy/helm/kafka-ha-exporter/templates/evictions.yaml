{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.evictions") }}

{{- define "exporter.evictions" }}
{{- with .Values.evictions }}
{{- if and .enabled (or $.isFirst (not $.webhookService)) }}
{{- if eq $.Values.mode "sidecar" }}{{ fail "evictions require a single exporter for the whole cluster: install a second release with mode deployment" }}{{ end }}
{{- if not .namespaces }}{{ fail "evictions.namespaces is required: list the namespaces of the Kafka and ZooKeeper pods" }}{{ end }}
{{- $name := include "exporter.fullname" $ }}
{{- $secret := include "exporter.evictionsSecret" $ }}
{{- $service := $.webhookService | default $name }}
{{- $ca := .caBundle }}
{{- if $.webhookService }}
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $service }}
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
spec:
  ports: [{ name: evictions, port: 10309, targetPort: evictions }]
  selector: { kafka-ha-exporter/webhook: {{ quote $service }} }
---
{{- end }}
{{- if not .secretName }}
{{- $host := printf "%s.%s.svc" $service $.Release.Namespace }}
{{- $data := (lookup "v1" "Secret" $.Release.Namespace $secret).data }}
{{- if not $data }}
{{- $authority := genCA $name 3650 }}
{{- $own := genSignedCert $name nil (list $host) 3650 $authority }}
{{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key) }}
{{- end }}
{{- $ca = get $data "ca.crt" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote $secret }}
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
---
{{- end }}
{{- $token := "" }}
{{- if include "exporter.hasEvictionsToken" $ }}
{{- $token = include "exporter.evictionsToken" $ }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "exporter.evictionsTokenSecret" $ | quote }}
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
data:
  token: {{ b64enc $token | quote }}
---
{{- end }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  # This resource is cluster-scoped, so its name includes the namespace.
  name: {{ printf "%s.%s" $name $.Release.Namespace | quote }}
  labels:
    {{- include "exporter.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
webhooks:
  - name: evictions.{{ $name }}.{{ $.Release.Namespace }}
    clientConfig:
      service:
        name: {{ quote $service }}
        namespace: {{ quote $.Release.Namespace }}
        port: 10309
        {{- /* On the shared route, a replica that does not share its turns allows no server's eviction. */}}
        path: /api/v1/{{ if $.webhookService }}shared-{{ end }}evictions{{ with append (.accept | default list) $token | compact }}/{{ join "." . }}{{ end }}
      {{- with $ca }}
      caBundle: {{ nospace . | quote }}
      {{- end }}
    rules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }]
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: {{ toJson $.judged.namespaces }} }]
    {{- $conditions := .matchConditions }}
    {{- if semverCompare ">=1.28-0" $.Capabilities.KubeVersion.Version }}
    {{- with $.judged.foreignStatefulSets }}
    {{- $conditions = prepend $conditions (dict "name" "not-another-group" "expression" (printf "!(request.namespace + '/' + request.name).matches('^(%s)-[0-9]+$')" (join "|" .))) }}
    {{- end }}
    {{- /* Exempt the exporters' pods. With failurePolicy Fail, an unresponsive exporter would block their eviction. */}}
    {{- $names := list }}
    {{- range $.workloads }}
      {{- /* A pod's name is DEPLOYMENT-HASH- cut to 58 characters, and then five more. */}}
      {{- $prefix := printf "%s%s-" (include "exporter.releaseName" $) .suffix }}
      {{- $names = append $names (print (trunc 58 $prefix) (ternary "[a-z0-9]+-" "[a-z0-9]*-?" (lt (len $prefix) 48))) }}
    {{- end }}
    {{- $conditions = prepend $conditions (dict "name" "not-the-exporter" "expression" (printf "!request.name.matches('^(%s)[a-z0-9]{5}$')" (join "|" $names))) }}
    {{- end }}
    {{- with $conditions }}
    matchConditions:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    admissionReviewVersions: [v1]
    # Allowing an eviction takes a turn in the exporter, except in a dry run.
    sideEffects: NoneOnDryRun
    failurePolicy: {{ .failurePolicy }}
    timeoutSeconds: {{ .timeoutSeconds }}
  {{- /* Replicas with a Lease need no order: their budget keeps one of them running. */}}
  {{- if not (and $.usesApi (gt (int $.Values.replicas) 1)) }}
  # Evicts the exporter's pod last in a drain. Once the exporter is gone, it can no longer refuse unsafe evictions.
  - name: exporter.{{ $name }}.{{ $.Release.Namespace }}
    clientConfig:
      service:
        name: {{ quote $service }}
        namespace: {{ quote $.Release.Namespace }}
        port: 10309
        path: /api/v1/evictions/exporter/{{ $name }}{{ with $token }}.{{ . }}{{ end }}
      {{- with $ca }}
      caBundle: {{ nospace . | quote }}
      {{- end }}
    rules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }]
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: [{{ quote $.Release.Namespace }}] }]
    {{- if semverCompare ">=1.28-0" $.Capabilities.KubeVersion.Version }}
    matchConditions:
      - name: the-exporter
        expression: {{ printf "request.name.startsWith('%s')" (printf "%s-" $name | trunc 58) | quote }}
    {{- end }}
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    # An unresponsive exporter protects no pod, so it must not block the drain of its node.
    failurePolicy: Ignore
    timeoutSeconds: {{ .timeoutSeconds }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
