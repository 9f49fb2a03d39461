{{- define "exporter.name" -}}
{{ default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The name of a workload (_workloads.tpl). Outside of a workload, the name of the resources that all share. */}}
{{- define "exporter.fullname" -}}
{{ include "exporter.releaseName" . }}{{ .suffix | default "" }}
{{- end }}

{{- define "exporter.releaseName" -}}
{{- $name := include "exporter.name" . -}}
{{- if .Values.fullnameOverride -}}
{{ .Values.fullnameOverride | trunc 63 | trimSuffix "-" }}
{{- else if contains $name .Release.Name -}}
{{ .Release.Name | trunc 63 | trimSuffix "-" }}
{{- else -}}
{{ printf "%s-%s" .Release.Name $name | trunc 63 | trimSuffix "-" }}
{{- end -}}
{{- end }}

{{/* Workloads differ in an existing label, because the selector of an installed Deployment cannot change. */}}
{{- define "exporter.selector" -}}
app.kubernetes.io/name: {{ include "exporter.name" . | quote }}
app.kubernetes.io/instance: {{ print .Release.Name (.suffix | default "") | quote }}
{{- end }}

{{- define "exporter.labels" -}}
{{ include "exporter.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ quote .Release.Service }}
{{- end }}

{{/*
An option's effective value: a variable in env overrides the file. Returns "?" if the value comes from a valueFrom reference.
*/}}
{{- define "exporter.option" -}}
{{- $variable := printf "KAFKA_HA_%s" (regexReplaceAll "[.-]" .name "_" | upper) -}}
{{- $value := .root.Values.config -}}
{{- range splitList "." .name }}{{ if kindIs "map" $value }}{{ $value = get $value . }}{{ end }}{{ end -}}
{{- range .root.Values.env }}{{ if eq .name $variable }}{{ $value = .value | default (ternary "?" $value (hasKey . "valueFrom")) }}{{ end }}{{ end -}}
{{- if $value }}{{ $value }}{{ end -}}
{{- end }}

{{- define "exporter.readsLogs" -}}
{{ include "exporter.option" (dict "root" . "name" "logs.kafka") }}{{ include "exporter.option" (dict "root" . "name" "logs.zookeeper") }}
{{- range .Values.config.clusters }}{{ if or (dig "logs" "kafka" "" .) (dig "logs" "zookeeper" "" .) }}true{{ end }}{{ end }}
{{- end }}

{{/* Not empty if a new pod must wait for the old one: two must not share a state or positions file, or a ReadWriteOnce volume. */}}
{{- define "exporter.runsAlone" -}}
{{ if or (include "exporter.readsLogs" .) .Values.positionsVolume .Values.persistence.enabled }}true{{ end }}
{{- end }}

{{- define "exporter.hasAlertmanager" -}}
{{ include "exporter.option" (dict "root" . "name" "alertmanager.url") }}{{ include "exporter.option" (dict "root" . "name" "alertmanager.url-file") }}
{{- range .Values.config.clusters }}{{ if .alertmanager }}true{{ end }}{{ end }}
{{- end }}

{{- define "exporter.missing" -}}
{{ fail "the chart has no alert rules or dashboards, because the symbolic links in its files/ are broken: use a packaged chart, or a full clone with core.symlinks=true" }}
{{- end }}

{{/* The configuration file, with what the chart adds to it. */}}
{{- define "exporter.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- $directory := "/var/lib/kafka-ha-exporter" -}}
{{- if dig "sasl" "password" "" $config }}{{ fail "config.sasl.password: put the password into a Secret, and pass it in env as SASL_USER_PASSWORD" }}{{ end -}}
{{- range $name, $cluster := $config.clusters }}
  {{- if not (dig "kafka" "server" "" $cluster) }}{{ fail (printf "clusters.%s.kafka.server is required: list several bootstrap servers" $name) }}{{ end }}
  {{- if dig "sasl" "password" "" $cluster }}{{ fail (printf "clusters.%s.sasl.password: put the password into a Secret, mount it, and set sasl.password-file" $name) }}{{ end }}
  {{- /* A changed path needs a restart, and a changed entry must cause none. */}}
  {{- if $cluster.state }}{{ fail (printf "clusters.%s.state: remove it, because the chart gives each cluster a file on its state volume" $name) }}{{ end }}
{{- end -}}
{{- if $config.clusters }}
  {{- if not (dig "kafka" "server" "" $config) }}{{ $_ := unset ($config.kafka | default dict) "server" }}{{ end }}
  {{- $_ := set $config "state" (merge ($config.state | default dict) (dict "directory" $directory)) }}
  {{- /* Groups may have clusters of the same name. Without the job, one's direct alerts would resolve and silence the other's. */}}
  {{- $labels := dig "alert" "labels" dict $config }}
  {{- if and (ne .job (include "exporter.releaseName" .)) (include "exporter.hasAlertmanager" .) (kindIs "map" $labels) }}
    {{- $_ := set $config "alert" (merge ($config.alert | default dict) (dict "labels" (dict "job" .job))) }}
  {{- end }}
{{- else }}
  {{- if not (include "exporter.option" (dict "root" . "name" "kafka.server")) }}{{ $_ := required "config.kafka.server is required: list several bootstrap servers" "" }}{{ end }}
  {{- if not (include "exporter.option" (dict "root" . "name" "state.directory")) }}
    {{- if include "exporter.readsLogs" . }}{{ $_ := set $config "logs" (merge ($config.logs | default dict) (dict "positions" (print $directory "/positions.json"))) }}{{ end }}
    {{- $_ := set $config "state" (merge ($config.state | default dict) (dict "file" (print $directory "/state.json"))) }}
  {{- end }}
{{- end -}}
{{- if .Values.evictions.enabled }}{{ $_ := set $config "evictions" (merge (dict "cert-file" "/etc/kafka-ha-exporter-evictions/tls.crt" "key-file" "/etc/kafka-ha-exporter-evictions/tls.key" "listen-address" ":10309") ($config.evictions | default dict)) }}{{ end -}}
{{- $_ := set $config "config" (mergeOverwrite (dict "watch" true) ($config.config | default dict)) -}}
{{ toYaml $config }}
{{- end }}

{{/* The part of the configuration that the exporter reads only at startup. It reloads the rest. */}}
{{- define "exporter.configAtStartup" -}}
{{- $config := include "exporter.config" . | fromYaml -}}
{{- if eq (include "exporter.option" (dict "root" (dict "Values" (dict "config" $config "env" .Values.env)) "name" "config.watch")) "true" }}
  {{- $derived := dict "isFleet" (not (empty $config.clusters)) "logFormat" (dig "log" "format" "" $config) }}
  {{- $config = merge (pick $config "web" "server" "evictions" "kubernetes" "state" "config") $derived }}
{{- end -}}
{{ toYaml $config }}
{{- end }}

{{/* A group's name has a suffix here, because it could also be the name of a dashboard's ConfigMap. */}}
{{- define "exporter.configMapName" -}}
{{ include "exporter.fullname" . }}{{ if .suffix }}-config{{ end }}
{{- end }}

{{- define "exporter.telemetryPath" -}}
{{ include "exporter.option" (dict "root" . "name" "web.telemetry-path") | default "/metrics" }}
{{- end }}

{{- define "exporter.evictionsSecret" -}}
{{ .Values.evictions.secretName | default (printf "%s-evictions" (.webhookService | default (include "exporter.fullname" .))) }}
{{- end }}

{{- define "exporter.port" -}}
{{ include "exporter.option" (dict "root" . "name" "web.listen-address") | regexFind "[0-9]+$" | default "10308" }}
{{- end }}

{{/*
Probes check only the exporter process, because restarting the exporter does not fix a Kafka outage. With TLS or a
web.config.file the probe is a TCP connect, since the kubelet has no client certificate and the chart cannot read that file.
The image's health check is used only for a loopback listen address: it needs 64 MiB, and takes seconds on a busy node.
*/}}
{{- define "exporter.probe" -}}
{{- $tls := include "exporter.option" (dict "root" .root "name" "server.tls.enabled") -}}
{{- if include "exporter.option" (dict "root" .root "name" "web.listen-address") | regexMatch "^(127\\.|localhost:|\\[::1\\]|\\?)" -}}
exec: { command: [/nodejs/bin/node, /app/dist/healthcheck.js] }
{{- else if or (include "exporter.option" (dict "root" .root "name" "web.config.file")) (not (has $tls (list "" "false"))) -}}
tcpSocket: { port: metrics }
{{- else -}}
httpGet: { path: {{ .path }}, port: metrics }
{{- end -}}
{{- end }}

{{/*
The container's variables. The user's env overrides those of the chart, unless its value is empty. Each name is listed
once, because server-side apply rejects duplicates.
*/}}
{{- define "exporter.env" -}}
{{- $own := dict "KAFKA_HA_CONFIG_FILE" "/etc/kafka-ha-exporter/config.yaml" }}
{{- if .usesApi }}
  {{- $_ := set $own "KAFKA_HA_KUBERNETES_LEASE" .job }}
  {{- with include "exporter.watchedNamespaces" . | fromJsonArray }}{{ $_ := set $own "KAFKA_HA_KUBERNETES_POD_NAMESPACE" (join "," .) }}{{ end }}
{{- end }}
{{- with .logNamespaces }}{{ $_ := set $own "KAFKA_HA_LOGS_POD_NAMESPACE" (join "," .) }}{{ end }}
{{- if include "exporter.handsOver" . }}{{ $_ := set $own "KAFKA_HA_EVICTIONS_SERVICE" (printf "%s.%s.svc:10309" (.webhookService | default .job) .Release.Namespace) }}{{ end }}
{{- if include "exporter.hasWebToken" . }}{{ $_ := set $own "KAFKA_HA_WEB_TOKEN_FILE" "/etc/kafka-ha-exporter-token/token" }}{{ end }}
{{- /* Commands in the pod read the user's token through the same variable. */ -}}
{{- with dig "web" "token-file" "" .Values.config }}{{ $_ := set $own "KAFKA_HA_WEB_TOKEN_FILE" . }}{{ end }}
{{- if include "exporter.hasEvictionsToken" . }}{{ $_ := set $own "KAFKA_HA_EVICTIONS_TOKEN_FILE" "/etc/kafka-ha-exporter-evictions-token/token" }}{{ end }}
{{- $given := list }}
{{- range .Values.env }}
  {{- if or .value .valueFrom }}{{ $_ := unset $own .name }}{{ end }}
  {{- if not (hasKey $own .name) }}{{ $given = append $given . }}{{ end }}
{{- end }}
{{- range $name, $value := $own }}
- { name: {{ $name }}, value: {{ quote $value }} }
{{- end }}
{{- with $given }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The exporter's container, for the Deployment and for the sidecar. */}}
{{- define "exporter.container" -}}
- name: kafka-ha-exporter
  image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  env:
    {{- include "exporter.env" . | trim | nindent 4 }}
  ports:
    - { name: metrics, containerPort: {{ include "exporter.port" . }} }
    {{- if .Values.evictions.enabled }}
    - { name: evictions, containerPort: 10309 }
    {{- end }}
  livenessProbe:
    {{- include "exporter.probe" (dict "root" . "path" "/-/healthy") | nindent 4 }}
    periodSeconds: 15
    timeoutSeconds: 5
    failureThreshold: 8
  {{- /* No startup or readiness probe in a sidecar: an unready exporter would remove a healthy broker from its Service. */}}
  {{- if eq .Values.mode "deployment" }}
  {{- $started := include "exporter.probe" (dict "root" . "path" "/-/healthy") }}
  {{- $period := ternary 5 1 (hasPrefix "exec" $started) }}
  startupProbe:
    {{ $started }}
    periodSeconds: {{ $period }}
    timeoutSeconds: 5
    failureThreshold: {{ div 120 $period }}
  {{- $ready := include "exporter.probe" (dict "root" . "path" "/-/ready") }}
  {{- /* Only /-/ready shows whether the exporter can judge evictions yet. */}}
  {{- if and .usesApi .Values.evictions.enabled (not (hasPrefix "httpGet" $ready)) }}
    {{- $ready = "httpGet: { path: /-/ready, port: evictions, scheme: HTTPS }" }}
  {{- end }}
  readinessProbe:
    {{ $ready }}
    {{- /* The other probes pass as soon as the port is open, while the exporter still loads. */}}
    {{- if not (hasPrefix "httpGet" $ready) }}
    initialDelaySeconds: 5
    {{- end }}
    periodSeconds: {{ ternary 15 2 (hasPrefix "exec" $ready) }}
    timeoutSeconds: 5
  {{- end }}
  {{- if and .Values.evictions.enabled (or .webhookService (not (include "exporter.runsAlone" .))) }}
  # Calls of the webhook keep arriving until every node has removed this pod from the Service.
  lifecycle:
    preStop:
      {{- if semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
      sleep: { seconds: 5 }
      {{- else }}
      exec: { command: [/nodejs/bin/node, -e, 'setTimeout(() => {}, 5000)'] }
      {{- end }}
  {{- end }}
  resources:
    {{- include "exporter.resources" . | nindent 4 }}
  securityContext:
    {{- /* podSecurityContext does not reach a sidecar. In a Deployment, a default here would override the pod's profile. */}}
    {{- $context := ternary (pick (.Values.podSecurityContext | default dict) "seccompProfile") dict (eq .Values.mode "sidecar") }}
    {{- range $key, $value := .Values.securityContext }}{{ $_ := set $context $key $value }}{{ end }}
    {{- toYaml $context | nindent 4 }}
  volumeMounts:
    - { name: kafka-ha-exporter-config, mountPath: /etc/kafka-ha-exporter, readOnly: true }
    - { name: kafka-ha-exporter-positions, mountPath: /var/lib/kafka-ha-exporter }
    {{- if .Values.evictions.enabled }}
    - { name: kafka-ha-exporter-evictions, mountPath: /etc/kafka-ha-exporter-evictions, readOnly: true }
    {{- end }}
    {{- if include "exporter.hasWebToken" . }}
    - { name: kafka-ha-exporter-token, mountPath: /etc/kafka-ha-exporter-token, readOnly: true }
    {{- end }}
    {{- if include "exporter.hasEvictionsToken" . }}
    - { name: kafka-ha-exporter-evictions-token, mountPath: /etc/kafka-ha-exporter-evictions-token, readOnly: true }
    {{- end }}
    {{- with .Values.volumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{/*
The defaults of values.yaml would turn a Guaranteed Kafka pod into a Burstable one, which the kubelet evicts earlier and which
loses its pinned CPUs. A sidecar therefore has other defaults. 500m is the lowest CPU limit that docs/install.md allows.
*/}}
{{- define "exporter.resources" -}}
{{- $defaults := dict "requests" (dict "cpu" "50m" "memory" "128Mi") "limits" (dict "memory" "256Mi") }}
{{- if and (eq .Values.mode "sidecar") (eq (toJson .Values.resources) (toJson $defaults)) }}
{{- $amounts := dict "cpu" "500m" "memory" "256Mi" }}
{{- toYaml (dict "requests" $amounts "limits" $amounts) }}
{{- else }}
{{- toYaml .Values.resources }}
{{- end }}
{{- end }}

{{- define "exporter.volumes" -}}
- name: kafka-ha-exporter-config
  configMap: { name: {{ include "exporter.configMapName" . | quote }} }
- name: kafka-ha-exporter-positions
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaim: { claimName: {{ include "exporter.fullname" . | quote }} }
  {{- else }}
  {{- default (dict "emptyDir" dict) .Values.positionsVolume | toYaml | nindent 2 }}
  {{- end }}
{{- if .Values.evictions.enabled }}
- name: kafka-ha-exporter-evictions
  secret: { secretName: {{ include "exporter.evictionsSecret" . | quote }} }
{{- end }}
{{- if include "exporter.hasWebToken" . }}
- name: kafka-ha-exporter-token
  secret: { secretName: {{ include "exporter.webTokenSecret" . | quote }} }
{{- end }}
{{- if include "exporter.hasEvictionsToken" . }}
- name: kafka-ha-exporter-evictions-token
  secret: { secretName: {{ include "exporter.evictionsTokenSecret" . | quote }} }
{{- end }}
{{- with .Values.volumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The fragment to add to a Kafka pod's spec for the sidecar. */}}
{{- define "exporter.sidecar" -}}
containers:
  {{- include "exporter.container" . | nindent 2 }}
volumes:
  {{- include "exporter.volumes" . | nindent 2 }}
{{- end }}
