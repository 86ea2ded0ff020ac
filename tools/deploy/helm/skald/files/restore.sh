# The first pod of a new cluster waits for the file `restore`. When it has only lost its volume,
# the second pod is ready, and it joins that instead.
cd /var/lib/skald
trap 'exit 0' TERM
# After an interrupted restore the node would empty its directory, too, but then begin from nothing.
if grep -qs '^skald-cluster founding ' node/CLUSTER; then rm -r node; fi
if [ "${SKALD_NODE__NAME##*-}" = 0 ] && [ ! -d node/log ]; then
  echo "waiting for a backup in /var/lib/skald/restore: see \`helm get notes\`"
  second=${SKALD_NODE__NAME%-0}-1.${SKALD_CLUSTER__HOST#*.}
  until curl -fs -m 5 -o /dev/null --cacert /run/skald/authority.pem --connect-to "::$second:" \
    https://node.skald:9883/readyz; do
    if [ -f restore ]; then
      mv restore restore.taken  # if the node refuses it, the next start waits for another
      set -- --restore restore.taken
      break
    fi
    sleep 1
  done
fi
