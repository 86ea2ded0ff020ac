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
    resourceNames: [{{ range . }}data-{{ $name }}-{{ . }}, {{ end }}]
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
spec:
  backoffLimit: 0
  # The script ends earlier by itself, because Kubernetes deletes the pod and its log at this time.
  activeDeadlineSeconds: {{ add .Values.shrink.timeoutSeconds 15 }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: skald-shrink
        app.kubernetes.io/instance: {{ quote .Release.Name }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "skald.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-shrink
      restartPolicy: Never
      containers:
        - name: shrink
          {{- include "skald.container" . | nindent 10 }}
          command:
            - sh
            - -euc
            - |
              {{- print (.Files.Get "files/kubernetes.sh") (.Files.Get "files/shrink.sh") | trim | nindent 14 }}
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
            - {name: DOMAIN, value: {{ include "skald.domain" . }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - {name: RATE, value: {{ quote .Values.shrink.clientsPerSecond }}}
            - {name: TIMEOUT, value: {{ quote .Values.shrink.timeoutSeconds }}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 500m, memory: 128Mi}
          volumeMounts:
            - {name: access, mountPath: /etc/access, readOnly: true}
      volumes:
        # Optional, because some tools run this hook before the first install, too.
        - name: access
          projected:
            sources:
              - secret: {name: {{ include "skald.tokenSecret" . }}, optional: true, items: [{key: token, path: token}]}
              - secret: {name: {{ include "skald.authoritySecret" . }}, optional: true, items: [{key: tls.crt, path: authority.pem}]}
