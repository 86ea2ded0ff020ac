{{/* The spec of a Job that runs files/TASK.sh. Takes a dict: root, task, timeout, env, usesKubernetes. */}}
{{- define "skald.job" -}}
{{- with .root }}
{{- $name := include "skald.name" . -}}
spec:
  backoffLimit: 0
  # The script ends earlier by itself, because Kubernetes deletes the pod and its log at this time.
  activeDeadlineSeconds: {{ add $.timeout 15 }}
  template:
    metadata:
      {{- $labels := dict "app.kubernetes.io/name" (print "skald-" $.task) "app.kubernetes.io/instance" .Release.Name }}
      labels: {{- include "skald.podLabels" (list . $labels) | nindent 8 }}
    spec:
      {{- include "skald.pod" . | nindent 6 }}
      {{- if $.usesKubernetes }}
      serviceAccountName: {{ $name }}-{{ $.task }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      restartPolicy: Never
      containers:
        - name: {{ $.task }}
          {{- include "skald.container" . | nindent 10 }}
          command:
            - sh
            - -euc
            - |
              {{- if $.usesKubernetes }}{{ .Files.Get "files/kubernetes.sh" | trim | nindent 14 }}{{ end }}
              {{- print (.Files.Get "files/job.sh") (.Files.Get (print "files/" $.task ".sh")) | trim | nindent 14 }}
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: DOMAIN, value: {{ include "skald.domain" . }}}
            - {name: TIMEOUT, value: {{ quote $.timeout }}}
            {{- range $key, $value := $.env }}
            - {name: {{ $key }}, value: {{ quote $value }}}
            {{- end }}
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
{{- end }}
{{- end }}
