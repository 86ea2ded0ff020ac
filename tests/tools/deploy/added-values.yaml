# Options that the stand-in for the kubelet cannot run. The API server checks them.
fullnameOverride: broker
edge: {enabled: true, autoscaling: {enabled: true}}
level: 4
initContainers: [{name: fetch, image: fetcher, volumeMounts: [{name: extra, mountPath: /extra}]}]
extraContainers: [{name: beside, image: sidecar}]
