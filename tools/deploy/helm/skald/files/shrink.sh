# Takes the nodes from number $REPLICAS on out of the cluster, one at a time, while their pods still
# run. Then it deletes their claims, because a removed node cannot return with its volume.
# Each step follows from the present state, so the script may be interrupted and run again.
claims=namespaces/$NAMESPACE/persistentvolumeclaims
definitions='def surplus(prefix):
  any(capture("^\(prefix)\(env.NAME)-(?<n>[0-9]+)$"); (.n | tonumber) >= (env.REPLICAS | tonumber));'

# pick JSON FILTER
pick() { echo "$1" | jq -r "$definitions $2"; }

find_claims() {
  state="cannot list the claims"
  all=$(kubernetes GET "$claims?labelSelector=app.kubernetes.io/name=skald") &&
    surplus=$(pick "$all" '.items[].metadata.name | select(surplus("(?:data|backups)-"))')
}

# Succeeds when no surplus node is a member any more.
step() {
  # The nodes that stay have to take the copies, and only a ready node knows all members.
  for number in $(seq 0 $((REPLICAS - 1))); do
    asked=$NAME-$number
    why=$(ask readyz 2>&1) || { state="waiting for $asked to be ready: $why"; return 1; }
  done
  state="$asked does not answer, or does not accept the token"
  status=$(ask api/status) && stats=$(ask api/stats) || return 1

  # Dead nodes go first, since they are of no use for a quorum.
  nodes=$(pick "$status" '[.nodes[] | select(.name | surplus(""))] | sort_by(.connected)') ||
    return 1

  # All are drained before the first is removed, so that clients and copies move to nodes that stay.
  for id in $(pick "$nodes" '.[] | select(.connected and (.leaves | not)) | .id'); do
    if [ "$(pick "$nodes" ".[] | select(.id == \"$id\") | .drains")" = false ]; then
      state=$(ask api/drain --json "{\"node\": \"$id\", \"rate\": $RATE}" | jq -r '.text // .error.message')
      return 1
    fi
  done

  # A store that does not answer lists no ranges. A nameless node may be a surplus one, but edge
  # nodes that come or go are nameless, too. So it counts only if it votes or holds an inbox.
  state="waiting for copies to move"
  settled='["dist", "inbox", "retain"] - [.ranges[].store] == []
    and all(.nodes[]; .edge or (.leaves | not)) and all(.ranges[]; .changing | not)
    and [.ranges[] | .voters[], (select(.store == "inbox") | .learners[])]
      - [.nodes[] | select(.name != "").id] == []'
  [ "$(pick "$status" "$settled")" = true ] || return 1
  [ "$nodes" != "[]" ] || return 0

  clients=$(pick "[$stats, $nodes]" '[.[1][].id as $id | .[0].nodes[] | select(.node == $id).clients] | add // 0')
  state="waiting for $clients clients to leave"
  # A node's own clients do not leave, so a number that has stood for ten rounds is enough.
  if [ "$clients" = "${before:-}" ]; then rounds=$((rounds + 1)); else before=$clients rounds=0; fi
  [ "$clients" = 0 ] || [ $rounds -ge 10 ] || return 1
  state=$(ask api/remove --json "$(pick "$nodes" '{node: .[0].id}')" | jq -r '.text // .error.message')
  return 1
}

retry find_claims
[ -n "$surplus" ] || { echo "no node has to be removed"; exit 0; }
retry step
retry find_claims
for claim in $surplus; do
  kubernetes DELETE "$claims/$claim" >/dev/null
  echo "$claim is deleted when its pod has ended"
done
