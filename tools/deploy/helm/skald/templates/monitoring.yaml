{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "skald.metadata" (list . "" .Values.serviceMonitor.labels) | nindent 2 }}
spec:
  # The alert rules expect the job "skald".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "skald.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: admin
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ include "skald.metricsSecret" . }}, key: token}
      tlsConfig:
        serverName: node.skald
        ca:
          secret: {name: {{ include "skald.authoritySecret" . }}, key: tls.crt}
      # The address of a pod changes with each restart.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
{{- if .Values.alertRules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "skald.metadata" (list . "" .Values.alertRules.labels) | nindent 2 }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
