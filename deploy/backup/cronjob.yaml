# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
# A cloud can give this account access to the backups. The servers have another one, so that they cannot delete them.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: streamhouse-backup
  namespace: "streamhouse"
automountServiceAccountToken: false
---
# A regular backup and its drill. docs/operate/recovery.md has the steps to install it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: streamhouse-backup
  namespace: "streamhouse"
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
          serviceAccountName: streamhouse-backup
          automountServiceAccountToken: false
          # Kubernetes would add variables such as STREAMHOUSE_PORT, which look like settings.
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            # The image's user must be able to write the volumes and to read the secrets.
            fsGroup: 1654
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          initContainers:
            - name: create
              command: [streamctl, backup, create, --to, $(BACKUP_TO)]
              env:
                - { name: STREAMHOUSE_ADDR, value: "http://streamhouse:50051" }
                - { name: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN, value: "true" }
              image: registry.example.org/streamhouse:0.7.0
              envFrom: [{ secretRef: { name: "streamhouse-backup" } }]
              resources:
                limits:
                  memory: 1Gi
                requests:
                  cpu: 500m
                  memory: 1Gi
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
            - name: drill
              command: [streamctl, cluster, drill, --from, $(BACKUP_TO)]
              image: registry.example.org/streamhouse:0.7.0
              envFrom: [{ secretRef: { name: "streamhouse-backup" } }]
              resources:
                limits:
                  memory: 1Gi
                requests:
                  cpu: 500m
                  memory: 1Gi
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
          # This runs only after a successful drill. Otherwise damaged backups would replace the good ones.
          containers:
            - name: prune
              command: [streamctl, backup, prune, --from, $(BACKUP_TO), --keep, $(BACKUP_KEEP)]
              image: registry.example.org/streamhouse:0.7.0
              envFrom: [{ secretRef: { name: "streamhouse-backup" } }]
              resources:
                limits:
                  memory: 1Gi
                requests:
                  cpu: 500m
                  memory: 1Gi
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
          volumes:
            - { name: tmp, emptyDir: {} }
