apiVersion: v2
name: streamhouse
description: Kafka-compatible event streaming, as one server, a Raft cluster or a fleet
type: application
version: 0.7.0
appVersion: 0.7.0
# The backup's time zone and the cold servers' policy for volumes need this version.
kubeVersion: ">=1.27.0-0"
