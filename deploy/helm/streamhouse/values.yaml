# docs/operate/helm.md leads through these values.

# single: one server. cluster: a Raft cluster. fleet: servers on your PostgreSQL and your bucket. It is required, and cannot change.
mode: ""

image:
  # The registry with your images "streamhouse" and "streamhouse-agent".
  registry: ""
  # Empty for the chart's version.
  tag: ""
  pullSecrets: []

# Your Secret. Empty for the release's name.
#   single:   admin-password
#   cluster:  admin-password, peer-secret
#   fleet:    the servers' variables, such as DATABASE_URL, STREAMHOUSE_BUCKET and STREAMHOUSE_SECURITY__ADMIN_PASSWORD
secret: ""

# Variables of all servers (docs/reference/configuration.md), such as STREAMHOUSE_RECOVERY__WINDOW: 1h. Secret ones belong in pods.envFrom.
settings: {}

# The file of "streamctl apply", as values or as text: --set-file apply=topics.yaml
apply:

# Secrets with tls.crt, tls.key and ca.crt.
tls:
  # The certificate that clients see. Empty for clear text.
  secret: ""
  # The certificate between the servers. Its authority must issue no others. If it is empty, the servers make their own.
  peerSecret: ""

# A LoadBalancer for clients outside Kubernetes. A cluster gets API servers for it.
external:
  # The name or address at which clients reach it. Empty for no LoadBalancer.
  host: ""
  annotations: {}
  sourceRanges: []
  # Allows it without TLS, for a private network.
  allowClearText: false

backup:
  enabled: false
  # In UTC.
  schedule: "0 2 * * *"
  # A Secret with the variables of deploy/backup/backup.env. Empty for RELEASE-backup.
  secret: ""
  # A Secret with the key recovery-key, which encrypts the users' password hashes in backups. A restore then needs it.
  keySecret: ""
  # For a cloud role instead of keys in the Secret. Azure also needs the label azure.workload.identity/use: "true".
  serviceAccount:
    annotations: {}
  podLabels: {}
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 1Gi }

# A PodMonitor and rules for the Prometheus Operator, and dashboards for Grafana's sidecar.
monitoring:
  enabled: false
  # A Secret with the username and password of a user who may describe the cluster. Empty for RELEASE-prometheus.
  secret: ""
  # The labels by which your Prometheus selects monitors and rules.
  labels: {}

# The class of all volumes. Empty for the default. Kubernetes refuses a later change of the class or of a size.
storageClass: ""

# The server of the mode "single".
server:
  storageGiB: 50
  resources:
    requests: { cpu: "1", memory: 1536Mi }
    limits: { memory: 1536Mi }

# The nodes of a cluster.
node:
  replicas: 3
  storageGiB: 50
  # Two voters on one machine would fail together. Turn this off only for trials.
  onePerMachine: true
  # How long a pod keeps serving until the cluster can do without it. Then it stops anyway, so the default is a year.
  stopWaitSeconds: 31536000
  # Lets Helm upgrade while a node is not ready, as for a change that repairs it.
  upgradeWhileDown: false
  # No limit on processor time, because a throttled leader misses its heartbeats.
  resources:
    requests: { cpu: "1", memory: 1536Mi }
    limits: { memory: 1536Mi }

# The other servers scale by their load ratio. It compares the processor time with the limit, or else with all cores of the machine.
# The targets leave room for the load of a pod that dies.
agent:
  minReplicas: 3
  maxReplicas: 9
  targetLoad: 600m
  resources:
    requests: { cpu: "1", memory: 1536Mi }
    limits: { cpu: "1", memory: 1536Mi }

api:
  minReplicas: 2
  maxReplicas: 6
  targetLoad: 450m
  resources:
    requests: { cpu: "1", memory: 1536Mi }
    limits: { cpu: "1", memory: 1536Mi }

# The cold servers of a fleet (docs/operate/cold-servers.md).
cold:
  enabled: false
  minReplicas: 1
  maxReplicas: 6
  # No producer waits for these pods, so they need less spare room.
  targetLoad: 700m
  storageGiB: 100
  resources:
    requests: { cpu: "1", memory: 1536Mi }
    limits: { cpu: "1", memory: 1536Mi }

serviceAccount:
  annotations: {}

# Closes the peer port of a cluster, or of a fleet with tls.peerSecret, to all pods but its servers.
networkPolicy:
  enabled: true
  # Who may reach the other ports, in the form of a NetworkPolicy's "from". Empty for everybody, even if another policy denies them.
  clients: []

# Additions to the pods of all servers, in Kubernetes' own form.
pods:
  # The group of the volumes: a number, none, or auto. That is 1654, but none on OpenShift, which assigns one itself.
  fsGroup: auto
  labels: {}
  annotations: {}
  nodeSelector: {}
  tolerations: []
  envFrom: []
  volumes: []
  volumeMounts: []
