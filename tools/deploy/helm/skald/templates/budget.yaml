apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "skald.selector" . | nindent 6 }}
