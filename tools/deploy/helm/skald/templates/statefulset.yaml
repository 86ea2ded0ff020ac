{{- $name := include "skald.name" . }}
{{- if eq (int .Values.replicas) 2 }}{{ fail "replicas: two nodes survive no loss; take 1, or 3 and more" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # The first pod is not ready before the others run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "skald.selector" . | nindent 6 }}
  template: {{- include "skald.node" . | nindent 4 }}
  # Claims outlast their pods, so that `kubectl scale --replicas 0` loses nothing. Only the Job of
  # shrink.yaml deletes some. With `whenScaled: Delete`, scaling to 0 would delete all data.
  volumeClaimTemplates:
    {{- range $claim, $storage := dict "data" .Values.storage "backups" .Values.backup }}
    {{- if ($storage).size }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $claim }}
        {{- if eq $claim "backups" }}
        labels: {skald/volume: backups}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        volumeMode: Filesystem
        {{- with $storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote $storage.size }}}}
    {{- end }}
    {{- end }}
