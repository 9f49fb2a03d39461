{{/*
The fragment to add to a Kafka pod's spec for config.logs.sidecar. It has no probes, because an unready sidecar would remove a
healthy broker from its Service.
*/}}
{{- define "exporter.logSidecar" -}}
containers:
  - name: kafka-ha-sidecar
    image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
    args: [sidecar, '--logs.kafka=/var/log/kafka/{server,controller,state-change,log-cleaner}.log', --logs.from-start]
    ports: [{ name: kafka-ha-logs, containerPort: 10310 }]
    resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { memory: 192Mi } }
    securityContext:
      {{- merge (deepCopy (.Values.securityContext | default dict)) (pick (.Values.podSecurityContext | default dict) "seccompProfile") | toYaml | nindent 6 }}
    volumeMounts: [{ name: kafka-logs, mountPath: /var/log/kafka, readOnly: true }]
{{- end }}
