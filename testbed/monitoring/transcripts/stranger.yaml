# The default grouping and inhibitions of kube-prometheus-stack, with a receiver that knows nothing of the exporter.
route:
  receiver: chat
  group_by: [namespace]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes: []
inhibit_rules:
  - source_matchers: ['severity = critical']
    target_matchers: ['severity =~ warning|info']
    equal: [namespace, alertname]
  - source_matchers: ['severity = warning']
    target_matchers: ['severity = info']
    equal: [namespace, alertname]
  - source_matchers: ['alertname = InfoInhibitor']
    target_matchers: ['severity = info']
    equal: [namespace]
  - target_matchers: ['alertname = InfoInhibitor']
receivers:
  - name: chat
    slack_configs:
      - send_resolved: true
        text: |-
          {{ range .Alerts }}[{{ .Status }}] {{ .Annotations.summary }} {{ .Annotations.description }}
          {{ end }}
