# Every option of the chart but `edge` and those of added-values.yaml, for pods_test.py. That adds the image
# and the hashes of the tokens.
image: {pullPolicy: Always, pullSecrets: [registry]}
replicas: 4
listeners:
  mqtt: {port: 1884, nodePort: 31883}
  mqtts: {port: 8883, protocol: tls, secret: site}
  web: {port: 8084, protocol: wss, secret: site, path: /mqtt}
config:
  mqtt: {max_packet_size: 2097152, response_information: "a \"b\" & ü"}
  auth: {password_file: /etc/secrets/users/passwords}
  store: {inbox: {balancer: {range_split: {max_ranges: 32}}}}
  tenant: {shop: {profile: iot}}
  queue: [{name: jobs, filter: "jobs/#"}]
secrets: [users, site]
authority: {existingSecret: own-authority}
apiToken: {existingSecret: own-token}
metricsToken: {existingSecret: own-metrics}
backup: {size: 2Gi, className: slow}
storage: {size: 1Gi, className: fast}
restore: true
service:
  type: NodePort
  annotations: {example.org/a: b}
  externalTrafficPolicy: Local
zoneFromNode: true
spread: {zones: DoNotSchedule, machines: DoNotSchedule}
stopSeconds: 20
shrink: {clientsPerSecond: 100, timeoutSeconds: 200}
serviceMonitor: {enabled: true, interval: 10s, labels: {release: prometheus}}
alertRules: {enabled: true, labels: {release: prometheus}}
resources: {limits: {memory: 1Gi}}
podSecurityContext: {runAsUser: 4711, runAsGroup: 4712, fsGroup: 4712}
bind: "::"
env: [{name: SKALD_NODE__LOOPS, value: "1"}]
podAnnotations: {example.org/a: b}
podLabels: {team: things}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: brokers, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: spot, operator: DoesNotExist}]}]
priorityClassName: system-cluster-critical
ingress:
  {enabled: true, listener: web, host: mqtt.example.org, secret: site, className: own, annotations: {example.org/a: b}}
serviceAccount: {name: own-account, annotations: {example.org/a: b}}
commonLabels: {site: north, team: all, release: all, app.kubernetes.io/name: other}
extraVolumes: [{name: extra, secret: {secretName: users}}]
extraVolumeMounts: [{name: extra, mountPath: /etc/extra, readOnly: true}]
