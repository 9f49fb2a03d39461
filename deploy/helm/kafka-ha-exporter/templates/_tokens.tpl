{{/* Which workloads get the chart's tokens, and the Secrets that hold them (docs/topics/access.md). */}}

{{/* Not empty unless the user's own settings say who may make changes. A token would be one more admin. */}}
{{- define "exporter.hasWebToken" -}}
{{- $isReadOnly := include "exporter.option" (dict "root" . "name" "web.read-only") | lower | regexMatch "^(t|true|1|\\?)$" -}}
{{- $hasAdmins := and (include "exporter.option" (dict "root" . "name" "web.admin")) (not .Values.tokenSecretName) -}}
{{ if not (or $isReadOnly $hasAdmins (include "exporter.option" (dict "root" . "name" "web.token-file"))) }}true{{ end }}
{{- end }}

{{- define "exporter.webTokenSecret" -}}
{{ .Values.tokenSecretName | default (printf "%s-token" (include "exporter.releaseName" .)) }}
{{- end }}

{{/* Not empty if the webhook needs a token, because the API server has no client certificate. */}}
{{- define "exporter.hasEvictionsToken" -}}
{{- if include "exporter.option" (dict "root" . "name" "evictions.token-file") }}{{ fail "config.evictions.token-file: remove it, and set evictions.token, because the chart puts the token into the webhook's path" }}{{ end -}}
{{ if and .Values.evictions.enabled (not (include "exporter.option" (dict "root" . "name" "evictions.client-ca-file"))) }}true{{ end }}
{{- end }}

{{- define "exporter.evictionsTokenSecret" -}}
{{ .webhookService | default (include "exporter.fullname" .) }}-evictions-token
{{- end }}

{{/* The webhook's token: the user's, the installed one, or a new one. Include this once for each webhook. */}}
{{- define "exporter.evictionsToken" -}}
{{- if .Values.evictions.token -}}
{{- /* Not checked in the schema, whose error would print the value. */ -}}
{{- if not (regexMatch "^[a-z]{32,128}$" .Values.evictions.token) }}{{ fail "evictions.token must be 32 to 128 lower-case letters" }}{{ end -}}
{{ .Values.evictions.token }}
{{- else -}}
{{ lookup "v1" "Secret" .Release.Namespace (include "exporter.evictionsTokenSecret" .) | dig "data" "token" "" | b64dec | default (randAlpha 40 | lower) }}
{{- end -}}
{{- end }}
