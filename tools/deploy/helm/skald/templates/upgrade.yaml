{{- /* Stops an upgrade that would do harm, before it changes anything. `helm template` sees no cluster, and cannot. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "skald.name" .) }}
{{- if dig "metadata" "labels" "helm.sh/chart" "" . | hasPrefix "skald-1." }}
  {{- fail "The new pods could not connect to the present ones. Upgrade one release at a time, next to the chart 2.0." }}
{{- end }}
{{- if and ($.Values.backup).size (eq (len .spec.volumeClaimTemplates) 1) }}
  {{- fail "Kubernetes cannot add the volumes for backups to this StatefulSet. To keep backups on the volumes of the data, add --set backup.size=\"\". Or run `helm uninstall` and `helm install` with the same values, which keeps the data, but stops all nodes meanwhile." }}
{{- end }}
{{- end }}
