# A Raft cluster of three nodes on one machine, to try it: docker compose -f deploy/cluster/compose.yaml up --build
# Clients need no login and the secret is public, so all ports are published on loopback only. See docs/operate/deployment.md.

x-settings: &settings
  STREAMHOUSE_MODE: Cluster
  STREAMHOUSE_CLUSTER__SEEDS: node-1,node-2,node-3
  STREAMHOUSE_PEERS__SECRET_PATH: /run/secrets/peer-secret
  STREAMHOUSE_SECURITY__ALLOW_ANONYMOUS: "true"
  # Kafka clients outside the containers need other addresses than those inside.
  STREAMHOUSE_KAFKA__LISTENERS: host://0.0.0.0:19092
  STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s

# No node depends on another, because none is healthy until they have elected a leader together.
x-node: &node
  build: { context: ../.., dockerfile: deploy/Dockerfile, target: streamhouse }
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  # A node that has left ends with 0, and stays stopped.
  restart: on-failure
  stop_grace_period: 30s
  secrets: [peer-secret]

services:
  node-1:
    <<: *node
    environment:
      <<: *settings
      AGENT_ID: node-1
      STREAMHOUSE_ADVERTISED_HOST: node-1
      STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS: host://127.0.0.1:9092
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:8080:8080"]
    volumes: ["node-1:/data"]

  node-2:
    <<: *node
    environment:
      <<: *settings
      AGENT_ID: node-2
      STREAMHOUSE_ADVERTISED_HOST: node-2
      STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS: host://127.0.0.1:9093
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:8081:8080"]
    volumes: ["node-2:/data"]

  node-3:
    <<: *node
    environment:
      <<: *settings
      AGENT_ID: node-3
      STREAMHOUSE_ADVERTISED_HOST: node-3
      STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS: host://127.0.0.1:9094
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:8082:8080"]
    volumes: ["node-3:/data"]

secrets:
  peer-secret: { file: ./example-secret }

volumes:
  node-1: {}
  node-2: {}
  node-3: {}
