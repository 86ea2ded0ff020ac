{{- /* Runs before every upgrade, because a rollback or `helm template` cannot know the present size. */}}
{{- $name := include "skald.name" . }}
{{- define "skald.hook" -}}
{{ include "skald.metadata" (list (first .) "-shrink") }}
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ last . | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "skald.hook" (list . 0) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "skald.hook" (list . 0) | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  {{- with untilStep (int .Values.replicas) 32 1 }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
    resourceNames: [{{ range . }}data-{{ $name }}-{{ . }}, backups-{{ $name }}-{{ . }}, {{ end }}]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "skald.hook" (list . 1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-shrink}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-shrink, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "skald.hook" (list . 2) | nindent 2 }}
{{- $env := dict "NAMESPACE" .Release.Namespace "REPLICAS" .Values.replicas "RATE" .Values.shrink.clientsPerSecond }}
{{ include "skald.job" (dict "root" . "task" "shrink" "usesKubernetes" true "timeout" .Values.shrink.timeoutSeconds "env" $env) }}
