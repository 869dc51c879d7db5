{{- define "streamhouse.backupStep" -}}
image: {{ include "streamhouse.image" (dict "root" . "kind" "backup") }}
envFrom: [{ secretRef: { name: {{ .Values.backup.secret | default (printf "%s-backup" .Release.Name) | quote }} } }]
{{ include "streamhouse.containerLimits" .Values.backup }}
volumeMounts:
  - { name: tmp, mountPath: /tmp }
  {{- if .Values.tls.secret }}
  - { name: tls, mountPath: /etc/streamhouse-tls, readOnly: true }
  {{- end }}
{{- end }}

{{- if .Values.backup.enabled }}
# A cloud can give this account access to the backups. The servers have another one, so that they cannot delete them.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-backup
  namespace: {{ quote .Release.Namespace }}
  {{- with (.Values.backup.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
---
# A regular backup and its drill. docs/operate/recovery.md has the steps to install it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  namespace: {{ quote .Release.Namespace }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # Each attempt keeps what the last one has copied.
      backoffLimit: 6
      template:
        {{- with .Values.backup.podLabels }}
        metadata:
          labels: {{ toJson . }}
        {{- end }}
        spec:
          restartPolicy: Never
          serviceAccountName: {{ .Release.Name }}-backup
          {{- include "streamhouse.podBasics" . | nindent 10 }}
          initContainers:
            - name: create
              command: [streamctl, backup, create, --to, $(BACKUP_TO)]
              env:
                {{- if .Values.tls.secret }}
                - { name: STREAMHOUSE_ADDR, value: "https://{{ include "streamhouse.host" . }}:50051" }
                - { name: STREAMCTL_TLS_CA, value: /etc/streamhouse-tls/ca.crt }
                {{- else }}
                - { name: STREAMHOUSE_ADDR, value: "http://{{ .Release.Name }}:50051" }
                - { name: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN, value: "true" }
                {{- end }}
              {{- include "streamhouse.backupStep" . | nindent 14 }}
            - name: drill
              command: [streamctl, cluster, drill, --from, $(BACKUP_TO)]
              {{- include "streamhouse.backupStep" . | nindent 14 }}
          # This runs only after a successful drill. Otherwise damaged backups would replace the good ones.
          containers:
            - name: prune
              command: [streamctl, backup, prune, --from, $(BACKUP_TO), --keep, $(BACKUP_KEEP)]
              {{- include "streamhouse.backupStep" . | nindent 14 }}
          volumes:
            - { name: tmp, emptyDir: {} }
            {{- with .Values.tls.secret }}
            - name: tls
              secret: { secretName: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
            {{- end }}
{{- end }}
