machine=$(kubernetes GET "nodes/$MACHINE")
echo "$machine" | jq -r '.metadata.labels["topology.kubernetes.io/zone"] // ""' >/run/skald/zone
