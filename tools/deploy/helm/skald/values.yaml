# docs/guides/containers.md explains how to install, scale, back up and restore.

image:
  repository: ""        # required: where you have pushed the image
  tag: ""               # empty: the chart's appVersion; with a digest: VERSION@sha256:...
  pullPolicy: IfNotPresent
  pullSecrets: []       # names of Secrets

# 1, or 3 to 32. Change it by `helm upgrade`, which removes nodes before their pods end.
replicas: 3

# Further nodes behind the same Service, which serve clients, but have no vote and no volume. A new one
# gets only new connections until `skald ctl rebalance`. Their pods have the label skald/role=edge.
edge:
  enabled: false
  replicas: 2           # without autoscaling; at most 64
  # Needs the metrics server, and a realistic CPU request. Switching it on later briefly leaves one pod.
  autoscaling:          # the other keys are those of a HorizontalPodAutoscaler
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    metrics:
      - type: Resource
        resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
    behavior:           # shrink slowly, because the clients of each pod have to reconnect
      scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 120}]}
  # Unless it is empty, each of these replaces the value of the same name below.
  resources: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Raises the level of the data formats once all pods support it (docs/guides/upgrades.md). After
# that, pods cannot go back to an older release. 0 leaves the level as it is. A new cluster begins
# at the newest level, unless config.node.founding_level names another.
level: 0

# Each is a port of the Service, and takes the keys of [[listener]] in docs/reference/configuration.md.
# `secret` names a Secret with tls.crt and tls.key; `nodePort` is for the Service.
# `mqtt: null` removes the plain listener.
listeners:
  mqtt: {port: 1883}
  # mqtts: {port: 8883, protocol: tls, secret: mqtt-example-org}

# The configuration file (docs/reference/configuration.md), written as YAML. Unless you set them here,
# auth.default_role is "none", admin.public_metrics is false, and backup.directory is set (see `backup`).
# Nodes reload a change of user, role, tenant, queue, bridge or sink. Others restart the pods.
config: {}
  # role: [{name: device, rules: ["allow publish devices/%u/#"]}]
  # mqtt: {max_packet_size: 262144}
  # auth: {password_file: /etc/secrets/mqtt-users/passwords}

# Names of Secrets. Their keys are the files /etc/secrets/NAME/KEY, which nodes reload by themselves.
secrets: []

# The authority that signs the certificates between nodes.
authority:
  existingSecret: ""    # with tls.crt and tls.key; empty: the chart makes one, and keeps it

# The first token of the page and the API, with the role "operate".
apiToken:
  existingSecret: ""    # with the key `token`; empty: the chart makes one, and keeps it
  sha256: ""            # of the token in existingSecret; `skald token` prints both

# The token for Prometheus, with the role "read". The keys are those of apiToken.
metricsToken:
  existingSecret: ""
  sha256: ""

# One volume for each node. Kubernetes refuses later changes of these.
storage:
  size: 10Gi
  className: ""         # empty: the default class

# Each node backs up the whole cluster daily to a second volume, at /var/backups/skald, and keeps seven
# files. It needs room for eight. config.backup changes the schedule, and `directory: ""` there ends it.
# Kubernetes refuses later changes of these two.
backup:
  size: 20Gi            # empty: no second volume; the backups take room from the data, in /var/lib/skald/backups
  className: ""

# A new cluster waits for a backup, and begins with it.
restore: false

service:
  type: ClusterIP
  annotations: {}
  externalTrafficPolicy: ""     # Local keeps the addresses of clients
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# For MQTT over WebSocket. An Ingress carries only HTTP, so other listeners need `service`.
# If a web application connects there, add its address to the listener's `origins`.
ingress:
  enabled: false
  listener: ""          # one of `listeners`, with the protocol ws or wss
  host: ""
  secret: ""            # with tls.crt and tls.key for the host; empty: no TLS
  className: ""
  annotations: {}       # let the controller's idle timeout exceed the keep-alive of clients

# Of the nodes. The chart's Jobs do not use it.
serviceAccount:
  create: true
  name: ""              # empty: the name of the StatefulSet; without `create`, "default"
  annotations: {}

# From Kubernetes 1.35 on, a pod is told its zone. Before, it has to ask for its Node, for which the
# chart makes a ClusterRole. Zones matter with four nodes or more.
zoneFromNode: false

# How strictly pods are spread: ScheduleAnyway or DoNotSchedule.
spread:
  zones: ScheduleAnyway
  machines: ScheduleAnyway

# A node ends within this time, and first sends its clients away little by little.
stopSeconds: 30

shrink:
  clientsPerSecond: 500         # are sent away from a node before it is removed
  timeoutSeconds: 280           # keep it below the --timeout of helm, which is 300 by default

# These need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alertRules:
  enabled: false
  labels: {}

# See docs/reference/sizing.md. A limit on CPU makes a node stand still at times, so there is none.
resources:
  requests: {cpu: 250m, memory: 256Mi}

# Where the platform chooses the user, set the three numbers to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

bind: 0.0.0.0           # "::" where pods have IPv6 addresses
clusterDomain: cluster.local
env: []                 # further variables of the node, as in a container
# These four are added to the pod of each node, as they stand.
initContainers: []      # run after the chart's own
extraContainers: []
extraVolumes: []
extraVolumeMounts: []   # of the node's container
fullnameOverride: ""    # all names begin with it. Never change it: the volume claims would be new ones
commonLabels: {}        # of all objects and pods, but not of volume claims
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
