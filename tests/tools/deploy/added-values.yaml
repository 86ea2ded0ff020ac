# Options that only the API server checks.
fullnameOverride: broker
edge: {enabled: true, autoscaling: {enabled: true}}
level: 5
initContainers: [{name: fetch, image: fetcher, volumeMounts: [{name: extra, mountPath: /extra}]}]
extraContainers: [{name: beside, image: sidecar}]
