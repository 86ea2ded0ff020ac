{{/* The pod template of a node. edge.yaml adds isEdge to the context. */}}
{{- define "skald.node" -}}
{{- $name := include "skald.name" . }}
{{- $secrets := .Values.secrets }}
{{- range .Values.listeners }}
  {{- if and . .secret }}{{ $secrets = append $secrets .secret }}{{ end }}
{{- end }}
{{- $secrets = uniq $secrets }}
{{- $labels := include "skald.selector" . | fromYaml }}
{{- if .isEdge }}{{ $_ := set $labels "skald/role" "edge" }}{{ end -}}
metadata:
  labels: {{- include "skald.podLabels" (list . $labels) | nindent 4 }}
  annotations:
    # Nodes reload the sections that are omitted here. Any other change restarts them one by one.
    checksum/config: {{ list (omit .Values.config "user" "role" "tenant" "queue" "bridge" "sink") .Values.listeners .Values.bind | toJson | sha256sum | quote }}
    kubectl.kubernetes.io/default-container: skald
    {{- if .isEdge }}
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
    {{- end }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "skald.pod" . | nindent 2 }}
  serviceAccountName: {{ include "skald.account" . }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: {{ add .Values.stopSeconds 5 }}
  {{- with .Values.affinity }}
  affinity: {{ toJson . }}
  {{- end }}
  topologySpreadConstraints:
    {{- range $key, $rule := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.machines }}
    - topologyKey: {{ $key }}
      maxSkew: 1
      whenUnsatisfiable: {{ $rule }}
      labelSelector: {{- include "skald.pool" $ | nindent 8 }}
    {{- end }}
  initContainers:
    - name: prepare
      {{- include "skald.container" . | nindent 6 }}
      command:
        - sh
        - -euc
        - |
          {{- .Files.Get "files/certificate.sh" | trim | nindent 10 }}
          {{- if .Values.zoneFromNode }}
          {{- print (.Files.Get "files/kubernetes.sh") (.Files.Get "files/zone.sh") | trim | nindent 10 }}
          {{- end }}
      env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - {name: authority, mountPath: /etc/authority, readOnly: true}
        - {name: prepared, mountPath: /run/skald}
        {{- if .Values.zoneFromNode }}
        - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        {{- end }}
    {{- with .Values.initContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  containers:
    - name: skald
      {{- include "skald.container" . | nindent 6 }}
      command:
        - sh
        - -euc
        - |
          rm -f /var/lib/skald/restore.taken
          {{- if .Values.zoneFromNode }}
          export SKALD_NODE__ZONE="$(cat /run/skald/zone)"
          {{- end }}
          {{- if and .Values.restore (not .isEdge) }}
          {{- .Files.Get "files/restore.sh" | trim | nindent 10 }}
          {{- end }}
          exec skald node --config /etc/skald/skald.toml "$@"
      env:
        - {name: SKALD_NODE__NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: SKALD_SUPERVISED, value: "1"}
        - name: SKALD_NODE__ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- if .isEdge }}
        - {name: SKALD_NODE__ROLE, value: edge}
        - {name: SKALD_BACKUP__DIRECTORY, value: ""}  # its disk ends with the pod
        - {name: SKALD_CLUSTER__HOST, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- else }}
        - {name: SKALD_CLUSTER__HOST, value: "$(SKALD_NODE__NAME).{{ include "skald.domain" . }}"}
        {{- end }}
        {{- with .Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - {name: cluster, containerPort: 7880}
        - {name: admin, containerPort: 9883}
        {{- range $key, $listener := .Values.listeners }}
        {{- if $listener }}
        - {name: {{ $key }}, containerPort: {{ $listener.port }}}
        {{- end }}
        {{- end }}
      # A restore may take any time. /livez fails only for a thread that hangs, never for a
      # node that catches up or has no majority.
      startupProbe:
        httpGet: {path: /livez, port: admin, scheme: HTTPS}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 1000000
      livenessProbe:
        httpGet: {path: /livez, port: admin, scheme: HTTPS}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: admin, scheme: HTTPS}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 2
      # The Service drops the pod meanwhile, so clients that are sent away do not return to it.
      lifecycle:
        preStop: {exec: {command: [sleep, "3"]}}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/skald}
        {{- if and (.Values.backup).size (not .isEdge) }}
        - {name: backups, mountPath: /var/backups/skald}
        {{- end }}
        - {name: config, mountPath: /etc/skald, readOnly: true}
        - {name: prepared, mountPath: /run/skald, readOnly: true}
        {{- range $index, $secret := $secrets }}
        - {name: secret-{{ $index }}, mountPath: /etc/secrets/{{ $secret }}, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- with .Values.extraContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    {{- if .isEdge }}
    - {name: data, emptyDir: {}}
    {{- end }}
    - {name: prepared, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
    - {name: config, secret: {secretName: {{ $name }}-config, defaultMode: 288}}  # 0440
    - {name: authority, secret: {secretName: {{ include "skald.authoritySecret" . }}, defaultMode: 288}}
    {{- range $index, $secret := $secrets }}
    - {name: secret-{{ $index }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
    {{- end }}
    {{- if .Values.zoneFromNode }}
    - name: account
      projected:
        sources:
          - serviceAccountToken: {path: token}
          - configMap: {name: kube-root-ca.crt}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
