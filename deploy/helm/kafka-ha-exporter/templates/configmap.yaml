{{- include "exporter.eachWorkload" (dict "root" . "template" "exporter.configMap") }}

{{- define "exporter.configMap" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "exporter.configMapName" . | quote }}
  labels:
    {{- include "exporter.labels" . | nindent 4 }}
data:
  config.yaml: |
    {{- include "exporter.config" . | nindent 4 }}
  {{- if eq .Values.mode "sidecar" }}
  # Add this to the pod template of Kafka's StatefulSet. It is the same fragment as in the release notes.
  sidecar.yaml: |
    {{- include "exporter.sidecar" . | nindent 4 }}
  {{- end }}
{{- end }}
