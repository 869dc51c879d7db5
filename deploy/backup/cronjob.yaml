# A daily backup and its drill. docs/operate/recovery.md has the steps to install it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: streamhouse-backup
  namespace: streamhouse
spec:
  schedule: "0 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # Each attempt keeps what the last one has copied.
      backoffLimit: 6
      template:
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            seccompProfile: { type: RuntimeDefault }
          initContainers:
            - name: create
              image: registry.example.org/streamhouse:0.6.0
              command: [streamctl, backup, create, --to, $(BACKUP_TO)]
              envFrom: [{ secretRef: { name: streamhouse-backup } }]
              env: [{ name: STREAMHOUSE_ADDR, value: "http://streamhouse:50051" }]
              resources:
                requests: { cpu: 500m, memory: 1Gi }
                limits: { memory: 1Gi }
              volumeMounts: [{ name: tmp, mountPath: /tmp }]
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
            - name: drill
              image: registry.example.org/streamhouse:0.6.0
              command: [streamctl, cluster, drill, --from, $(BACKUP_TO)]
              envFrom: [{ secretRef: { name: streamhouse-backup } }]
              resources:
                requests: { cpu: 500m, memory: 1Gi }
                limits: { memory: 1Gi }
              volumeMounts: [{ name: tmp, mountPath: /tmp }]
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
          # This runs only after a successful drill. Otherwise damaged backups would replace the good ones.
          containers:
            - name: prune
              image: registry.example.org/streamhouse:0.6.0
              command: [streamctl, backup, prune, --from, $(BACKUP_TO), --keep, $(BACKUP_KEEP)]
              envFrom: [{ secretRef: { name: streamhouse-backup } }]
              resources:
                requests: { cpu: 500m, memory: 1Gi }
                limits: { memory: 1Gi }
              volumeMounts: [{ name: tmp, mountPath: /tmp }]
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
          volumes: [{ name: tmp, emptyDir: {} }]
