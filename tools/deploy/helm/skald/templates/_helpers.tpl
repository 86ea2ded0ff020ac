{{/* Short enough for every suffix, and for the name in a node's certificate. */}}
{{- define "skald.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-skald") (contains "skald" .Release.Name) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,49}$" $name) -}}
{{- fail (print $name ": choose a shorter name for the release or fullnameOverride, with a letter first and no dots") -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* A pod is reached at POD.DOMAIN. */}}
{{- define "skald.domain" -}}
{{ include "skald.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "skald.authoritySecret" -}}
{{ .Values.authority.existingSecret | default (print (include "skald.name" .) "-authority") }}
{{- end }}

{{- define "skald.tokenSecret" -}}
{{ .Values.apiToken.existingSecret | default (print (include "skald.name" .) "-token") }}
{{- end }}

{{/* With --reuse-values, a release of an older chart has no `metricsToken`. */}}
{{- define "skald.metricsSecret" -}}
{{ (.Values.metricsToken).existingSecret | default (print (include "skald.name" .) "-metrics-token") }}
{{- end }}

{{/* With --reuse-values, a release of an older chart has no `serviceAccount`. */}}
{{- define "skald.makesAccount" -}}
{{ if dig "create" true (.Values.serviceAccount | default dict) }}yes{{ end }}
{{- end }}

{{- define "skald.account" -}}
{{ (.Values.serviceAccount).name | default (include "skald.makesAccount" . | empty | ternary "default" (include "skald.name" .)) }}
{{- end }}

{{- define "skald.selector" -}}
app.kubernetes.io/name: skald
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/*
Selects either the core pods or the edge pods. Both have the labels of skald.selector, so an upgrade
changes no selector of a Service or of the StatefulSet. The latter ignores pods that it does not own.
*/}}
{{- define "skald.pool" -}}
matchLabels: {{- include "skald.selector" . | nindent 2 }}
matchExpressions:
  - {key: skald/role, operator: {{ if .isEdge }}In{{ else }}NotIn{{ end }}, values: [edge]}
{{- end }}

{{/* Takes a list: the context, and further labels if there are any. The chart's own labels win. */}}
{{- define "skald.labels" -}}
{{- with first . }}
{{- $own := dict "app.kubernetes.io/managed-by" .Release.Service "helm.sh/chart" (print .Chart.Name "-" .Chart.Version | replace "+" "_") }}
{{- merge $own (include "skald.selector" . | fromYaml) (rest $ | first | default dict) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}
{{- end }}

{{/* Takes a list: the context, and the pod's own labels. */}}
{{- define "skald.podLabels" -}}
{{ merge (last .) ((first .).Values.podLabels | default dict) ((first .).Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* Takes a list: the context, the suffix of the name, and further labels if there are any. */}}
{{- define "skald.metadata" -}}
name: {{ include "skald.name" (first .) }}{{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "skald.labels" (list (first .) (rest . | rest | first)) | nindent 2 }}
{{- end }}

{{/* The fields that all containers share. toJson writes a tag of digits without an exponent. */}}
{{- define "skald.container" -}}
{{- $repository := required "name the image: --set image.repository=REGISTRY/skald" .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll `"` }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The fields that all pods share. */}}
{{- define "skald.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The keys of a TOML table. Helm's toToml would write the integers of a values file as floats. */}}
{{- define "skald.keys" -}}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}
{{ $key }} = {{ toRawJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list: the path of a TOML table with its last dot, and the table. */}}
{{- define "skald.toml" -}}
{{- $path := first . }}
{{- $plain := dict }}
{{- $tables := "" }}
{{- range $key, $value := last . }}
  {{- $name := print $path (ternary $key (quote $key) (regexMatch "^[-\\w]+$" $key)) }}
  {{- if kindIs "map" $value }}
    {{- $tables = print $tables "\n\n[" $name "]" (include "skald.toml" (list (print $name ".") $value)) }}
  {{- else if and (kindIs "slice" $value) (kindIs "map" (first $value)) }}
    {{- range $value }}
      {{- $tables = print $tables "\n\n[[" $name "]]" (include "skald.keys" .) }}
    {{- end }}
  {{- else }}
    {{- $_ := set $plain $key $value }}
  {{- end }}
{{- end }}
{{- include "skald.keys" $plain }}{{ $tables }}
{{- end }}
