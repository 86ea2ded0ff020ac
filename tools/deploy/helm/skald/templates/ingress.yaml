{{- if (.Values.ingress).enabled }}
{{- $ingress := .Values.ingress }}
{{- $listener := get .Values.listeners $ingress.listener | default dict }}
{{- if not (has $listener.protocol (list "ws" "wss")) }}
  {{- fail "ingress.listener: name one of `listeners` with the protocol ws or wss" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "skald.metadata" (list . "") | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.secret }}
  tls: [{hosts: [{{ quote $ingress.host }}], secretName: {{ quote . }}}]
  {{- end }}
  rules:
    - host: {{ required "ingress.host: name the host" $ingress.host | quote }}
      http:
        paths:
          - path: {{ $listener.path | default "/" | quote }}
            pathType: Prefix
            backend: {service: {name: {{ include "skald.name" . }}, port: {name: {{ $ingress.listener }}}}}
{{- end }}
