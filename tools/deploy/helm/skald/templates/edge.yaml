{{- /* With --reuse-values, a release of an older chart has no `edge`. */}}
{{- if (.Values.edge).enabled }}
{{- if gt (len (include "skald.name" .)) 37 }}
  {{- fail "edge: the name of the release is too long for the certificates of edge pods" }}
{{- end }}
{{- $values := deepCopy .Values }}
{{- range $key, $value := pick .Values.edge "resources" "nodeSelector" "tolerations" "affinity" }}
  {{- if $value }}{{ $_ := set $values $key $value }}{{ end }}
{{- end }}
{{- $pool := dict "isEdge" true "Values" $values "Release" .Release "Chart" .Chart "Files" .Files }}
{{- $scaling := .Values.edge.autoscaling | default dict }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "skald.metadata" (list . "-edge") | nindent 2 }}
spec:
  {{- if not $scaling.enabled }}
  replicas: {{ .Values.edge.replicas }}
  {{- end }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector: {{- include "skald.pool" $pool | nindent 4 }}
  template: {{- include "skald.node" $pool | nindent 4 }}
{{- if $scaling.enabled }}
{{- if gt (int $scaling.minReplicas) (int $scaling.maxReplicas) }}
  {{- fail "edge.autoscaling: minReplicas is above maxReplicas" }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{- include "skald.metadata" (list . "-edge") | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "skald.name" . }}-edge}
  {{- omit $scaling "enabled" | toYaml | nindent 2 }}
{{- end }}
{{- end }}
