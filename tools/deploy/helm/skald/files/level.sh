# Raises the cluster to $LEVEL (docs/guides/upgrades.md). The nodes refuse until all of them support it.
step() {
  asked=$NAME-0
  state="$asked does not answer, or does not accept the token"
  status=$(ask api/status) || return 1
  reached='.ranges != [] and all(.ranges[]; .level >= (env.LEVEL | tonumber))'
  [ "$(echo "$status" | jq "$reached")" != true ] || return 0
  state=$(ask api/level --json "{\"to\": $LEVEL}" | jq -r '.text // .error.message')
  return 1
}

retry step
echo "all ranges have level $LEVEL or higher"
