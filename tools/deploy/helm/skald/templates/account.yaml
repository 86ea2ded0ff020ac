{{- if include "skald.makesAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "skald.account" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "skald.labels" (list .) | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- if .Values.zoneFromNode }}
{{- $role := printf "%s:%s:zone" .Release.Namespace (include "skald.name" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "skald.labels" (list .) | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "skald.labels" (list .) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "skald.account" . }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
