{{/*
The fragment to add to a Kafka pod's spec for config.logs.sidecar. It has no probes, because an unready sidecar would remove a
healthy broker from its Service. A native sidecar stops after Kafka, so it also serves the lines of the shutdown.
*/}}
{{- define "exporter.logSidecar" -}}
{{- $isNative := semverCompare ">=1.29-0" .Capabilities.KubeVersion.Version -}}
{{ ternary "initContainers" "containers" $isNative }}:
  - name: kafka-ha-sidecar
    {{- if $isNative }}
    restartPolicy: Always # Kafka starts after this container, so every node must be able to pull its image.
    {{- end }}
    image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
    args: [sidecar, '--logs.kafka=/var/log/kafka/{server,controller,state-change,log-cleaner}.log', --logs.from-start]
    ports: [{ name: kafka-ha-logs, containerPort: 10310 }]
    # Requests equal limits, so that a pod of the QoS class Guaranteed keeps that class.
    resources: { requests: { cpu: 200m, memory: 192Mi }, limits: { cpu: 200m, memory: 192Mi } }
    securityContext:
      {{- merge (deepCopy (.Values.securityContext | default dict)) (pick (.Values.podSecurityContext | default dict) "seccompProfile") | toYaml | nindent 6 }}
    volumeMounts: [{ name: kafka-logs, mountPath: /var/log/kafka, readOnly: true }]
{{- end }}
