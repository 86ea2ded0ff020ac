{{- /* Stops an upgrade that would do harm, before it changes anything. `helm template` sees no cluster, and cannot. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "skald.name" .) }}
{{- $needs := list }}
{{- if and (dig "metadata" "labels" "helm.sh/chart" "" . | hasPrefix "skald-1.") (not ($.Values.config.auth).default_role) }}
  {{- $needs = append $needs "Clients without a role now lose all topics, and those of MQTT 3 are not told. To keep their rights, add --set config.auth.default_role=all. If all have roles, or if you have an acl_file, add --set config.auth.default_role=none." }}
{{- end }}
{{- if and ($.Values.backup).size (eq (len .spec.volumeClaimTemplates) 1) }}
  {{- $needs = append $needs "Kubernetes cannot add the volumes for backups to this StatefulSet. To keep backups on the volumes of the data, add --set backup.size=\"\". Or run `helm uninstall` and `helm install` with the same values, which keeps the data, but stops all nodes meanwhile." }}
{{- end }}
{{- if $needs }}{{ fail (print "\n* " (join "\n* " $needs)) }}{{ end }}
{{- end }}
