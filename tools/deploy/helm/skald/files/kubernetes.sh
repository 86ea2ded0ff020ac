# kubernetes METHOD PATH: a request to the API server, as the pod's service account.
kubernetes() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount host=$KUBERNETES_SERVICE_HOST
  case $host in *:*) host="[$host]" ;; esac
  echo "Authorization: Bearer $(cat $account/token)" |
    curl -fsS -m 10 -H @- --cacert $account/ca.crt -X "$1" \
      "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/$2"
}
