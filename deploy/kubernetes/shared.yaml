# Settings of all servers (docs/reference/configuration.md). The database and the bucket are in the Secret "streamhouse", which you create.
apiVersion: v1
kind: ConfigMap
metadata:
  name: streamhouse
data:
  STREAMHOUSE_KAFKA__LEADERS: Api
  STREAMHOUSE_LOG_FORMAT: Json
  STREAMHOUSE_SECURITY__CREATE_ADMIN: "true"
  STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s
---
# The servers never call Kubernetes. A cloud can give this account access to the bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: streamhouse
automountServiceAccountToken: false
