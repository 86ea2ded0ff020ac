apiVersion: v1
kind: Service
metadata: {{- include "skald.metadata" (list . "-nodes" (dict "app.kubernetes.io/component" "nodes")) | nindent 2 }}
spec:
  clusterIP: None
  # No node is ready before it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "skald.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 7880}
    - {name: admin, port: 9883}
---
apiVersion: v1
kind: Service
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- range $key, $value := omit .Values.service "annotations" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector: {{- include "skald.selector" . | nindent 4 }}
  ports:
    {{- range $name, $listener := .Values.listeners }}
    {{- if $listener }}
    - {{ pick $listener "port" "nodePort" | merge (dict "name" $name "targetPort" $name) | toJson }}
    {{- end }}
    {{- end }}
