# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
# The servers never call Kubernetes. A cloud can give this account access to a bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: streamhouse
automountServiceAccountToken: false
---
# Settings of all servers (docs/reference/configuration.md). Passwords and keys are in the Secret "streamhouse".
apiVersion: v1
kind: ConfigMap
metadata:
  name: streamhouse
data:
  STREAMHOUSE_KAFKA__LEADERS: Api
  STREAMHOUSE_LOG_FORMAT: Json
  STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s
---
# Kubernetes refuses a change of this object, whichever tool sends it. Argo CD then stops before it has pruned the servers.
apiVersion: v1
kind: ConfigMap
metadata:
  name: streamhouse-mode
  annotations: { argocd.argoproj.io/sync-wave: "-1" }
immutable: true
data:
  fleet: fleet
