{{- if not .Values.authority.existingSecret }}
apiVersion: v1
kind: Secret
metadata: {{- include "skald.metadata" (list . "-authority") | nindent 2 }}
type: kubernetes.io/tls
{{- with lookup "v1" "Secret" .Release.Namespace (include "skald.authoritySecret" .) }}
data: {{ toJson .data }}
{{- else }}
{{- $authority := genCAWithKey "Skald cluster authority" 10958 (genPrivateKey "ecdsa") }}
data:
  tls.crt: {{ b64enc $authority.Cert }}
  tls.key: {{ b64enc $authority.Key }}
{{- end }}
{{- end }}
