apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {{- include "skald.pool" . | nindent 4 }}
