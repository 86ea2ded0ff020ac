apiVersion: v1
kind: ServiceAccount
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
{{- if .Values.zoneFromNode }}
{{- $role := printf "%s:%s:zone" .Release.Namespace (include "skald.name" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "skald.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "skald.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "skald.name" . }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
