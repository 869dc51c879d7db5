# A fleet on one machine, to try it and to develop against it: docker compose -f deploy/compose.yaml up --build
# Clients need no login and the passwords are public, so all ports are published on loopback only. See docs/operate/deployment.md.

x-fleet: &fleet
  DATABASE_URL: postgres://streamhouse:example@postgres:5432/streamhouse
  STREAMHOUSE_BUCKET: streamhouse
  STREAMHOUSE_S3__CREATE_BUCKET: "true"
  AWS_ENDPOINT_URL: http://s3:8333
  AWS_ALLOW_HTTP: "true"
  AWS_ACCESS_KEY_ID: streamhouse
  AWS_SECRET_ACCESS_KEY: example
  STREAMHOUSE_SECURITY__ALLOW_ANONYMOUS: "true"
  STREAMHOUSE_KAFKA__LEADERS: Api
  STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s

x-api-settings: &api-settings
  <<: *fleet
  STREAMHOUSE_MODE: Distributed
  STREAMHOUSE_ROLE: Api
  # Kafka clients outside the containers need other addresses than those inside.
  STREAMHOUSE_KAFKA__LISTENERS: host://0.0.0.0:19092

x-server: &server
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on:
    postgres: { condition: service_healthy }
    s3: { condition: service_healthy }

x-agent: &agent
  <<: *server
  build: { context: .., dockerfile: deploy/Dockerfile, target: streamhouse-agent }

x-api: &api
  <<: *server
  build: { context: .., dockerfile: deploy/Dockerfile, target: streamhouse }

services:
  agent-1:
    <<: *agent
    environment:
      <<: *fleet
      AGENT_ID: agent-1
      STREAMHOUSE_ADVERTISED_HOST: agent-1

  agent-2:
    <<: *agent
    environment:
      <<: *fleet
      AGENT_ID: agent-2
      STREAMHOUSE_ADVERTISED_HOST: agent-2

  agent-3:
    <<: *agent
    environment:
      <<: *fleet
      AGENT_ID: agent-3
      STREAMHOUSE_ADVERTISED_HOST: agent-3

  api-1:
    <<: *api
    environment:
      <<: *api-settings
      AGENT_ID: api-1
      STREAMHOUSE_ADVERTISED_HOST: api-1
      STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS: host://127.0.0.1:9092
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:50051:50051", "127.0.0.1:8080:8080"]

  api-2:
    <<: *api
    environment:
      <<: *api-settings
      AGENT_ID: api-2
      STREAMHOUSE_ADVERTISED_HOST: api-2
      STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS: host://127.0.0.1:9093
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:50052:50051", "127.0.0.1:8081:8080"]

  postgres:
    image: postgres:17
    restart: unless-stopped
    environment: { POSTGRES_USER: streamhouse, POSTGRES_PASSWORD: example }
    ports: ["127.0.0.1:15432:5432"]
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=streamhouse]
      interval: 2s
      retries: 60

  s3:
    image: chrislusf/seaweedfs:4.18
    restart: unless-stopped
    command:
      - server
      - -dir=/data
      - -ip=127.0.0.1
      - -s3
      - -s3.ip.bind=0.0.0.0
      - -volume.max=100
      - -master.volumeSizeLimitMB=1024
      - -master.volumePreallocate=false
    environment: { AWS_ACCESS_KEY_ID: streamhouse, AWS_SECRET_ACCESS_KEY: example }
    ports: ["127.0.0.1:8333:8333"]
    volumes: ["s3:/data"]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8333/healthz"]
      interval: 2s
      retries: 60

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./compose/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - ./prometheus/short-names.yaml:/etc/prometheus/short-names.yaml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    environment: { GF_AUTH_ANONYMOUS_ENABLED: "true", GF_ANALYTICS_REPORTING_ENABLED: "false" }
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./compose/grafana-datasources.yaml:/etc/grafana/provisioning/datasources/streamhouse.yaml:ro
      - ./compose/grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/streamhouse.yaml:ro
      - ./grafana:/etc/grafana/streamhouse:ro

  # Prints the addresses when all servers are ready, and ends.
  addresses:
    image: busybox:1.37
    depends_on:
      agent-1: { condition: service_healthy }
      agent-2: { condition: service_healthy }
      agent-3: { condition: service_healthy }
      api-1: { condition: service_healthy }
      api-2: { condition: service_healthy }
    command:
      - echo
      - |
        StreamHouse is ready.
          Kafka       127.0.0.1:9092,127.0.0.1:9093
          gRPC        http://127.0.0.1:50051  http://127.0.0.1:50052
          HTTP        http://127.0.0.1:8080  http://127.0.0.1:8081
          Grafana     http://127.0.0.1:3000/dashboards
          Prometheus  http://127.0.0.1:9090
          PostgreSQL  postgres://streamhouse:example@127.0.0.1:15432/streamhouse
          S3          http://127.0.0.1:8333  (bucket streamhouse, key streamhouse, secret example)

volumes:
  postgres: {}
  prometheus: {}
  s3: {}
