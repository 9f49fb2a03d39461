{{- /* The token with which clients outside the exporter's pod take turns. All groups and replicas share it. */}}
{{- $isUsed := false }}
{{- range include "exporter.workloads" . | fromJsonArray }}{{ if include "exporter.hasWebToken" . }}{{ $isUsed = true }}{{ end }}{{ end }}
{{- if and $isUsed (not .Values.tokenSecretName) }}
{{- $name := include "exporter.webTokenSecret" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
  {{- if eq .Values.mode "sidecar" }}
  # Kafka's pods mount this Secret, and could not start if a rollback deleted it.
  annotations: { helm.sh/resource-policy: keep }
  {{- end }}
data:
  token: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "token" "" | default (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
