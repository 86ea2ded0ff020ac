{{- /* The tokens are made here, because the configuration needs their hashes. */}}
{{- $name := include "skald.name" . }}
{{- $tokens := (.Values.config.admin).tokens | default list }}
{{- range list (dict "key" "apiToken" "suffix" "-token" "as" "helm operate")
               (dict "key" "metricsToken" "suffix" "-metrics-token" "as" "helm-metrics read") }}
{{- $given := get $.Values .key | default dict }}
{{- $hash := $given.sha256 }}
{{- if $given.existingSecret }}
{{- $_ := required (printf "%s.existingSecret needs %s.sha256, the hash of its token" .key .key) $hash }}
{{- else }}
{{- $kept := lookup "v1" "Secret" $.Release.Namespace (print $name .suffix) }}
{{- $token := dig "data" "token" "" $kept | b64dec | default (print "skald_" (randBytes 32 | sha256sum)) }}
{{- $hash = sha256sum $token }}
apiVersion: v1
kind: Secret
metadata: {{- include "skald.metadata" (list $ .suffix) | nindent 2 }}
data:
  token: {{ b64enc $token }}
---
{{- end }}
{{- $tokens = append $tokens (print .as " " $hash) }}
{{- end }}

{{- /* A cluster is founded only when all seeds are blank, so one lost volume never founds a second. */}}
{{- $seeds := list }}
{{- range until (min 3 .Values.replicas | int) }}
  {{- $seeds = append $seeds (printf "%s-%d.%s:7880" $name . (include "skald.domain" $)) }}
{{- end }}

{{- $listeners := list }}
{{- range $key, $values := .Values.listeners }}
  {{- if $values }}
    {{- $listener := merge (omit $values "secret" "nodePort") (dict "bind" $.Values.bind) }}
    {{- with $values.secret }}
      {{- $_ := set $listener "certificate_file" (printf "/etc/secrets/%s/tls.crt" .) }}
      {{- $_ := set $listener "key_file" (printf "/etc/secrets/%s/tls.key" .) }}
    {{- end }}
    {{- if ne (has $values.protocol (list "tls" "wss")) (hasKey $listener "certificate_file") }}
      {{- fail (print "listeners." $key ": `secret` and the protocol tls or wss need each other") }}
    {{- end }}
    {{- $listeners = append $listeners $listener }}
  {{- end }}
{{- end }}
{{- if not $listeners }}{{ fail "listeners: at least one is needed" }}{{ end }}

{{- $certificate := dict "certificate_file" "/run/skald/node.pem" "key_file" "/run/skald/node.key" }}
{{- $own := dict
  "node" (dict "stop_grace_s" .Values.stopSeconds)
  "admin" (merge (dict "bind" .Values.bind "port" 9883) $certificate)
  "cluster" (merge (dict "env" "Prod" "bind" .Values.bind "port" 7880 "seed_endpoints" $seeds
                         "authority_file" "/run/skald/authority.pem") $certificate) }}
{{- $reserved := dict "node" (list "name" "data_dir" "zone" "role") "cluster" (list "host" "bootstrap") "admin" list }}
{{- range $section, $keys := $own }}
  {{- range concat (keys $keys) (get $reserved $section) }}
    {{- if hasKey (get $.Values.config $section | default dict) . }}
      {{- fail (printf "config.%s.%s: the chart decides this key; see values.yaml" $section .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if .Values.config.listener }}{{ fail "config.listener: use `listeners`" }}{{ end }}
{{- /* With a password file, clients on loopback have to log in, too. A sidecar makes all look so. */}}
{{- $defaults := dict
  "auth" (dict "password_file" "/dev/null" "default_role" "none")
  "admin" (dict "public_metrics" false)
  "backup" (dict "directory" (empty (.Values.backup).size | ternary "/var/lib/skald/backups" "/var/backups/skald")) }}
{{- $config := deepCopy .Values.config }}
{{- range $section, $keys := $defaults }}
  {{- $table := get $config $section | default dict }}
  {{- range $key, $value := $keys }}
    {{- if kindIs "invalid" (index $table $key) }}{{ $_ := set $table $key $value }}{{ end }}
  {{- end }}
  {{- $_ := set $config $section $table }}
{{- end }}
{{- $config = mergeOverwrite $config $own (dict "listener" $listeners) }}
{{- $_ := set $config.admin "tokens" $tokens }}
apiVersion: v1
kind: Secret
metadata: {{- include "skald.metadata" (list . "-config") | nindent 2 }}
data:
  skald.toml: {{ include "skald.toml" (list "" $config) | trim | printf "%s\n" | b64enc }}
