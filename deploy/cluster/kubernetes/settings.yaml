# Settings of all nodes (docs/reference/configuration.md). The peers' secret and the first password are in the Secret "streamhouse-node".
apiVersion: v1
kind: ConfigMap
metadata:
  name: streamhouse-node
data:
  STREAMHOUSE_MODE: Cluster
  # A folder below the volume's root, which can contain lost+found.
  STREAMHOUSE_DATA_DIR: /data/node
  STREAMHOUSE_PEERS__SECRET_PATH: /etc/streamhouse/peer-secret
  STREAMHOUSE_LOG_FORMAT: Json
  STREAMHOUSE_SECURITY__CREATE_ADMIN: "true"
  # Kubernetes pauses up to five minutes between restarts. With a shorter wait, the nodes could miss each other.
  STREAMHOUSE_START_TIMEOUT: 10m
  STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s
