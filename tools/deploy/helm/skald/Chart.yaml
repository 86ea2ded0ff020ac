apiVersion: v2
name: skald
description: A distributed MQTT broker
type: application
version: 2.0.0
appVersion: "2.0.0"
kubeVersion: ">=1.27.0-0"
keywords: [mqtt, broker]
