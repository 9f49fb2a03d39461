{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.deployment") }}

{{- define "exporter.deployment" }}
{{- if eq .Values.mode "deployment" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "exporter.fullname" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {{ include "exporter.strategy" . }}
  selector:
    matchLabels:
      {{- include "exporter.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "exporter.selector" . | nindent 8 }}
        {{- with .webhookService }}
        kafka-ha-exporter/webhook: {{ quote . }}
        {{- end }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # Restarts the pod only for settings that a reload cannot change.
        checksum/config: {{ include "exporter.configAtStartup" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- /* Both fields are always set, because Kubernetes restores a removed one from the other. */}}
      {{- $account := include "exporter.serviceAccountName" . | default "default" }}
      serviceAccountName: {{ quote $account }}
      serviceAccount: {{ quote $account }}
      automountServiceAccountToken: {{ not (empty .hasToken) }}
      enableServiceLinks: false
      {{- if include "exporter.handsOver" . }}
      # The preStop hook, up to 60 s until a successor responds, and the shutdown.
      terminationGracePeriodSeconds: 75
      {{- end }}
      {{- $pullSecrets := .Values.imagePullSecrets }}
      {{- /* With the chart's own service account, the pod would lose the pull secrets of the default one. */}}
      {{- if and .hasToken (not .Values.serviceAccountName) (not $pullSecrets) }}
      {{- $pullSecrets = (lookup "v1" "ServiceAccount" .Release.Namespace "default").imagePullSecrets }}
      {{- end }}
      {{- with $pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        {{- include "exporter.container" . | nindent 8 }}
      volumes:
        {{- include "exporter.volumes" . | nindent 8 }}
      {{- with include "exporter.affinity" . | fromJson }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "exporter.fullname" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
spec:
  ports:
    - { name: metrics, port: 10308, targetPort: metrics }
    {{- if .Values.evictions.enabled }}
    - { name: evictions, port: 10309, targetPort: evictions }
    {{- end }}
  selector:
    {{- include "exporter.selector" . | nindent 4 }}
{{- if .Values.persistence.enabled }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "exporter.fullname" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ quote .Values.persistence.size }} } }
  {{- with .Values.persistence.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "exporter.fullname" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "exporter.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: metrics }]
      {{- with .Values.networkPolicy.from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- /* The webhook's port is open to all sources, because a selector cannot match the API server. */}}
    {{- if .Values.evictions.enabled }}
    - ports: [{ port: evictions }]
    {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Server-side apply, as in Helm 4, cannot remove a rollingUpdate that the API server has filled in, and Recreate forbids that
field. So the chart spells it out.
*/}}
{{- define "exporter.strategy" -}}
{{- if not (include "exporter.runsAlone" .) -}}
{ type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
{{- else -}}
{ type: Recreate }
{{- end -}}
{{- end }}

{{/*
Replicas on one node or in one zone would fail together. The spread is only preferred, so that a drain of a small cluster
leaves no replica Pending. A replica does not avoid its own old pod, or a rollout would push it to the other's node.
*/}}
{{- define "exporter.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $others := without (include "exporter.instancesOfGroup" . | fromJsonArray) (print .Release.Name .suffix) -}}
{{- if and $others (not (hasKey $affinity "podAntiAffinity")) }}
  {{- $selector := dict "matchExpressions" (list (dict "key" "app.kubernetes.io/instance" "operator" "In" "values" $others)) }}
  {{- $terms := list }}
  {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
    {{- $terms = append $terms (dict "weight" $weight "podAffinityTerm" (dict "topologyKey" $key "labelSelector" $selector)) }}
  {{- end }}
  {{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $terms) }}
{{- end -}}
{{ toJson $affinity }}
{{- end }}
